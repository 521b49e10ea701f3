// A suggestion ends an hour after the last payload that called for it.
#include "core/features/ingest/mqtt/suggestions.h"

#include <algorithm>
#include <utility>

#include "core/base/checksum.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/schema/names.h"

namespace ringlet::ingest {
namespace {

constexpr size_t kIdentifiersMax = 16;  // of one message
constexpr size_t kWatchesMax = 64;      // of one rule

bool needs_no_quotes(std::string_view name) { return !name.empty() && table_name(name) == name; }

bool is_key_column(const Table& table, std::string_view name) {
  return std::ranges::count(table.partition_key, name, &Column::name) +
             std::ranges::count(table.clustering, name, &Column::name) >
         0;
}

// Higher for a member that is likelier to name a series, and 0 for one that cannot.
int rank_as_key(const JsonMember& member, bool has_time) {
  if (!needs_no_quotes(member.name)) return 0;
  if (is_identifier(member.name)) return 3;
  if (!has_time) return 0;
  if (member.value->kind == JsonValue::Kind::string) return 2;
  return member.value->kind == JsonValue::Kind::number && !member.value->text.contains('.') ? 1 : 0;
}

std::string absence_of(const std::string& member, const char* consequence) {
  return "No message had the member " + excerpt(member) + ", so " + consequence +
         ". Check its name: a nested member needs `--flatten`, and its path is joined with `_`.";
}

}  // namespace

void PayloadClues::note_identifiers(const Table& table, std::span<const Field> fields, BytesView key_values) {
  const size_t before = identifiers.size();
  for (const Field& field : fields)
    if (identifiers.size() < kIdentifiersMax && is_identifier(field.name) && !is_key_column(table, field.name) &&
        needs_no_quotes(field.name) && (array.empty() || !field.name.starts_with(array + '_')))
      identifiers.push_back({.name = std::string(field.name), .value = hash64(field.value.text)});
  if (identifiers.size() == before) return;
  uint64_t series = hash64(key_values);
  for (const Field& field : fields)
    if (is_key_column(table, field.name)) series += hash64(field.value.text);
  for (Identifier& added : std::span(identifiers).subspan(before)) added.series = series;
}

void PayloadClues::note_array(const Table& table, const JsonValue& object, const std::string& prefix) {
  for (size_t i = 0; i < object.names.size() && array.empty() && prefix.size() < kNameBytesMax; ++i) {
    const JsonValue& value = object.items[i];
    if (value.kind == JsonValue::Kind::object) note_array(table, value, prefix + object.names[i] + '_');
    if (value.kind != JsonValue::Kind::array || value.items.empty() || value.items.front().names.empty()) continue;
    const std::string name = prefix + object.names[i];
    const Column* const column = table.find(name);
    if (!needs_no_quotes(name) || (column != nullptr && !column->type->parameters.empty())) continue;
    array = name;
    for (const std::string& member : value.items.front().names)
      if (array_key.empty() && is_identifier(member) && needs_no_quotes(member)) array_key = member;
  }
}

void PayloadClues::compare(const MqttRule& rule, const Table& table, std::span<const JsonMember> first,
                           std::span<const JsonMember> second, const JsonValue* time) {
  if (second.size() < (time != nullptr ? 3 : 2)) return;  // a key would leave no reading
  const JsonMember* best = nullptr;
  int best_rank = 0;
  for (const JsonMember& member : second) {
    const auto other = std::ranges::find(first, member.name, &JsonMember::name);
    if (other == first.end() || other->value->text == member.value->text) continue;
    if (member.value == time || is_key_column(table, member.name) || std::ranges::count(rule.keys, member.name) > 0)
      return;
    if (const int rank = rank_as_key(member, time != nullptr); rank > best_rank) {
      best = &member;
      best_rank = rank;
    }
  }
  if (best != nullptr) separator = best->name;
}

// Brent's cycle detection: the remembered value is replaced after ever longer waits, in case its device is gone.
bool Suggestions::alternates(uint64_t topic_and_member, uint64_t value) {
  if (watches_.size() == kWatchesMax && !watches_.contains(topic_and_member)) return false;
  Watch& watch = watches_.try_emplace(topic_and_member, Watch{.value = value}).first->second;
  if (watch.value == value) return std::exchange(watch.others, 0) > 0;
  if (++watch.others == watch.patience) watch = {.value = value, .patience = 2 * watch.patience};
  return false;
}

void Suggestions::note(std::string_view topic, const PayloadClues& clues, Instant now) {
  const Instant until = now + seconds(kRejectionRecentSeconds);
  seen_.is_json |= clues.is_json;
  seen_.has_time |= clues.has_time;
  seen_.has_points |= clues.has_points;
  seen_.keys |= clues.keys;
  if (!clues.array.empty()) {
    seen_.array = clues.array;
    seen_.array_key = clues.array_key;
    array_until_ = until;
  }
  std::string_view separator = clues.separator;
  for (const auto& [name, series, value] : clues.identifiers)
    if (alternates(hash64(name, hash64(topic, series)), value) && separator.empty()) separator = name;
  if (separator.empty()) return;
  seen_.separator = separator;
  separator_until_ = until;
}

std::vector<std::string> Suggestions::texts(const MqttRule& rule, Instant now) const {
  std::vector<std::string> all;
  if (!seen_.is_json) return all;
  if (now < separator_until_)
    all.push_back("If the member " + excerpt(seen_.separator) +
                  " tells devices or channels on one topic apart, add `--key " + seen_.separator +
                  "`. Otherwise charts, roll-ups and alerts take them for one series.");
  if (now < array_until_)
    all.push_back("The member " + excerpt(seen_.array) +
                  " is an array of objects. To store each as a point, add `--points " + seen_.array +
                  (seen_.array_key.empty() ? "" : " --key " + seen_.array_key) + "`.");
  if (!seen_.has_time && !rule.arrival_time && rule.time_member != MqttRule().time_member)
    all.push_back(absence_of(rule.time_member, "it gave no reading its time"));
  if (!seen_.has_points && !rule.points.empty()) all.push_back(absence_of(rule.points, "each message is one point"));
  for (size_t i = 0; i < rule.keys.size(); ++i)
    if ((seen_.keys >> i & 1U) == 0) all.push_back(absence_of(rule.keys[i], "it tells no series apart"));
  return all;
}

std::vector<std::string> Suggestions::for_sample(const MqttRule& rule, const PayloadClues& clues) {
  PayloadClues assumed = clues;
  if (assumed.separator.empty() && rule.keys.empty() && !clues.identifiers.empty())
    assumed.separator = clues.identifiers.front().name;
  Suggestions suggestions;
  suggestions.note("", assumed, {});
  return suggestions.texts(rule, {});
}

}  // namespace ringlet::ingest
