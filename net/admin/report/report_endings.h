// How the last line of a report begins if it failed halfway, or if its values are in doubt. Every other line after the header begins with a digit.
#pragma once

#include <string_view>

namespace ringlet::http {

inline constexpr std::string_view kReportFailure = "ERROR: the report is incomplete: ", kReportWarning = "WARNING: ";

}  // namespace ringlet::http
