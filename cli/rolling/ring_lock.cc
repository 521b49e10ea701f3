// Only an explicit "held": false counts as another holder.
#include "cli/rolling/ring_lock.h"

#include <unistd.h>

#include <cstdio>
#include <random>

#include "core/base/json.h"
#include "core/base/utf8.h"

namespace ringlet::cli {
namespace {

constexpr const char* kLockPath = "/ring/lock";
constexpr int kLockWaitSeconds = 18;  // longer than a lock lasts
constexpr auto kRenewEvery = std::chrono::seconds(3);

std::string random_holder() {
  std::random_device random;
  return std::to_string(random()) + "-" + std::to_string(random());
}

}  // namespace

RingLock::RingLock(const RingClient& ring) : ring_(ring), holder_(random_holder()) {}

RingLock::~RingLock() {
  if (!renewer_.joinable()) return;
  {
    const std::lock_guard hold(mutex_);
    is_ending_ = true;
  }
  ending_.notify_one();
  renewer_.join();
  release();
}

Status RingLock::acquire() {
  for (int waited_s = 0;; ++waited_s) {
    const Status held = try_acquire();
    if (held || waited_s == kLockWaitSeconds) return held;
    if (waited_s == 0) std::fputs("waiting for a job, or for the lock of another rolling restart or update\n", stderr);
    sleep(1);
  }
}

Status RingLock::try_acquire() {
  MUST(!renewer_.joinable());
  const Status held = try_to_hold();
  if (held)
    renewer_ = std::thread([this] { keep_renewing(); });
  else
    release();
  return held;
}

Status RingLock::try_to_hold() const {
  const std::string body = nlohmann::json{{"holder", holder_}}.dump();
  for (size_t node = 0; node < ring_.ring()->nodes().size(); ++node) {
    const auto answer = ring_.ask(NodeIndex{static_cast<uint16_t>(node)}, "POST", kLockPath, body);
    const auto json = nlohmann::json::parse(answer.value_or(""), nullptr, false);
    if (!json.is_object() || json.value("held", nlohmann::json()) != false) continue;
    const auto reason = json.value("reason", nlohmann::json());
    return fail(Errc::busy, reason.is_string() ? printable(reason.get<std::string>())
                                               : "another `ringlet ring restart` or `ring update` is running");
  }
  return {};
}

void RingLock::release() const {
  const std::string body = nlohmann::json{{"holder", holder_}, {"release", true}}.dump();
  for (size_t node = 0; node < ring_.ring()->nodes().size(); ++node)
    std::ignore = ring_.ask(NodeIndex{static_cast<uint16_t>(node)}, "POST", kLockPath, body);
}

// A waiting client may briefly get the lock of a node that has just restarted. It gives that up when the next node refuses.
void RingLock::keep_renewing() {
  const std::string body = nlohmann::json{{"holder", holder_}}.dump();
  std::unique_lock hold(mutex_);
  while (!ending_.wait_for(hold, kRenewEvery, [this] { return is_ending_; })) {
    hold.unlock();
    for (size_t node = 0; node < ring_.ring()->nodes().size(); ++node)
      std::ignore = ring_.ask(NodeIndex{static_cast<uint16_t>(node)}, "POST", kLockPath, body);
    hold.lock();
  }
}

}  // namespace ringlet::cli
