// The real object stores: a directory of this machine, an S3 bucket, or a web server, which cannot list or remove files.
//
// Credentials come from the address alone: never from this process's environment or a metadata service.
#pragma once

#include "core/features/stores/object_store.h"
#include "net/client/proxy.h"

namespace ringlet::client {

Result<std::unique_ptr<ObjectStore>> open_store(const StoreAddress& address, const StoreUse& use,
                                                const Proxy& proxy = {});

}  // namespace ringlet::client
