// Streams one sstable's fragments over a range. next() may not wait, so the stream is a state machine: a phase goes on to
// another one, yields a fragment, or is `blocked`, and then runs again once load() has read the block.
//
//   start --> filter --> filter_block --> enter --> jump -------------------+
//                                           |        |                      |
//                                           v        v                      v
//         +------------------------------> partition --> static_row --> next_slice <-------------------+
//         |                                                              |   |                         |
//         +--- leave <---------------------------------------------------+   +--> seek_slice           |
//                                                                                 open_slice           |
//                                                                                 rows                 |
//                                                                                 close_slice ---------+
//
//   filter, filter_block  one partition wanted: does the Bloom filter rule it out?
//   jump                  rows from the middle of a partition wanted: begin in their block, if that tells enough
//   partition, jump       yield the partition with its deletion
//   next_slice            skips slices that the statistics rule out, and yields the marker of defer_rows()
//   leave                 yields the next partition itself if its head is cached (partition_heads.h)
//   open, close_slice     yield markers for a range deletion that is open at the slice's edge
// The stream is done from `start`, `filter_block` or `partition` where the file has nothing (more) of the range, and from
// `leave` where one partition was wanted. Bytes that make no sense are Errc::corrupt.
#include "core/storage/sstable/sstable_stream.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/data/keys.h"
#include "core/storage/sstable/block_rows.h"
#include "core/storage/sstable/bloom.h"
#include "core/storage/sstable/partition_heads.h"

namespace ringlet {
namespace {

constexpr uint64_t kWideRows = 16;  // heads are cached for files whose partitions have so many rows on average

constexpr BytesView kPastPartition{"\x03", 1};

// True if the statistics prove that the file has nothing for the range: no row, and no partition deletion or static row
// either.
bool out_of_statistics(const SstableStatistics& file, const ReadRange& range) {
  const BytesView prefix = range.first_prefix;
  if (file.partitions == 0 || prefix < file.first_prefix || prefix > file.last_prefix) return true;
  if (file.partition_deletions > 0 || (range.static_row && file.static_rows > 0)) return false;
  return std::ranges::none_of(
      range.slices_of_first ? *range.slices_of_first : range.slices,
      [&file](const Slice& slice) { return slice.start <= file.last_position && slice.end > file.first_position; });
}

FilterAnswer told(bool perhaps, SstableFile& file, const ReadRange& range) {
  if (perhaps) return FilterAnswer::perhaps;
  file.found_in_a_row = 0;
  if (range.counts != nullptr) [[unlikely]]
    ++range.counts->filtered;
  return FilterAnswer::none;
}

// Asks the filter block that `at` stands on. not_asked: that block must be loaded first. REQUIRES: `at` is settled.
Result<FilterAnswer> answer_of(IndexCursor& at, SstableFile& file, const ReadRange& range) {
  BlockCache::Handle block;
  BytesView filter;
  TRY(const bool here, at.get_filter(block, filter));
  if (!here) return FilterAnswer::not_asked;
  if (!bloom_valid(filter)) return corrupt_sstable(file.path, at.entry().place.offset, "a Bloom filter is corrupt");
  return told(bloom_may_contain(filter, file.filter_probes, hash64(range.first_prefix)), file, range);
}

class SstableStream final : public ShortcutStream {
 public:
  SstableStream(std::shared_ptr<const void> owner, SstableFile& file, const SstableStatistics& statistics,
                const ReadRange& range, size_t ahead_bytes, FilterAnswer known)
      : owner_(std::move(owner)),
        file_(file),
        statistics_(statistics),
        range_(range),
        source_(file, ahead_bytes),
        cursor_(source_, file, statistics.markers > 0),
        filter_(source_),
        phase_(known == FilterAnswer::perhaps ? Phase::enter : Phase::start) {}

  Result<Step> next(Fragment& out) override {
    is_offering_ = false;
    if (step_due_) {
      step_due_ = false;
      source_.moved_on();
      TRY_STATUS(cursor_.step());
    }
    while (true) {
      TRY(const Turn turn, take_turn(out));
      if (turn == Turn::yield) return Step::fragment;
      if (turn == Turn::blocked) return Step::blocked;
      if (phase_ == Phase::done) return Step::end;
    }
  }

  Task<Status> load(const RequestContext& context) override { return source_.load(context); }

