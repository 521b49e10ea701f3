// HeldSource: what MqttSources shares with the client (net/mqtt/broker_client.h) while this node holds a session. On shard 0's executor.
//
// Always holds: the service notifies `changed` after it has changed `wanted` or `is_ending`.
#pragma once

#include <atomic>
#include <functional>
#include <optional>

#include "core/env/event.h"
#include "core/features/ingest/sources/holders.h"
#include "core/features/ingest/sources/source.h"

namespace ringlet {
class Node;
}

namespace ringlet::ingest {

struct HeldSource {
  // The client updates the status and `source.session`.
  MqttSource source;
  SourceStatus& status;
  std::function<void(bool was_lost)> on_session_change;
  std::function<bool()> has_current_rules;  // false: the ring may have a rule that this node does not know

  Filters wanted = {};
  // All that the broker had at that time is stored. Without a time, the connection has ended or stalled, so a queue may be forming.
  std::function<void(std::optional<Instant>)> on_progress = [](std::optional<Instant>) {};
  Duration confirm_pause = kConfirmPauseMax;
  std::atomic<bool> is_ending = false;  // any thread may read it
  Event changed = {};
};

// Connects again and again until `is_ending` is set.
using BrokerClient = std::function<Task<void>(Node&, HeldSource&)>;

}  // namespace ringlet::ingest
