// Only the first waiting writer has a timer. It wakes the others in their order.
#include "core/features/ingest/service/shared_syncs.h"

namespace ringlet::ingest {
namespace {

// By protocol. Each waiting writer occupies a connection, and the HTTP port has few.
constexpr std::array<size_t, 2> kWaitingWritersMax = {24, 128};
constexpr Duration kBetweenTurns = seconds(1), kLineUpTime = millis(40);

}  // namespace

Task<void> SharedSyncs::take_turn(Protocol protocol, bool may_wait) {
  const auto index = static_cast<size_t>(protocol);
  if (!may_wait) {
    const bool follows_others = lined_up_.has_waiters();
    end_line_up();
    if (follows_others) co_await Executor::current()->yield();
  }
  const bool is_first = !released_.has_waiters();
  if (is_first && !may_wait) co_return;
  if (!may_wait || clock_.now() >= next_turn_ || waiting_[index] == kWaitingWritersMax[index]) {
    release();
    if (!is_first) co_await Executor::current()->yield();
    co_return;
  }
  ++waiting_[index];
  if (co_await released_.wait_until(is_first ? next_turn_ : kNever)) co_return;
  const bool has_company = released_.has_waiters();
  release();
  if (!has_several_shards_ || !has_company) co_return;
  line_up_until_ = clock_.now() + kLineUpTime;
  next_turn_ = line_up_until_ + kBetweenTurns;
}

Task<void> SharedSyncs::line_up() {
  const bool is_first = !lined_up_.has_waiters();
  if (is_first && clock_.now() >= line_up_until_) co_return;
  if (!co_await lined_up_.wait_until(is_first ? line_up_until_ : kNever)) end_line_up();
}

void SharedSyncs::end_line_up() {
  line_up_until_ = {};
  lined_up_.notify_all();
}

void SharedSyncs::release() {
  end_line_up();
  next_turn_ = clock_.now() + kBetweenTurns;
  waiting_ = {};
  released_.notify_all();
}

}  // namespace ringlet::ingest