  void skip_partition() override {
    if (phase_ < Phase::static_row || phase_ == Phase::done) return;
    step_due_ = false;
    phase_ = Phase::leave;
  }

  bool set_aside() override {
    if (std::exchange(step_due_, false) && tag() == KeyTag::static_row) phase_ = Phase::static_row;
    cursor_.let_go_of_block();
    return true;
  }

  Timestamp newest_timestamp() const override { return statistics_.max_timestamp; }

  void offer_runs() override { offers_runs_ = true; }

  bool take_run(const RunRequest& request, RowRun& run) override {
    if (phase_ != Phase::rows || !(step_due_ || is_offering_) ||
        !cursor_.take_run(request, range_.reversed ? slice().start : slice().end, is_offering_, run))
      return false;
    step_due_ = true;
    is_offering_ = false;
    offered_block_ = UINT64_MAX;
    return true;
  }

  Result<RowList> list_rows(PartitionRows kind) override {
    if (phase_ == Phase::listed) {
      if (!list_->rows.rest().empty()) return within_range(list_->rows.rest(), range_);
      TRY_STATUS(leave_list());
    }
    if (phase_ == Phase::partition) {
      TRY(const Step step, cursor_.settle());
      if (step != Step::fragment) return RowList{};
    } else if (phase_ != Phase::static_row || step_due_ || is_away_ || heads_ || !cursor_.settled() ||
               slices_ != &range_.slices || !scans_whole_partitions(range_)) {
      return RowList{};
    }
    if (cursor_.in_columns()) return RowList{};
    if (!list_) list_ = std::make_unique<List>();
    const std::pair block(cursor_.block_entry().place.offset, cursor_.block().data());
    if (std::exchange(list_->block, block) != block || !list_->rows.move_to(cursor_.value()))
      list_->rows.list(cursor_.key(), cursor_.value(), cursor_.block(),
                       statistics_.markers == 0 ? kind : PartitionRows::many);
    return within_range(list_->rows.rest(), range_);
  }

  void pass_rows(size_t count) override {
    list_->rows.pass(count);
    phase_ = Phase::listed;
  }

  void defer_rows() { defers_rows_ = true; }

 private:
  // In the order in which a stream goes through them: see the drawing at the top.
  enum class Phase : uint8_t {
    start,
    filter,
    filter_block,
    enter,
    jump,
    listed,  // after pass_rows(): the cursor has yet to move behind those rows
    partition,
    static_row,
    next_slice,
    seek_slice,
    open_slice,
    rows,
    close_slice,
    leave,
    done
  };
  enum class Turn : uint8_t { go_on, yield, blocked };

  struct List {
    BlockRows rows;
    std::pair<uint64_t, const char*> block;  // which they lie in: in the file, and in memory
  };

  Result<Turn> take_turn(Fragment& out) {
    switch (phase_) {
      case Phase::start:
        return start();
      case Phase::filter:
        return ask_filter_index();
      case Phase::filter_block:
        return ask_filter();
      case Phase::enter:
        return enter(out);
      case Phase::jump:
        return jump(out);
      case Phase::listed:
        return leave_list();
      case Phase::partition:
        return begin_partition(out);
      case Phase::static_row:
        return yield_static(out);
      case Phase::next_slice:
        return next_slice(out);
      case Phase::seek_slice:
        return seek_slice();
      case Phase::open_slice:
        return open_slice(out);
      case Phase::rows:
        return yield_row(out);
      case Phase::close_slice:
        return close_slice(out);
      case Phase::leave:
        return leave(out);
      case Phase::done:
        return Turn::go_on;
    }
    return Turn::go_on;
  }
  Turn to(Phase phase) {
    phase_ = phase;
    return Turn::go_on;
  }

  // Ends the stream at once where the statistics rule the range out: that takes no block.
  Result<Turn> start() {
    const BytesView first = statistics_.first_prefix, last = statistics_.last_prefix;
    if (range_.one_partition && out_of_statistics(statistics_, range_)) return to(Phase::done);
    if (file_.footer.index.place.bytes == 0 || range_.first_prefix > last) return to(Phase::done);
    if (!range_.one_partition)
      return to(past_range(std::max(first, BytesView(range_.first_prefix))) ? Phase::done : Phase::enter);
    if (file_.footer.filter.place.bytes == 0) return to(Phase::enter);
    filter_.begin_seek(file_.footer.filter, range_.first_prefix, file_.filter_top.get());
    return to(Phase::filter);
  }

