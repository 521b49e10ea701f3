// The loop: run what is ready, poll, look at the sockets, and sleep when nothing has happened for a while.
#include "net/loop/loop_executor.h"
#include "core/base/must.h"

#include <sched.h>

#include <algorithm>
#include <utility>

namespace ringlet {
namespace {

constexpr Duration kTurn = micros(500);       // after this, loops over requests let the others run
constexpr unsigned kTurnsWithoutSockets = 4;  // under load, look at the sockets only every so many turns

bool has_processors_to_spare() {
  cpu_set_t set;
  return sched_getaffinity(0, sizeof set, &set) == 0 && CPU_COUNT(&set) > 1;
}

void relax() {
#if defined(__x86_64__)
  __builtin_ia32_pause();
#elif defined(__aarch64__)
  asm volatile("yield");
#endif
}

}  // namespace

LoopExecutor::Options::Options() : poll_before_sleep(has_processors_to_spare() ? micros(50) : micros(0)) {}

LoopExecutor::LoopExecutor(const Clock& clock, Options options)
    : clock_(clock), options_(options), turn_started_(clock.now()) {}

void LoopExecutor::add_poller(Poller& poller) {
  pollers_.push_back(&poller);
  sockets_.add_poller(poller.fd());
}

bool LoopExecutor::turn_is_over() const { return clock_.now() - turn_started_ > kTurn; }

bool LoopExecutor::yield_due() const {
  const Instant now = clock_.now();
  if (slice_ends_ == kNever) slice_ends_ = now + share_.first_slice(now);
  return now >= slice_ends_;
}

void LoopExecutor::post_long(std::coroutine_handle<> next) {
  MUST(is_current());
  long_.push_back(next);
}

void LoopExecutor::post(std::coroutine_handle<> next) {
  if (is_current()) {
    ready_.push_back(next);
    return;
  }
  // Only the push that found the queue empty may have to wake the loop, and only one thread then gets to.
  if (posted_.push(next) && may_be_asleep_.exchange(false)) sockets_.wake();
}

void LoopExecutor::stop() {
  stopping_ = true;
  sockets_.wake();
}

void LoopExecutor::run() {
  const Running running(this);
  while (true) {
    while (!long_.empty()) turn_beside_long_work();
    const bool worked = turn();
    if (worked && std::exchange(polls_since_, kNever) != kNever) backoff_.found_work();
    if (!long_.empty()) continue;
    if (!ready_.empty() && ++turns_without_sockets_ < kTurnsWithoutSockets) continue;
    turns_without_sockets_ = 0;
    if (!ready_.empty()) {
      sockets_.look(0);
    } else if (stopping_ && posted_.empty()) {
      return;
    } else if (time_to_sleep()) {
      sleep();
    } else {
      relax();
      sockets_.look(0);
    }
  }
}

bool LoopExecutor::turn() {
  turn_started_ = clock_.now();
  bool worked = run_ready();
  for (Poller* poller : pollers_) worked |= poller->poll();
  return worked;
}

// The sockets are checked before every slice that is not owed, so a request waits for one slice at most.
void LoopExecutor::turn_beside_long_work() {
  if (ready_.empty() || ++turns_without_sockets_ >= kTurnsWithoutSockets) {
    turns_without_sockets_ = 0;
    sockets_.look(0);
  }
  if (!turn()) return share_.record_free_slice(run_slice());
  share_.record_short_work(turn_started_, clock_.now());
  while (!long_.empty() && share_.owes_a_slice()) share_.record_owed_slice(run_slice());
}

Duration LoopExecutor::run_slice() {
  const Instant begin = turn_started_ = clock_.now();
  const std::coroutine_handle<> handle = long_.front();
  long_.pop_front();
  slice_ends_ = begin + share_.slice(begin);
  handle.resume();
  return clock_.now() - begin;
}

bool LoopExecutor::run_ready() {
  posted_.take_all([this](std::coroutine_handle<> handle) { ready_.push_back(handle); });
  if (timers_.next() <= turn_started_) {
    while (const auto due = timers_.pop_due(turn_started_)) ready_.push_back(due);
  }
  running_.swap(ready_);
  for (const std::coroutine_handle<> handle : running_) {
    slice_ends_ = kNever;
    handle.resume();
  }
  const bool worked = !running_.empty();
  running_.clear();
  return worked;
}

bool LoopExecutor::time_to_sleep() {
  if (options_.poll_before_sleep == Duration{}) return true;
  // A sync of the log: on two processors it began 50 us later while its shard looked for its end.
  if (std::ranges::any_of(pollers_, [](const Poller* poller) { return poller->waits_long(); })) return true;
  if (polls_since_ == kNever) {
    if (!backoff_.polls_next_wait()) return true;
    polls_since_ = clock_.now();
  }
  if (turn_started_ < polls_since_ + options_.poll_before_sleep) return false;
  backoff_.found_nothing();
  return true;
}

void LoopExecutor::sleep() {
  // A store would do on hardware, but QEMU on x86 lets an ARM load-acquire overtake a store-release, which loses the wake-up.
  may_be_asleep_.exchange(true);
  // Whoever posts after this look sees that the loop may be asleep, and wakes it.
  if (posted_.empty() && !stopping_) sockets_.look(sleep_ms_max());
  may_be_asleep_ = false;
  polls_since_ = kNever;
}

// Until the next timer, rounded up: a sleep that ends too soon would have to be followed by another.
int LoopExecutor::sleep_ms_max() const {
  if (timers_.next() == kNever) return -1;
  constexpr int64_t kNanosPerMs = 1000000, kLongestMs = 3600000;
  const int64_t nanos = std::max<int64_t>((timers_.next() - clock_.now()).nanos, 0);
  return static_cast<int>(std::min((nanos + kNanosPerMs - 1) / kNanosPerMs, kLongestMs));
}

}  // namespace ringlet
