// ReportFormat: how a report writes its cells, for the spreadsheets of different countries. Pure.
//
// Always holds
//   - a name or a number is one cell, whatever the delimiter and the decimal mark, and no name can run as a formula
//   - numbers are rounded as spreadsheets round them: by their first 15 digits, and halves away from zero. A difference that
//     misses a half only by the error of its readings counts as that half
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace ringlet::http {

inline constexpr uint32_t kReportPlacesMax = 15;
inline constexpr std::string_view kReportDelimiters = ",;|\t";

struct ReportFormat {
  // Without a delimiter, it is a comma, or a semicolon beside decimal commas. Errc::invalid.
  static Result<ReportFormat> parse(std::string_view delimiter, bool has_decimal_comma, std::optional<uint64_t> places);

  // Both begin with the delimiter.
  void append_name(std::string& out, const std::string& name) const;
  void append_value(std::string& out, double value) const;  // NaN is an empty cell

  char delimiter = ',';
  bool has_decimal_comma = false;
  std::optional<uint64_t> places;  // decimal places at most; nullopt: all
  bool has_differences = false;    // of readings that may be much larger, so fewer than 15 digits are right
};

}  // namespace ringlet::http
