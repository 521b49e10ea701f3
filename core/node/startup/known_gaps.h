// KnownGaps: the gaps of this node's tables (core/storage/gap.h), kept in metadata.db and given to every shard's engine.
//
// Always holds
//   - a gap grows in metadata.db before it grows in the engines, and shrinks there after them
//   - a gap shrinks only by rows that were fetched after it last grew
// On shard 0's executor, except where a function says otherwise.
//
// Bytes, version 1: u8 version, n times: 16 bytes table, signed vint first and last token, signed vint newest timestamp, u8 flags (1: may lack
// tombstones, 2: in the log), vint replicas, vint m, m vint files.
// A corrupt segment of the log stays until its other records are flushed, so a start may find the same hole again. The setting `log-holes`
// has the holes that gaps were opened for, each as 8 bytes of a hash of its description.
#pragma once

#include <functional>
#include <map>

#include "core/catalog/catalog.h"
#include "core/env/event.h"
#include "core/storage/gap.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

using Gaps = std::map<TableId, Gap>;
Bytes encode_gaps(const Gaps& gaps);
Result<Gaps> decode_gaps(BytesView bytes);

class KnownGaps {
 public:
  struct Entry {
    Gap gap;
    uint64_t revision = 0;  // rises whenever the gap grows
    Instant found{};        // in this run
  };

  // A node that only exports has no peers to ask, so it reads its tables as they are.
  KnownGaps(Env& env, LocalStore& local, Catalog& catalog, const NodeId& self, bool is_export_only)
      : env_(env), local_(local), catalog_(catalog), self_(self), is_export_only_(is_export_only) {}

  // These two run before the shards do, on the thread that starts the node. If a hole cannot be stored, store() tries again.
  Task<Status> load(Shards& shards);
  Task<void> add_log_holes(const std::vector<std::string>& holes);  // all that the replay has found so far
  // Whether the peers have copies of all tables that a hole in the log may have touched, not counting this node's telemetry.
  bool covers_log_holes() const { return covers_log_holes_; }

  // Before a scrub commits, on any shard's executor. Does nothing for a table without other replicas.
  Task<Status> add(TableId table, Gap gap);
  Task<bool> has_other_replicas(TableId table);
  void on_added(std::function<void(const TableId&)> listener) { on_added_ = std::move(listener); }

  const std::map<TableId, Entry>& entries() const { return entries_; }
  // The rows below `next` are there again; without it, all are. Returns false if the gap has grown since `revision`.
  Task<bool> narrow(TableId table, uint64_t revision, std::optional<Token> next);
  // Stores what has changed. `log` is synced first, because it has the fetched rows.
  Task<Status> store(CommitLog& log);

 private:
  uint32_t count_replicas(const RingRef& ring,
                          const TableId& table) const;  // of a partition, at most; 1 if no peer can help
  void include(const TableId& table, const Gap& gap);
  Gaps gaps() const;
  Task<void> publish(TableId table);

  Env& env_;
  LocalStore& local_;
  Catalog& catalog_;
  const NodeId self_;
  const bool is_export_only_;
  Shards* shards_ = nullptr;
  RingRef ring_at_start_;
  std::map<TableId, Entry> entries_;
  Gaps stored_;  // as metadata.db has them
  Bytes known_holes_;
  uint64_t revisions_ = 0;
  bool is_stored_ = true, covers_log_holes_ = false;
  std::function<void(const TableId&)> on_added_ = [](const TableId&) {};
  Semaphore turn_{1};  // of changes
};

}  // namespace ringlet
