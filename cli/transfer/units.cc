// After a whole number only known units count, because names such as 3B or 2 East also begin with one.
#include "cli/transfer/units.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "cli/transfer/column_types.h"
#include "cli/transfer/split_time.h"
#include "core/base/ascii.h"
#include "core/base/blanks.h"

namespace ringlet::cli {
namespace {

bool is_known_unit(std::string_view unit, bool is_attached_to_integer) {
  constexpr size_t kUnitBytesMax = 12;
  constexpr std::string_view kUnits =
      " c f k degc degf deg v mv kv a ma ah mah w mw kw gw wh kwh mwh gwh va kva var kvar kvarh j kj mj gj hz khz mhz "
      "ghz "
      "pa hpa kpa mpa bar mbar psi mmhg inhg ppm ppb lx lux db dba dbm m mm cm km nm in ft mi l ml hl m2 m3 gal g mg "
      "kg t lb "
      "lbs s ms us ns sec min h kmh kph mph kn kt rpm ntu ohm n b kb mb gb tb kib mib gib kbps mbps eur usd gbp chf ";
  if (unit.empty() || unit.size() > kUnitBytesMax) return false;
  for (const std::string_view sign : {"%", "°", "º", "℃", "℉", "µ", "μ", "Ω", "²", "³", "‰", "$", "€", "£", "¥"})
    if (unit.contains(sign)) return true;
  // 1A and 2B are rooms or seats, and 4G is a network.
  if (is_attached_to_integer && unit.size() == 1 && std::string_view("ABGab").contains(unit)) return false;
  return kUnits.contains(' ' + lower_case(unit.substr(0, unit.find('/'))) + ' ');
}

std::string_view unit_in(std::string_view text) {
  constexpr size_t kOtherUnitBytesMax = 6;
  const size_t begin = text.find_first_of("0123456789");
  if (begin == std::string_view::npos) return {};
  const size_t end = std::min(text.find_first_not_of("0123456789.,", begin), text.size());
  const std::string_view before = without_blanks(text.substr(0, begin), " +-.<>");
  std::string_view after = without_blanks(text.substr(end));
  for (const std::string_view blank : {"\u00A0", "\u202F"})
    if (after.starts_with(blank)) after.remove_prefix(blank.size());
  if (before == "$" || before == "€" || before == "£" || before == "¥") return after.empty() ? before : "";
  const bool is_integer = text.substr(begin, end - begin).find_first_of(".,") == std::string_view::npos;
  const bool is_attached = end + after.size() == text.size();
  const bool is_short_word =
      after.size() <= kOtherUnitBytesMax && after.find_first_of("0123456789 ") == std::string_view::npos;
  const bool is_known =
      is_known_unit(after, is_integer && is_attached) || (!is_integer && !is_attached && is_short_word);
  return is_known && (before.empty() || before == "\u2212") ? after : "";
}

// What is the same for all columns of a file.
struct UnitSurvey {
  std::vector<std::string> units;  // by column
  KeyParts labels;                 // those without a unit
  size_t time = 0;
  std::optional<size_t> hour;  // a number that may be the hour of that time
  bool has_number = false;     // apart from that one and from IDs
};

UnitSurvey survey_units(const Columns& columns, size_t time) {
  UnitSurvey survey{.time = time};
  for (size_t i = 0; i < columns.size(); ++i) {
    const SurveyedColumn& column = columns[i];
    survey.units.push_back(unit_of(column));
    if (can_name_series(column) && survey.units.back().empty() && !is_row_number(columns, i))
      survey.labels.push_back({i});
    if (!is_number(column.type) || names_identifier(column.name)) continue;
    if (i == time + 1 && column.all(is_hour_text) && columns[time].all(is_day_text))
      survey.hour = i;
    else
      survey.has_number = true;
  }
  return survey;
}

// A depth such as 10 cm may name a series. It then fills a grid with the times, or has a few values beside another reading.
bool is_reading_with_unit(const Columns& columns, size_t i, const UnitSurvey& survey) {
  constexpr size_t kLabelValuesMax = 8;
  const std::string& unit = survey.units[i];
  if (unit.empty()) return false;
  const bool has_other_reading =
      survey.has_number || survey.hour > i ||
      std::ranges::any_of(std::span(survey.units).subspan(i + 1), [](const std::string& one) { return !one.empty(); });
  const size_t rows = columns[i].values.size();
  const auto count_with_it = [&](KeyParts key) {
    key.push_back({i});
    return rows - count_replaced(columns, key);
  };
  KeyParts key = survey.labels;
  key.push_back({survey.time});
  const size_t points = rows - count_replaced(columns, key), told_apart = count_with_it(key);
  key.pop_back();
  const size_t series = rows - count_replaced(columns, key), values = count_with_it(key);
  const bool is_before_time = i < survey.time, is_of_reading = unit.contains('%') || unit.contains("°");
  const bool fills_grid =
      2 * values <= rows && values * points <= 2 * told_apart * series && 4 * told_apart >= 5 * points;
  if (fills_grid && (has_other_reading || is_before_time)) return false;
  if (has_other_reading && !is_of_reading && values <= kLabelValuesMax * series && 4 * values <= rows) return false;
  if (values == series) return !is_before_time && (is_of_reading || !has_other_reading);
  return !is_before_time || is_of_reading || !has_other_reading || 2 * values > rows;
}

}  // namespace

std::string unit_of(const SurveyedColumn& sample) {
  if (sample.type != TypeKind::text || sample.is_chosen || names_identifier(sample.name)) return {};
  std::string_view first;
  size_t present = 0, with_unit = 0;
  for (const auto& text : sample.values) {
    if (!text) continue;
    ++present;
    const std::string_view unit = unit_in(*text);
    with_unit += unit.empty() ? 0U : 1U;
    if (first.empty()) first = unit;
  }
  return 2 * with_unit > present ? std::string(first) : "";
}

void keep_readings_with_units_out(Columns& columns, size_t time) {
  const UnitSurvey survey = survey_units(columns, time);
  for (size_t i = 0; i < columns.size(); ++i)
    if (is_reading_with_unit(columns, i, survey)) columns[i].key_use = KeyUse::never;
}

std::string note_on_unit(const Columns& columns, size_t i, const KeyParts& key, bool is_named_key) {
  const std::string unit = unit_of(columns[i]);
  if (unit.empty()) return {};
  const std::string name = "column " + columns[i].name, has_unit = "its values have the unit " + quoted_excerpt(unit);
  if (!is_in(key, {i}))
    return name + " is text, because " + has_unit +
           "; to chart or sum them, remove the unit from the file and import it into a new table";
  if (is_named_key || !time_of(columns, key)) return {};
  KeyParts others = key;
  std::erase(others, KeyPart{i});
  const KeyParts labels(key.begin(), key.end() - 1), other_labels(others.begin(), others.end() - 1);
  if (count_replaced(columns, others) > count_replaced(columns, key) ||
      count_replaced(columns, other_labels) == count_replaced(columns, labels))
    return {};
  return name + " names the series, although " + has_unit +
         "; if they are readings, remove the unit from the file and import it into a new table";
}

}  // namespace ringlet::cli
