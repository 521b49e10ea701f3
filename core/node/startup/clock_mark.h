// What the node remembers of time over restarts.
//
//   clock-mark    the newest timestamp in the data that tells what time it was (Stamps::newest), and the newest one that fast clients
//                 brought (Stamps::newest_ahead): stored with each flush, and found again in the log for what came after the last
//                 one. Nothing is stored ahead of use
//   purge-clock   how far purging has got (core/time/purge_clock.h): stored every few minutes
//
// Once the clock is trusted, timestamps ahead of it count no more: not those of the log either, up to where it ends then.
// On shard 0's executor, except where it says otherwise.
#pragma once

#include "core/env/periodic_task.h"
#include "core/env/task.h"
#include "core/storage/metadata/local_store.h"
#include "core/storage/shard/shard.h"
#include "core/time/time_in_files.h"
#include "core/time/time_service.h"

namespace ringlet {

class ClockMark final : public PeriodicService {
 public:
  // `built`: when this release was made.
  ClockMark(Env& env, LocalStore& local, Timestamp built);

  // load(), replayed() for each mutation in the log, begin(): in this order, before the first write.
  Task<Status> load(const std::vector<ManifestFile>& live);
  void replayed(StampMarks marks, Timestamp newest, LogPosition end);  // on whatever thread replays
  Task<Status> begin(Shards& shards, CommitLog& log);

  // Before restored files become visible: places later writes above them, durably (core/time/time_in_files.h).
  Task<Status> cover_files(std::vector<Timestamp> newest_by_file, Timestamp saved_at);

  Task<Status> store();   // at a clean stop, when no stamp will follow
  Task<Status> settle();  // the clock may be trusted by now: what lies ahead of it then counts no more
  // Before `clock repair`: the same for any timestamp from the future, including those of fast peers and drivers.
  Task<Status> forget_future();

  std::pair<std::string, Bytes> with_flush() const;  // a setting; any thread
  TimeService& time() { return time_; }

 private:
  Timestamp newest() const;  // any thread
  TimeInFiles judge_files(std::span<const Timestamp> newest_by_file, Timestamp saved_at) const;
  Task<void> run() override;
  Task<Status> store_purge_time();
  void warn_if_behind();
  void warn_of_slow_drivers();

  Env& env_;
  LocalStore& local_;
  const Timestamp built_;
  Shards* shards_ = nullptr;
  CommitLog* log_ = nullptr;
  std::atomic<int64_t> found_{0}, found_ahead_{0};  // by the start
  std::atomic<uint64_t> log_counts_from_{0};        // segment << 32 | offset
  TimeService time_;
  Instant store_at_{};
  bool warned_ = false, warned_of_drivers_ = false;
};

}  // namespace ringlet
