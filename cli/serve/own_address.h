// Turns the names in a node's settings into addresses, and notices when its name has moved to another address of this machine.
//
// Always holds
//   - a node has one address for as long as it runs, so it follows its name by a restart
//   - DNS is not asked while the node's address belongs to this machine
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "cli/serve/serve_config.h"

namespace ringlet::cli {

// Each name becomes an address and is added to --host-names; a port behind one is that of CQL or HTTP. A member whose own name does not
// lead to this machine keeps its last address, if the machine still has it and `may_open_data`. Errc::not_found: wait for DNS.
Result<ServeConfig> resolve_addresses(ServeConfig config, bool may_open_data,
                                      const std::atomic<bool>* cancelled = nullptr);

class AddressWatch {
 public:
  // `given` has the names, and `resolved` their addresses. `on_move` is called at most once, on the watch's thread, with the reason.
  AddressWatch(const ServeConfig& given, const ServeConfig& resolved, std::function<void(const std::string&)> on_move);
  ~AddressWatch();

 private:
  void watch(const std::string& name, const std::string& address, const std::string& listen);

  const std::function<void(const std::string&)> on_move_;
  std::mutex mutex_;
  std::condition_variable stopped_;
  std::atomic<bool> is_stopped_{false};
  std::thread thread_;  // runs only if the node's address came from a name
};

}  // namespace ringlet::cli
