// The moment of a change is found by bisection, because the database only answers with offsets.
#include "cli/transfer/file_zone.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "core/base/ascii.h"
#include "core/data/time_text.h"
#include "core/data/time_zone.h"

namespace ringlet::cli {
namespace {

constexpr int64_t kDaySeconds = 86'400;

// In minutes.
constexpr std::pair<std::string_view, int64_t> kZoneAbbreviations[] = {
    {"Z", 0},       {"UTC", 0},     {"GMT", 0},    {"WET", 0},    {"WEST", 60},  {"BST", 60},   {"CET", 60},
    {"CEST", 120},  {"MEZ", 60},    {"MESZ", 120}, {"EET", 120},  {"EEST", 180}, {"EST", -300}, {"EDT", -240},
    {"CST", -360},  {"CDT", -300},  {"MST", -420}, {"MDT", -360}, {"PST", -480}, {"PDT", -420}, {"HST", -600},
    {"AKST", -540}, {"AKDT", -480}, {"JST", 540},  {"AWST", 480}, {"ACST", 570}, {"ACDT", 630}, {"AEST", 600},
    {"AEDT", 660},  {"NZST", 720},  {"NZDT", 780}};

}  // namespace

std::optional<int64_t> fixed_offset_of(std::string_view name) {
  for (const auto& [abbreviation, minutes] : kZoneAbbreviations)
    if (equal_ignoring_case(name, abbreviation)) return minutes * 60;
  if (name.starts_with("UTC") || name.starts_with("GMT")) name.remove_prefix(3);
  if (!name.starts_with('+') && !name.starts_with('-')) return std::nullopt;
  std::string offset(name);
  if (std::min(offset.find(':'), offset.size()) == 2) offset.insert(1, "0");
  const auto ms = parse_timestamp_ms("1970-01-01 00:00" + offset);
  return ms ? std::optional(-*ms / 1000) : std::nullopt;
}

std::string zone_in_header(std::string_view name) {
  while (!name.empty()) {
    std::string word(name.substr(0, name.find_first_of(" ,;()[]")));
    name.remove_prefix(std::min(word.size() + 1, name.size()));
    if (word.contains('/') && FileZone::named(word)) return word;
    const bool has_seasons = word.contains('/');  // CET/CEST
    word.erase(0, word.find_last_of("_/") + 1);
    const int64_t offset = fixed_offset_of(word).value_or(0);
    if (word != upper_case(word) || offset == 0) continue;
    if (word.starts_with("GMT") || (has_seasons && FileZone::named(word))) return word;
    return (offset < 0 ? "UTC-" : "UTC+") + time_text(std::abs(offset) * 1'000'000'000).substr(0, 5);
  }
  return {};
}

std::optional<FileZone> FileZone::named(std::string_view name) {
  FileZone zone;
  const auto offset = fixed_offset_of(name);
  if (name != "UTC" && zone_offset_at(name, 0))
    zone.region_ = name;
  else if (offset && (*offset == 0 || name.back() <= '9'))
    zone.day_ = {.before = *offset, .after = *offset};
  else
    return std::nullopt;
  return zone;
}

FileZone::Day FileZone::look_up(int64_t number) const {
  const auto offset_at = [this](int64_t utc) { return zone_offset_at(region_, utc).value_or(0); };
  int64_t early = (number - 2) * kDaySeconds, late = (number + 2) * kDaySeconds;
  const int64_t before = offset_at(early), after = offset_at(late);
  while (before != after && late - early > 1) {
    const int64_t middle = early + ((late - early) / 2);
    (offset_at(middle) == before ? early : late) = middle;
  }
  return {number, before, after, late};
}

ZonedTime FileZone::resolve(int64_t local_ms) const {
  if (const int64_t number = local_ms / 1000 / kDaySeconds; !is_fixed() && number != day_.number)
    day_ = look_up(number);
  const int64_t early = local_ms - (day_.before * 1000), late = local_ms - (day_.after * 1000);
  const int64_t change = day_.change * 1000;
  if (early < change && late >= change) return {ZonedTime::Kind::repeated, early, late, change};
  if (early >= change && late < change) return {ZonedTime::Kind::skipped, early, early, change};
  const int64_t only = early < change ? early : late;
  return {ZonedTime::Kind::unique, only, only};
}

}  // namespace ringlet::cli
