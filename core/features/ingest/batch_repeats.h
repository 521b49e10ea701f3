// BatchRepeats: drops a point of a batch if it only repeats the newest one of its series, or an older one if its bridge has marked it
// as a repeat. Pure.
//
// A replayed point with a time is dropped if its row was written or deleted, so that it undoes no correction. This decides only about the
// replays that service/topic_memory.h does not know.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "core/features/ingest/batch_collisions.h"

namespace ringlet::ingest {

class BatchRepeats : BatchParts {
 public:
  using Labels = BatchCollisions::Labels;
  enum class Likeness : uint8_t { unrelated, different, same };
  struct PossibleRepeat {
    uint32_t row, partition;
    uint32_t tags;  // so many of the row's cells, which come first
    Slice series;   // the part of its position before the time, or all of it for a point with a time
    bool may_be_outdated = false, has_time = false;
    std::optional<Labels> contested = {};  // with has_time: its row may be a later one of its millisecond
    Likeness found = Likeness::unrelated;
    bool is_decided() const { return may_be_outdated ? found == Likeness::same : found != Likeness::unrelated; }
  };
  struct EarlierRows {  // of a point's series, newest first
    TableRef table;
    ReadRange range = {};
    uint32_t rows_max = 0;
  };

  BatchRepeats(BatchRows& store, BatchCollisions& collisions) : store_(store), collisions_(collisions) {}

  void clear();
  void add(const PossibleRepeat& point) { possible_.push_back(point); }
  void forget_last(uint32_t row);  // if it was added last

  size_t possible() const { return possible_.size(); }
  // nullopt: an earlier point of this batch has decided it. Otherwise pass these rows to compare() until that returns true.
  std::optional<EarlierRows> check(size_t index);
  bool compare(size_t index, const Fragment& stored);
  void drop();
  const std::vector<uint32_t>& dropped() const { return dropped_; }  // the sources of those points

 private:
  Likeness likeness(const PossibleRepeat& point, const std::map<ColumnId, BytesView>& other) const;

  BatchRows& store_;
  BatchCollisions& collisions_;
  std::vector<PossibleRepeat> possible_;
  std::vector<uint32_t> dropped_;
};

}  // namespace ringlet::ingest
