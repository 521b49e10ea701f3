// The address itself is checked when the store is opened.
#include "net/admin/store_field.h"

#include "core/base/json.h"

namespace ringlet::http {

Result<StoreAddress> store_of(const JsonBody& body, const char* location_name) {
  StoreAddress address;
  const JsonBody store = body.value("store", JsonBody::object());
  if (!store.is_object()) return fail(Errc::invalid, "\"store\" must be an object");
  TRY(address.endpoint, string_of(store, "endpoint"));
  TRY(address.region, string_of(store, "region"));
  TRY(address.user, string_of(store, "user"));
  TRY(address.password, string_of(store, "password"));
  TRY(address.token, string_of(store, "token"));
  TRY(address.ca, string_of(store, "ca"));
  TRY(const std::string location, string_of(body, location_name));
  if (location.empty()) return fail(Errc::invalid, "\"" + std::string(location_name) + "\" is required");
  TRY_STATUS(set_location(address, location));
  return address;
}

}  // namespace ringlet::http
