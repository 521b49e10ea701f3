// WriteJournal: which rows one shard has written recently, so that core/membership/catch_up.h need not compare the others.
//
// Always holds
//   - a period covers every write that became visible in it, however the write arrived. It may cover more
//   - a period that runs out of memory loses precision: further partitions of a table share one slice, and then that slice stands for
//     all partitions
// Used on the shard's executor. The caller of close() may read closed() from another thread until it calls close() or forget_closed().
#pragma once

#include <map>

#include "core/data/read_range.h"

namespace ringlet {

struct ReadingBlock;

// The setting in metadata.db that changes whenever this node may have lost rows, which no journal of its partner shows.
inline constexpr const char* kLossMarkSetting = "loss-mark";

// A slice is empty if only static cells were written.
struct WrittenRows {
  bool is_whole_table() const { return is_everywhere && shared.start.empty() && shared.end == kPositionEnd; }

  std::map<int64_t, Slice> exact;  // by token
  std::vector<Token> others;       // distinct in a closed period
  Slice shared{kPositionEnd, {}};  // of `others`
  bool is_everywhere = false;      // `shared` applies to every partition
};

class WriteJournal {
 public:
  struct Period {
    std::map<TableId, WrittenRows> tables;
    size_t exact_bytes = 0, other_bytes = 0;
    bool is_complete = true;  // false: any row may have been written
  };

  // The time before the journal is a closed, incomplete period. If the node was already serving, the open one is incomplete too.
  WriteJournal(size_t period_bytes, bool was_serving);

  void record(const TableId& table, Token token, BytesView mutation_body);
  void record(const ReadingBlock& block);
  void record_table(const TableId& table);

  void close();  // adds the open period to the closed one
  void forget_closed() { closed_ = {}; }
  const Period& closed() const { return closed_; }
  bool empty() const;

 private:
  void add(Period& period, WrittenRows& rows, Token token, const Slice& slice) const;

  const size_t tier_bytes_;  // for the exact partitions of a period, and again for its others
  Period open_, closed_;
  Slice slice_;  // a reused buffer
};

}  // namespace ringlet
