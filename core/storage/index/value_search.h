// ValueSearch: where rows may be that hold the values asked for, as the indexes of a table know it: keys of base rows (value_index.h), in
// their order, each once.
//
//   one value                    its entries, as they stand
//   several, or a range          stand in the order of values: they are walked, and the first keys are sorted in memory; once those are
//                                used up, the next ones
//   several conditions           the keys that all of them have. Of ranges the one with the fewest entries takes part, if that is known
//                                before the entries of a single value are at their end
//
// Always holds
//   - every row that meets the conditions is among the keys, as of the moment when the entries were pinned; others may be, too
//   - memory: kSortedKeysBytes for each condition, and what the streams of the entries hold
//   - where a range has too many entries, that is said before any key is: then reading the table is quicker
#pragma once

#include "core/data/value_index.h"
#include "core/storage/memtable/memtable.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet {

inline constexpr size_t kSortedKeysBytes = 256u << 10;

// So many entries of ranges are worth walking in a table with so many rows: each page walks them all.
uint64_t entries_worth_walking(uint64_t rows);

// Is it worth looking for rows of one partition in an index, where this is known of the table? Small ones are read at once.
bool are_wide(uint64_t rows, uint64_t partitions);

// What a read has pinned of the entries.
struct PinnedEntries {
  std::vector<std::shared_ptr<const Memtable>> memtables;  // of the base table
  std::vector<std::shared_ptr<SstableReader>> files;       // of entries
  Sequence at;
  uint64_t rows = 0;  // of the base table, about
};

class KeySource {
 public:
  virtual ~KeySource() = default;
  // The next key at or after `from`, which never falls; of entries that stand for partitions also the one that `from` is in. It is
  // good until the next call.
  virtual Result<Step> next(BytesView from, BytesView& key) = 0;
  virtual Task<Status> load(const RequestContext& context) = 0;
  virtual bool of_partitions() const = 0;
};

class ValueSearch {
 public:
  // `keys`: which are wanted, as positions of entries.
  ValueSearch(PinnedEntries entries, std::vector<ValueCondition> conditions, Slice keys);
  ~ValueSearch();
  ValueSearch(const ValueSearch&) = delete;

  // Step::blocked: co_await load(), then again.
  Result<Step> next(BytesView& key);
  Task<Status> load(const RequestContext& context);
  bool is_looking() const { return sources_.empty() && !too_many_; }  // nobody knows yet which keys there are
  bool waits() const { return blocked_ != nullptr; }                  // for the medium
  bool too_many() const { return too_many_; }                         // at the end, which is then at the beginning

 private:
  struct Runner;
  Result<Step> race();
  void open_sources();
  Result<Step> agree(BytesView& key);

  const PinnedEntries entries_;
  const std::vector<ValueCondition> conditions_;
  Slice keys_;
  std::vector<Runner> runners_;
  size_t turn_ = 0;
  uint64_t steps_ = 0;  // that each runner may have made
  std::optional<size_t> fewest_;
  std::vector<std::unique_ptr<KeySource>> sources_;
  std::vector<BytesView> at_;  // of each source
  Bytes target_;               // no key below it is wanted any more
  Bytes sorted_through_;       // empty: there are no others behind
  KeySource* blocked_ = nullptr;
  bool given_ = false, too_many_ = false;
};

}  // namespace ringlet
