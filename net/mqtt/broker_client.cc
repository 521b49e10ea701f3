// Attempts are frequent at first, because the broker's queue is filling, and rare later, because the link may be metered.
#include "net/mqtt/broker_client.h"

#include <algorithm>
#include <utility>

#include "core/node/node.h"
#include "net/mqtt/subscriber.h"

namespace ringlet::mqtt {
namespace {

constexpr int kQuickAttempts = 100, kContestedAfterCloses = 3;
constexpr Duration kQuickPauseMax = seconds(3), kSlowPause = seconds(30), kYieldingPause = seconds(60);

Duration pause_after(int failures) {
  return failures > kQuickAttempts ? kSlowPause : std::min(millis(int64_t{250} * failures), kQuickPauseMax);
}

Task<ConnectionEnd> connect_once(Node& node, ingest::HeldSource& held, const Dial& dial, uint8_t version,
                                 bool is_contested, ClosingFilters& closing) {
  auto stream = co_await dial();
  if (!stream) co_return ConnectionEnd{stream.error().detail};
  if (held.is_ending) co_return ConnectionEnd{};
  Bytes read_buffer;
  Subscriber subscriber(node, *std::move(stream), held, version, is_contested, closing, read_buffer);
  co_return co_await subscriber.run();
}

// A session keeps its version, because some brokers discard it otherwise. An old broker may refuse version 5 by just closing.
Task<ConnectionEnd> connect_in_any_version(Node& node, ingest::HeldSource& held, const Dial& dial, bool is_contested,
                                           ClosingFilters& closing) {
  const uint8_t fixed = held.source.settings.version, known = held.source.session.version;
  uint8_t version = fixed != 0 ? fixed : known;
  if (version == 0) version = 5;
  ConnectionEnd end = co_await connect_once(node, held, dial, version, is_contested, closing);
  const bool may_lack_it = end.is_version_refused || (known == 0 && end.was_closed_by_broker && !end.was_accepted);
  if (fixed != 0 || !may_lack_it || held.is_ending) co_return end;
  co_return co_await connect_once(node, held, dial, version == 5 ? 4 : 5, is_contested, closing);
}

}  // namespace

Task<void> keep_connected(Node& node, ingest::HeldSource& held, Dial dial) {
  const Clock& clock = node.env().clock;
  int failures = 0, early_closes = 0;
  ClosingFilters closing;
  while (!held.is_ending) {
    const Instant begun = clock.now();
    const uint64_t stored = held.status.stored;
    const ConnectionEnd end =
        co_await connect_in_any_version(node, held, dial, early_closes >= kContestedAfterCloses, closing);
    if (held.is_ending) break;
    held.status.error = end.error;
    const bool was_stable = end.was_accepted && clock.now() - begun >= kStableAfter;
    const bool was_displaced = end.was_accepted && end.was_closed_by_broker && !was_stable && !end.has_withheld_filter;
    early_closes = was_displaced ? std::min(early_closes + 1, kContestedAfterCloses) : 0;
    if (was_stable || (held.status.stored != stored && early_closes < kContestedAfterCloses)) failures = 0;
    failures = std::min(failures, kQuickAttempts) + 1;
    // In a split ring, each side has a holder. The side with the majority should keep the session.
    const bool yields = early_closes > 1 && !held.has_current_rules();
    const Instant again = clock.now() + (yields ? kYieldingPause : pause_after(failures));
    while (!held.is_ending && co_await held.changed.wait_until(again)) continue;
  }
}

}  // namespace ringlet::mqtt
