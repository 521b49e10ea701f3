// UplinkAccount: what the tables of one shard's backlog have in common: the settings, the counts of sent and lost rows, the month's bytes,
// and when all of that is next stored. It is used on the shard's executor.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/catalog/catalog.h"
#include "core/env/periodic_task.h"
#include "core/features/uplink/backlog/debt.h"
#include "core/features/uplink/backlog/segment_file.h"
#include "core/features/uplink/backlog/stall_history.h"
#include "core/features/uplink/receipts.h"
#include "core/features/uplink/report.h"
#include "core/features/uplink/site_progress.h"
#include "core/features/uplink/uplink_row.h"
#include "core/replication/rules/placement.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

// What all uplinks of one shard work with.
struct UplinkShard {
  Env& env;
  LocalStore& local;
  const Catalog& catalog;
  Shards& shards;
  Shard& shard;
  uint16_t shard_count;
  size_t buffer_bytes;  // of each uplink, for the newest writes of all its tables
  NodeId self;
  RingView ring{nullptr};
};

// What the shards of one uplink share.
struct UplinkShared {
  UplinkShared(Env& env, std::string name)
      : store(std::move(name)),
        receipts(env, uplink_folder(store) + "/receipts"),
        needed_from(env.shards.size()),
        phase(env.rng.stream("uplink rounds " + store)->below(INT64_MAX)),
        debts(env.shards.size()),
        last_write(env.clock.wall().raw) {}
  const std::string store;  // UplinkMark::store
  UplinkReceipts receipts;
  std::atomic<uint64_t> keep_bytes{0}, file_bytes{0}, month_bytes{0};
  std::atomic<uint64_t> accepted_tables{0};  // by entry: the table has passed a check, or its rows were accepted
  std::atomic<bool> is_unconfirmed{false};   // the last response of its URL confirmed nothing
  struct Needed {
    std::atomic<int64_t> timestamp{INT64_MAX};
  };
  std::vector<std::array<Needed, kUplinkTablesMax>> needed_from;  // by shard and entry: what max_age has to wait for
  const uint64_t phase;  // random; all shards end their intervals together, so that a modem wakes once

  // For sender/progress_reporter.h.
  std::vector<ShardDebt> debts;     // by shard
  std::atomic<int64_t> last_write;  // by the wall clock
  std::atomic<bool> is_pacer_taken{false};
  ProgressPacer pacer;
  std::atomic<int64_t> details_after{INT64_MIN};                      // an Instant
  std::atomic<uint32_t> hub_waits_seconds{0}, hub_checks_seconds{0};  // from its last ProgressRequest
  std::atomic<bool> has_hub_answered{false};
  std::atomic<bool> hub_wants_report{false};  // likewise
  UpstreamHistory upstream;
  std::pair<uint64_t, int64_t> last_upstream;  // its digest and its live time; on shard 0
};

using UplinkSettingsRef = std::shared_ptr<const UplinkSettings>;

class UplinkAccount {
 public:
  UplinkAccount(UplinkShard& shard, std::shared_ptr<UplinkShared> of_all_shards, UplinkSettingsRef first_settings,
                UplinkProgress stored, PeriodicTask::Step maintain);

  Instant now() const { return here.env.clock.now(); }
  Duration interval() const { return seconds(static_cast<int64_t>(settings->every_seconds)); }
  uint64_t keep_seconds() const;
  bool can_backfill() const { return here.catalog.format() >= kBackfillFormat; }
  void wake_sender() const;
  void warn(const std::string& text) const { here.env.log.warning("uplink", settings->name + text); }

  ShardDebt& debt() const { return shared->debts[here.shard.id.raw]; }
  void note_write(Instant arrived, int64_t reading_ms) const;
  void count(const UplinkRows& rows, const std::vector<RowFate>& fates);
  void count_loss(const RowSpan& rows, const std::string& why);
  void forget_losses();
  void note_serial(const Acceptance& acceptance);
  UplinkReport report() const;

  void count_wire_bytes(uint64_t bytes);  // it also brings the month up to date
  uint64_t budget() const;                // this node's share
  bool is_over_budget() const { return shared->month_bytes >= budget(); }

  void checkpoint_by(Instant when);
  void checkpoint_after_settling(uint64_t bytes);
  Instant checkpoint_at() const { return checkpoint_at_; }
  UplinkProgress begin_checkpoint();

  UplinkShard& here;
  const std::shared_ptr<UplinkShared> shared;
  UplinkSettingsRef settings;
  UplinkProgress progress;             // the tables take their parts out of it
  std::vector<WaitingFile> discarded;  // to be unlinked after the next checkpoint
  PeriodicTask maintenance;
  std::function<void()> on_work;
  Instant started_at = kNever;
  StallHistory stall{progress.stalled_seconds};

 private:
  void advance_month();

  uint64_t sent_rows_ = 0, sent_bytes_ = 0, unstored_bytes_ = 0, unstored_wire_bytes_ = 0;
  Instant checkpoint_at_ = kNever, metered_at_, horizon_warning_at_;
};

// Returns the whole seconds from `since` to `now`, and advances `since` by them.
uint64_t take_seconds(Instant& since, Instant now);

}  // namespace ringlet
