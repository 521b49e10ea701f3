// The stores that a node may open: all of them, except that it writes no backups into its own data directory.
#pragma once

#include "core/features/stores/object_store.h"
#include "net/client/proxy.h"

namespace ringlet::cli {

OpenStore node_stores(std::string data_directory, const client::Proxy& proxy);  // the proxy outlives it

}  // namespace ringlet::cli
