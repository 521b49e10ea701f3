// Generations: how a node finds out that it was started from an older copy of its data directory, and so has forgotten what it acknowledged.
//
// A node begins a generation with each start and each hour. Each peer remembers its newest one and its progress there (progress.h), and
// repeats both in its check-ins. A copy lacks that generation, or the next start found that generation to end earlier.
// Releases before format version 3 know only generations, which travel in heartbeats until that version is active.
//
// Always holds
//   - a generation is on the medium before anybody hears of it; where storing fails, the last one goes on
//   - a peer repeats what it has seen until the node has compared it and stored the outcome, also across restarts
//   - a copy stays one until it has begun to fetch what it lacks (core/membership/ring_keeper.h)
//   - once told, the node counts into counter shards of its own: the copy's were counted further than the copy knows
// On shard 0's executor, but for counter_epoch() and has_to_fetch().
//
// Bytes, version 1: u8 version, own generations, n times: 16 bytes peer, signed vint generation. Generations: vint n, n signed vints, ascending.
#pragma once

#include <atomic>
#include <map>
#include <vector>

#include "core/env/env.h"
#include "core/replication/progress.h"
#include "core/storage/metadata/local_store.h"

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

// For a stopped node: whether it is known to be an older copy, and to accept it as it is.
Task<Result<bool>> is_known_copy(LocalStore& local);
Task<Status> accept_copy(LocalStore& local);

class Generations {
 public:
  Generations(Env& env, const Uuid& counter_epoch) : env_(env), counter_epoch_(counter_epoch) {}
  Task<Status> open(LocalStore& local, Progress found);  // what was durable at the start
  Task<void> keep_up(LocalStore& local);                 // each second, one call at a time: stores what has changed

  const GenerationList& own() const { return now_.own; }
  bool has_earlier_run() const { return has_earlier_run_; }
  Timestamp current() const;  // 0: this run could not store one

  Sighting sighting_of(const NodeId& peer) const;
  void record(const NodeId& peer, const Sighting& sighting);       // REQUIRES: it has compared sighting_of(peer)
  void store_sightings_soon();                                     // otherwise they wait for some seconds
  Timestamp hear(const NodeId& peer, const GenerationList& list);  // by heartbeat: what the list lacks; 0: nothing

  bool is_behind(const Sighting& seen, const Progress& now) const;  // what a peer has seen of this node
  void hear_of_lack(Timestamp known);                               // this directory is a copy
  bool is_outcome_stored() const { return progress_.lacking == stored_lacking_; }
  bool has_to_fetch() const { return has_to_fetch_.load(std::memory_order_relaxed); }
  void is_fetching();  // the ring says so
  Uuid counter_epoch() const;
  void change_counter_epoch();  // for good: this node has lost some of its counts

 private:
  Task<void> store_progress(LocalStore& local);

  Env& env_;
  const Uuid& counter_epoch_;  // of this start
  std::unique_ptr<Rng> dice_;
  StoredGenerations now_;
  Instant next_begins_{};
  StoredProgress progress_;  // `lacking` is the newest generation that a peer has reported
  Timestamp stored_lacking_{0};
  Instant store_progress_at_ = kNever;
  bool is_fetching_ = false, is_stored_ = true, has_earlier_run_ = false;
  bool must_forget_epoch_ = false;  // the stored one
  std::atomic<bool> has_to_fetch_{false};
  std::atomic<uint64_t> epoch_salt_{0};  // 0: nobody has told of a lack
};

}  // namespace ringlet
