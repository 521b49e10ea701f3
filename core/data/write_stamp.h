// What a write carries about its timestamp. core/time makes the decisions.
#pragma once

#include "core/base/types.h"

namespace ringlet {

enum class StampedBy : uint8_t {
  statement,  // USING TIMESTAMP, or the write has been placed: the timestamp is final
  client,     // a driver's default
  importer,   // the default of a client that has asked this node for the time
  node,       // the client sent none
  owner,      // drawn under the partition's lock, above what was read there
  record,     // as `node`, for the node's records about itself; it is no evidence of the time
};

// The timestamp that a write proposes. It stays on the coordinator.
struct WriteStamp {
  bool is_from_client() const { return by == StampedBy::client || by == StampedBy::importer; }

  Timestamp at{0};
  int64_t client_behind_us = 0;  // how far the client's clock is behind the node's
  StampedBy by = StampedBy::statement;
  bool is_mixed = false;  // a batch has merged parts with other timestamps into the write
};

// What the newest timestamp of a placed write means. It is encoded with the write, for replicas and for the next start.
struct StampMarks {
  bool orders_later_writes() const { return by_clock || ahead; }

  bool given = false;     // a node assigned it
  bool by_clock = false;  // it is evidence of the time
  bool ahead = false;     // it is ahead of the time, but by no more than clocks may differ
};

// A series of a reading block that a replica has received after a write with a later timestamp.
struct LateSeries {
  uint32_t series = 0;
  Timestamp needed;  // in order to win
};

}  // namespace ringlet
