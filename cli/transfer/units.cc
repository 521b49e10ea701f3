// After a whole number only known units count, because names such as 3B or 2 East also begin with one.
#include "cli/transfer/units.h"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "cli/transfer/column_types.h"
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

}  // namespace ringlet::cli
