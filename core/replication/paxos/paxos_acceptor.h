// This node as an acceptor of Paxos: what it has promised and accepted, in a table of its own, where a power cut leaves it.
//
// Always holds
//   - an answer is given when what it says is on the medium, whatever the log's mode
//   - what was decided is written to the partition before it counts as written
//   - a proposal in flight is forgotten after paxos::kInFlightSecondsMax, everything else after as long again: whoever knows that a proposal was
//     outvoted remembers it longer than whoever may still have it. By the clock that deletions are forgotten by, since the wall
//     clock may leap
// The state of a partition lies on the shard that owns it, under the partition's own key.
#pragma once

#include <map>

#include "core/replication/fragment_page.h"
#include "core/replication/paxos/paxos.h"
#include "core/storage/shard/shard.h"
#include "core/time/time_service.h"

namespace ringlet {

TableRef paxos_table();  // every engine of a node has it, though no catalog does

struct PaxosMedium {
  const TimeService* time = nullptr;  // null: the wall clock
  CommitLog* unsynced = nullptr;      // the log, where a write is acknowledged before it is synced
  Seconds now(const Clock& wall) const { return time != nullptr ? time->purge_until() : to_seconds(wall.wall()); }
};

// Requests by which another replica learns what this page of a replica's paxos_table() says. Errc::corrupt.
Result<std::vector<paxos::Request>> lessons_of(const FragmentPage& page, Seconds now);

// The acceptors of one shard's partitions; used only on its executor. Steps of one partition run one at a time. A small state stays in
// memory from the prepare to the commit, and then always equals the stored one.
class Acceptors {
 public:
  struct Stored {
    paxos::Acceptor acceptor;
    Seconds expires = kNoExpiry;
    Timestamp newest{0};  // of the cell, or of what is left of it
  };

  Task<Result<paxos::Answer>> take(Shard& shard, const PaxosMedium& medium, const paxos::Request& request,
                                   const RequestContext& context);

 private:
  struct Partition {
    TableId table;
    Bytes key;
    std::optional<Stored> stored;
    Seconds read_at{};
    size_t users = 0;
    bool is_locked = false;
    Event unlocked;
  };
  using Partitions = std::multimap<Token, Partition>;
  class Use;
  class Writes;

  Partitions::iterator find_or_add(const Mutation& partition);
  Seconds now(const PaxosMedium& medium, const Clock& clock);
  const Bytes& position_of(const TableId& table);
  const ReadRange& range_of(const Mutation& partition, const paxos::RowSelection* rows);  // null: of its state
  void encode_state(const Stored& stored);
  const Mutation& state_row(const Mutation& partition, const Stored& stored);
  bool try_write(Shard& shard, const paxos::Request& request, const Stored& stored, Writes& writes);
  Task<Status> write_when_admitted(Shard& shard, const paxos::Request& request, Stored& stored, Writes& writes,
                                   const RequestContext& context);

  Partitions partitions_;
  size_t idle_ = 0;  // partitions without users
  Seconds now_{};
  Instant now_until_{INT64_MIN};
  // Buffers that are reused, and valid only until the next suspension.
  TableId position_table_{};
  Bytes position_, encoded_;
  ReadRange range_{.one_partition = true};
  Mutation row_, decided_;
};

}  // namespace ringlet
