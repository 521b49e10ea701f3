// Takes the keys that lie in one partition, reads those rows in one go, and goes on with the next ones. As long as nobody knows which keys
// there are, the table is read: who wants a few of many rows has them at once. Where there are too many, it is read to its end.
#include "core/storage/index/indexed_stream.h"

#include <algorithm>

namespace ringlet {
namespace {

constexpr size_t kRowsAtOnce = 256;
constexpr size_t kReadsByKey = 16;  // of one partition: after them the rest of it is read
constexpr uint64_t kKeysAtOnce = 1024;
constexpr int kScannedAtOnce = 1024;  // fragments of the table, between two looks at the entries

// The entries that can be for rows of the range.
Slice entries_for(const ReadRange& range) {
  const std::vector<Slice>* resumed = range.one_partition ? &range.slices : nullptr;
  if (range.slices_of_first) resumed = &*range.slices_of_first;
  Slice keys{entry_bound(range.first_prefix), kPositionEnd};
  if (range.one_partition) keys.end = keys.start + kPositionEnd;
  if (!range.one_partition && !range.last_prefix.empty()) keys.end = entry_bound(range.last_prefix);
  if (resumed != nullptr && !resumed->empty() && !resumed->front().start.empty())
    keys.start = entry_position(range.first_prefix, KeyTag::rows, resumed->front().start);
  return keys;
}

class IndexedStream final : public FragmentStream {
 public:
  IndexedStream(Engine& engine, const TableId& table, const ReadRange& range, PinnedEntries entries,
                std::vector<ValueCondition> conditions)
      : engine_(engine),
        table_(table),
        range_(range),
        search_(std::move(entries), std::move(conditions), entries_for(range)) {}

  Result<Step> next(Fragment& out) override {
    for (;;) {
      if (is_scanning_) {
        TRY(const Step step, scan_->stream().next(out));
        if (step == Step::fragment) note_scanned(out);
        return step;
      }
      if (!rows_) {
        TRY(const Step step, gather());
        const bool undecided = search_.is_looking() && !search_.waits() && wanted_.first_prefix.empty();
        if ((step == Step::blocked && undecided) || search_.too_many()) {
          TRY_STATUS(scan_on());
          continue;
        }
        if (step != Step::fragment) return step;
        scan_.reset();
        wanted_.despite_gaps = range_.despite_gaps;
        TRY(rows_, engine_.read(table_, wanted_));
      }
      TRY(const Step step, rows_->stream().next(out));
      if (step == Step::blocked) return step;
      if (step == Step::fragment && is_new(out)) return step;
      if (step != Step::end) continue;
      rows_.reset();
      wanted_.slices.clear();
      ++reads_;
    }
  }

  Task<Status> load(const RequestContext& context) override {
    if (is_scanning_) return scan_->stream().load(context);
    return rows_ ? rows_->stream().load(context) : search_.load(context);
  }

  void skip_partition() override {
    if (scan_) scan_->stream().skip_partition();
    if (rows_) rows_->stream().skip_partition();
    done_ = true;
  }

 private:
  Status scan_on() {
    if (!scan_) {
      scanned_range_ = range_;
      scanned_range_.values.clear();
      TRY(scan_, engine_.read(table_, scanned_range_));
    }
    is_scanning_ = true;
    left_to_scan_ = kScannedAtOnce;
    return {};
  }

  // The range goes on behind what was scanned. A deletion that is open there must end first, and behind a partition's beginning its static
  // row may come.
  void note_scanned(const Fragment& fragment) {
    if (fragment.kind == Fragment::Kind::partition) {
      scanned_ = {Bytes(fragment.prefix), std::nullopt};
      open_ = {};
      done_ = false;
    }
    if (fragment.kind == Fragment::Kind::row) scanned_.row = fragment.position;
    if (fragment.kind == Fragment::Kind::marker) open_ = fragment.after;
    const bool begins = fragment.kind == Fragment::Kind::partition;
    if (--left_to_scan_ > 0 || begins || !open_.none() || search_.too_many()) return;
    is_scanning_ = false;
    if (scanned_.row) {
      (void)resume_after(range_, scanned_);
    } else if (range_.first_prefix != scanned_.prefix) {
      range_.first_prefix = scanned_.prefix;
      range_.slices_of_first.reset();
    }
  }

  // A partition that is read in several goes begins once.
  bool is_new(const Fragment& fragment) {
    if (fragment.kind != Fragment::Kind::partition) return true;
    return !std::exchange(begun_, true);
  }

  // Some of what is wanted of one partition, into wanted_. The first key of the one after it waits in ahead_.
  Result<Step> gather() {
    for (;;) {
      if (ahead_.empty()) {
        if (++looked_at_ % kKeysAtOnce == 0) return Step::blocked;  // others want to run, too
        BytesView key;
        TRY(const Step step, search_.next(key));
        if (step == Step::end && is_any_) return read_on();
        if (step != Step::fragment) return step;
        ahead_ = key;
      }
      const EntryPlace place = read_entry_position(ahead_);
      if (place.prefix < BytesView(range_.first_prefix)) {
        ahead_.clear();
        continue;
      }
      if (place.prefix != BytesView(wanted_.first_prefix)) {
        if (is_any_) return read_on();
        wanted_.first_prefix = place.prefix;
        reads_ = 0;
        begun_ = place.prefix == BytesView(scanned_.prefix);
        done_ = done_ && begun_;
      }
      add(place);
      ahead_.clear();
      if (wanted_.slices.size() >= kRowsAtOnce) return read_on();
    }
  }
  Step read_on() {
    wanted_.static_row = range_.static_row && !begun_;
    is_any_ = false;
    return Step::fragment;
  }

  void add(const EntryPlace& place) {
    if (done_) return;
    const bool first = range_.slices_of_first && place.prefix == BytesView(range_.first_prefix);
    const std::vector<Slice>& slices = first ? *range_.slices_of_first : range_.slices;
    done_ = place.of_partition || reads_ == kReadsByKey;
    for (const Slice& slice : slices) {
      if (slice.end <= place.position) continue;
      if (done_)
        wanted_.slices.push_back({std::max(slice.start, Bytes(place.position)), slice.end});
      else if (slice.start <= place.position)
        wanted_.slices.push_back({Bytes(place.position), Bytes(place.position) + kPositionEnd});
    }
    is_any_ |= place.of_partition || !wanted_.slices.empty();
  }

  Engine& engine_;
  const TableId table_;
  ReadRange range_;  // of which nothing was given yet
  ValueSearch search_;
  ReadRange wanted_{.one_partition = true, .slices = {}};  // outlives rows_
  std::unique_ptr<EngineRead> rows_;
  size_t reads_ = 0;     // of the partition
  bool is_any_ = false;  // in wanted_
  bool begun_ = false;   // somebody was told of the partition
  bool done_ = false;    // the rest of its rows is in wanted_, or nobody wants them
  Bytes ahead_;
  uint64_t looked_at_ = 0;

  ReadRange scanned_range_;  // outlives scan_
  std::unique_ptr<EngineRead> scan_;
  ReadPosition scanned_;  // how far that is
  Deletion open_;         // of a range, there
  bool is_scanning_ = false;
  int left_to_scan_ = 0;
};

}  // namespace

std::unique_ptr<FragmentStream> indexed_stream(Engine& engine, const TableId& table, const ReadRange& range,
                                               PinnedEntries entries, std::vector<ValueCondition> conditions) {
  return std::make_unique<IndexedStream>(engine, table, range, std::move(entries), std::move(conditions));
}

}  // namespace ringlet
