// Where data sets lie: a folder, written as a path, or an address of HTTP or HTTPS.
#pragma once

#include "core/dataset/data_set_source.h"

namespace ringlet::cli {

// For nodes (core/dataset/data_sets.h). A folder is one of the machine that the node runs on.
Result<std::unique_ptr<DataSetSource>> open_data_set_source(const std::string& address);

// Copies a sealed data set there, its manifest last: whoever finds that finds all. May be repeated.
Status publish_data_set(const std::string& folder, const std::string& address, bool quiet);

}  // namespace ringlet::cli
