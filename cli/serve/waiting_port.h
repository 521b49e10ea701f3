// WaitingPort: the HTTP port of a node with --members that does not serve yet. /livez responds with 200, and everything else with 503 and
// the reason. It has a thread of its own, because the node may not exist yet.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "cli/serve/serve_config.h"
#include "core/os/os_clock.h"
#include "net/http/http_server.h"
#include "net/loop/loop_executor.h"

namespace ringlet::cli {

class WaitingPort {
 public:
  // An address that cannot be used is left out: the start reports that later. `log` outlives the port.
  WaitingPort(const ServeConfig& config, Log& log);
  ~WaitingPort();

  // From any thread.
  void set_reason(std::string reason);
  std::string reason() const;
  Task<void> close();  // from any executor; afterwards the port is free

 private:
  Task<void> open(const ServeConfig& config);
  Task<http::Response> respond(const http::Request& request) const;

  OsClock clock_;
  LoopExecutor loop_{clock_};
  TlsServer tls_;
  std::vector<std::unique_ptr<http::HttpServer>> servers_;
  mutable std::mutex mutex_;
  std::string reason_ = "the node is starting";
  std::thread thread_;
};

}  // namespace ringlet::cli
