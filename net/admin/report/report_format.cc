// Writes the cells of a report. Rounding works on decimal digits, because the double nearest to 2.675 is below it.
#include "net/admin/report/report_format.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <limits>

#include "core/base/formula_text.h"
#include "core/base/must.h"
#include "net/admin/influxql/value_text.h"

namespace ringlet::http {
namespace {

constexpr int kSpreadsheetDigits = 15;
constexpr double kReportWholeFrom = 1e15;

// 13,788.275 less 13,000.1 is 788.1749999999993, which must be rounded like 788.175. So this adds the most that the difference may lack.
// A difference of doubles is a multiple of their last bit, so its own lowest set bit shows how coarse they may have been. The tolerance
// stays three to five places below the last one that is printed, because an exact value may have few bits and a sum has several errors.
double with_difference_error(double value, uint64_t places) {
  if (value == 0 || std::abs(value) >= kReportWholeFrom) return value;
  constexpr int kBits = std::numeric_limits<double>::digits;
  int exponent = 0;
  const auto bits = static_cast<uint64_t>(std::ldexp(std::frexp(std::abs(value), &exponent), kBits));
  const double lowest_bit = std::ldexp(1.0, exponent - kBits + std::countr_zero(bits));
  const double last_place = std::pow(10.0, -static_cast<double>(places));
  return value + std::copysign(std::clamp(2 * lowest_bit, last_place * 1e-5, last_place * 1e-3), value);
}

// REQUIRES: `value` is finite.
std::string rounded_report_value(double value, size_t places) {
  char buffer[kValueTextBytesMax];
  double size = std::abs(value);
  // The digits after the fifteenth are what sums leave over, as in 0.30000000000000004.
  if (size < kReportWholeFrom) {
    const char* const end =
        std::to_chars(buffer, std::end(buffer), size, std::chars_format::scientific, kSpreadsheetDigits - 1).ptr;
    std::from_chars(buffer, end, size);
  }
  std::string text(buffer, put_real(buffer, size, false));
  if (const size_t point = text.find('.'); point != text.npos && text.size() > point + 1 + places) {
    bool carries = text[point + 1 + places] >= '5';
    text.resize(point + 1 + places);
    for (size_t at = text.size(); carries && at-- > 0;) {
      if (at == point) continue;
      carries = text[at] == '9';
      text[at] = carries ? '0' : static_cast<char>(text[at] + 1);
    }
    if (carries) text.insert(0, 1, '1');
    text.resize(text.find_last_not_of('0') + 1);
    if (text.ends_with('.')) text.pop_back();
  }
  return value < 0 && text != "0" ? '-' + text : text;
}

}  // namespace

Result<ReportFormat> ReportFormat::parse(std::string_view delimiter, bool has_decimal_comma,
                                         std::optional<uint64_t> places) {
  MUST(places.value_or(0) <= kReportPlacesMax);
  if (delimiter.empty()) delimiter = has_decimal_comma ? ";" : ",";
  if (delimiter == "tab" || delimiter == "\\t") delimiter = "\t";
  if (delimiter.size() != 1 || !kReportDelimiters.contains(delimiter))
    return fail(Errc::invalid, "the delimiter must be a comma, a semicolon, | or the word tab");
  return ReportFormat{delimiter[0], has_decimal_comma, places};
}

void ReportFormat::append_name(std::string& out, const std::string& name) const {
  std::string cell;
  append_csv_text(cell, without_formula(name));
  out += delimiter;
  out += cell.contains(delimiter) && !cell.starts_with('"') ? '"' + cell + '"' : cell;
}

void ReportFormat::append_value(std::string& out, double value) const {
  out += delimiter;
  if (std::isinf(value)) out += without_formula(value < 0 ? "-Infinity" : "Infinity");
  if (!std::isfinite(value)) return;
  const size_t begin = out.size();
  char text[kValueTextBytesMax];
  if (places && has_differences) value = with_difference_error(value, *places);
  if (places)
    out += rounded_report_value(value, static_cast<size_t>(*places));
  else
    out.append(text, put_real(text, value, true));
  const size_t point = has_decimal_comma ? out.find('.', begin) : out.npos;
  if (point == out.npos) return;
  out[point] = ',';
  if (delimiter == ',') out.insert(begin, 1, '"') += '"';
}

}  // namespace ringlet::http
