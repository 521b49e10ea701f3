// HttpListeners: the sockets of the HTTP port.
//
// Normally there is one, at http_address(). With --insecure-listen and no --http-listen, the port is also open on the --listen address,
// where release 49c4b78 served it. Clients on other machines then reach only the routes that are exposed to them (route_spec.h), and
// loopback clients reach all. In that configuration the node starts if either address is free. Used on shard 0's loop.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cli/serve/serve_config.h"
#include "net/admin/admin_api.h"
#include "net/http/http_server.h"

namespace ringlet::cli {

class HttpListeners {
 public:
  static std::vector<std::string> addresses_of(const ServeConfig& config);
  static Status check_available(const ServeConfig& config);
  // `remote` is what other machines reach in the configuration described above. Everything passed in outlives the listeners.
  static Result<std::unique_ptr<HttpListeners>> open(LoopExecutor& loop, const ServeConfig& config, http::AdminApi& api,
                                                     http::Exposure remote, TlsServer& tls, Log& log);

  const std::string& host() const { return host_; }  // the address to give to users on this machine
  uint16_t port() const { return servers_.front()->port(); }
  void run();
  void stop();
  Task<void> join();

 private:
  std::vector<std::unique_ptr<http::HttpServer>> servers_;  // at least one
  std::string host_;
};

}  // namespace ringlet::cli
