// Only the first waiting writer has a timer. It wakes the others in their order.
#include "core/features/ingest/service/shared_syncs.h"

namespace ringlet::ingest {
namespace {

// By protocol. Each waiting writer occupies a connection, and the HTTP port has few.
constexpr std::array<size_t, 2> kWaitingWritersMax = {24, 128};

}  // namespace

Task<void> SharedSyncs::take_turn(Protocol protocol, bool may_wait) {
  const auto index = static_cast<size_t>(protocol);
  const bool is_first = !released_.has_waiters();
  if (is_first && !may_wait) co_return;
  if (!may_wait || clock_.now() >= next_turn_ || waiting_[index] == kWaitingWritersMax[index]) {
    release();
    if (!is_first) co_await Executor::current()->yield();
    co_return;
  }
  ++waiting_[index];
  if (!co_await released_.wait_until(is_first ? next_turn_ : kNever)) release();
}

void SharedSyncs::release() {
  next_turn_ = clock_.now() + interval_;
  waiting_ = {};
  released_.notify_all();
}

}  // namespace ringlet::ingest
