// Evaluates the database in its source form, which zic(8) describes and which is a fifth of the size of the compiled files:
//
//   R name from to - month day time save letter     a daylight saving rule for the years from..to
//   Z name offset rules format [until]              a zone's first period; each following line without a letter is its next one
//   L target name                                   another name for a zone
//
// The text is parsed once, when the first name is looked up.
#include "core/data/time_zone.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <span>
#include <vector>

#include "core/base/must.h"
#include "core/data/time_text.h"

namespace ringlet {
namespace tz {
namespace {

constexpr int64_t kDaySeconds = 86400;

// Abbreviations stand for a region with its daylight saving time. That includes EST and MST, which are fixed offsets in the database.
constexpr std::pair<std::string_view, std::string_view> kAbbreviations[] = {{"Z", "Etc/UTC"},
                                                                            {"WEST", "WET"},
                                                                            {"CEST", "CET"},
                                                                            {"EEST", "EET"},
                                                                            {"EST", "America/New_York"},
                                                                            {"EDT", "America/New_York"},
                                                                            {"CST", "America/Chicago"},
                                                                            {"CDT", "America/Chicago"},
                                                                            {"MST", "America/Denver"},
                                                                            {"MDT", "America/Denver"},
                                                                            {"PST", "America/Los_Angeles"},
                                                                            {"PDT", "America/Los_Angeles"},
                                                                            {"JST", "Asia/Tokyo"}};

enum class TimeBase : uint8_t { wall, standard, universal };

struct Moment {
  int64_t seconds = 0;  // since 1970-01-01 on the clock of `base`
  TimeBase base = TimeBase::universal;

  int64_t utc(int64_t offset, int64_t save) const {
    return seconds - (base == TimeBase::universal ? 0 : offset) - (base == TimeBase::wall ? save : 0);
  }
};

// A moment of any year, such as the last Sunday of March at 01:00 UTC.
struct Yearly {
  int32_t seconds = 0;
  TimeBase base = TimeBase::wall;
  uint8_t month = 1;
  int8_t day = 1;        // with a weekday: the first of the seven days on which it may fall
  int8_t weekday = -1;   // 0 is Sunday; -1: `day` itself
  bool is_last = false;  // the last such weekday of the month

  Moment in(int64_t year) const {
    int64_t days = is_last ? days_from_civil(year + month / 12, month % 12u + 1, 1) - 7
                           : days_from_civil(year, month, 1) + day - 1;
    if (weekday >= 0) days += ((weekday - 4 - days) % 7 + 7) % 7;  // 1970-01-01 was a Thursday
    return {days * kDaySeconds + seconds, base};
  }
};

struct Rule {
  int32_t from = 0, to = 0, save = 0;
  Yearly when;
};

struct Period {
  int32_t offset = 0, save = 0;  // `save` applies where there are no rules
  std::span<const Rule> rules;
  std::optional<Moment> until;  // nullopt in a zone's last period
};

// --- the text ----------------------------------------------------------------------------------------------------------------

std::string_view take_until(char separator, std::string_view& text) {
  const std::string_view taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(taken.size() + 1, text.size()));
  return taken;
}

std::string_view take_word(std::string_view& line) { return take_until(' ', line); }

int32_t leading_number(std::string_view text) {
  int32_t number = 0;
  const std::errc error = std::from_chars(text.data(), text.data() + text.size(), number).ec;
  MUST(error == std::errc{});
  return number;
}

// [-]h[:m[:s]], perhaps with a letter behind it.
int32_t seconds_of(std::string_view text) {
  const bool is_negative = text.starts_with('-');
  text.remove_prefix(is_negative ? 1 : 0);
  int32_t seconds = 0;
  for (int32_t unit = 3600; !text.empty(); unit /= 60) seconds += unit * leading_number(take_until(':', text));
  return is_negative ? -seconds : seconds;
}

// Months and weekdays are abbreviated to a unique prefix.
int8_t index_of(std::string_view prefix, std::string_view names) {
  int8_t index = 0;
  for (; !take_word(names).starts_with(prefix); ++index) MUST(!names.empty());
  return index;
}

// [month [day [time]]]; the day is 5, lastSu, Su>=8 or F<=1.
Yearly take_yearly(std::string_view& line) {
  constexpr std::string_view kMonths = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec";
  constexpr std::string_view kWeekdays = "Sun Mon Tue Wed Thu Fri Sat";
  Yearly yearly;
  const std::string_view month = take_word(line), day = take_word(line), time = take_word(line);
  yearly.month = static_cast<uint8_t>(index_of(month, kMonths) + 1);
  if (day.starts_with("last")) {
    yearly.is_last = true;
    yearly.weekday = index_of(day.substr(4), kWeekdays);
  } else if (const size_t sign = day.find_first_of("<>"); sign != std::string_view::npos) {
    yearly.weekday = index_of(day.substr(0, sign), kWeekdays);
    yearly.day = static_cast<int8_t>(leading_number(day.substr(sign + 2)) - (day[sign] == '<' ? 6 : 0));
  } else if (!day.empty()) {
    yearly.day = static_cast<int8_t>(leading_number(day));
  }
  yearly.seconds = seconds_of(time);
  if (time.ends_with('s')) yearly.base = TimeBase::standard;
  if (time.ends_with('u')) yearly.base = TimeBase::universal;
  return yearly;
}

class Database {
 public:
  Database() {
    std::vector<Period>* zone = nullptr;
    for (std::string_view text = tzdata_text(); !text.empty();) {
      std::string_view line = take_until('\n', text);
      const std::string_view kind = line.size() > 1 && line[0] >= 'A' ? take_word(line) : std::string_view();
      if (kind == "R") {
        MUST(zone == nullptr);  // periods point into the rules
        add_rule(line);
      } else if (kind == "L") {
        const std::string_view target = take_word(line);
        links_[take_word(line)] = target;
      } else if (!line.empty()) {
        if (kind == "Z") zone = &zones_[take_word(line)];
        MUST(zone != nullptr);
        zone->push_back(period_of(line));
      }
    }
  }

