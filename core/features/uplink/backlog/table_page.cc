// Turns the fragments of an engine read into changes.
#include "core/features/uplink/backlog/table_page.h"

#include <algorithm>

#include "core/data/keys.h"

namespace ringlet {
namespace {

constexpr size_t kPageFragmentsMax = 4096;  // the shard's clients wait meanwhile
constexpr Duration kPageWithin = seconds(30);

class TablePageReader {
 public:
  explicit TablePageReader(const TablePage& page) : page_(page) {}

  // Returns the start of the next page instead, if this one ends before the fragment.
  Result<std::optional<TableCursor>> add(const Fragment& fragment) {
    using Kind = Fragment::Kind;
    if ((!has_room_ || ++fragments_ > kPageFragmentsMax) && can_end_before(fragment)) return end_before(fragment);
    if (fragment.kind == Kind::partition) {
      TRY_STATUS(begin_partition(fragment));
    } else if (fragment.kind == Kind::marker) {
      close_range(fragment.position);
      range_ = fragment.after;
      range_start_ = fragment.position;
    } else if (fragment.kind == Kind::row) {
      has_room_ &= shown_.pass_row(page_.take);
      add_row(RowChange::Kind::row, fragment);
    } else if (!is_resumed_) {
      add_row(RowChange::Kind::static_row, fragment);
    }
    return std::nullopt;
  }
  void end_partition() { has_room_ &= shown_.end_partition(page_.take); }
  bool takes_partition() const { return takes_partition_; }

 private:
  // Only where the next page makes progress.
  bool can_end_before(const Fragment& fragment) const {
    if (fragment.kind == Fragment::Kind::partition) return true;
    const bool starts_something =
        fragment.kind == Fragment::Kind::row || (fragment.kind == Fragment::Kind::marker && !fragment.after.none());
    return starts_something && fragment.position > (is_resumed_ ? BytesView(page_.from.position) : BytesView());
  }

  TableCursor end_before(const Fragment& fragment) {
    if (fragment.kind == Fragment::Kind::row) has_room_ &= shown_.pass_row(page_.take);
    end_partition();
    if (fragment.kind == Fragment::Kind::partition) return {page_.from.shard, Bytes(fragment.prefix)};
    close_range(fragment.position);
    return {page_.from.shard, prefix_, Bytes(fragment.position)};
  }

  Status begin_partition(const Fragment& fragment) {
    end_partition();
    prefix_ = fragment.prefix;
    TRY(partition_, read_partition_prefix(prefix_));
    takes_partition_ = page_.mapper.takes_partition(partition_.partition_key);
    is_resumed_ = !page_.from.position.empty() && prefix_ == page_.from.prefix;
    of_partition_ = fragment.deletion;
    range_ = {};
    if (!is_resumed_ && !of_partition_.none())
      offer({.kind = RowChange::Kind::partition_deletion, .deletion = of_partition_});
    return {};
  }

  void close_range(BytesView end) {
    if (range_.none() || BytesView(range_start_) >= end) return;
    offer({.kind = RowChange::Kind::range_deletion, .position = range_start_, .end = end, .deletion = range_});
  }

  // A read of a single file or memtable leaves shadowed rows in.
  void add_row(RowChange::Kind kind, const Fragment& fragment) {
    BytesView row = fragment.row;
    if (const Deletion& covering = newer(of_partition_, range_); !covering.none()) {
      visible_.clear();
      apply_deletion(row, covering, visible_);
      row = visible_;
    }
    const BytesView position = kind == RowChange::Kind::row ? fragment.position : BytesView();
    if (!row.empty()) offer({.kind = kind, .position = position, .row = row});
  }

  void offer(RowChange change) {
    change.token = partition_.token;
    change.partition_key = partition_.partition_key;
    const RowTimes times = times_of(change);
    const auto overlaps = [&times](const WriteRange& range) {
      return range.rows.first <= times.newest && times.oldest <= range.rows.last;
    };
    if (takes_partition_ && std::ranges::any_of(page_.ranges, overlaps) && page_.mapper.takes_columns_of(change))
      has_room_ &= shown_.add({change, times}, page_.take);
  }

  const TablePage& page_;
  ShownRows shown_;
  size_t fragments_ = 0;
  bool has_room_ = true, takes_partition_ = true;
  bool is_resumed_ = false;  // an earlier page had the partition's start
  Bytes prefix_, range_start_, visible_;
  PartitionPrefix partition_{};
  Deletion of_partition_, range_;
};

ReadRange range_from(const TableCursor& from) {
  ReadRange range{.first_prefix = from.prefix};
  if (!from.position.empty()) range.slices_of_first = {Slice{from.position}};
  return range;
}

// False: the stream is blocked. Otherwise the page is complete.
Result<bool> fill_page(FragmentStream& stream, TablePageReader& reader, std::optional<TableCursor>& next) {
  while (!next) {
    Fragment fragment;
    TRY(const Step step, stream.next(fragment));
    if (step == Step::blocked) return false;
    if (step == Step::end) break;
    TRY(next, reader.add(fragment));
    if (!next && !reader.takes_partition()) stream.skip_partition();
  }
  reader.end_partition();
  return true;
}

}  // namespace

Task<Result<std::optional<TableCursor>>> read_table_page(Shard& shard, const Clock& clock, TablePage page) {
  ReadRange range = page.is_static_row
                        ? ReadRange{.first_prefix = page.from.prefix, .one_partition = true, .slices = {}}
                        : range_from(page.from);
  range.despite_gaps = true;  // the rows that fill a gap are new writes here
  const RequestContext context{.clock = clock, .deadline = clock.now() + kPageWithin, .priority = Priority::background};
  CO_TRY(const auto read, co_await shard.engine.read_in_turn(page.mapper.table()->id, range, context));
  TablePageReader reader(page);
  for (std::optional<TableCursor> next;;) {
    CO_TRY(const bool is_complete, fill_page(read->stream(), reader, next));
    if (is_complete) co_return next;
    CO_TRY_STATUS(co_await read->stream().load(context));
  }
}

Result<std::optional<TableCursor>> read_memtable_page(const Memtable& memtable, Sequence first, const TablePage& page) {
  const ReadRange range = range_from(page.from);
  TablePageReader reader(page);
  std::optional<TableCursor> next;
  TRY(const bool is_complete, fill_page(*memtable.stream_since(range, first), reader, next));
  MUST(is_complete);
  return next;
}

}  // namespace ringlet
