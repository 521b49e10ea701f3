// Paths are compared after their symbolic links are resolved.
#include "cli/serve/node_stores.h"

#include <sys/stat.h>

#include "net/client/stores.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

// The nearest ancestor that exists, since the directory itself may be about to be created.
std::string existing_part(std::string path) {
  while (path.contains('/')) {
    if (auto whole = whole_path(path)) return *std::move(whole);
    path.erase(path.rfind('/'));
  }
  return "";
}

bool on_one_file_system(const std::string& one, const std::string& other) {
  struct stat first{}, second{};
  return ::stat((existing_part(one) + "/").c_str(), &first) == 0 && ::stat(other.c_str(), &second) == 0 &&
         first.st_dev == second.st_dev;
}

}  // namespace

OpenStore node_stores(std::string data_directory, const client::Proxy& proxy) {
  return [data = std::move(data_directory), &proxy](const StoreAddress& address,
                                                    const StoreUse& use) -> Result<std::unique_ptr<ObjectStore>> {
    if (use.creates_directory && address.is_directory() &&
        (existing_part(address.url) + "/").starts_with(existing_part(data) + "/"))
      return fail(Errc::config,
                  address.url + " is inside the node's data directory: choose a directory on another disk");
    if (use.creates_directory && address.is_directory() && use.warnings != nullptr &&
        on_one_file_system(address.url, data))
      use.warnings->push_back(
          address.url +
          " is on the same disk as the data, so both can be lost together: check that the other disk is mounted");
    return client::open_store(address, use, proxy);
  };
}

}  // namespace ringlet::cli
