// RingEntry: this node's way into a ring of others, kept in metadata.db, so that a start goes on where the last one was cut off.
//
//   asked       --join and --token of the first start: nobody has let the node in yet
//   let in      the ring as it was then; its log brings the schema, the roles and whatever the ring becomes
#pragma once

#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/env/task.h"

namespace ringlet {

class LocalStore;

// The setting in metadata.db of a node whose ring can never finish forming (formation.h).
inline constexpr const char* kAbandonedSetting = "ring-abandoned";

// --members and --ring-secret-file. Both are set, or neither.
struct MemberList {
  std::vector<std::string> names;  // NAME:PORT, sorted, including this node's
  Bytes secret;
};

struct RingEntry {
  std::string
      through;        // HOST:PORT of a node there, as the last --join had it; empty: this node began a ring of its own
  std::string token;  // what `ringlet invite` printed there; gone once the node is let in
  std::string cluster_name;   // of that ring
  Bytes ring;                 // empty: not let in yet
  bool asks_members = false;  // it is empty, and has --members instead of a token; not stored

  bool is_let_in() const { return !ring.empty(); }
  bool has_to_ask() const { return (asks_members || !through.empty()) && !is_let_in(); }
};

// What is known, or else what is asked for now, which is kept. Errc::config: the node has a ring of its own, or there is no token.
Task<Result<RingEntry>> load_ring_entry(LocalStore& local, RingEntry asked);
Task<Status> store_ring_entry(LocalStore& local, const RingEntry& entry);

}  // namespace ringlet
