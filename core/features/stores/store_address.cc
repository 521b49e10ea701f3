// A path is taken literally: only URLs have a query.
#include "core/features/stores/store_address.h"

#include <algorithm>
#include <array>

#include "core/base/fields.h"
#include "core/base/numbers.h"

namespace ringlet {
namespace {

template <class Address>
auto texts_of(Address& a) {
  return std::array{&a.url, &a.query, &a.endpoint, &a.region, &a.user, &a.password, &a.token, &a.ca};
}

}  // namespace

std::string without_secrets(std::string_view location) {
  const size_t scheme = location.find("://");
  if (scheme == std::string_view::npos) return std::string(location);
  std::string_view rest = location.substr(scheme + 3);
  rest = rest.substr(0, rest.find('?'));
  // A secret key may contain a slash, so any colon before an @ can begin a password.
  const size_t at = rest.rfind('@');
  const std::string_view before = rest.substr(0, at);
  const size_t colon = before.find(':');
  const bool is_port =
      colon != std::string_view::npos && before.find_first_not_of("0123456789", colon + 1) == before.find('/', colon);
  if (at != std::string_view::npos &&
      (!before.contains('/') || (colon < before.find('/') && !is_port && before[0] != '[')))
    rest.remove_prefix(at + 1);
  return std::string(location.substr(0, scheme + 3)) + std::string(rest);
}

Status set_location(StoreAddress& address, std::string_view location) {
  address.url = without_secrets(location);
  if (!location.starts_with(address.url) ||
      (location.size() > address.url.size() && location[address.url.size()] != '?'))
    return fail(Errc::config, "a URL must not contain a user or a password: use --credentials-file");
  address.query = location.substr(std::min(address.url.size() + 1, location.size()));
  while (address.url.size() > 1 && address.url.ends_with('/') && !address.url.ends_with("://")) address.url.pop_back();
  size_t bytes = 0;
  for (const std::string* field : texts_of(address)) bytes += field->size();
  if (bytes <= kStoreAddressBytesMax) return {};
  return fail(Errc::config, "the location, credentials and CA certificate exceed " + byte_size(kStoreAddressBytesMax) +
                                ": give only the CA that signed the server's certificate");
}

void address_fields(Fields& f, StoreAddress& address, std::string_view purpose) {
  for (std::string* text : texts_of(address)) f(*text);
  f.secret(!address.password.empty() || !address.token.empty() || !address.query.empty(),
           "the credentials for " + std::string(purpose) + " ", address.url);
}

}  // namespace ringlet
