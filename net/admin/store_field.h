// The `store` member of a request's body: how to reach a location. The audit log never shows it.
#pragma once

#include "core/features/stores/store_address.h"
#include "net/admin/json_body.h"
#include "net/admin/rules/setting.h"

namespace ringlet::http {

inline constexpr const char* kStoreFieldHelp =
    "How to reach the location: `endpoint` and `region` for S3; `user`, `password` and `token` (for S3 the access key, "
    "secret key and session token); `ca` in PEM; and for backups `key`, the SHA-256 of the key file without trailing "
    "whitespace, in hexadecimal.";

struct StoreMembers {
  template <class Archive>
  void serialize(Archive& archive) {
    archive(setting("endpoint", address.endpoint, "", as.marked(FieldType::kAddress)),
            setting("region", address.region, ""), setting("user", address.user, "", as.marked(FieldType::kReferenced)),
            setting("password", address.password, "", as.secret()), setting("token", address.token, "", as.secret()),
            setting("ca", address.ca, ""), setting("key", key, "", as.secret()));
  }
  StoreAddress address;
  std::string key;
};
FieldType store_type();

// The location is the member `location_name`.
Result<StoreAddress> store_of(const JsonBody& body, const char* location_name);

// A location that is not mounted or does not respond is no fault of the node, so its error gets status 503 instead of 500.
Error location_error(Error error);
template <class T>
Result<T> at_location(Result<T> result) {
  if (!result) return fail(location_error(result.error()));
  return result;
}

}  // namespace ringlet::http