  const std::vector<Slice>& slices_of(BytesView prefix) const {
    return range_.slices_of_first && prefix == BytesView(range_.first_prefix) ? *range_.slices_of_first : range_.slices;
  }

  Result<Turn> ask_filter_index() {
    TRY(const Step step, filter_.settle());
    if (step == Step::blocked) return Turn::blocked;
    return to(Phase::filter_block);
  }

  Result<Turn> ask_filter() {
    TRY(const FilterAnswer answer, answer_of(filter_, file_, range_));
    if (answer == FilterAnswer::not_asked) return Turn::blocked;
    return to(answer == FilterAnswer::none ? Phase::done : Phase::enter);
  }

  Result<Turn> enter(Fragment& out) {
    const std::vector<Slice>& slices = slices_of(range_.first_prefix);
    const bool prefix_known = range_.one_partition || range_.slices_of_first;
    if (slices.size() == 1 && is_outside(slices.front())) return seek_first();
    if (prefix_known && !slices.empty() && is_deferred(range_.reversed ? slices.back() : slices.front())) {
      const bool may_have_head =
          statistics_.partition_deletions > 0 || (range_.static_row && statistics_.static_rows > 0);
      if (may_have_head || !range_.one_partition) return seek_first();
      head_ = {.prefix = range_.first_prefix};
      return yield_head(out);
    }
    if (prefix_known && !slices.empty() && (range_.reversed || !slices.front().start.empty())) {
      prefix_.assign(range_.first_prefix, {});
      slices_ = &slices;
      TRY_STATUS(seek_rows(range_.reversed ? slices.back().end : slices.front().start));
      return to(Phase::jump);
    }
    return seek_first();
  }

  Result<Turn> seek_first() {
    cursor_.target().assign(range_.first_prefix, {});
    TRY_STATUS(cursor_.seek(false));
    return to(Phase::partition);
  }

  Status seek_rows(BytesView bound) {
    cursor_.target().assign(prefix_.view(), kRowsTag);
    cursor_.target().append(bound);
    return cursor_.seek(range_.reversed);
  }

  // Begins right at the wanted rows if the index entry of their block tells what the partition's beginning would have
  // told: the partition's deletion, and that no static row is missed. A partition that begins with a column block has
  // neither. Else seeks the partition's beginning.
  Result<Turn> jump(Fragment& out) {
    TRY(const Step step, cursor_.settle());
    if (step == Step::blocked) return Turn::blocked;
    const bool told = step == Step::fragment && (cursor_.block_entry().inside_partition || cursor_.in_columns()) &&
                      cursor_.key().starts_with(prefix_.view()) && cursor_.block_begins_with(prefix_.view()) &&
                      !(range_.static_row && cursor_.block_entry().has_static);
    if (!told) return seek_first();
    note_found(true);
    out = Fragment{.kind = Fragment::Kind::partition,
                   .pins_large_row = is_at_large_row(),
                   .prefix = prefix_.view(),
                   .deletion = cursor_.block_entry().partition_deletion};
    slice_ = 0;
    sought_ = true;
    phase_ = Phase::next_slice;
    return Turn::yield;
  }

  Result<Turn> leave_list() {
    source_.moved_on();
    if (list_->rows.has_passed_block()) {
      TRY_STATUS(cursor_.leave_block());
    } else {
      cursor_.target().assign(list_->rows.last_passed_prefix(), kPastPartition);
      TRY_STATUS(cursor_.seek(false));
    }
    return to(Phase::partition);
  }

  Result<Turn> begin_partition(Fragment& out) {
    TRY(const Step step, cursor_.settle());
    if (step == Step::blocked) return Turn::blocked;
    const bool is_found = step != Step::end && !past_range(cursor_.key());
    note_found(is_found);
    if (!is_found) return to(Phase::done);
    const BytesView key = cursor_.key();
    const size_t prefix_bytes = partition_prefix_bytes(key);
    if (prefix_bytes == 0 || prefix_bytes >= key.size()) return cursor_.corrupt("a key is corrupt");
    prefix_.assign(key.substr(0, prefix_bytes), {});
    if (range_.one_partition) cursor_.end_with_partition();
    slices_ = &slices_of(prefix_.view());
    slice_ = 0;
    sought_ = is_away_ = has_deferred_ = false;
    out = Fragment{.kind = Fragment::Kind::partition, .prefix = prefix_.view()};
    if (tag() == KeyTag::partition_deletion) {
      ByteReader in(cursor_.value());
      out.deletion = decode_deletion(in);
      if (in.bad() || !in.done()) return cursor_.corrupt("a partition tombstone is corrupt");
      step_due_ = true;
    } else if (is_at_large_row() && !range_.one_partition) {
      cursor_.let_go_of_block();  // a scan may stand here for long, until this partition's turn comes
    } else {
      out.pins_large_row = is_at_large_row();
    }
    head_ = {prefix_.view(), out.deletion, {}};
    phase_ = Phase::static_row;
    return Turn::yield;
  }

