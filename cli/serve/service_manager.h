// ServiceManager: tells whoever started the node as a service (systemd, or another that sets NOTIFY_SOCKET) that it is ready, alive
// or stopping, as sd_notify(3) describes. Without such a manager every call does nothing; a message that does not arrive is lost.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace ringlet::cli {

class ServiceManager {
 public:
  // As `getenv` has them: the address of a datagram socket (@ before an abstract one), and microseconds; null: not set.
  ServiceManager(const char* socket, const char* watchdog_us);

  void tell(std::string_view state) const;  // "READY=1", "WATCHDOG=1", "STOPPING=1"; "TIME_US=N" (ring_time.h)

  // How often to say WATCHDOG=1: half of the time after which the manager restarts a node that says nothing. nullopt: it does not ask.
  std::optional<std::chrono::microseconds> watchdog_period() const { return watchdog_period_; }

 private:
  std::string socket_;
  std::optional<std::chrono::microseconds> watchdog_period_;
};

}  // namespace ringlet::cli