  std::span<const Period> zone(std::string_view name) const {
    for (const auto& [abbreviation, region] : kAbbreviations)
      if (name == abbreviation) name = region;
    if (const auto link = links_.find(name); link != links_.end()) name = link->second;
    const auto found = zones_.find(name);
    return found == zones_.end() ? std::span<const Period>() : found->second;
  }

 private:
  void add_rule(std::string_view line) {
    Rule& rule = rules_[take_word(line)].emplace_back();
    rule.from = leading_number(take_word(line));
    const std::string_view to = take_word(line);
    rule.to = to.starts_with('o') ? rule.from : to.starts_with("ma") ? INT32_MAX : leading_number(to);
    take_word(line);
    rule.when = take_yearly(line);
    rule.save = seconds_of(take_word(line));
  }

  Period period_of(std::string_view line) const {
    Period period;
    period.offset = seconds_of(take_word(line));
    const std::string_view rules = take_word(line);
    if (const auto named = rules_.find(rules); named != rules_.end())
      period.rules = named->second;
    else
      period.save = seconds_of(rules);
    take_word(line);
    if (line.empty()) return period;
    const int32_t year = leading_number(take_word(line));
    period.until = take_yearly(line).in(year);
    return period;
  }

  std::map<std::string_view, std::vector<Rule>> rules_;
  std::map<std::string_view, std::vector<Period>> zones_;
  std::map<std::string_view, std::string_view> links_;
};

// --- offsets -----------------------------------------------------------------------------------------------------------------

// The daylight saving in effect just before `limit`. A rule's wall clock time depends on the rule before it, so the changes of the
// surrounding years are applied in order.
int64_t save_before(const Period& period, Moment limit) {
  struct Change {
    Moment at;
    int64_t save = 0;
  };
  const int64_t year = civil_from_days(limit.seconds / kDaySeconds).year;
  std::vector<Change> changes;
  for (const Rule& rule : period.rules) {
    const int64_t last = std::min<int64_t>(rule.to, year + 1);
    for (int64_t each = std::max<int64_t>(rule.from, std::min(last, year - 2)); each <= last; ++each)
      changes.push_back({rule.when.in(each), rule.save});
  }
  std::ranges::sort(changes, {}, [](const Change& change) { return change.at.seconds; });
  int64_t save = period.save;
  for (const Change& change : changes) {
    if (change.at.utc(period.offset, save) >= limit.utc(period.offset, save)) break;
    save = change.save;
  }
  return save;
}

int64_t offset_in(const Period& period, int64_t utc) { return period.offset + save_before(period, {utc + 1}); }

int64_t offset_at(std::span<const Period> zone, int64_t utc) {
  for (size_t i = 0; i + 1 < zone.size(); ++i) {
    const Period& period = zone[i];
    const Moment until = period.until.value_or(Moment{});
    if (utc > until.seconds + 3 * kDaySeconds) continue;
    const int64_t save = save_before(period, until), end = until.utc(period.offset, save);
    if (utc < end) return offset_in(period, utc);
    // If the next period sets the clocks back, a rule that falls into the repeated time takes effect at once.
    const int64_t repeated = period.offset + save - offset_in(zone[i + 1], end);
    if (utc < end + repeated) return offset_in(zone[i + 1], end + repeated);
  }
  return offset_in(zone.back(), utc);
}

std::span<const Period> find_zone(std::string_view name) {
  static const Database database;
  return database.zone(name);
}

}  // namespace
}  // namespace tz

std::string_view standard_zone(std::string_view name) {
  if (name == "EST") return "Etc/GMT+5";
  return name == "MST" ? "Etc/GMT+7" : name;
}

std::optional<int64_t> zone_offset_at(std::string_view name, int64_t utc_seconds) {
  const auto zone = tz::find_zone(name);
  if (zone.empty()) return std::nullopt;
  return tz::offset_at(zone, utc_seconds);
}

std::optional<int64_t> zone_offset_seconds(std::string_view name, int64_t local_seconds) {
  const auto zone = tz::find_zone(name);
  if (zone.empty()) return std::nullopt;
  const int64_t before = tz::offset_at(zone, local_seconds - tz::kDaySeconds);
  const int64_t after = tz::offset_at(zone, local_seconds - before);
  return after != before && tz::offset_at(zone, local_seconds - after) == after ? after : before;
}

}  // namespace ringlet
