// Lines of a reply may also end in a bare line feed.
#include "net/client/smtp_protocol.h"

#include <algorithm>

#include "core/base/ascii.h"

namespace ringlet::client {

bool SmtpReply::offers(std::string_view extension, std::string_view parameter) const {
  std::string words;
  for (const char c : upper_case(text)) words += c == '\n' ? " \n" : std::string(1, c == '=' ? ' ' : c);
  const size_t line = words.find('\n' + std::string(extension) + ' ');
  if (line == std::string::npos) return false;
  return parameter.empty() || words.find(' ' + std::string(parameter) + ' ', line) < words.find('\n', line + 1);
}

std::string_view SmtpReply::enhanced_code() const {
  const std::string_view word = std::string_view(text).substr(0, text.find_first_not_of("0123456789."));
  return word.size() >= 5 && word.size() <= 9 && word[1] == '.' && std::ranges::count(word, '.') == 2 ? word : "";
}

Result<std::optional<SmtpReply>> parse_smtp_reply(std::string_view received) {
  if (received.size() > kSmtpReplyBytesMax) return fail(Errc::protocol, "its reply is too long");
  SmtpReply reply;
  for (size_t end = received.find('\n'); end != std::string_view::npos; end = received.find('\n')) {
    std::string_view line = received.substr(0, end);
    received.remove_prefix(end + 1);
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (std::min(line.find_first_not_of("0123456789"), line.size()) != 3 || line[0] < '2' || line[0] > '5')
      return fail(Errc::protocol, "its reply has no code");
    reply.text.append(line.substr(std::min<size_t>(4, line.size()))).append("\n");
    if (line.substr(3).starts_with('-')) continue;
    for (const char digit : line.substr(0, 3)) reply.code = reply.code * 10 + static_cast<uint32_t>(digit - '0');
    if (!received.empty() && reply.code < 400) return fail(Errc::protocol, "it sent more than one reply");
    return reply;
  }
  return std::nullopt;
}

std::string smtp_data(std::string_view message) {
  std::string data;
  for (const char c : message) {
    if (c == '.' && (data.empty() || data.back() == '\n')) data += '.';
    data += c;
  }
  return data + (data.ends_with("\r\n") ? "." : "\r\n.");
}

}  // namespace ringlet::client
