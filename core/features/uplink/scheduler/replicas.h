// ReplicaTracker: which replica sends a row of one table, and how long the others wait for it. Pure.
//
// The first replica that is responding and not failing sends. The others wait until it has worked past their copy, then ask for receipts
// (receipts.h) and send what has none. Nothing here decides whether a row may be forgotten: a wrong guess only causes a duplicate.
#pragma once

#include <map>
#include <optional>

#include "core/features/uplink/records.h"
#include "core/replication/rules/placement.h"

namespace ringlet {

// What one node says about its backlog of one table.
struct ReplicaStatus {
  bool is_failing = false;     // it cannot deliver at present
  bool is_copying = false;     // it has not yet sent its share of an `uplink copy`
  Duration buffer_age;         // of the oldest write in memory that it is to send
  RowSpan spilled;             // the files and memtables whose share it has not sent yet
  Timestamp floor{INT64_MAX};  // nothing in its backlog, whoever is to send it, has a lower timestamp
  uint64_t settled = 0;        // rises while it makes progress
  void add(const ReplicaStatus& more);
  friend bool operator==(const ReplicaStatus&, const ReplicaStatus&) = default;
};

class ReplicaTracker {
 public:
  explicit ReplicaTracker(const NodeId& self) : self_(self) {}

  // `asked`: when the question was sent. `is_failing_here`: the target may be at fault, so the peer's failure counts for nothing.
  // Returns whether the peer has made progress.
  bool heard(const NodeId& node, const ReplicaStatus& status, Instant asked, bool is_failing_here);
  void missed(const NodeId& node, Instant now);
  bool is_worth_asking(const NodeId& node, Instant now) const;

  std::optional<NodeId> sender_of(const Placement& placement, Token token) const;  // nullopt: this node
  // Whether the peer would have sent these rows by now, if it had them. `arrived`: when this node got the last of them.
  bool has_passed(const NodeId& node, const RowSpan& rows, Instant arrived, bool is_copy = false) const;
  bool have_all_passed(const Ring& ring, const RowSpan& rows, Instant arrived, bool is_copy) const;
  bool are_all_active(const Ring& ring) const;

 private:
  struct Peer {
    ReplicaStatus status;
    Instant asked, silent_until, failing_since = kNever;
    bool is_active = true;
  };
  bool is_active(const RingNode& node) const;

  NodeId self_;
  std::map<NodeId, Peer> peers_;
};

bool may_have_backlog(const RingNode& node);  // false once it is declared dead

}  // namespace ringlet
