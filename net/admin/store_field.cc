// The address itself is checked when the store is opened.
#include "net/admin/store_field.h"

#include "net/admin/rules/archives.h"

namespace ringlet::http {

FieldType store_type() { return object_type<StoreMembers, View::request>("Store").unlogged(); }

Result<StoreAddress> store_of(const JsonBody& body, const char* location_name) {
  StoreMembers store;
  read_into(store, member_of(body, "store"));
  StoreAddress& address = store.address;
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
