// Plain ASCII is sent as it is, because gateways to SMS and pagers often decode nothing.
#include "core/features/alerts/mail.h"

#include <algorithm>
#include <ranges>

#include "core/base/utf8.h"
#include "core/catalog/logins/base64.h"
#include "core/features/alerts/status.h"

namespace ringlet::alerts {
namespace {

bool is_plain_mail_line(std::string_view line) {
  return line.size() <= 900 && std::ranges::all_of(line, [](unsigned char c) { return c >= ' ' && c <= '~'; });
}

// Encoded words (RFC 2047) hold whole characters, and their lines have at most 76 bytes.
std::string encoded_subject(std::string_view subject) {
  if (is_plain_mail_line(subject) && !subject.contains("=?")) return std::string(subject);
  std::string words;
  while (!subject.empty()) {
    const size_t size = std::max<size_t>(1, valid_utf8_prefix(subject.substr(0, 39)));
    words.append(words.empty() ? "" : "\r\n ")
        .append("=?utf-8?B?")
        .append(to_base64(subject.substr(0, size)))
        .append("?=");
    subject.remove_prefix(size);
  }
  return words;
}

std::string encoding_and_body(std::string_view text) {
  std::string lines;
  bool is_plain = true;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line(part.begin(), part.end());
    is_plain = is_plain && is_plain_mail_line(line);
    lines.append(line).append("\r\n");
  }
  if (is_plain) return "7bit\r\n\r\n" + lines;
  constexpr size_t kBytesPerLine = 57;
  std::string encoded = "base64\r\n\r\n";
  for (size_t at = 0; at < lines.size(); at += kBytesPerLine)
    encoded += to_base64(lines.substr(at, kBytesPerLine)) + "\r\n";
  return encoded;
}

}  // namespace

bool is_mail_address(std::string_view address) {
  return address.size() <= 254 && is_plain_mail_line(address) && std::ranges::count(address, '@') == 1 &&
         !address.starts_with('@') && !address.ends_with('@') &&
         address.find_first_of(" \"(),:;<>[\\]") == std::string_view::npos;
}

std::string mail_message(const Addressing& addressing, std::string_view subject, std::string_view text,
                         std::string_view key, int64_t now_ms) {
  const std::string& from = addressing.mail_from;
  MUST(is_mail_address(from));
  std::string to;
  for (const std::string& address : addressing.mail_to) to.append(to.empty() ? "" : ",\r\n ").append(address);
  std::string date = http_date(now_ms);
  date.replace(date.size() - 3, 3, "+0000");
  const std::string id = key_of(to + std::string(key)) + from.substr(from.find('@'));
  return "From: " + from + "\r\nTo: " + to + "\r\nSubject: " + encoded_subject(printable(subject)) +
         "\r\nDate: " + date + "\r\nMessage-ID: <" + id +
         ">\r\n"
         "Auto-Submitted: auto-generated\r\n"
         "MIME-Version: 1.0\r\n"
         "Content-Type: text/plain; charset=utf-8\r\n"
         "Content-Transfer-Encoding: " +
         encoding_and_body(text);
}

}  // namespace ringlet::alerts
