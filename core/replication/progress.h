// Progress: how far a node's directory has come. No figure of it falls, unless the directory goes back to an older copy. Pure.
//
// Progress: its four vints. Sighting: signed vint generation, progress.
// Stored, version 1: u8 version, signed vint lacking, vint n, n sightings (the ends), then 16 bytes and a sighting for each peer.
// Earlier releases do not read that setting.
#pragma once

#include <map>

#include "core/env/net.h"

namespace ringlet {

struct Progress {
  uint64_t log_segment = 0, log_offset = 0;     // synced; Paxos writes there too
  uint64_t term = 0, applied = 0;               // of Raft
  bool is_beyond(const Progress& other) const;  // in any of them
  void raise_to(const Progress& other);
  bool operator==(const Progress&) const = default;
};

// A node's progress within one of its generations (generations.h).
struct Sighting {
  Timestamp generation{0};  // 0: none
  Progress progress{};
  bool operator==(const Sighting&) const = default;
};
class Fields;
void fields_of(Fields& f, Sighting& sighting);

struct StoredProgress {
  std::map<Timestamp, Progress> ends;  // of this node's generations in earlier runs, as the next start found them
  std::map<NodeId, Sighting> of_peers;
  Timestamp lacking{0};  // not 0: this directory is an older copy that has not begun to catch up
  bool operator==(const StoredProgress&) const = default;
};
Bytes encode_stored_progress(const StoredProgress& stored);
Result<StoredProgress> decode_stored_progress(BytesView bytes);

}  // namespace ringlet
