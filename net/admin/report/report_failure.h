// How the last line of a report begins if it failed halfway. Every other line after the header begins with a digit.
#pragma once

#include <string_view>

namespace ringlet::http {

inline constexpr std::string_view kReportFailure = "ERROR: the report is incomplete: ";

}  // namespace ringlet::http
