// UplinkBacklog: all that one shard owes one uplink: a lane for each table, their files within the uplink's limits, and the record of how
// far they are. It outlives the senders, which come and go with the settings.
//
// Always holds
//   - writers wait for nothing here: what is too much for memory is sent from files, and what is too much for the disk is counted as lost
//   - a loss is stored before its file is unlinked, and a stored file that is missing at a start is a loss
//   - when the disk stays nearly full, files that their table has let go of are given up, oldest first, before local writes are rejected
// Everything runs on the shard's executor, except that files are read and removed on the background executor.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/env/periodic_task.h"
#include "core/meta/catalog.h"
#include "core/shard/shard.h"
#include "core/uplink/duties.h"
#include "core/uplink/receipts.h"
#include "core/uplink/report.h"
#include "core/uplink/uplink_file.h"

namespace ringlet {

// What all uplinks of one shard work with.
struct UplinkShard {
  Env& env;
  LocalStore& local;
  const Catalog& catalog;
  Shard& shard;
  uint16_t shard_count;
  size_t near_bytes;  // of each uplink, for the newest writes of all its tables
  NodeId self;
  RingView ring{nullptr};
};

// What the shards of one uplink share.
struct UplinkShared {
  UplinkShared(Env& env, std::string name)
      : store(std::move(name)), receipts(env, uplink_folder(store) + "/receipts") {}
  const std::string store;  // UplinkMark::store
  UplinkReceipts receipts;
  std::atomic<uint64_t> keep_bytes{0}, file_bytes{0};
  std::atomic<uint64_t> accepted_tables{
      0};  // a bit for each table that has passed a check, or whose rows were accepted
};

using UplinkSettingsRef = std::shared_ptr<const UplinkSettings>;

class UplinkBacklog {
 public:
  struct OfTable {
    UplinkTable wanted;
    UplinkLane lane;
    TableRef filtered = nullptr;          // the definition that `filter` was made for
    std::optional<RouteTeller> filter{};  // nullopt: the route does not fit it, and every row counts
    Instant progress_at{};                // when rows were last settled, or the lane was empty
    Instant cover_at{};
    uint64_t settled = 0;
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
  TableRef definition_of(const OfTable& of) const {
    return here_.shard.schema->table(of.wanted.keyspace, of.wanted.table);
  }
  PlacementRef placement_of(const OfTable& of) const;  // null: this node sends all its rows by itself

  void start();  // the engine runs
  Task<void> stop();
  Task<Status> store();
  void change(UplinkSettingsRef settings, bool replaces_sender);
  void add(const LeftFile& left);
  void on_work(std::function<void()> wake) { wake_sender_ = std::move(wake); }

  // --- what happens to the tables (core/storage/change_feed.h) --------------------------------------------------------
  void written(const TableRef& table, const Memtable* memtable, BytesView mutation, LogPosition end);
  void flushed(const TableRef& table, const Memtable* memtable, const SstableReader& file);

  // --- for the sender -------------------------------------------------------------------------------------------------
  Instant cover(
      const TableLane& table);  // flushes memtables that have spilled, not too often; returns when to call again
  Reading& reading() { return reading_; }
  void note_settled(const OfTable& of, uint64_t bytes);
  void note_sent(uint64_t bytes);
  void note_expired(const RowTimes& times);
  bool note_refused();  // true for the first one
  void settle_file(OfTable& of, UplinkLane::Number part);
  void lose(OfTable& of, UplinkLane::Number part, const std::string& why);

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
  std::vector<FilePart> files() const;  // oldest first, copies last
  void wake_sender() const;
  Task<void> flush_spilled(TableLane table);
  Task<void> look_after_files();
  void count_waiting_time();
  Task<bool> make_room();
  Task<bool> count_next_file();
  void keep_within_limits();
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
  uint64_t sent_rows_ = 0, sent_bytes_ = 0, unstored_bytes_ = 0, unchecked_bytes_ = 0;
  uint64_t file_bytes_ = 0;  // this shard's part of UplinkShared::file_bytes
  uint64_t rewinds_ = 0;
  Instant store_at_ = kNever, counted_at_;
  Instant short_since_ = kNever, full_since_ = kNever, gives_way_until_;  // of the disk
  PeriodicTask keeper_;
  TaskGroup flushes_;
};

}  // namespace ringlet
