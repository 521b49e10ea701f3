// StormClients: what applications do to a ring in a storm, all at QUORUM or SERIAL, and what each may be told.
//
//   k.t1          registers with timestamps of their own, and ranges of them deleted: never older than what was acknowledged or shown
//   k.rows        rows with the nodes' timestamps, each written once and perhaps deleted: none lost, none back; by key and by value
//   k.conditions  conditional writes and serial reads: one order of all
//   k.counters    at least what was acknowledged, at most what was tried
//   k.batches     logged batches over several partitions: in the end whole, or not there
//   k.ordered     a driver with a slow clock writes a row several times without waiting, at any level: none wins over a later one
#pragma once

#include "tests/sim/conditional_history.h"
#include "tests/sim/register_oracle.h"
#include "tests/sim/storm.h"

namespace ringlet::sim {

class StormClients {
 public:
  explicit StormClients(Storm& storm) : storm_(storm) {}
  std::vector<Table> tables() const;

  Task<void> be_one();  // until the storm is ending
  // Everything once more, and every request has to be answered. REQUIRES: the storm is over, and left batches had their time.
  Task<void> judge_all();

 private:
  static constexpr int kPartitions = 4, kBatchPartitions = 3;
  using Cells = std::vector<int64_t>;  // of all rows of an answer; null is 0
  enum class Row : uint8_t { perhaps_written, written, perhaps_deleted, deleted };
  struct Condition {
    ConditionalHistory history;
    int64_t known = ConditionalHistory::kEmpty;
  };
  struct Counter {
    int64_t at_least = 0, at_most = 0;
  };

  Task<Result<Cells>> ask(std::string text, Consistency level = Consistency::quorum);
  void note(size_t machine, const std::string& what, const Error* error);
  Task<void> write_register(int partition);
  Task<void> read_registers(int partition);
  Task<void> write_row(int);
  Task<void> read_row(int);
  void judge_row(size_t number, Row before, bool is_shown);
  Task<void> write_if(int partition);
  Task<void> read_serial(int partition);
  Task<void> increment(int partition);
  Task<void> read_counter(int partition);
  Task<void> write_batch(int);
  Task<void> write_in_order(int);
  Task<Status> send_together(Node& node, size_t machine, const std::string& key, int64_t& newest_acknowledged);

  Storm& storm_;
  const Table table_ = model_table(1, "k", true);
  RegisterOracle registers_{table_, kPartitions, 8};
  std::vector<Row> rows_;
  Condition conditions_[kPartitions];
  int64_t numbers_ = 0;
  // The true time is so far ahead of the scheduler's.
  const int64_t epoch_us_ = storm_.cluster.world(0).clock.wall().raw - storm_.cluster.scheduler.now().nanos / 1000;
  Counter counters_[kPartitions];
  std::vector<bool> batches_;  // acknowledged
  bool is_calm_ = false;
};

}  // namespace ringlet::sim
