// The flags that say how to reach a directory, an S3 bucket or a web server.
//
// Files and environment variables are read here, where the command runs, and their contents are sent to the node. No flag takes a secret.
#pragma once

#include "cli/commands/answer.h"
#include "cli/words/command_line.h"
#include "core/features/stores/store_address.h"

namespace ringlet::cli {

// The flags of add_store_options(), for the declaration of an action.
inline constexpr const char* kStoreFlags = "--s3-endpoint --s3-region --credentials-file --store-ca";

struct StoreOptions {
  std::string endpoint, region, credentials_file, ca_file, key_file;

  bool is_used() const { return !(endpoint + region + credentials_file + ca_file + key_file).empty(); }
};
void add_store_options(Verb& command, StoreOptions& options);
void add_key_option(Verb& command, StoreOptions& options);

// A relative path is made absolute. Errc::config.
Result<StoreAddress> store_address(const std::string& location, const StoreOptions& options);
// Sets the member `location_name` and, if it has any content, `store`.
Status add_store(Json& body, const char* location_name, const std::string& location, const StoreOptions& options);

}  // namespace ringlet::cli
