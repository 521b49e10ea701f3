// Numbers, times and strings as InfluxDB prints them. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace ringlet::http {

// Each put function writes at most so many bytes, and returns their end.
inline constexpr size_t kValueTextBytesMax = 400;

char* put_integer(char* out, int64_t value);
// The fewest digits that read back as the finite `value`. Only magnitudes below 1e-6 and from 1e21 may get an exponent.
char* put_real(char* out, double value, bool allows_exponent);
char* put_rfc3339(char* out, int64_t time_ns, int64_t offset_ns);

// In quotes. HTML's special characters are escaped, and invalid UTF-8 becomes U+FFFD.
void append_json_text(std::string& out, std::string_view text);
void append_csv_text(std::string& out, std::string_view text);
void append_spreadsheet_text(std::string& out, std::string_view text);  // CSV that cannot run as a formula

}  // namespace ringlet::http
