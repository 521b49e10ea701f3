// Retention: decides, stores and publishes the horizons of this node's tables. Each shard's Cutter (core/storage/retention) removes the rows.
//
// Always holds
//   - a horizon lasts as long as its table ID. It falls only by a reset (core/data/horizon_reset.h), or from the future on a lone node,
//     and only after all that it hid is durably removed
//   - only the limits of the table or its keyspace raise it, here or on a peer; the disk's free space is never an input
//   - max_age waits while a peer has a newer schema
//   - it never passes the time that the node can rely on, so a wrong clock does not hide the writes that follow its correction
//   - a horizon that this node raises is in metadata.db before it takes effect. A peer's takes effect even if it cannot be stored, but no
//     file is cut until it is
// On shard 0's executor, except adopt() and await_lowering().
#pragma once

#include <functional>

#include "core/catalog/format_version.h"
#include "core/env/periodic_task.h"
#include "core/features/retention/retention_hold.h"
#include "core/features/retention/retention_record.h"
#include "core/peer/node_service.h"
#include "core/storage/metadata/local_store.h"
#include "core/storage/retention/age_sample.h"
#include "core/storage/shard/shard.h"
#include "core/time/time_service.h"

namespace ringlet {

struct RetentionPeers {
  PeerClocks clocks;
  bool has_newer_schema = false;  // one of them, which may have raised max_age or added a roll-up
};

class Retention final : public NodeService, public HorizonKeeper {
 public:
  struct Parts {
    Env& env;
    LocalStore& local;
    Shards& shards;
    RetentionHolds& holds;
    TimeService& time;
    std::function<RetentionPeers()> peers;
    std::function<bool()> holds_rows_of_others;  // a restore is sending them to their replicas, so sizes say nothing
    std::function<FormatVersion()> format;
  };
  explicit Retention(Parts parts);
  RetentionHolds& holds() { return parts_.holds; }

  Task<Status> start() override;
  Task<void> stop() override;
  Task<Status> join() override;
  Task<void> on_catalog_change(const CatalogState& before, const CatalogState& after) override;

  Task<void> adopt(HorizonMap horizons) override;
  Task<void> await_lowering(Instant deadline) override;

  // Why max_bytes has not removed the oldest readings first.
  enum class Disorder : uint8_t { history, timestamps };
  std::vector<std::string> out_of_order(Disorder cause) const;  // the tables and keyspaces, within the last day

 private:
  Task<void> look();
  Task<void> watch(Shard& shard);
  void read_clocks();
  std::vector<TableRef> limited_tables() const;
  HorizonMap horizons_by_age();
  enum class Source : uint8_t { own_limits, peer };
  Task<void> raise(HorizonMap wanted, Source source);
  using Resets = std::map<TableId, uint64_t>;
  Task<Status> store(const HorizonMap& horizons, Resets resets);
  Task<void> publish(bool is_synced);
  const Schema& schema() const { return *parts_.shards[ShardId{0}].schema; }

  // size_limits.cc
  struct Budget;
  Task<void> keep_sizes();
  Task<void> keep_size(Budget& budget);
  Task<void> measure(Budget& budget);
  Task<AgeSamples> sample(const Budget& budget, Timestamp now, std::optional<Timestamp> exact_through);
  Task<void> evict(const Budget& budget, Eviction eviction);
  Task<bool> displaces_readings(const Budget& budget, Timestamp oldest, Timestamp keep_from);
  const HorizonMap& evictions() const { return parts_.shards[ShardId{0}].horizons.evicted_below; }
  Task<void> load_evictions();
  Task<void> set_evictions(HorizonMap evicted_below);
  Task<void> adopt_evictions(const HorizonMap& by_key);
  Task<void> publish_evictions(const HorizonMap& evicted_below);
  static HorizonsRef with_evictions(HorizonsRef exchanged, const HorizonMap& before, const HorizonMap& after);
  void note_disorder(const Budget& budget, Disorder cause);

  // horizon_lowering.cc
  bool awaits_reset(const Table& table) const;
  std::vector<TableRef> tables_to_lower() const;
  bool find_resets();  // true: one has to be carried out
  bool is_lowering_due() const;
  Task<void> lower_horizons();
  Task<Status> lower(TableRef table, Timestamp from);
  Task<Status> commit_lowering(const Table& table, Timestamp from);

  const Parts parts_;
  Timestamp present_{0};  // of new writes, unless the peers or the drivers contradict this node's clock
  HorizonMap horizons_;
  Resets resets_;                      // that are carried out and stored
  std::vector<TableId> reset_tables_;  // all that the schema has
  bool is_stored_ = true;              // horizons_ and the time service's memory are in metadata.db
  HorizonMap evicted_below_;           // while that is between the horizon and the present
  std::map<TableId, Instant> warned_of_eviction_;
  std::map<std::pair<Disorder, std::string>, Instant> disorder_until_;
  size_t sized_tables_ = 0;  // with max_bytes, at the last look
  Instant measure_at_{};     // if they are many, unless files or the schema change earlier
  Instant age_at_{};         // with many limited tables, earlier looks only check the clock
  Semaphore raising_{1};
  PeriodicTask looks_, lowerings_;
  Event lowered_;
  Instant lower_again_at_{};  // after a failure
  std::string lowering_trouble_;
  TaskGroup watchers_;
  bool is_started_ = false, lacks_schema_ = false, is_committing_lowering_ = false, has_unstored_evictions_ = false;
  bool shares_evictions_ = false;  // with peers, which the format version decides
};

}  // namespace ringlet
