// These run once for each cell of a response, and allocate nothing of their own.
#include "net/admin/influxql/value_text.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>

#include "core/base/bytes.h"
#include "core/base/formula_text.h"
#include "core/base/utf8.h"
#include "core/data/time_text.h"

namespace ringlet::http {
namespace {

constexpr int64_t kSecondNs = 1'000'000'000, kDaySeconds = 86400;

char* put_two_digits(char* out, char before, int64_t value) {
  const auto small = static_cast<uint32_t>(value);
  *out++ = before;
  *out++ = static_cast<char>('0' + small / 10);
  *out++ = static_cast<char>('0' + small % 10);
  return out;
}

// The decimal places of part / Whole, without trailing zeros.
template <uint32_t Whole>
char* put_fraction(char* out, uint32_t part) {
  if (part != 0) *out++ = '.';
  for (; part != 0; part = part % (Whole / 10) * 10) *out++ = static_cast<char>('0' + part / (Whole / 10));
  return out;
}

int64_t floor_quotient(int64_t value, int64_t divisor) { return value / divisor - (value % divisor < 0 ? 1 : 0); }

}  // namespace

char* put_integer(char* out, int64_t value) { return std::to_chars(out, out + kValueTextBytesMax, value).ptr; }

char* put_real(char* out, double value, bool allows_exponent) {
  char* const limit = out + kValueTextBytesMax;
  if (std::signbit(value)) *out++ = '-';
  value = std::abs(value);
  if (value < 4e6) {  // most readings have at most three decimal places
    const auto thousandths = static_cast<uint32_t>(value * 1000 + 0.25);
    if (thousandths / 1000.0 == value)
      return put_fraction<1000>(std::to_chars(out, limit, thousandths / 1000).ptr, thousandths % 1000);
  }
  if (value < 0x1p53 && (value >= 1e-6 || !allows_exponent))
    return std::to_chars(out, limit, value, std::chars_format::fixed).ptr;
  char* end = std::to_chars(out, limit, value, std::chars_format::scientific).ptr;
  char* const mark = std::find(out, end, 'e');
  if (allows_exponent && (value < 1 || value >= 1e21)) {
    if (mark[2] == '0') mark[2] = *--end;
    return end;
  }
  // The fixed format would print the exact integer, where Go pads the shortest digits with zeros.
  int exponent = 0;
  std::from_chars(mark + 2, end, exponent);
  end = out + 1 + exponent;
  std::fill(std::remove(out, mark, '.'), end, '0');
  return end;
}

char* put_rfc3339(char* out, int64_t time_ns, int64_t offset_ns) {
  const int64_t offset = offset_ns / kSecondNs, local = floor_quotient(time_ns, kSecondNs) + offset;
  const int64_t days = floor_quotient(local, kDaySeconds), second = local - days * kDaySeconds;
  const Civil date = civil_from_days(days);
  out = put_integer(out, date.year);
  out = put_two_digits(out, '-', date.month);
  out = put_two_digits(out, '-', date.day);
  out = put_two_digits(out, 'T', second / 3600);
  out = put_two_digits(out, ':', second / 60 % 60);
  out = put_two_digits(out, ':', second % 60);
  out = put_fraction<kSecondNs>(out, static_cast<uint32_t>((time_ns % kSecondNs + kSecondNs) % kSecondNs));
  if (offset == 0) return std::fill_n(out, 1, 'Z');
  out = put_two_digits(out, offset < 0 ? '-' : '+', std::abs(offset) / 3600);
  return put_two_digits(out, ':', std::abs(offset) / 60 % 60);
}

void append_json_text(std::string& out, std::string_view text) {
  const auto is_special = [](char c) {
    return static_cast<int8_t>(c) < ' ' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&';
  };
  out += '"';
  while (true) {
    const auto plain = static_cast<size_t>(std::ranges::find_if(text, is_special) - text.begin());
    out += text.substr(0, plain);
    text.remove_prefix(plain);
    if (text.empty()) break;
    const auto length = static_cast<size_t>(std::max(1, std::countl_one(static_cast<uint8_t>(text[0]))));
    const std::string_view character = text.substr(0, length);
    const bool is_valid = is_valid_utf8(character);
    if (!is_valid)
      out += "\\ufffd";
    else if (length > 1)
      out += character == "\u2028" ? "\\u2028" : character == "\u2029" ? "\\u2029" : character;
    else if (const size_t at = std::string_view("\"\\\n\r\t").find(text[0]); at != text.npos)
      out += {'\\', "\"\\nrt"[at]};
    else
      out += "\\u00" + to_hex(character);
    text.remove_prefix(is_valid ? length : 1);
  }
  out += '"';
}

void append_csv_text(std::string& out, std::string_view text) {
  if (text.find_first_of(",\"\r\n") == text.npos && !text.starts_with(' ') && !text.starts_with('\t')) {
    out += text;
    return;
  }
  out += '"';
  for (const char c : text) out.append(c == '"' ? 2 : 1, c);
  out += '"';
}

void append_spreadsheet_text(std::string& out, std::string_view text) {
  append_csv_text(out, without_formula(std::string(text)));
}

}  // namespace ringlet::http
