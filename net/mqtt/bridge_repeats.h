// BridgeRepeats: which retained messages of a connection may be repetitions. Ingest then compares those with what it has stored. Pure.
//
// At each attempt to connect, Mosquitto queues a round of all its retained messages, which look like live ones. With the manual's settings
// the bridge announces in its will that each round begins with a marker at QoS 1, and ends with one at QoS 2.
// For other bridges only the pace is left (catch_up.h).
//
// Always holds
//   - if rounds are marked, a round has each topic at most once, so a sensor's equal readings are all stored
//   - a connection that is no bridge repeats nothing
#pragma once

#include <set>

#include "core/base/checksum.h"
#include "net/mqtt/catch_up.h"
#include "net/mqtt/packet.h"

namespace ringlet::mqtt {

inline constexpr std::string_view kRoundMarkerTopic = "$SYS/broker/version";  // retained, and published only once

class BridgeRepeats {
 public:
  static constexpr size_t kRoundTopicsMax = 16'384;  // the rest of a round is stored

  void connect(const Connect& request, Instant now) {
    has_marked_rounds_ = request.marks_rounds;
    if (request.is_bridge && !has_marked_rounds_) catch_up_.begin(now);
  }

  bool has_marked_rounds() const { return has_marked_rounds_; }
  bool is_catching_up() const { return catch_up_.is_on(); }

  // For each message. `waited`: for how long the node had nothing of this connection to store.
  bool may_repeat(const Publish& message, Duration waited, Instant now) {
    const bool is_queued = catch_up_.includes_next(waited, now);
    if (!has_marked_rounds_) return is_queued && message.is_retained;
    const bool is_marker = message.topic == kRoundMarkerTopic;
    if (!is_marker && is_queued && message.is_retained && round_.size() < kRoundTopicsMax &&
        round_.insert(hash64(message.topic)).second)
      return true;
    round_.clear();
    catch_up_ = {};
    if (is_marker && message.qos == 1) catch_up_.begin(now);
    return false;
  }

 private:
  bool has_marked_rounds_ = false;
  CatchUp catch_up_;          // of the connection, or of the current round
  std::set<uint64_t> round_;  // hashes of the topics that the current round has had
};

}  // namespace ringlet::mqtt
