// The address itself is checked when the store is opened.
#include "net/admin/store_field.h"

#include "core/base/json.h"

namespace ringlet::http {

Result<StoreAddress> store_of(const JsonBody& body, const char* location_name) {
  StoreAddress address;
  const JsonBody& store = member_of(body, "store");
  address.endpoint = string_of(store, "endpoint");
  address.region = string_of(store, "region");
  address.user = string_of(store, "user");
  address.password = string_of(store, "password");
  address.token = string_of(store, "token");
  address.ca = string_of(store, "ca");
  const std::string location = string_of(body, location_name);
  if (location.empty()) return fail(Errc::invalid, "\"" + std::string(location_name) + "\" is required");
  TRY_STATUS(set_location(address, location));
  return address;
}

Error location_error(Error error) {
  if (error.code == Errc::io || error.code == Errc::unavailable || error.code == Errc::timeout)
    error.code = Errc::overloaded;
  return error;
}

}  // namespace ringlet::http
