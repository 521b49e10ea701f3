// Streams a memtable as it was at one sequence number. Writes may go on between the steps of a stream.
#include <algorithm>

#include "core/base/must.h"
#include "core/data/reconcile.h"
#include "core/storage/memtable/packed_run.h"
#include "core/storage/memtable/partition.h"
#include "core/storage/sstable/large_blocks.h"
#include "core/storage/stream/range_list.h"
#include "core/storage/stream/shortcut_stream.h"

namespace ringlet {
namespace {

// Walks partitions forwards and, in each, the slices in the asked direction, ordinary rows, packed rows and range boundaries side by side.
class MemtableStream final : public ShortcutStream {
 public:
  MemtableStream(const Table& table, const Memtable::Partitions::Node* first, const ReadRange& range, Sequence at,
                 bool is_gated, Sequence since = Sequence{0})
      : table_(table), range_(range), at_(at), since_(since), node_(first), is_gated_(is_gated) {
    if (!range_.one_partition && node_ != nullptr && past_end()) node_ = nullptr;
  }

  Result<Step> next(Fragment& out) override {
    out.is_offer = false;
    if (large_ && large_->is_due) [[unlikely]]
      return yield_large(out);
    if (merged_.capacity() >= kLargeRowBytes) [[unlikely]]
      Bytes().swap(merged_);
    for (;;) {
      switch (state_) {
        case State::partition:
          if (node_ == nullptr) return Step::end;
          begin_partition(out);
          return Step::fragment;
        case State::static_row:
          state_ = State::slice;
          if (range_.static_row && visible_static_row(out)) {
            out.kind = Fragment::Kind::static_row;
            return yield_or_block(out);
          }
          break;
        case State::slice:
          if (!begin_slice()) next_partition();
          break;
        case State::rows:
          if (next_in_slice(out)) return yield_or_block(out);
          state_ = State::slice;
          break;
      }
    }
  }
  Task<Status> load(const RequestContext& context) override {
    if (!large_ || !large_->is_due) co_return Status{};
    CO_TRY_STATUS(co_await admit_large_row(bytes_of_versions(large_->newest), context));
    large_->is_admitted = true;
    co_return Status{};
  }
  bool set_aside() override {
    MUST(large_ && !large_->is_due);
    large_->is_due = true;
    Bytes().swap(merged_);
    return true;
  }
  void skip_partition() override {
    large_.reset();
    if (node_ != nullptr && state_ != State::partition) next_partition();
  }
  void offer_runs() override { offers_runs_ = true; }
  bool take_run(const RunRequest& request, RowRun& run) override {
    if (state_ != State::rows || since_.raw != 0 || (large_ && large_->is_due)) return false;
    if (std::exchange(is_packed_used_, false)) packed_.advance();
    if (!packed_.is_open()) return false;
    RunRequest narrowed = request;
    narrowed.limit = limit_of_packed(request.limit);
    if (!run_) run_ = std::make_unique<PackedRun>();
    const bool has_run = run_->take(table_, node_->key(), narrowed, packed_, run);
    is_offer_due_ = has_run && offers_runs_;
    return has_run;
  }
  bool take_columns(RowColumns& out) override {
    if (state_ == State::partition || node_->payload.packed == nullptr) return false;
    if (range_.reversed || is_gated_ || at_.raw != UINT64_MAX) return false;
    const PackedRows& packed = *node_->payload.packed;
    if (packed.segments() == 1 && packed.segment(0).rows == 1) return false;  // a row costs less
    if (state_ == State::static_row && (node_->payload.static_row != nullptr || !packed.tags().empty())) return false;
    if (state_ != State::rows && !begin_slice()) return false;
    if (std::exchange(is_packed_used_, false)) packed_.advance();
    const BytesView limit = limit_of_packed({});
    if (bare_ || !packed_.is_open() || packed_.position() >= limit) return false;
    packed_.take_columns(limit, out);
    return true;
  }
  // What the reader sees does not change, so a list stays valid through later writes.
  Result<RowList> list_rows(PartitionRows /*kind*/) override {
    const bool is_whole = state_ == State::partition || (state_ == State::static_row && slices_ == &range_.slices);
    if (node_ == nullptr || !is_whole || is_gated_ || since_.raw != 0 || !scans_whole_partitions(range_))
      return RowList{};
    if (!list_) list_ = std::make_unique<List>();
    List& list = *list_;
    while (list.passed < list.rows.size() && list.nodes[list.passed] != node_ &&
           list.rows[list.passed].prefix < node_->key())
      ++list.passed;
    if (list.passed == list.rows.size()) fill_list();
    if (list.rows.empty() || list.nodes[list.passed] != node_) return RowList{};
    return within_range(RowList(list.rows).subspan(list.passed), range_);
  }
  void pass_rows(size_t count) override {
    list_->passed += count;
    node_ = list_->nodes[list_->passed - 1];
    next_partition();
  }

