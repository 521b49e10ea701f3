// KeyCursor: a place among an sstable's keys. Moves are begun, then settled, as in IndexCursor.
#pragma once

#include "core/storage/sstable/data_cursor.h"
#include "core/storage/sstable/sstable_source.h"

namespace ringlet {

inline constexpr char kMarkerKind = '\x00';
inline constexpr BytesView kRowsTag{"\x02", 1};

class KeyCursor {
 public:
  KeyCursor(SstableSource& source, const SstableFile& file, bool has_markers)
      : source_(source), file_(file), has_markers_(has_markers), index_(source) {}

  KeyBuffer& target() { return target_; }  // fill it, then
  Status seek(bool backwards);             // the first key at or above it, or the last one below it
  Status step();                           // one further in the direction of the last seek
  Status leave_block();                    // like step() from the block's last key
  void let_go_of_block();                  // settle() reads the block again, and stands at the same key
  void end_with_partition() { ends_with_partition_ = true; }  // steps do not load a block that begins another partition
  Result<Step> settle();
  bool settled() const { return state_ == State::standing; }

  BytesView key() const { return block_.key(); }
  BytesView value() const { return block_.value(); }
  BytesView block() const { return bytes_.bytes(); }
  bool in_columns() const { return block_.has_columns(); }  // such a block has only rows, of one partition
  bool take_run(const RunRequest& request, BytesView slice_edge, bool with_current, RowRun& run) {
    return settled() && in_columns() && block_.take_run(request, slice_edge, backwards_, with_current, run);
  }
  const IndexEntry& block_entry() const { return index_.entry(); }  // of the block stood in
  bool block_begins_with(BytesView prefix);                         // its first key does
  const Deletion& open_at_target() const { return open_; }          // the range deletion open just below the sought key
  std::unexpected<Error> corrupt(std::string_view what) const { return source_.corrupt(index_.entry().place, what); }

 private:
  enum class State : uint8_t { standing, ended, seek_index, seek_block, step_index, step_block };
  Result<bool> open_block();
  Status find_open();
  bool seek_in_block();
  Result<bool> seek_in_this_block();
  Status begin_index_step();

  SstableSource& source_;
  const SstableFile& file_;
  const bool has_markers_;
  IndexCursor index_;
  BlockCache::Handle bytes_;
  DataCursor block_;
  KeyBuffer target_;
  Deletion open_;
  State state_ = State::ended;
  bool backwards_ = false, ends_with_partition_ = false;
};

}  // namespace ringlet
