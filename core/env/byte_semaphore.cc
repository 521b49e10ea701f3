// Only the first waiter checks for capacity. A destructor cannot hop, so a permit on another executor leaves a suspended proxy at home and
// posts it when it is released.
#include "core/env/byte_semaphore.h"

#include <algorithm>

#include "core/base/must.h"

namespace ringlet {

ByteSemaphore::Permit& ByteSemaphore::Permit::operator=(Permit&& other) noexcept {
  release();
  semaphore_ = std::exchange(other.semaphore_, nullptr);
  claim_ = other.claim_;
  proxy_ = other.proxy_;
  return *this;
}

void ByteSemaphore::Permit::give_back() {
  ByteSemaphore& semaphore = *std::exchange(semaphore_, nullptr);
  if (proxy_)
    semaphore.home_.post(proxy_);
  else
    semaphore.release(claim_);
}

ByteSemaphore::Permit ByteSemaphore::try_acquire(Claim claim) {
  MUST(home_.is_current());
  const bool is_admitted =
      (queue_.empty() && fits(claim.bytes)) || claim.skips_queue || std::ranges::count(owners_, claim.owner) != 0;
  return is_admitted ? grant(claim) : Permit();
}

Task<ByteSemaphore::Permit> ByteSemaphore::acquire(Claim claim, Instant deadline) {
  Executor& caller = *Executor::current();
  co_await home_.hop();
  Permit permit = try_acquire(claim);
  if (!permit) {
    const auto waiter = queue_.emplace(queue_.end());
    ++waiters_;
    while (!permit && co_await waiter->wait_until(deadline))
      if (fits(claim.bytes)) permit = grant(claim);
    MUST(!permit || waiter == queue_.begin());
    --waiters_;
    queue_.erase(waiter);
    wake_first();
  }
  if (permit && &caller != &home_) proxies_.spawn(release_when_resumed(permit));
  co_await caller.hop();
  co_return permit;
}

void ByteSemaphore::observe_permits(size_t bytes, std::function<void()> observer) {
  observed_bytes_ = bytes;
  observer_ = std::move(observer);
}

ByteSemaphore::Permit ByteSemaphore::grant(Claim claim) {
  held_ += claim.bytes;
  ++permits_;
  if (claim.bytes >= observed_bytes_) observer_();
  if (claim.owner != nullptr) owners_.push_back(claim.owner);
  Permit permit;
  permit.semaphore_ = this;
  permit.claim_ = claim;
  return permit;
}

void ByteSemaphore::release(Claim claim) {
  MUST(home_.is_current() && permits_ > 0 && held_ >= claim.bytes);
  held_ -= claim.bytes;
  --permits_;
  if (claim.owner != nullptr) owners_.erase(std::ranges::find(owners_, claim.owner));
  wake_first();
}

void ByteSemaphore::wake_first() {
  if (!queue_.empty()) queue_.front().notify_all();
}

// `permit` is valid only until the suspension.
Task<void> ByteSemaphore::release_when_resumed(Permit& permit) {
  struct Park : std::suspend_always {
    std::coroutine_handle<>& proxy;
    void await_suspend(std::coroutine_handle<> suspended) const { proxy = suspended; }
  };
  const Claim claim = permit.claim_;
  co_await Park{{}, permit.proxy_};
  release(claim);
}

}  // namespace ringlet
