// MemberStatus: the part of a check-in by which members compare their histories (history_guard.h). Releases before 0.3.0 neither send
// nor read it.
//
// Encoding: u8 flags (bit 0 has compared, 1 abstains, 2 has diverged, 3 is on the other side, 4 a rejected recovery follows, 5 leads,
// 6 follows, 7 has a failing log), two sightings
// (core/replication/progress.h), a position (core/catalog/catalog_history.h), vint index and vint term of the log's end, [16 bytes recovery].
#pragma once

#include "core/catalog/catalog_history.h"
#include "core/replication/progress.h"

namespace ringlet {

struct MemberStatus {
  Sighting own{};   // of the sender
  Sighting seen{};  // what the sender has seen of the receiver
  CatalogPosition catalog{};
  raft::Position log_end{};
  bool has_compared = false;                // with what the receiver had seen of it, so `own` may replace that
  bool abstains = false;                    // the sender is an older copy that lacks the catalog's latest entries
  bool has_diverged = false;                // the sender knows that two members' catalogs contradict each other
  bool is_other_side = false;               // the sender's and the receiver's do
  std::optional<Uuid> rejected_recovery{};  // by a minority, while the sender's side kept running
  bool leads = false, follows = false;      // in Raft: the sender is the leader, or the receiver is its leader
  bool has_failing_log = false;             // the sender's commit log hangs or fails; reported only beside a witness
  bool operator==(const MemberStatus&) const = default;
};

// Whether one of two members leads the other in the same term, and both have applied the same whole log.
bool agree_in_raft(const MemberStatus& leader, const MemberStatus& follower);

void encode_member_status(const MemberStatus& status, ByteWriter& out);
MemberStatus decode_member_status(ByteReader& in);  // the caller checks in.bad()

}  // namespace ringlet
