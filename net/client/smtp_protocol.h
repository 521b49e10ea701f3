// SMTP's replies and the framing of its messages (RFC 5321). Pure.
#pragma once

#include <optional>
#include <string>

#include "core/base/result.h"

namespace ringlet::client {

inline constexpr size_t kSmtpReplyBytesMax = 16384;

struct SmtpReply {
  uint32_t code = 0;
  std::string text{};  // of all lines, each followed by a line feed

  bool offers(std::string_view extension, std::string_view parameter = {}) const;  // after EHLO; both in upper case
  std::string_view enhanced_code() const;  // such as 5.7.139 (RFC 3463); empty if it has none
};

// Returns nothing while the reply is incomplete. Bytes after a positive one are Errc::protocol, so that none can pass from before STARTTLS to after it.
Result<std::optional<SmtpReply>> parse_smtp_reply(std::string_view received);
std::string smtp_data(
    std::string_view message);  // doubles leading dots, and appends the final one without its line end

}  // namespace ringlet::client
