// The `store` member of a request's body: how to reach a location. The audit log never shows it.
#pragma once

#include "core/features/stores/store_address.h"
#include "net/admin/json_body.h"

namespace ringlet::http {

inline constexpr const char* kStoreFieldHelp =
    "How to reach the location: `endpoint` and `region` for S3; `user`, `password` and `token` (for S3 the access key, "
    "secret key and session token); `ca` in PEM; and for backups `key`, the SHA-256 of the key file without trailing "
    "whitespace, in hexadecimal.";

// The location is the member `location_name`.
Result<StoreAddress> store_of(const JsonBody& body, const char* location_name);

}  // namespace ringlet::http
