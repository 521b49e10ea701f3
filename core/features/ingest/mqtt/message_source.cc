// Named levels become tags, and the payload becomes fields.
#include "core/features/ingest/mqtt/message_source.h"

#include <algorithm>

#include "core/base/blanks.h"
#include "core/base/error_payload.h"
#include "core/base/numbers.h"
#include "core/data/json.h"
#include "core/features/ingest/advice.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/mqtt/json_members.h"
#include "core/features/ingest/mqtt/message_time.h"

namespace ringlet::ingest {
namespace {

constexpr size_t kMessageOverheadBytes = 128;

// Also without a byte order mark, and without the zero that ends a C string.
std::string_view trimmed_payload(std::string_view text) {
  constexpr std::string_view kBlanks(" \t\r\n\0", 5), kMark = "\xEF\xBB\xBF";
  if (text.starts_with(kMark)) text.remove_prefix(kMark.size());
  return without_blanks(text, kBlanks);
}

bool is_text(const Column* column) {
  return column != nullptr && (column->type->kind == TypeKind::text || column->type->kind == TypeKind::ascii);
}

// Unless the rule flattens, it stays a bare value wherever the column for those can take it.
bool is_array_of_points(const MqttRule& rule, const Table* table, std::string_view payload) {
  if (!payload.starts_with('[') || !trimmed_payload(payload.substr(1)).starts_with('{')) return false;
  if (rule.flatten) return true;
  const Column* const column = table == nullptr ? nullptr : table->find(rule.column);
  if (column == nullptr) return rule.unknown != UnknownNames::add;
  return !is_text(column) && column->type->kind != TypeKind::blob;
}

// `table` is null if it is missing. Bytes and sentences may look like the other formats, so the column for bare values has a say.
PayloadFormat format_of(const MqttRule& rule, const Table* table, std::string_view payload) {
  if (rule.table.empty()) return PayloadFormat::line;
  if (rule.format != PayloadFormat::automatic) return rule.format;
  const Column* const only = table != nullptr && table->regulars.size() == 1 ? table->find(rule.column) : nullptr;
  if (only != nullptr && only->type->kind == TypeKind::blob) return PayloadFormat::value;
  if (payload.starts_with('{') || is_array_of_points(rule, table, payload)) return PayloadFormat::json;
  if (only != nullptr && only->type->kind == TypeKind::text && !payload.contains(rule.column + "=\""))
    return PayloadFormat::value;
  const size_t space = payload.find(' ');
  return space != std::string_view::npos && payload.substr(space).contains('=') ? PayloadFormat::line
                                                                                : PayloadFormat::value;
}

bool is_time(const MqttRule& rule, const Layout& layout, const std::string& name) {
  if (layout.time == nullptr) return false;
  return name == layout.time->name || (name == rule.time_member && takes_time_member(rule, *layout.table));
}

Error collision_of(const JsonMember& member) {
  return with_advice(Errc::invalid, "two members get the name " + excerpt(member.name) + " when flattened",
                     kCollisionAdvice);
}

}  // namespace

MessageSource::MessageSource(std::span<Message> messages, std::span<const MqttRule> rules)
    : messages_(messages), rules_(rules) {
  for (Message& message : messages_) {
    const auto rule =
        std::ranges::find_if(rules_, [&](const MqttRule& r) { return match_topic(r.filter, message.topic, tags_); });
    message.rule = rule == rules_.end() ? SIZE_MAX : static_cast<size_t>(rule - rules_.begin());
    message.rejection.reset();
    message.skipped_members = 0;
    if (message.payload_bytes > message.payload.size())
      message.rejection = Error(Errc::invalid, "the packet is larger than " + byte_size(kPacketBytesMax));
    else if (message.topic.size() > kTopicBytesMax)
      message.rejection = Error(Errc::invalid, "the topic is longer than " + counted(kTopicBytesMax, "byte"));
    else if (rule != rules_.end())
      level_ = std::max(level_, rule->level);
    else if (message.topic.starts_with('$'))  // such as a bridge's notice of its state
      message.is_skipped = true;
    else
      message.rejection = Error(Errc::not_found, "no rule matches the topic: add one with `ringlet mqtt add`");
  }
}

size_t MessageSource::bytes_left() const {
  size_t bytes = 0;
  for (const Message& message : messages_.subspan(committed_.message))
    bytes += kMessageOverheadBytes + message.topic.size() + message.payload.size();
  return bytes;
}

void MessageSource::fill(Batch& batch) {
  filled_ = committed_;
  opened_ = nullptr;
  while (filled_.message < messages_.size()) {
    Message& message = messages_[filled_.message];
    if ((filled_.lines || filled_.objects > 0 || (!message.is_skipped && !message.rejection)) &&
        !add_message(message, batch))
      return;
    filled_ = {filled_.message + 1, std::nullopt};
    if (batch.is_full()) return;
  }
}

void MessageSource::commit(const Batch& batch) {
  committed_ = filled_;
  for (const Rejection& rejection : batch.rejections())
    if (auto& known = messages_[rejection.source].rejection; !known) known = rejection.error;
  for (const Rejection& skipped : batch.skipped_members())
    if (Message& message = messages_[skipped.source]; message.skipped_members++ == 0)
      message.skip_reason = skipped.error.detail;
  for (const uint32_t source : batch.repeats()) messages_[source].is_repeat = true;
}

void MessageSource::open_table(const MqttRule& rule, const Schema& schema) {
  if (std::exchange(opened_, &rule) == &rule) return;
  layout_.reset();
  if (TableRef table = schema.table(rule.keyspace, rule.table)) layout_.emplace(std::move(table));
}

bool MessageSource::add_message(Message& message, Batch& batch) {
  const MqttRule& rule = rules_[message.rule];
  const auto source = static_cast<uint32_t>(filled_.message);
  open_table(rule, batch.schema());
  match_topic(rule.filter, message.topic, tags_);
  if (layout_ && layout_->table->find("topic") != nullptr && std::ranges::count(tags_, "topic", &Tag::name) == 0)
    tags_.push_back({"topic", message.topic});
  Destination to{rule.keyspace, rule.table, message.topic, tags_, rule.unknown};
  const std::string_view payload = trimmed_payload(message.payload);
  const PayloadFormat format = format_of(rule, layout_ ? layout_->table.get() : nullptr, payload);
  const Column* column = format == PayloadFormat::value && layout_ ? layout_->table->find(rule.column) : nullptr;
  const bool is_binary = column != nullptr && column->type->kind == TypeKind::blob;
  to.is_only_point = format != PayloadFormat::line || !payload.contains('\n');
  to.may_repeat = message.may_repeat;
  to.may_be_outdated = message.has_marked_rounds;
  to.charts_states = rule.flatten;
  Status added;
  if (payload.empty() && !is_binary) {
    added = fail(Errc::invalid, "the payload is empty");
  } else if (format == PayloadFormat::line) {
    if (to.unknown == UnknownNames::reject || rule.table.empty()) to.unknown = UnknownNames::add;
    if (!filled_.lines) filled_.lines = LinePosition{payload, {}};
    return add_lines(*filled_.lines, to, {rule.time_unit_ns, message.arrival_ns}, source, parser_, batch,
                     &message.has_doubtful_unit);
  } else if (format == PayloadFormat::json) {
    Result<bool> is_done = add_json(message, to, batch);
    if (is_done) return *is_done;
    added = fail(std::move(is_done).error());
  } else {
    const Field field{rule.column, {.text = is_binary ? message.payload : payload}};
    batch.add(to, {.fields = {&field, 1}}, message.arrival_ns, source);
  }
  if (!added) batch.reject(source, std::move(added).error());
  return true;
}

Result<bool> MessageSource::add_json(Message& message, Destination to, Batch& batch) {
  const std::string_view payload = trimmed_payload(message.payload);
  if (json_memory(payload) > kJsonMemoryBytesMax) return fail(Errc::invalid, "the JSON has too many values");
  TRY(const JsonValue json, parse_json(payload));
  const std::span<const JsonValue> objects =
      json.kind == JsonValue::Kind::array ? std::span(json.items) : std::span(&json, 1);
  if (objects.empty() || objects.size() > kArrayPointsMax)
    return fail(Errc::invalid, "an array must have 1 to " + std::to_string(kArrayPointsMax) + " objects");
  to.is_only_point = objects.size() == 1;
  do {
    if (Status added = add_object(message, objects[filled_.objects], to, batch); !added)
      batch.reject(static_cast<uint32_t>(filled_.message), std::move(added).error());
  } while (++filled_.objects < objects.size() && !batch.is_full());
  return filled_.objects == objects.size();
}

Status MessageSource::add_object(Message& message, const JsonValue& object, const Destination& to, Batch& batch) {
  const MqttRule& rule = rules_[message.rule];
  if (object.kind != JsonValue::Kind::object)
    return fail(Errc::invalid, "the payload is not a JSON object or an array of objects");
  const Table* const table = layout_ ? layout_->table.get() : nullptr;
  const auto column_of = [table](const JsonMember& member) {
    return table == nullptr ? nullptr : table->find(member.name);
  };
  TRY(const std::vector<JsonMember> members, rule.flatten ? leaves_of(object, table) : members_of(object));
  const JsonValue* time_member = nullptr;
  bool is_rules_member = false;
  fields_.clear();
  for (const JsonMember& member : members) {
    const bool holds_time = layout_ && is_time(rule, *layout_, member.name);
    if (member.is_collision) {
      const Column* const column = column_of(member);
      if (holds_time ||
          (column != nullptr && column->kind != ColumnKind::regular && column->kind != ColumnKind::static_))
        return fail(collision_of(member));
    } else if (!holds_time) {
      fields_.push_back({member.name, {.kind = Value::Kind::json, .text = member.value->text, .json = member.value}});
      message.has_object_as_text |= member.value->kind == JsonValue::Kind::object && is_text(column_of(member));
    } else if (!is_rules_member || member.name == rule.time_member) {
      // The member that the rule names wins over one that merely has the name of the time column.
      time_member = member.value;
      is_rules_member = member.name == rule.time_member && member.name != MqttRule().time_member;
    }
  }
  Point point{.fields = fields_};
  if (time_member != nullptr)
    point.time_ns = parse_message_time(time_member->text, {rule.time_unit_ns, rule.time_zone, message.arrival_ns});
  // The unit was guessed if the same text means another time in nanoseconds.
  if (time_member != nullptr && rule.time_unit_ns == 0 &&
      (!point.time_ns || is_doubtful_guess(*point.time_ns, message.arrival_ns)))
    message.has_doubtful_unit |=
        point.time_ns != parse_message_time(time_member->text, {1, rule.time_zone, message.arrival_ns});
  if (time_member != nullptr && !point.time_ns)
    return fail(Errc::invalid,
                "the time " + excerpt(time_member->text) +
                    " is neither a count since 1970 nor like 2026-01-31T12:00:00Z, in the years 1677 to 2262");
  const auto source = static_cast<uint32_t>(filled_.message);
  if (!batch.add(to, point, message.arrival_ns + static_cast<int64_t>(filled_.objects), source)) return {};
  for (const JsonMember& member : members)
    if (member.is_collision) batch.skip_member(source, collision_of(member));
  return {};
}

}  // namespace ringlet::ingest
