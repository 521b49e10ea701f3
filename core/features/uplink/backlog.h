// UplinkBacklog: all that one shard owes one uplink: a lane and periods for each table, their files within the uplink's limits, and
// the record of how far they are. It outlives the senders, which come and go with the settings.
//
// Always holds
//   - writers wait for nothing here: what is too much for memory is sent from files, and what is too much for the disk becomes a period
//     (periods.h). Before format version 3 it is counted as lost
//   - a file that its table uses anyway does not count against the size limit
//   - a file is unlinked only when the stored record has its periods and losses, or lists the file. A listed file that is missing at a
//     start is a loss, and its period is sent again
//   - when the disk stays nearly full, files that their table has let go of are given up, oldest first, before local writes are rejected
// Everything runs on the shard's executor, except that files are read and removed on the background executor.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/catalog/catalog.h"
#include "core/env/periodic_task.h"
#include "core/features/uplink/duties.h"
#include "core/features/uplink/periods.h"
#include "core/features/uplink/receipts.h"
#include "core/features/uplink/report.h"
#include "core/features/uplink/target.h"
#include "core/features/uplink/uplink_file.h"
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
  size_t near_bytes;  // of each uplink, for the newest writes of all its tables
  NodeId self;
  RingView ring{nullptr};
};

// What the shards of one uplink share.
struct UplinkShared {
  UplinkShared(Env& env, std::string name)
      : store(std::move(name)),
        receipts(env, uplink_folder(store) + "/receipts"),
        needed_from(env.shards.size()),
        phase(env.rng.stream("uplink rounds " + store)->below(INT64_MAX)) {}
  const std::string store;  // UplinkMark::store
  UplinkReceipts receipts;
  std::atomic<uint64_t> keep_bytes{0}, file_bytes{0}, month_bytes{0};
  std::atomic<uint64_t> accepted_tables{0};  // by entry: the table has passed a check, or its rows were accepted
  struct Needed {
    std::atomic<int64_t> timestamp{INT64_MAX};
  };
  std::vector<std::array<Needed, kUplinkTablesMax>> needed_from;  // by shard and entry: what max_age has to wait for
  const uint64_t phase;  // random; all shards begin their rounds together, so that a modem wakes once
};

using UplinkSettingsRef = std::shared_ptr<const UplinkSettings>;

class UplinkBacklog {
 public:
  struct OfTable {
    UplinkTable wanted;
    UplinkLane lane;
    PeriodLedger periods;
    TableRef filtered = nullptr;          // the definition that `filter` was made for
    std::optional<RouteTeller> filter{};  // nullopt: the route does not fit it, and every row counts
    Instant progress_at{};                // when rows were last settled, or the lane was empty
    Instant cover_at{};
    uint64_t settled = 0;
    bool has_sent_own_rows = false;  // of the pass, so that the other replicas need not wait
    std::string alter_refusal{};     // why the target did not add the missing columns
    size_t entry = 0;                // of the settings' tables
    bool is_of_wildcard = false;
    bool is_accepted = false;  // replaces its bit in UplinkShared::accepted_tables if it is of a wildcard
    bool is_idle() const { return lane.is_empty() && !periods.has_work(); }
  };
  using TableLane = std::shared_ptr<OfTable>;
  // The one file that is open for sending. Giving up its part closes it, so that its space is free at once.
  struct Reading {
    TableLane table;
    UplinkLane::Number part = 0;
    bool is_early = false;
    std::shared_ptr<UplinkFile> file;
  };

  UplinkBacklog(UplinkShard& here, std::shared_ptr<UplinkShared> shared, UplinkSettingsRef settings,
                UplinkProgress progress);

  UplinkShard& here() const { return here_; }
  UplinkShared& shared() const { return *shared_; }
  const UplinkSettings& settings() const { return *settings_; }
  const std::vector<TableLane>& tables() const { return tables_; }
  OfTable* find(const Table& table) const;
  TableRef definition_of(const OfTable& of) const;
  PlacementRef placement_of(const OfTable& of) const;  // null: this node sends all its rows by itself

  void start();  // the engine runs
  Task<void> stop();
  Task<Status> store();
  void change(UplinkSettingsRef settings, bool replaces_sender);
  void add(const LeftFile& left);
  // A listed file was missing at the start. The record does not name its table.
  void add_missing_file(const UplinkLosses& rows, const UplinkFileKey& key);
  void wake_sender() const;
  void on_work(std::function<void()> wake) { wake_sender_ = std::move(wake); }

  // --- what happens to the tables (core/storage/change_feed.h) --------------------------------------------------------
  void written(const TableRef& table, const Memtable* memtable, BytesView mutation, LogPosition end);
  void flushed(const TableRef& table, const Memtable* memtable, const SstableReader& file);
  void check_limits_now();

