// RecordSorter: an external sort of byte strings. Add all records, call finish(), and then read from any key on, as often as needed.
//
// Always holds
//   - it holds about `bytes_max` of memory at most. Records that fit into that do not touch the disk, unless release_memory() is called
//   - after an error it must not be used again
#pragma once

#include <cstdint>
#include <vector>

#include "core/env/scratch_file.h"

namespace ringlet {

class RecordSorter {
 public:
  RecordSorter(Env& env, size_t bytes_max) : file_(env), bytes_max_(bytes_max) {}

  void add(BytesView record);  // REQUIRES: it is not empty
  bool is_full() const;        // spill() is due
  Task<Status> spill();        // Errc::no_space: the records are too many for the disk, or for one merge
  Task<Status> finish();

  Task<Status> seek(Bytes key);  // to the first record that is not less
  BytesView record() const { return heap_.empty() ? BytesView() : heap_.front()->record; }  // empty at the end
  Task<Status> next();
  Task<Status> release_memory();  // all but the index, until the next seek()
  size_t bytes() const;           // of memory, once it is finished

 private:
  struct Entry {
    uint64_t head;  // the record's first bytes, which decide most comparisons
    uint32_t offset, size;
  };
  struct Block {
    Bytes first;  // the beginning of its first record
    uint64_t offset = 0, hash = 0;
    size_t size = 0;
  };
  struct Run {
    std::vector<Block> blocks;  // none: it is in `entries_`
    size_t next = 0;            // block or entry
    Bytes buffer;
    BytesView record, rest;
  };

  BytesView view(const Entry& entry) const { return {&records_[entry.offset], entry.size}; }
  static bool is_later(const Run* a, const Run* b) { return a->record > b->record; }
  void sort();
  bool step(Run& run) const;  // false: it needs load() instead
  Task<Status> load(Run& run);

  ScratchFile file_;
  const size_t bytes_max_;
  Bytes records_;
  std::vector<Entry> entries_;
  std::vector<Run> runs_;
  std::vector<Run*> heap_;
  size_t index_bytes_ = 0, buffer_bytes_ = 0;
};

}  // namespace ringlet
