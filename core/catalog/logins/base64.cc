// mbedTLS does the work. It requires exact padding, which some HTTP clients leave out.
#include "core/catalog/logins/base64.h"

#include <mbedtls/base64.h>

namespace ringlet {
namespace {

std::optional<std::string> recode(decltype(mbedtls_base64_encode)* convert, std::string_view from) {
  std::string to(from.size() * 2 + 8, '\0');
  size_t size = 0;
  if (convert(reinterpret_cast<unsigned char*>(to.data()), to.size(), &size,
              reinterpret_cast<const unsigned char*>(from.data()), from.size()) != 0)
    return std::nullopt;
  to.resize(size);
  return to;
}

}  // namespace

std::string to_base64(std::string_view bytes) { return recode(mbedtls_base64_encode, bytes).value_or(""); }

std::optional<std::string> from_base64(std::string_view text) {
  std::string padded(text.substr(0, text.find_last_not_of("= \r\n") + 1));
  std::erase_if(padded, [](char c) { return c == ' ' || c == '\r' || c == '\n'; });
  padded.append((4 - padded.size() % 4) % 4, '=');
  return recode(mbedtls_base64_decode, padded);
}

}  // namespace ringlet
