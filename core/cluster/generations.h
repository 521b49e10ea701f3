// Generations: how a node finds out that it was started from an older copy of its data directory, and so has forgotten what it acknowledged.
//
// A node begins a generation with each start and each hour, and names its last ones in its greetings. Each peer remembers the newest that it was
// told. A copy lacks the generations that began after the copy was made: a peer that knows one of those says so in its answer.
//
// Always holds
//   - a generation is on the medium before anybody hears of it; where storing fails, the last one goes on
//   - a peer says the same again until the node has begun to fetch what it lacks (core/membership/ring_keeper.h), whoever stops meanwhile
//   - once told, the node counts into counter shards of its own: the copy's were counted further than the copy knows
// A copy that was made of a running node is found out only where a generation began before the node ended.
// On shard 0's executor, but for counter_epoch().
//
// Bytes, version 1: u8 version, own generations, n times: 16 bytes peer, signed vint generation. Generations: vint n, n signed vints, ascending.
#pragma once

#include <atomic>
#include <map>
#include <vector>

#include "core/env/env.h"
#include "core/local/local_store.h"

namespace ringlet {

using GenerationList = std::vector<Timestamp>;  // ascending: about the wall's time when each began

void encode_generation_list(const GenerationList& list, ByteWriter& out);
Result<GenerationList> decode_generation_list(ByteReader& in);  // Errc::corrupt

struct StoredGenerations {
  GenerationList own;
  std::map<NodeId, Timestamp> of_peers;
};
Bytes encode_generations(const StoredGenerations& stored);
StoredGenerations decode_generations(BytesView bytes);  // malformed: none

// Whether the list should have the generation that a peer knows, and has not.
bool lacks(const GenerationList& list, Timestamp known);
// Whether rows of a copy may have been deleted since, and their deletions forgotten. REQUIRES: lacks(list, known)
bool may_hold_deleted_rows(const GenerationList& list, Timestamp known, Timestamp now, int64_t gc_grace_seconds);

std::string too_old_copy(const std::string& address);  // what the operator is told then

class Generations {
 public:
  Generations(Env& env, const Uuid& counter_epoch) : env_(env), counter_epoch_(counter_epoch) {}
  Task<Status> open(LocalStore& local);
  Task<void> keep_up(LocalStore& local);  // each second, one call at a time: stores what has changed

  const GenerationList& own() const { return now_.own; }
  Timestamp hear(const NodeId& peer, const GenerationList& list);  // what the peer's list lacks; 0: nothing
  void hear_of_lack(Timestamp known);                              // REQUIRES: lacks(own(), known)
  bool has_to_fetch() const { return lacking_.raw != 0 && !is_fetching_; }
  void is_fetching() { is_fetching_ = true; }  // the ring says so
  Uuid counter_epoch() const;

 private:
  Env& env_;
  const Uuid& counter_epoch_;  // of this start
  std::unique_ptr<Rng> dice_;
  StoredGenerations now_;
  Instant next_begins_{};
  Timestamp lacking_{0};  // the newest that a peer has told of
  bool is_fetching_ = false, is_stored_ = true;
  std::atomic<uint64_t> epoch_salt_{0};  // 0: nobody has told of a lack
};

}  // namespace ringlet
