// A pause consists of short sleeps, so that a node can stop during it.
#include "net/client/store_retries.h"

#include <algorithm>
#include <thread>

#include "core/base/must.h"
#include "net/client/interrupt.h"

namespace ringlet::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr int kRetriesMax = 10;
constexpr milliseconds kFirstPause{100}, kCancelCheckEvery{50};

}  // namespace

std::optional<milliseconds> retry_pause(int failures, milliseconds elapsed, std::chrono::seconds patience) {
  MUST(failures > 0);
  if (failures > kRetriesMax || elapsed >= patience) return std::nullopt;
  return std::min<milliseconds>(kFirstPause * (1U << static_cast<unsigned>(failures - 1)), patience - elapsed);
}

Status StoreRetries::pause_after(const Error& error) {
  if (!is_transient(error)) return fail(error);
  const auto now = steady_clock::now();
  if (++failures_ == 1) first_failure_ = now;
  const auto pause = retry_pause(failures_, std::chrono::duration_cast<milliseconds>(now - first_failure_),
                                 std::chrono::seconds(use_.retry_seconds));
  if (!pause) return fail(error);
  while (steady_clock::now() < now + *pause) {
    if ((use_.cancelled != nullptr && *use_.cancelled) || cli::was_interrupted())
      return fail(Errc::cancelled, "the transfer was cancelled");
    std::this_thread::sleep_for(kCancelCheckEvery);
  }
  return {};
}

}  // namespace ringlet::client
