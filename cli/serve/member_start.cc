// The start runs on a second thread, so that the main thread can watch the signals.
#include "cli/serve/member_start.h"

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <semaphore>
#include <thread>

#include "cli/serve/own_address.h"
#include "cli/serve/serve_log.h"
#include "cli/serve/service_manager.h"
#include "cli/serve/waiting_port.h"
#include "core/os/run_and_wait.h"

namespace ringlet::cli {
namespace {

constexpr std::chrono::milliseconds kSignalCheckPause{100}, kOwnNameRetryPause{500};
constexpr uint64_t kChecksBetweenNotices = 10;

bool has_stop_signal(const sigset_t& signals) {
  sigset_t pending;
  sigpending(&pending);
  sigandset(&pending, &pending, &signals);
  return sigisemptyset(&pending) == 0;
}

// Calls `check` ten times a second until `work` has ended.
void supervise(const WaitingPort& port, const std::function<void()>& work, const std::function<void()>& check) {
  const ServiceManager manager(std::getenv("NOTIFY_SOCKET"), nullptr);
  std::binary_semaphore ended{0};
  std::thread worker([&] {
    work();
    ended.release();
  });
  for (uint64_t checks = 1; !ended.try_acquire_for(kSignalCheckPause); ++checks) {
    check();
    if (checks % kChecksBetweenNotices != 0) continue;
    const std::string reason = port.reason();
    manager.tell("WATCHDOG=1");
    manager.tell("EXTEND_TIMEOUT_USEC=90000000");
    manager.tell("STATUS=" + reason.substr(0, reason.find('\n')));
  }
  worker.join();
  manager.tell("STATUS=");
}

}  // namespace

Result<ServeConfig> wait_for_own_address(const ServeConfig& given, const sigset_t& stop_signals) {
  OsLog log(log_options(given));
  WaitingPort port(given, log);
  std::atomic<bool> is_cancelled{false};
  Result<ServeConfig> resolved;
  const auto resolve = [&] {
    for (bool is_first = true; !is_cancelled; is_first = false) {
      resolved = resolve_addresses(given, is_first, &is_cancelled);
      if (resolved || resolved.error().code != Errc::not_found) return;
      const std::string& reason = resolved.error().detail;
      if (reason != port.reason()) log.warning("ring", "waiting for the ring: " + reason);
      port.set_reason(reason);
      std::this_thread::sleep_for(kOwnNameRetryPause);
    }
    resolved = fail(Errc::cancelled, "the node is shutting down");
  };
  supervise(port, resolve, [&] { is_cancelled = has_stop_signal(stop_signals); });
  return resolved;
}

Status start_member(Server& server, Machine& machine, NodeOptions options, const ServeConfig& given,
                    const sigset_t& stop_signals) {
  LoopExecutor& loop = *machine.loops().front();
  WaitingPort port(server.config(), machine.log());
  std::atomic<bool> has_moved{false};
  const AddressWatch watch(given, server.config(), [&](const std::string& why) {
    machine.log().warning("ring", why);
    has_moved = true;
  });
  Status started;
  const auto start = [&] { started = run_and_wait(loop, server.start(std::move(options), &port)); };
  supervise(port, start, [&] {
    if (has_moved || has_stop_signal(stop_signals)) run_and_wait(loop, server.cancel_join());
  });
  if (!started && has_stop_signal(stop_signals)) return fail(Errc::cancelled, "the node is shutting down");
  if (!started && has_moved) return fail(Errc::stale_ring, "this node's address has changed");
  return started;
}

}  // namespace ringlet::cli
