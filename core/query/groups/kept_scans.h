// KeptScans: holds the sorted pieces of a few paged statements from one page to the next, on one shard.
//
// Always holds
//   - it only saves time: a page that finds nothing here reads the table
//   - pieces serve only the execution that read them, which its paging states name by a random number, and only while the statement, its
//     values, its level and its table are the same
#pragma once

#include <atomic>
#include <list>
#include <memory>

#include "core/query/groups/sorted_pieces.h"
#include "core/query/processor.h"
#include "core/query/select.h"
#include "core/replication/series/table_watch.h"

namespace ringlet {

class KeptScans {
 public:
  KeptScans(const QueryServices& services, Rng& rng) : services_(services), rng_(rng) {}

  Env& env() const { return services_.env; }
  uint64_t name_execution() { return rng_.next(); }
  bool has_room() const;

  // REQUIRES: the pieces have released their memory.
  void keep(const SelectRequest& request, uint64_t execution, std::unique_ptr<SortedPieces> pieces);
  std::unique_ptr<SortedPieces> take(const SelectRequest& request, uint64_t execution);  // may be null
  void stop() { is_stopping_ = true; }                                                   // from any thread

 private:
  struct Kept {
    uint64_t key;
    TableRef table;
    std::unique_ptr<TableWatch> watch;
    std::unique_ptr<SortedPieces> pieces;
    Instant until;
  };
  Task<void> expire();

  const QueryServices& services_;
  Rng& rng_;
  std::list<Kept> kept_;
  bool is_expiring_ = false;
  std::atomic<bool> is_stopping_{false};
};

// Call this before waiting for the tasks that the processor has spawned.
void stop_kept_scans(QueryProcessor& processor);

}  // namespace ringlet