 private:
  enum class State : uint8_t { partition, static_row, slice, rows };

  struct List {
    static constexpr size_t kRowsMax = 64, kBytesMax = 32u << 10;
    std::vector<ListedRow> rows;
    std::vector<const Memtable::Partitions::Node*> nodes;  // of each row
    size_t passed = 0, bytes = 0;
  };

  void fill_list() {
    List& list = *list_;
    list.rows.clear();
    list.nodes.clear();
    list.passed = list.bytes = 0;
    for (const auto* node = node_; node != nullptr; node = node->next[0]) {
      prefetch_partition(node->next[0]);
      const size_t before = list.rows.size();
      if (!list_partition(*node) || list.rows.size() == before) return list.rows.resize(before);
      list.nodes.resize(list.rows.size(), node);
    }
  }

  // False: it is not plain, has a row that must be merged, or does not fit.
  bool list_partition(const Memtable::Partitions::Node& node) {
    const Memtable::Partition& partition = node.payload;
    if (partition.tombstones != nullptr || partition.static_row != nullptr || partition.packed != nullptr) return false;
    List& list = *list_;
    const size_t before = list.rows.size();
    const auto add = [&](BytesView position, const Memtable::Version* version) {
      while (version != nullptr && version->at > at_) version = version->older;
      if (version == nullptr) return true;
      list.bytes += version->bytes;
      list.rows.emplace_back(node.head, node.key(), position, version->view(), list.rows.size() == before);
      return version->older == nullptr && list.rows.size() <= List::kRowsMax && list.bytes <= List::kBytesMax;
    };
    if (!add({}, partition.bare_row)) return false;
    for (const auto* row = partition.rows != nullptr ? partition.rows->front() : nullptr; row != nullptr;
         row = row->next[0])
      if (!add(row->key(), row->payload)) return false;
    return true;
  }

  struct LargeRow {
    const Memtable::Version* newest = nullptr;
    BytesView unpacked{};
    Fragment fragment{};  // without its cells
    bool is_due = true, is_admitted = false;
  };

  static size_t bytes_of_versions(const Memtable::Version* version) {
    size_t bytes = 0;
    for (; version != nullptr; version = version->older) bytes += version->bytes;
    return bytes;
  }

  Step yield_or_block(Fragment& out) {
    out.pins_large_row = false;
    if (!large_ || !large_->is_due) [[likely]]
      return Step::fragment;
    large_->fragment = out;
    return Step::blocked;
  }

  Step yield_large(Fragment& out) {
    if (!std::exchange(large_->is_admitted, false)) return Step::blocked;
    large_->is_due = false;
    out = large_->fragment;
    out.row = merged(large_->newest, large_->unpacked);
    out.pins_large_row = true;
    return Step::fragment;
  }

  bool past_end() const { return !range_.last_prefix.empty() && node_->key() >= range_.last_prefix; }

  void next_partition() {
    node_ = range_.one_partition ? nullptr : node_->next[0];
    if (node_ != nullptr && past_end()) node_ = nullptr;
    state_ = State::partition;
  }