  // Begins the partition of head_ without moving the cursor.
  Turn yield_head(Fragment& out) {
    prefix_.assign(head_.prefix, {});
    slices_ = &slices_of(prefix_.view());
    slice_ = 0;
    sought_ = has_deferred_ = false;
    is_away_ = true;
    out = Fragment{.kind = Fragment::Kind::partition, .prefix = prefix_.view(), .deletion = head_.deletion};
    phase_ = range_.static_row && !head_.static_row.empty() ? Phase::static_row : Phase::next_slice;
    return Turn::yield;
  }

  void note_found(bool is_found) {
    if (range_.one_partition && file_.access == SstableAccess::shard)
      file_.found_in_a_row = is_found ? std::min(file_.found_in_a_row + 1, kFoundWithoutFilter) : 0;
  }

  bool past_range(BytesView key) const {
    if (range_.one_partition) return !key.starts_with(range_.first_prefix);
    return !range_.last_prefix.empty() && key >= range_.last_prefix;
  }

  bool is_at_large_row() const { return !cursor_.in_columns() && cursor_.value().size() >= kLargeRowBytes; }
  bool in_partition() const {
    return cursor_.key().starts_with(prefix_.view()) && cursor_.key().size() > prefix_.size();
  }
  KeyTag tag() const { return static_cast<KeyTag>(cursor_.key()[prefix_.size()]); }

  Result<Turn> yield_static(Fragment& out) {
    if (is_away_) {
      out = Fragment{.kind = Fragment::Kind::static_row, .prefix = prefix_.view(), .row = head_.static_row};
      phase_ = Phase::next_slice;
      return Turn::yield;
    }
    TRY(const Step step, cursor_.settle());
    if (step == Step::blocked) return Turn::blocked;
    phase_ = Phase::next_slice;
    const bool has_static = step != Step::end && in_partition() && tag() == KeyTag::static_row;
    if (!previous_.empty()) {
      if (has_static) head_.static_row = cursor_.value();
      heads_->add(previous_, head_);
    }
    if (!has_static) return Turn::go_on;
    if (!range_.static_row) {
      TRY_STATUS(cursor_.step());
      return Turn::go_on;
    }
    out = Fragment{.kind = Fragment::Kind::static_row, .prefix = prefix_.view(), .row = cursor_.value()};
    out.pins_large_row = is_at_large_row();
    step_due_ = true;
    return Turn::yield;
  }

  const Slice& slice() const { return (*slices_)[range_.reversed ? slices_->size() - 1 - slice_ : slice_]; }

  bool is_outside(const Slice& slice) const {
    return file_.access == SstableAccess::shard &&
           (slice.start > statistics_.last_position || slice.end <= statistics_.first_position);
  }

  // Whether the slice begins ahead of all rows of the file. Sets edge_ to a position between the two.
  bool is_deferred(const Slice& slice) {
    if (!defers_rows_) return false;
    const BytesView first = statistics_.first_position;
    if (range_.reversed ? slice.end <= statistics_.last_position : slice.start >= first) return false;
    if (edge_.empty())
      edge_ = range_.reversed ? statistics_.last_position + kPositionEnd : Bytes(first.substr(0, first.size() - 1));
    return slice.start < edge_ && edge_ < slice.end;
  }

