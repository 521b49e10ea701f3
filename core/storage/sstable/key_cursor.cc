// A seek tries the block at hand before it descends the index.
#include "core/storage/sstable/key_cursor.h"

#include "core/base/must.h"
#include "core/data/keys.h"

namespace ringlet {

static bool is_marker_key(BytesView key) {
  const size_t prefix = partition_prefix_bytes(key);
  return prefix > 0 && key.size() >= prefix + 2 && key.substr(prefix, 1) == kRowsTag && key.back() == kMarkerKind;
}

Status KeyCursor::seek(bool backwards) {
  backwards_ = backwards;
  if (state_ == State::standing) {
    TRY(const bool found, seek_in_this_block());
    if (found) return {};
  }
  source_.stop_scanning();
  state_ = State::seek_index;
  index_.begin_seek(file_.footer.index, target_.view(), file_.index_top.get());
  return {};
}

// Slices and partitions are often in the block at hand. It has the answer when it reaches from below the target to above.
Result<bool> KeyCursor::seek_in_this_block() {
  BytesView first;
  if (!block_.first_key(first)) return corrupt("a data block is corrupt");
  if (first >= target_.view()) return false;
  const bool within = block_.seek(target_.view()) && (!backwards_ || block_.previous());
  if (block_.bad()) return corrupt("a data block is corrupt");
  if (within) TRY_STATUS(find_open());
  return within;
}

bool KeyCursor::seek_in_block() { return backwards_ ? block_.seek_below(target_.view()) : block_.seek(target_.view()); }

Status KeyCursor::step() {
  if (state_ != State::standing) return {};
  if (backwards_ ? block_.previous() : block_.next()) return {};
  if (block_.bad()) return corrupt("a data block is corrupt");
  return leave_block();
}

Status KeyCursor::leave_block() {
  source_.scanning(backwards_);
  return begin_index_step();
}

void KeyCursor::let_go_of_block() {
  MUST(state_ == State::standing);
  target_.assign(block_.key(), backwards_ ? BytesView("\0", 1) : BytesView());
  state_ = State::seek_block;
  bytes_ = {};
  source_.moved_on();
}

Status KeyCursor::begin_index_step() {
  state_ = State::step_index;
  if (bytes_ && bytes_.bytes().size() >= kLargeBlockBytes) [[unlikely]]
    bytes_ = {};
  return backwards_ ? index_.begin_previous() : index_.begin_next();
}

Result<bool> KeyCursor::open_block() {
  TRY(const bool here, source_.get(BlockKind::data, index_.entry().place, bytes_));
  if (here && !block_.open(bytes_.bytes())) return corrupt("a data block is corrupt");
  return here;
}

// The last marker below the target says what is open there; without one in the block, the index entry does.
Status KeyCursor::find_open() {
  open_ = {};
  if (!has_markers_) return {};
  open_ = index_.entry().open;
  if (!block_.has_markers()) return {};
  BlockCursor scan;
  bool more = scan.open(bytes_.bytes()) && scan.first();
  for (Deletion before; more && scan.key() < target_.view(); more = scan.next()) {
    if (is_marker_key(scan.key()) && !decode_marker(scan.value(), before, open_))
      return corrupt("a range tombstone marker is corrupt");
  }
  return {};
}

bool KeyCursor::block_begins_with(BytesView prefix) {
  BytesView first;
  return block_.first_key(first) && first.starts_with(prefix);
}

Result<Step> KeyCursor::settle() {
  while (state_ != State::standing) {
    if (state_ == State::ended) return Step::end;
    if (state_ == State::seek_index || state_ == State::step_index) {
      TRY(const Step step, index_.settle());
      if (step == Step::end) state_ = State::ended;
      if (step != Step::fragment) return step;
      if (state_ == State::step_index && ends_with_partition_ && !backwards_ && !index_.entry().inside_partition) {
        state_ = State::ended;
        return Step::end;
      }
      state_ = state_ == State::seek_index ? State::seek_block : State::step_block;
    }
    TRY(const bool here, open_block());
    if (!here) return Step::blocked;
    bool found = false;
    if (state_ == State::seek_block) {
      TRY_STATUS(find_open());
      found = seek_in_block();
    } else {
      found = backwards_ ? block_.last() : block_.first();
    }
    if (block_.bad()) return corrupt("a data block is corrupt");
    if (found)
      state_ = State::standing;
    else
      TRY_STATUS(begin_index_step());
  }
  return Step::fragment;
}

}  // namespace ringlet
