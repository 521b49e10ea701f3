// Named levels become tags, and the payload becomes fields.
#include "core/features/ingest/mqtt/message_source.h"

#include <algorithm>
#include <charconv>

#include "core/base/numbers.h"
#include "core/data/json.h"
#include "core/data/time_text.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/schema/conversion.h"

namespace ringlet::ingest {
namespace {

constexpr size_t kMessageOverheadBytes = 128;

// Also without a byte order mark, and without the zero that ends a C string.
std::string_view trimmed_payload(std::string_view text) {
  constexpr std::string_view kBlanks(" \t\r\n\0", 5), kMark = "\xEF\xBB\xBF";
  if (text.starts_with(kMark)) text.remove_prefix(kMark.size());
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(kBlanks)));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

// `table` is null if it is missing. Bytes and sentences may look like the other formats, so the column for bare values has a say.
PayloadFormat format_of(const MqttRule& rule, const Table* table, std::string_view payload) {
  if (rule.table.empty()) return PayloadFormat::line;
  if (rule.format != PayloadFormat::automatic) return rule.format;
  const Column* const only = table != nullptr && table->regulars.size() == 1 ? table->find(rule.column) : nullptr;
  if (only != nullptr && only->type->kind == TypeKind::blob) return PayloadFormat::value;
  if (payload.starts_with('{')) return PayloadFormat::json;
  if (only != nullptr && only->type->kind == TypeKind::text && !payload.contains(rule.column + "=\""))
    return PayloadFormat::value;
  const size_t space = payload.find(' ');
  return space != std::string_view::npos && payload.substr(space).contains('=') ? PayloadFormat::line
                                                                                : PayloadFormat::value;
}

// The digits after the first point, in billionths.
int64_t fraction_of(std::string_view text) {
  const size_t point = text.find('.');
  int64_t fraction = 0, weight = 100'000'000;
  for (size_t i = point + 1; point != std::string_view::npos && i < text.size() && text[i] >= '0' && text[i] <= '9';
       ++i) {
    fraction += (text[i] - '0') * weight;
    weight /= 10;
  }
  return fraction;
}

// A count since 1970, which may have a fraction and an exponent, or a date and time.
std::optional<int64_t> parse_time(std::string_view text, int64_t unit_ns) {
  constexpr int64_t kBillion = 1'000'000'000;
  const std::string plain = without_exponent(text);
  text = plain;
  int64_t count = 0, fraction_ns = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), count);
  const std::string_view rest(end, text.end());
  if (error == std::errc{} &&
      (rest.empty() || (rest.front() == '.' && rest.find_first_not_of("0123456789", 1) == rest.npos))) {
    if (unit_ns == 0) unit_ns = unit_by_magnitude(count);
    fraction_ns = fraction_of(rest) * std::min(unit_ns, kBillion) / kBillion * (text.starts_with('-') ? -1 : 1);
  } else if (const auto ms = parse_timestamp_ms(text)) {
    count = *ms;
    unit_ns = kNanosPerMilli;
    fraction_ns = fraction_of(text) % kNanosPerMilli;
  } else {
    return std::nullopt;
  }
  int64_t ns = 0;
  if (__builtin_mul_overflow(count, unit_ns, &ns) || __builtin_add_overflow(ns, fraction_ns, &ns)) return std::nullopt;
  return ns;
}

}  // namespace

MessageSource::MessageSource(std::span<Message> messages, std::span<const MqttRule> rules)
    : messages_(messages), rules_(rules) {
  for (Message& message : messages_) {
    const auto rule =
        std::ranges::find_if(rules_, [&](const MqttRule& r) { return match_topic(r.filter, message.topic, tags_); });
    message.rule = rule == rules_.end() ? SIZE_MAX : static_cast<size_t>(rule - rules_.begin());
    message.rejection.reset();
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
    const Message& message = messages_[filled_.message];
    if ((filled_.lines || (!message.is_skipped && !message.rejection)) && !add_message(message, batch)) return;
    filled_ = {filled_.message + 1, std::nullopt};
    if (batch.is_full()) return;
  }
}

void MessageSource::commit(const Batch& batch) {
  committed_ = filled_;
  for (const Rejection& rejection : batch.rejections())
    if (auto& known = messages_[rejection.source].rejection; !known) known = rejection.error;
}

void MessageSource::open_table(const MqttRule& rule, const Schema& schema) {
  if (std::exchange(opened_, &rule) == &rule) return;
  layout_.reset();
  if (TableRef table = schema.table(rule.keyspace, rule.table)) layout_.emplace(std::move(table));
}

bool MessageSource::add_message(const Message& message, Batch& batch) {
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
  Status added;
  if (payload.empty() && !is_binary) {
    added = fail(Errc::invalid, "the payload is empty");
  } else if (format == PayloadFormat::line) {
    if (to.unknown == UnknownNames::reject || rule.table.empty()) to.unknown = UnknownNames::add;
    if (!filled_.lines) filled_.lines = LinePosition{payload, {}};
    return add_lines(*filled_.lines, to, {rule.time_unit_ns, message.arrival_ns}, source, parser_, batch);
  } else if (format == PayloadFormat::json) {
    added = add_json(message, to, batch);
  } else {
    const Field field{rule.column, {.text = is_binary ? message.payload : payload}};
    batch.add(to, {.fields = {&field, 1}}, message.arrival_ns, source);
  }
  if (!added) batch.reject(source, std::move(added).error());
  return true;
}

Status MessageSource::add_json(const Message& message, const Destination& to, Batch& batch) {
  const MqttRule& rule = rules_[message.rule];
  const std::string_view payload = trimmed_payload(message.payload);
  if (json_memory(payload) > kJsonMemoryBytesMax) return fail(Errc::invalid, "the JSON has too many values");
  TRY(const JsonValue object, parse_json(payload));
  if (object.kind != JsonValue::Kind::object) return fail(Errc::invalid, "the payload is not a JSON object");
  if (object.items.size() > kFieldsMax)
    return fail(Errc::invalid, "the object has more than " + std::to_string(kFieldsMax) + " members");
  const JsonValue* time_member = nullptr;
  bool is_rules_member = false;
  fields_.clear();
  for (size_t i = 0; i < object.items.size(); ++i) {
    const std::string& name = object.names[i];
    const JsonValue& member = object.items[i];
    if (member.kind == JsonValue::Kind::null) continue;
    const Column* time = layout_ ? layout_->time : nullptr;
    if (time == nullptr ||
        (name != time->name && (name != rule.time_member || layout_->table->find(name) != nullptr))) {
      fields_.push_back({name, {.kind = Value::Kind::json, .text = member.text, .json = &member}});
      continue;
    }
    // The member that the rule names wins over one that merely has the name of the time column.
    if (is_rules_member && name != rule.time_member) continue;
    time_member = &member;
    is_rules_member = name == rule.time_member && name != MqttRule().time_member;
  }
  Point point{.fields = fields_};
  if (time_member != nullptr) point.time_ns = parse_time(time_member->text, rule.time_unit_ns);
  if (time_member != nullptr && !point.time_ns)
    return fail(Errc::invalid,
                "the time " + excerpt(time_member->text) +
                    " is neither a count since 1970 nor like 2026-01-31T12:00:00Z, in the years 1677 to 2262");
  batch.add(to, point, message.arrival_ns, static_cast<uint32_t>(filled_.message));
  return {};
}

}  // namespace ringlet::ingest
