// Publishing a data set to a directory, an S3 bucket or a web server.
#pragma once

#include "core/features/stores/store_address.h"

namespace ringlet::cli {

// Copies a sealed data set there, its manifest last, so that a reader who finds the manifest finds every file. May be repeated.
Status publish_data_set(const std::string& folder, const StoreAddress& address, bool quiet);

}  // namespace ringlet::cli
