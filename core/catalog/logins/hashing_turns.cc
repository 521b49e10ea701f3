// An address that was served goes to the end of the line with what else it wants.
#include "core/catalog/logins/hashing_turns.h"

#include <algorithm>

#include "core/base/must.h"

namespace ringlet {

Task<void> HashingTurns::take(std::string address) {
  if (!std::exchange(taken_, true)) co_return;
  auto queue = std::ranges::find(queues_, address, &Queue::address);
  if (queue == queues_.end()) queue = queues_.insert(queues_.end(), Queue{std::move(address), {}});
  Waiter waiter;
  queue->waiters.push_back(&waiter);
  while (!waiter.has_turn) co_await waiter.called.wait();
}

void HashingTurns::pass_on() {
  MUST(taken_);
  if (queues_.empty()) {
    taken_ = false;
    return;
  }
  Queue& next = queues_.front();
  Waiter& waiter = *next.waiters.front();
  next.waiters.pop_front();
  if (next.waiters.empty())
    queues_.pop_front();
  else
    queues_.splice(queues_.end(), queues_, queues_.begin());
  waiter.has_turn = true;
  waiter.called.notify_all();
}

}  // namespace ringlet
