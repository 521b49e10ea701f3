// Named levels and key members become tags, and the rest of the payload becomes fields.
#include "core/features/ingest/mqtt/message_source.h"

#include <algorithm>

#include "core/base/ascii.h"
#include "core/base/blanks.h"
#include "core/base/error_payload.h"
#include "core/base/numbers.h"
#include "core/base/utf8.h"
#include "core/data/json.h"
#include "core/features/ingest/advice.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/mqtt/json_members.h"
#include "core/features/ingest/mqtt/message_time.h"

namespace ringlet::ingest {
namespace {

constexpr size_t kMessageOverheadBytes = 128;
constexpr size_t kExaminedMessagesMax = 32;

// Also without a byte order mark, and without the zero that ends a C string.
std::string_view trimmed_payload(std::string_view text) {
  constexpr std::string_view kBlanks(" \t\r\n\0", 5), kMark = "\xEF\xBB\xBF";
  if (text.starts_with(kMark)) text.remove_prefix(kMark.size());
  return without_blanks(text, kBlanks);
}

bool is_text(const Column* column) {
  return column != nullptr && (column->type->kind == TypeKind::text || column->type->kind == TypeKind::ascii);
}

bool is_in_key(const Column* column) {
  return column != nullptr && (column->kind == ColumnKind::partition_key || column->kind == ColumnKind::clustering);
}

// Unless the rule flattens, it stays a bare value wherever the column for those can take it.
bool is_array_of_points(const MqttRule& rule, const Table* table, std::string_view payload) {
  if (!payload.starts_with('[') || !trimmed_payload(payload.substr(1)).starts_with('{')) return false;
  if (rule.flatten || !rule.keys.empty() || !rule.points.empty()) return true;
  const Column* const column = table == nullptr ? nullptr : table->find(rule.column);
  if (column == nullptr) return rule.unknown != UnknownNames::add;
  return !is_text(column) && column->type->kind != TypeKind::blob;
}

// `table` is null if it is missing. Bytes and sentences may look like the other formats, so the column for bare values has a say.
PayloadFormat format_of(const MqttRule& rule, const Table* table, std::string_view payload) {
  if (rule.table.empty()) return PayloadFormat::line;
  if (rule.format != PayloadFormat::automatic) return rule.format;
  const Column* only = table != nullptr ? only_column(*table) : nullptr;
  if (only != nullptr && only->name != rule.column) only = nullptr;
  if (only != nullptr && only->type->kind == TypeKind::blob) return PayloadFormat::value;
  if (payload.starts_with('{') || is_array_of_points(rule, table, payload)) return PayloadFormat::json;
  if (only != nullptr && only->type->kind == TypeKind::text && !payload.contains(rule.column + "=\""))
    return PayloadFormat::value;
  const size_t space = payload.find(' ');
  return space != std::string_view::npos && payload.substr(space).contains('=') ? PayloadFormat::line
                                                                                : PayloadFormat::value;
}

// Without a time member, the point gets no time.
Status read_time(const MqttRule& rule, const JsonValue* member, Message& message, Point& point) {
  if (member == nullptr || rule.arrival_time) return {};
  point.time_ns = parse_message_time(member->text, {rule.time_unit_ns, rule.time_zone, message.arrival_ns});
  // The unit was guessed if the same text means another time in nanoseconds.
  if (rule.time_unit_ns == 0 && (!point.time_ns || is_doubtful_guess(*point.time_ns, message.arrival_ns)))
    message.has_doubtful_unit |=
        point.time_ns != parse_message_time(member->text, {1, rule.time_zone, message.arrival_ns});
  if (point.time_ns) return {};
  return fail(Errc::invalid,
              "the time " + excerpt(member->text) +
                  " is neither a count since 1970 nor like 2026-01-31T12:00:00Z, in the years 1677 to 2262");
}

// Home Assistant's words for a sensor without a reading. Its to_json filter puts them in quotes.
bool is_missing_state(std::string_view text) {
  if (text.size() > 2 && text.starts_with('"') && text.ends_with('"')) text = text.substr(1, text.size() - 2);
  return equal_ignoring_case(text, "unavailable") || equal_ignoring_case(text, "unknown");
}

// In any other column, such a word is a value, or an error.
bool is_for_numbers(const Column* column) {
  return column != nullptr && !is_in_key(column) && series::holds_numbers(*column->type);
}

// Its protocol buffer begins with a timestamp, a metric or a sequence number. Some gateways publish JSON to the same topics.
bool is_sparkplug(const Message& message) {
  return message.topic.starts_with("spBv1.0/") && message.payload.find_first_of("\x08\x12\x18") == 0;
}

Error collision_of(const JsonMember& member) {
  return with_advice(Errc::invalid, "two members get the name " + excerpt(member.name) + " when flattened",
                     kCollisionAdvice);
}

}  // namespace

MessageSource::MessageSource(std::span<Message> messages, std::span<const MqttRule> rules, std::string_view source)
    : messages_(messages), rules_(rules), source_name_(source) {
  for (Message& message : messages_) {
    const MqttRule* const rule = rule_for(rules_, source_name_, message.topic, tags_);
    message.rule = rule == nullptr ? SIZE_MAX : static_cast<size_t>(rule - rules_.data());
    message.rejection.reset();
    message.skipped_members = 0;
    if (!message.defect.empty()) {
      message.rejection = with_advice(Errc::invalid, std::string(message.defect), kBadPacketAdvice);
      continue;
    }
    if (message.is_from_source && rule == nullptr) {
      message.is_skipped = true;
      continue;
    }
    if (message.payload_bytes > message.payload.size())
      message.rejection = Error(Errc::invalid, "the packet is larger than " + byte_size(kPacketBytesMax));
    else if (message.topic.size() > kTopicBytesMax)
      message.rejection = Error(Errc::invalid, "the topic is longer than " + counted(kTopicBytesMax, "byte"));
    else if (rule != nullptr)
      level_ = std::max(level_, rule->level);
    else if (message.topic.starts_with('$'))  // such as a bridge's notice of its state
      message.is_skipped = true;
    else if (std::ranges::any_of(rules_,
                                 [&](const MqttRule& r) { return match_topic(r.filter, message.topic, tags_); }))
      message.rejection =
          with_advice(Errc::not_found, "the rule for the topic is bound to other sources", kOtherSourcesAdvice);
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
    message.is_repeat = message.replay == Replay::repeat;
    const bool is_wanted = !message.is_skipped && !message.rejection && !message.is_repeat;
    if ((filled_.lines || filled_.objects > 0 || is_wanted) && !add_message(message, batch)) return;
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
  for (const uint32_t source : batch.repeats().dropped()) messages_[source].is_repeat = true;
}

void MessageSource::open_table(const MqttRule& rule, const Schema& schema) {
  if (std::exchange(opened_, &rule) == &rule) return;
  table_ = schema.table(rule.keyspace, rule.table);
  time_ = table_ ? series::time_column(*table_) : nullptr;
}

bool MessageSource::add_message(Message& message, Batch& batch) {
  const MqttRule& rule = rules_[message.rule];
  const auto source = static_cast<uint32_t>(filled_.message);
  open_table(rule, batch.schema());
  match_topic(rule.filter, message.topic, tags_);
  if (table_ && table_->find("topic") != nullptr && std::ranges::count(tags_, "topic", &Tag::name) == 0)
    tags_.push_back({"topic", message.topic});
  if (!rule.source_column.empty()) tags_.push_back({rule.source_column, source_name_});
  Destination to{rule.keyspace, rule.table, message.topic, tags_, rule.unknown};
  const std::string_view payload = trimmed_payload(message.payload);
  const PayloadFormat format = format_of(rule, table_.get(), payload);
  const Column* column = format == PayloadFormat::value && table_ ? table_->find(rule.column) : nullptr;
  const bool is_binary = column != nullptr && column->type->kind == TypeKind::blob;
  to.is_only_point = format != PayloadFormat::line || !payload.contains('\n');
  to.may_repeat = message.may_repeat && (to.is_only_point || message.is_from_source);
  to.may_be_outdated = message.has_marked_rounds;
  to.is_replay = message.may_repeat && (message.is_from_source || message.has_marked_rounds);
  to.was_delivered = message.replay == Replay::delivered;
  to.charts_states = rule.flatten;
  Status added;
  if (payload.empty() && !is_binary) {
    added = fail(Errc::invalid, "the payload is empty");
  } else if (!is_binary && is_sparkplug(message)) {
    added =
        fail(with_advice(Errc::invalid, "the payload is Sparkplug B, which Ringlet cannot decode", kSparkplugAdvice));
  } else if (format == PayloadFormat::line) {
    if (to.unknown == UnknownNames::reject || rule.table.empty()) to.unknown = UnknownNames::add;
    if (!filled_.lines) filled_.lines = LinePosition{payload, {}};
    return add_lines(*filled_.lines, to, {rule.time_unit_ns, message.arrival_ns, true, rule.arrival_time}, source,
                     parser_, batch, &message.has_doubtful_unit);
  } else if (format == PayloadFormat::json) {
    Result<bool> is_done = add_json(message, to, batch);
    if (is_done) return *is_done;
    added = fail(std::move(is_done).error());
  } else if (is_missing_state(payload) && (column == nullptr ? rule.flatten : is_for_numbers(column))) {
    message.has_missing_value = true;  // a rule that flattens creates a double column for bare values
  } else {
    const Field field{rule.column, {.text = is_binary ? message.payload : payload}};
    added = add_keys(rule, {}, to);
    if (added) batch.add(to, {.fields = {&field, 1}}, message.arrival_ns, source);
  }
  if (!added) batch.reject(source, std::move(added).error());
  return true;
}

Result<bool> MessageSource::add_json(Message& message, Destination to, Batch& batch) {
  const std::string_view payload = trimmed_payload(message.payload);
  if (json_memory(payload) > kJsonMemoryBytesMax) return fail(Errc::invalid, "the JSON has too many values");
  TRY(JsonValue json, parse_json(payload));
  const MqttRule& rule = rules_[message.rule];
  JsonPoints objects;
  TRY_STATUS(objects.find(json, rule.points));
  examined_ = table_ && clues_.size() < kExaminedMessagesMax ? &clues_[filled_.message] : nullptr;
  if (examined_ != nullptr && filled_.objects == 0) {
    *examined_ = {.is_json = true, .has_points = objects.has_member()};
    if (rule.points.empty()) examined_->note_array(*table_, *objects[0].own);
  }
  if (objects.size() > 1) to.objects = &filled_.rows;
  to.is_only_point = objects.size() == 1;
  to.may_repeat &= to.is_only_point || message.is_from_source;
  do {
    if (Status added = add_object(message, objects, to, batch); !added)
      batch.reject(static_cast<uint32_t>(filled_.message), std::move(added).error());
  } while (++filled_.objects < objects.size() && !batch.is_full());
  return filled_.objects == objects.size();
}

// A key member that is missing is empty in a text column of the key, and left out of a tag set.
Status MessageSource::add_keys(const MqttRule& rule, std::span<const JsonMember> members, Destination& to) {
  if (rule.keys.empty() || !table_) return {};
  tags_with_keys_ = tags_;
  key_values_.clear();
  for (size_t i = 0; i < rule.keys.size(); ++i) {
    const std::string& name = rule.keys[i];
    std::string_view value;
    if (const auto member = std::ranges::find(members, name, &JsonMember::name); member != members.end()) {
      value = member->value->text;
      if (examined_ != nullptr) examined_->keys |= 1U << i;
      if (!member->value->items.empty() || !is_valid_utf8(value))
        return fail(Errc::invalid,
                    "the key member " + excerpt(name) + " is neither text nor a number: name another with --key");
    }
    ByteWriter(key_values_).sized_bytes(value);
    const Column* const column = value.empty() ? table_->find(name) : nullptr;
    if (!value.empty() || (is_text(column) && is_in_key(column))) tags_with_keys_.push_back({name, value});
  }
  to.tags = tags_with_keys_;
  to.key_values = key_values_;
  return {};
}

Status MessageSource::add_object(Message& message, const JsonPoints& points, Destination to, Batch& batch) {
  const MqttRule& rule = rules_[message.rule];
  const Table* const table = table_.get();
  const auto column_of = [table](const JsonMember& member) {
    return table == nullptr ? nullptr : table->find(member.name);
  };
  TRY(const std::vector<JsonMember> members, points.members(filled_.objects, rule.flatten, table));
  TRY_STATUS(add_keys(rule, members, to));
  const JsonValue* time_member = nullptr;
  bool is_rules_member = false, has_missing_value = false;
  fields_.clear();
  for (const JsonMember& member : members) {
    const bool is_named = member.name == rule.time_member, is_key = std::ranges::count(rule.keys, member.name) > 0;
    const bool holds_time =
        time_ != nullptr && (member.name == time_->name || (is_named && takes_time_member(rule, *table)));
    if (examined_ != nullptr) examined_->has_time |= is_named;
    if (member.is_collision && (holds_time || is_key || is_in_key(column_of(member))))
      return fail(collision_of(member));
    if (member.is_collision || is_key) continue;
    if (!holds_time && is_missing_state(member.value->text) && is_for_numbers(column_of(member))) {
      has_missing_value = message.has_missing_value = true;
    } else if (!holds_time) {
      fields_.push_back({member.name, {.kind = Value::Kind::json, .text = member.value->text, .json = member.value}});
      message.has_object_as_text |= member.value->kind == JsonValue::Kind::object && is_text(column_of(member));
    } else if (!is_rules_member || is_named) {
      // The member that the rule names wins over one that merely has the name of the time column.
      time_member = member.value;
      is_rules_member = is_named && member.name != series::kTimeColumn;
    }
  }
  if (fields_.empty() && points.has_member() && points[filled_.objects].outer == nullptr)
    return {};  // an empty array, and only a time
  const auto is_no_reading = [&](const Field& field) { return to.sets_by_topic(field.name); };
  if (has_missing_value && std::ranges::all_of(fields_, is_no_reading)) return {};
  Point point{.fields = fields_};
  TRY_STATUS(read_time(rule, time_member, message, point));
  if (examined_ != nullptr) examined_->note_identifiers(*table, fields_, to.key_values);
  if (examined_ != nullptr && filled_.objects == 1)
    if (const auto first = points.members(0, rule.flatten, table))
      examined_->compare(rule, *table, *first, members, time_member);
  const auto source = static_cast<uint32_t>(filled_.message);
  if (!batch.add(to, point, message.arrival_ns + static_cast<int64_t>(filled_.objects), source)) return {};
  for (const JsonMember& member : members)
    if (member.is_collision) batch.skip_member(source, collision_of(member));
  return {};
}

}  // namespace ringlet::ingest