  // --- for the sender -------------------------------------------------------------------------------------------------
  Instant cover(
      const TableLane& table);  // flushes memtables that have spilled, not too often; returns when to call again
  Reading& reading() { return reading_; }
  void note_settled(const OfTable& of, uint64_t bytes);
  void note_sent(uint64_t bytes, bool counts);
  void note_expired(const RowTimes& times);
  void note_below_horizon(const OfTable& of, const RowTimes& times);
  bool note_refused();  // true for the first one
  void settle_file(OfTable& of, UplinkLane::Number part);
  void count_emptied(const OfTable& of, const UplinkLosses& rows);  // as lost, because their memtable was discarded
  void give_up_unreadable(OfTable& of, UplinkLane::Number part, const Error& error);
  void rewind(OfTable& of);  // what the sender has taken is void

  // --- periods (backlog_periods.cc) -----------------------------------------------------------------------------------
  bool keeps_periods() const { return here_.catalog.format() >= kUplinkPeriodsFormat; }
  void set_missing_columns(OfTable& of, std::vector<std::string> names);
  // The row was sent without some columns. False: the table has removed it, and it has to stay in the lane, where it `is_queued`.
  bool withhold(OfTable& of, UplinkPeriod row, Token token, bool is_queued);
  void follow_schema();               // after each change of the catalog
  Task<Status> review(TableLane of);  // counts the rows of periods that the table may have removed as lost
  void end_pass(OfTable& of);         // REQUIRES: a review has followed the last page

  // --- tables, budget and restored targets (fleet/backlog_options.cc) --------------------------------------------------
  void adopt(const Table& table);                              // gives it a lane if a wildcard covers it
  uint64_t tables_version() const { return tables_version_; }  // changes with tables()
  bool is_accepted(const OfTable& of) const;
  void set_accepted(OfTable& of, bool is_accepted);
  Duration interval() const { return seconds(static_cast<int64_t>(settings_->every_seconds)); }
  void count_bytes(uint64_t bytes);  // on the wire; it also brings the month up to date
  uint64_t budget() const;           // this node's share
  bool is_over_budget() const { return shared_->month_bytes >= budget(); }
  void remember_sent(OfTable& of, UplinkPeriod row, Token token);
  void note_serial(const Acceptance& acceptance);
  uint64_t resend_id() const { return progress_.resend_id; }
  void resend(uint64_t id, Duration ago);  // REQUIRES: the sender is replaced next
  bool is_resend_stored() const { return stored_resend_id_ == progress_.resend_id; }

  UplinkReport report() const;
  DutyStatus duty_status(const OfTable& of) const;
  void forget_losses();

 private:
  struct FilePart {
    TableLane table;
    UplinkLane::Number number;
    WaitingFile file;
    bool has_spilled;
  };
  OfTable* lane_for(const std::string& name);  // makes it if it is missing; null: the uplink does not forward the table
  void route_lane(OfTable& of, UplinkTable wanted);
  void share_memory();
  void forget_dropped_tables();
  void follow_time();
  std::vector<FilePart> files() const;  // oldest first, copies last
  Task<void> flush_spilled(TableLane table);
  Task<void> look_after_files();
  void count_waiting_time();
  Task<bool> make_room();
  Task<bool> count_next_file();
  Task<void> find_files_that_take_space();
  Task<void> keep_within_limits();
  Task<void> unlink_discarded();
  uint64_t waited_seconds(FileId file) const;
  uint64_t keep_seconds() const;
  Task<Status> read_owed(WaitingFile file, TableLane of, const TakeChange& take);
  UplinkLosses discard(OfTable& of, UplinkLane::Number part);  // returns its rows
  Task<void> give_up(FilePart one, std::string why);
  void remember(OfTable& of, const WaitingFile& file, UplinkPeriod period);
  void publish_holds();
  void add_periods_to(UplinkReport& report, const OfTable& of) const;
  void count_loss(const UplinkLosses& rows, const std::string& why);
  void store_by(Instant when);

  UplinkShard& here_;
  const std::shared_ptr<UplinkShared> shared_;
  UplinkSettingsRef settings_;
  UplinkProgress progress_;
  std::vector<TableLane> tables_;
  std::function<void()> wake_sender_;
  Reading reading_;
  std::vector<WaitingFile> discarded_;  // to be unlinked
  std::vector<WaitingFile> unlisted_;   // the same, once the record can be stored
  std::set<UplinkFileKey> listed_;      // in the stored record
  uint64_t sent_rows_ = 0, sent_bytes_ = 0, unstored_bytes_ = 0, unchecked_bytes_ = 0;
  uint64_t file_bytes_ = 0;  // this shard's part of UplinkShared::file_bytes
  uint64_t rewinds_ = 0, tables_version_ = 0, unstored_wire_bytes_ = 0, stored_resend_id_;
  Instant store_at_ = kNever, counted_at_, metered_at_;
  Instant horizon_warning_at_;
  Instant short_since_ = kNever, full_since_ = kNever, gives_way_until_;  // of the disk
  PeriodicTask keeper_;
  TaskGroup flushes_;
};

}  // namespace ringlet