  Result<Turn> next_slice(Fragment& out) {
    open_ = {};
    offered_block_ = UINT64_MAX;
    if (slice_ == slices_->size()) return to(Phase::leave);
    if (!sought_ && is_outside(slice())) {
      ++slice_;
      return Turn::go_on;
    }
    const bool is_here = !is_away_ && !range_.reversed && slice_ == 0 && slice().start.empty();
    if (!sought_ && !(is_here && cursor_.settled()) && !std::exchange(has_deferred_, true) && is_deferred(slice())) {
      out = marker(edge_, {}, {});
      return Turn::yield;
    }
    is_away_ = false;
    if (is_here) return to(Phase::rows);
    if (!sought_) TRY_STATUS(seek_rows(range_.reversed ? slice().end : slice().start));
    sought_ = false;
    return to(Phase::seek_slice);
  }

  Result<Turn> seek_slice() {
    TRY(const Step step, cursor_.settle());
    if (step == Step::blocked) return Turn::blocked;
    open_ = cursor_.open_at_target();
    return to(Phase::open_slice);
  }

  Result<Turn> open_slice(Fragment& out) {
    phase_ = Phase::rows;
    if (open_.none() || (!range_.reversed && marker_at_start())) return Turn::go_on;
    out = range_.reversed ? marker(slice().end, open_, {}) : marker(slice().start, {}, open_);
    return Turn::yield;
  }

  bool marker_at_start() const {
    if (!cursor_.settled() || !in_partition() || tag() != KeyTag::rows) return false;
    const BytesView rest = cursor_.key().substr(prefix_.size() + 1);
    return !rest.empty() && rest.back() == kMarkerKind && rest.substr(0, rest.size() - 1) == slice().start;
  }

  Fragment marker(BytesView position, const Deletion& before, const Deletion& after) const {
    return {.kind = Fragment::Kind::marker,
            .prefix = prefix_.view(),
            .position = position,
            .before = before,
            .after = after};
  }

  Result<Turn> yield_row(Fragment& out) {
    TRY(const Step step, cursor_.settle());
    if (step == Step::blocked) return Turn::blocked;
    if (step == Step::end || !in_partition()) return to(Phase::close_slice);
    if (tag() != KeyTag::rows) {
      return range_.reversed ? Result<Turn>(to(Phase::close_slice)) : cursor_.corrupt("a key is out of order");
    }
    const BytesView rest = cursor_.key().substr(prefix_.size() + 1);
    if (rest.empty() || static_cast<uint8_t>(rest.back()) > 1) return cursor_.corrupt("a key is corrupt");
    const BytesView position = rest.substr(0, rest.size() - 1);
    if (range_.reversed ? position < slice().start : position >= slice().end) return to(Phase::close_slice);
    if (const uint64_t block = cursor_.block_entry().place.offset;
        offers_runs_ && cursor_.in_columns() && std::exchange(offered_block_, block) != block) {
      is_offering_ = true;
      out = Fragment{.kind = Fragment::Kind::row, .is_offer = true, .prefix = prefix_.view(), .position = position};
      return Turn::yield;
    }
    step_due_ = true;
    if (rest.back() == kMarkerKind) return yield_marker(position, out);
    out = Fragment{.kind = Fragment::Kind::row, .prefix = prefix_.view(), .position = position, .row = cursor_.value()};
    out.pins_large_row = out.row.size() >= kLargeRowBytes;
    if (out.row.empty()) return cursor_.corrupt("a row is corrupt");
    return Turn::yield;
  }

  Result<Turn> yield_marker(BytesView position, Fragment& out) {
    Deletion before, after;
    if (!decode_marker(cursor_.value(), before, after)) return cursor_.corrupt("a range tombstone marker is corrupt");
    if ((range_.reversed ? after : before) != open_)
      return cursor_.corrupt("range tombstone markers contradict each other");
    open_ = range_.reversed ? before : after;
    // A marker at the slice's start tells nothing of what is open below the slice.
    if (position == slice().start) before = {};
    if (range_.reversed && position == slice().start) open_ = {};
    if (before == after) {
      step_due_ = false;
      TRY_STATUS(cursor_.step());
      return Turn::go_on;
    }
    out = marker(position, before, after);
    return Turn::yield;
  }

  Result<Turn> close_slice(Fragment& out) {
    const Slice& closed = slice();
    ++slice_;
    phase_ = Phase::next_slice;
    if (open_.none()) return Turn::go_on;
    out = range_.reversed ? marker(closed.start, {}, open_) : marker(closed.end, open_, {});
    return Turn::yield;
  }

