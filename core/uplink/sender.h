// UplinkSender: brings what one shard's tables have got to an uplink's target, again and again until it is acknowledged.
//
//   written() -> lane: near -> batches -> target -> acknowledged, forgotten
//   flushed() -> lane: files -> batches, beside the newest writes -> acknowledged, unlinked
//
// Always holds
//   - writers wait for nothing here: what is too much for memory is read from files, what is too much for the disk is lost, and counted
//   - a row that the target refuses is set aside, and the others go on; of a table that it does not take, nothing is sent until it does
//   - the target is asked again after 1 s, doubling to 60 s; the first success ends that
// Everything on the shard's executor, but for files, which are read and removed on the background executor.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/env/event.h"
#include "core/env/task_group.h"
#include "core/local/local_store.h"
#include "core/storage/engine.h"
#include "core/uplink/batches.h"
#include "core/uplink/lane.h"
#include "core/uplink/uplink_file.h"

namespace ringlet {

// Of one shard, or of several together.
struct UplinkReport {
  uint64_t waiting_rows = 0, waiting_bytes = 0, waiting_files = 0;  // rows: in memory a write counts as one
  Timestamp oldest{INT64_MAX};                                      // of the writes that wait in files
  uint64_t sent_rows = 0, sent_bytes = 0;                           // since the start; a row: a statement
  uint64_t refused_rows = 0;
  UplinkLosses losses;
  std::optional<Uuid> host_id;  // of the target's node that answered last
  bool is_complete = true;      // else there are writes that are in no file yet, and not in memory for the uplink
  std::string trouble;          // why something does not get through; empty: nothing is in its way
  Timestamp trouble_since{INT64_MAX};
  void add(const UplinkReport& more);
};

class UplinkSender {
 public:
  struct Parts {
    Env& env;
    LocalStore& local;
    Engine& engine;
    ShardId shard;
    uint16_t shard_count;
    size_t near_bytes;  // for the newest writes of all its tables
  };
  UplinkSender(const Parts& parts, std::shared_ptr<const UplinkSettings> settings, const UplinkProgress& progress);

  const UplinkSettings& settings() const { return *settings_; }
  void change(std::shared_ptr<const UplinkSettings> settings);  // of the same uplink, with the same tables
  void add(const LeftFile& left);                               // that waits for it

  // --- what happens to the tables: null where the uplink has no part in one -------------------------------------------
  UplinkLane* lane_of(const Table& table);
  void wake() {
    if (wanted_.has_waiters()) wanted_.notify_all();
  }

  Task<void> run(std::unique_ptr<UplinkTarget> target);  // until stop()
  void stop();
  Task<Status> store();  // how far it is
  UplinkReport report() const;
  void forget_losses();

 private:
  struct OfTable {
    UplinkTable wanted;
    UplinkLane lane;
    TableId table{};                      // as it was written last
    std::optional<RouteTeller> teller{};  // of the newest writes
    std::string trouble;                  // the target does not take this table
    Instant blocked_until{}, cover_at{};  // nothing is sent of it; it is flushed no sooner, so that near is complete
  };
  struct Round {
    std::vector<UplinkBatch> batches;
    std::vector<size_t> near;  // writes of each lane that are in them
    bool ends_file = false;    // the file that is read ends with them
    size_t bytes = 0;
    bool is_empty() const;
  };

  bool can_send(const OfTable& of) const { return of.blocked_until <= parts_.env.clock.now(); }
  bool has_work() const;
  Task<Round> next_round();
  Task<void> add_near(Round& round, BatchBuilder& builder, size_t bytes);
  static Status tell(OfTable& of, const UplinkLane::Change& change, Seconds now,
                     std::vector<cassandra::Statement>& out);
  Task<bool> open_next_file();
  Task<void> add_from_file(Round& round, BatchBuilder& builder, size_t bytes);
  Task<bool> deliver(Round& round);  // false: it was ended before all was acknowledged
  Task<std::vector<UplinkBatch>> settle(std::vector<UplinkBatch> sent, Round& round, std::string& trouble);
  Task<void> refuse(UplinkBatch batch);
  void block(size_t lane, const std::string& why, Round& round);
  Task<void> wait_for_better(std::string trouble);
  void note_success();
  Task<void> finish(const Round& round);
  void complete_near();
  Task<void> cover(size_t lane, uint64_t opening);
  Task<void> look_after_files();
  void count_waiting_time();
  std::vector<UplinkLane::WaitingFile> take_beyond_bounds();
  Task<void> remove_files(std::vector<UplinkLane::WaitingFile> files);
  void lose(const UplinkLane::WaitingFile& file, const std::string& why);
  Task<void> store_when_due();

  const Parts parts_;
  std::shared_ptr<const UplinkSettings> settings_;
  std::vector<std::unique_ptr<OfTable>> tables_;
  size_t first_ = 0;  // of tables_: each has its turn
  UplinkProgress progress_;
  std::unique_ptr<UplinkTarget> target_;
  std::unique_ptr<UplinkFile> file_;  // that is being read; null: none is
  size_t file_lane_ = 0;
  UplinkLane::WaitingFile reading_;
  size_t window_bytes_;
  Duration patience_;
  const std::unique_ptr<Rng> dice_;
  uint64_t sent_rows_ = 0, sent_bytes_ = 0, unstored_bytes_ = 0;
  Instant stored_at_, counted_at_;
  std::string trouble_;
  Timestamp trouble_since_{INT64_MAX};
  bool stopping_ = false;
  Event wanted_, stopped_;
  TaskGroup behind_;
};

}  // namespace ringlet