  void begin_partition(Fragment& out) {
    const Memtable::Partition& partition = node_->payload;
    if (!range_.one_partition) prefetch_partition(node_->next[0]);
    out = Fragment{};
    out.prefix = node_->key();
    if (partition.tombstones != nullptr)
      for (const auto& d : partition.tombstones->deletions)
        if (d.at <= at_) out.deletion = newer(out.deletion, d.deletion);
    const bool first = range_.slices_of_first && node_->key() == range_.first_prefix;
    slices_ = first ? &*range_.slices_of_first : &range_.slices;
    slice_ = 0;
    boundaries_.clear();
    if (partition.tombstones != nullptr && !partition.tombstones->ranges.empty()) {
      std::vector<RangeWrite> seen;
      for (const auto& r : partition.tombstones->ranges)
        if (r.at <= at_) seen.push_back(r.range);
      boundaries_ = boundaries_of(std::move(seen));
    }
    state_ = State::static_row;
  }

  bool begin_slice() {
    if (slice_ == slices_->size()) return false;
    const Slice& slice = (*slices_)[range_.reversed ? slices_->size() - 1 - slice_ : slice_];
    ++slice_;
    markers_.clear();
    if (!boundaries_.empty()) {
      markers_ = clip(boundaries_, slice);
      if (range_.reversed) std::ranges::reverse(markers_);
    }
    marker_ = 0;
    bare_ = node_->payload.bare_row != nullptr && slice.start.empty();
    row_ = nullptr;
    if (node_->payload.rows != nullptr)
      row_ = range_.reversed ? node_->payload.rows->seek_before(slice.end) : node_->payload.rows->seek(slice.start);
    in_slice_ = &slice;
    bound_row();
    is_packed_used_ = false;
    is_offer_due_ = offers_runs_;
    packed_.close();
    // An old packed row is still needed if it has a new ordinary version.
    if (const PackedRows* packed = node_->payload.packed)
      packed_.open(*packed, slice.start, slice.end, range_.reversed, row_ == nullptr ? since_ : Sequence{0}, at_);
    state_ = State::rows;
    return true;
  }

  void bound_row() {
    if (row_ == nullptr) return;
    if (range_.reversed ? row_->key() < in_slice_->start : row_->key() >= in_slice_->end) row_ = nullptr;
  }
  void advance_row() {
    row_ = range_.reversed ? node_->payload.rows->seek_before(row_->key()) : row_->next[0];
    bound_row();
  }

  bool next_in_slice(Fragment& out) {
    if (bare_) {
      bare_ = false;
      if (visible(node_->payload.bare_row, out)) {
        out.kind = Fragment::Kind::row;
        out.position = {};
        return true;
      }
    }
    for (;;) {
      if (std::exchange(is_packed_used_, false)) packed_.advance();
      const int order = order_of_packed();
      const BytesView position = order <= 0 ? packed_.position() : row_ != nullptr ? row_->key() : BytesView{};
      if (marker_ < markers_.size() && (position.empty() || marker_is_before(position))) {
        const Boundary& boundary = markers_[marker_++];
        out.kind = Fragment::Kind::marker;
        out.prefix = node_->key();
        out.position = boundary.position;
        out.before = boundary.before;
        out.after = boundary.after;
        return true;
      }
      if (position.empty()) return false;
      if (order < 0 && std::exchange(is_offer_due_, false)) {
        out = {.kind = Fragment::Kind::row, .is_offer = true, .prefix = node_->key(), .position = position};
        return true;
      }
      const Memtable::Version* version = order >= 0 ? row_->payload : nullptr;
      if (order >= 0) advance_row();
      is_packed_used_ = order <= 0;
      if (!(is_packed_used_ ? visible_packed_row(version, out) : visible(version, out))) continue;
      out.kind = Fragment::Kind::row;
      out.position = position;
      return true;
    }
  }
  // Until this position, the slice has only packed rows.
  BytesView limit_of_packed(std::optional<BytesView> wanted) const {
    BytesView limit = range_.reversed ? in_slice_->start : in_slice_->end;
    const auto narrow = [&](BytesView other) { limit = (other < limit) != range_.reversed ? other : limit; };
    if (wanted) narrow(*wanted);
    if (row_ != nullptr) narrow(row_->key());
    if (marker_ < markers_.size()) narrow(markers_[marker_].position);
    return limit;
  }
  // Below zero: a packed row comes next. Zero: an ordinary row has its position too.
  int order_of_packed() const {
    if (!packed_.is_open()) return 1;
    if (row_ == nullptr) return -1;
    return range_.reversed ? row_->key().compare(packed_.position()) : packed_.position().compare(row_->key());
  }
  // At one position a marker stands before the row; so backwards it comes after it.
  bool marker_is_before(BytesView row) const {
    const BytesView marker = markers_[marker_].position;
    return range_.reversed ? marker > row : marker <= row;
  }