  Result<Turn> leave(Fragment& out) {
    if (range_.one_partition) return to(Phase::done);
    source_.moved_on();
    previous_.clear();
    const bool beyond =
        !is_away_ && !range_.reversed && cursor_.settled() && !cursor_.key().starts_with(prefix_.view());
    if (beyond && heads_ && heads_->is_adding()) previous_ = prefix_.view();
    if (beyond) return to(Phase::partition);
    const bool caches_heads =
        file_.access == SstableAccess::shard && statistics_.rows >= kWideRows * statistics_.partitions;
    if (caches_heads) {
      if (prefix_.view() == statistics_.last_prefix) return to(Phase::done);
      if (!heads_) heads_ = std::make_unique<PartitionHeads>(*file_.cache, file_.footer.id);
      if (heads_->find_after(prefix_.view(), head_))
        return past_range(head_.prefix) ? to(Phase::done) : yield_head(out);
      previous_ = prefix_.view();
    }
    cursor_.target().assign(prefix_.view(), kPastPartition);
    TRY_STATUS(cursor_.seek(false));
    return to(Phase::partition);
  }

  const std::shared_ptr<const void> owner_;
  SstableFile& file_;
  const SstableStatistics& statistics_;
  const ReadRange& range_;
  SstableSource source_;
  KeyCursor cursor_;
  IndexCursor filter_;
  KeyBuffer prefix_;  // of the current partition
  const std::vector<Slice>* slices_ = nullptr;
  size_t slice_ = 0;  // in the order of reading
  Deletion open_;     // the range deletion told last, in the direction of reading
  Phase phase_;
  bool sought_ = false;    // the cursor is on its way to the slice already
  bool step_due_ = false;  // the fragment under the cursor was yielded
  bool is_away_ = false;   // the partition was begun without the cursor
  bool defers_rows_ = false, has_deferred_ = false;
  bool offers_runs_ = false, is_offering_ = false;
  uint64_t offered_block_ = UINT64_MAX;  // after an offer that was not taken, the block's other rows get none
  Bytes edge_;
  PartitionHead head_;
  std::unique_ptr<PartitionHeads> heads_;
  std::unique_ptr<List> list_;
  Bytes previous_;  // the partition under which head_ is to be cached; empty: none
};

}  // namespace

void defer_rows(FragmentStream& stream) {
  if (auto* const of_file = dynamic_cast<SstableStream*>(&stream)) of_file->defer_rows();
}

FilterLook look_at_filter(const SstableFile& file, const SstableStatistics& statistics, const ReadRange& range,
                          uint64_t hash) {
  using Answer = FilterLook::Answer;
  if (out_of_statistics(statistics, range)) return {Answer::no};
  if (file.footer.filter.place.bytes == 0) return {Answer::perhaps};
  const TreeTop* const top = file.filter_top.get();
  if (top == nullptr || !top->ready()) return {Answer::unknown};
  const BytesView filter = top->kept(top->seek(range.first_prefix));
  if (!bloom_valid(filter)) return {Answer::unknown};
  const char* const line = bloom_line(filter, hash);
  __builtin_prefetch(line);
  return {Answer::in_line, line, hash};
}

FilterAnswer ask_filter(SstableFile& file, const ReadRange& range, const FilterLook& look) {
  using Answer = FilterLook::Answer;
  if (look.answer == Answer::no) return FilterAnswer::none;
  if (look.answer == Answer::perhaps) return FilterAnswer::perhaps;
  if (look.answer == Answer::in_line)
    return told(bloom_line_may_contain(look.line, file.filter_probes, look.hash), file, range);
  if (file.found_in_a_row == kFoundWithoutFilter) return FilterAnswer::perhaps;
  SstableSource source(file);
  IndexCursor filter(source);
  filter.begin_seek(file.footer.filter, range.first_prefix, file.filter_top.get());
  const auto settled = filter.settle();
  if (!settled || *settled != Step::fragment) return FilterAnswer::not_asked;
  const auto answer = answer_of(filter, file, range);
  return answer ? *answer : FilterAnswer::not_asked;  // the stream meets the same error, and tells it
}

std::unique_ptr<FragmentStream> sstable_stream(std::shared_ptr<const void> owner, SstableFile& file,
                                               const SstableStatistics& statistics, const ReadRange& range,
                                               size_t ahead_bytes, FilterAnswer known) {
  return std::make_unique<SstableStream>(std::move(owner), file, statistics, range, ahead_bytes, known);
}

}  // namespace ringlet