  bool visible_static_row(Fragment& out) {
    const Memtable::Partition& partition = node_->payload;
    const TagStamp* stamp = partition.packed != nullptr ? partition.packed->tag_stamp(at_) : nullptr;
    if (stamp == nullptr || (stamp->at < since_ && partition.static_row == nullptr))
      return visible(partition.static_row, out);
    return visible(partition.static_row, out, partition.packed->static_row(*stamp, unpacked_), stamp->at >= since_);
  }

  bool visible_packed_row(const Memtable::Version* version, Fragment& out) {
    const bool is_new = since_.raw == 0 || packed_.sequence() >= since_;
    return (is_new || version != nullptr) && visible(version, out, packed_.row(unpacked_), is_new);
  }

  // The row as of at_, merged with its packed part if it has one, into out.row; false when it was written later, or not since since_.
  bool visible(const Memtable::Version* version, Fragment& out, BytesView unpacked = {}, bool is_unpacked_new = false) {
    while (version != nullptr && version->at > at_) version = version->older;
    if (!is_unpacked_new && (version == nullptr || version->at < since_)) return false;
    out.prefix = node_->key();
    if (version == nullptr)
      out.row = unpacked;
    else if (is_gated_ && bytes_of_versions(version) >= kLargeRowBytes) [[unlikely]]
      large_ = std::make_unique<LargeRow>(version, unpacked);
    else
      out.row = version->older == nullptr && unpacked.empty() ? version->view() : merged(version, unpacked);
    return true;
  }

  BytesView merged(const Memtable::Version* newest, BytesView unpacked) {
    parts_.assign(1, newest->view());
    if (!unpacked.empty()) parts_.push_back(unpacked);
    for (const Memtable::Version* older = newest->older; older != nullptr; older = older->older)
      if (newest->bytes < kLargeRowBytes || !supersedes(newest->view(), older->view())) parts_.push_back(older->view());
    if (parts_.size() == 1) return parts_.front();
    merged_.clear();
    merge_rows(parts_, merged_);
    return merged_;
  }

  const Table& table_;
  const ReadRange& range_;
  const Sequence at_, since_;
  const Memtable::Partitions::Node* node_;
  const bool is_gated_;
  std::unique_ptr<LargeRow> large_;
  State state_ = State::partition;
  const std::vector<Slice>* slices_ = nullptr;
  size_t slice_ = 0;
  const Slice* in_slice_ = nullptr;
  bool bare_ = false;
  const VersionedRows::Node* row_ = nullptr;
  std::vector<Boundary> boundaries_, markers_;
  size_t marker_ = 0;
  std::vector<BytesView> parts_;
  Bytes merged_;
  std::unique_ptr<PackedRun> run_;
  std::unique_ptr<List> list_;
  bool is_packed_used_ = false;  // the cursor stays at a yielded row, because it holds that row's position
  bool offers_runs_ = false, is_offer_due_ = false;
  PackedCursor packed_;
  RowScratch unpacked_;
};

}  // namespace

const Memtable::Partitions::Node* Memtable::find(BytesView prefix) const {
  if (tokens_ == Tokens::hashed) return index_.find(prefix);
  const Partitions::Node* node = partitions_.seek(prefix);
  return node != nullptr && node->key() == prefix ? node : nullptr;
}

std::unique_ptr<FragmentStream> Memtable::stream(const ReadRange& range, Sequence at, LargeRows large) const {
  const Partitions::Node* node = range.one_partition ? find(range.first_prefix) : partitions_.seek(range.first_prefix);
  if (range.one_partition && node == nullptr) return nullptr;
  return std::make_unique<MemtableStream>(*table_, node, range, at,
                                          large == LargeRows::gated && largest_row_bytes_ != 0);
}

std::unique_ptr<FragmentStream> Memtable::stream_since(const ReadRange& range, Sequence first) const {
  MUST(!range.one_partition);
  return std::make_unique<MemtableStream>(*table_, partitions_.seek(range.first_prefix), range, newest_, false, first);
}

}  // namespace ringlet
