// PageFolder applies deletions itself, because its digests cover them.
#include "core/replication/series/page_fold.h"

#include <numeric>

#include "core/base/checksum.h"
#include "core/base/numbers.h"
#include "core/replication/series/piece_folder.h"
#include "core/replication/series/table_watch.h"
#include "core/series/expired_readings.h"
#include "core/storage/columns/column_run.h"

namespace ringlet::series {
namespace {

constexpr size_t kShardPageBytesMax = 8 * size_t{kFoldPageBytes};
constexpr uint32_t kStepsPerTurn = 64, kRowsBetweenRunTries = 8;

class PageFolder {
 public:
  static Result<std::unique_ptr<PageFolder>> make(const Table& table, const FoldCommand& command) {
    TRY(FoldPlan plan, FoldPlan::make(table, command.scan));
    TRY(Windows windows, Windows::make(command.scan.windows));
    return std::make_unique<PageFolder>(std::move(plan), command, std::move(windows));
  }
  PageFolder(FoldPlan plan, const FoldCommand& command, Windows windows)
      : plan_(std::move(plan)),
        command_(command),
        batch_(plan_, command.wants_digests),
        piece_(plan_, command, std::move(windows)),
        page_(begin_fold_page(command.shards)) {}

  const ReadRange* next_range() const {
    return is_full_ || range_ == command_.scan.ranges.size() ? nullptr : &command_.scan.ranges[range_];
  }
  uint32_t rows_hint() const {
    if (plan_.stops_early || command_.scan.wants == Scan::Wants::partitions) return 2;
    return command_.scan.wants == Scan::Wants::points ? command_.items_max + 1 : kPieceItemsMax;
  }
  Bytes take_page() { return std::move(page_); }

  Task<Status> fold_range(FragmentStream& stream, const RequestContext& context) {
    reversed_ = command_.scan.ranges[range_].reversed;
    for (Step step = Step::fragment; step != Step::end;) {
      CO_TRY(step, take_turn(stream));
      if (step == Step::blocked) CO_TRY_STATUS(co_await stream.load(context));
      if (steps_ < kStepsPerTurn) continue;
      steps_ = 0;
      CO_TRY_STATUS(context.check());
      co_await Executor::current()->yield_if_due();
    }
    end_entry();
    ++range_;
    co_return Status{};
  }

 private:
  Result<Step> take_turn(FragmentStream& stream) {
    for (Fragment fragment; !is_full_ && steps_++ < kStepsPerTurn;) {
      TRY(const Step step, stream.next(fragment));
      if (step != Step::fragment) return step;
      if (fragment.kind == Fragment::Kind::partition) {
        end_entry();
        if (!is_full_) begin_entry(fragment);
        continue;
      }
      TRY_STATUS(take(fragment, stream));
      if (piece_.state() == PieceFolder::State::open && entry_.tombstones <= command_.tombstones_max) continue;
      end_entry();
      if (command_.scan.ranges[range_].one_partition) return Step::end;
      stream.skip_partition();
    }
    return is_full_ ? Step::end : Step::fragment;
  }

  void begin_entry(const Fragment& partition) {
    prefix_ = partition.prefix;
    deletion_ = covering_ = partition.deletion;
    entry_ = {
        .range = range_, .prefix = prefix_, .is_deleted = !deletion_.none(), .digest = batch_.hash_of({}, deletion_)};
    open_hash_ = 0;
    rows_until_try_ = 0;
    static_row_.clear();
    next_position_.clear();
    piece_.begin(reversed_);
  }

  void end_entry() {
    if (entry_.prefix.empty()) return;
    entry_.piece = piece_.finish(static_row_, std::exchange(batch_.has_met_empty, false));
    entry_.next_position = next_position_;
    const bool gave_up = entry_.tombstones > command_.tombstones_max, continues = !next_position_.empty();
    if (command_.wants_digests && (gave_up || continues)) entry_.digest = hash64(next_position_, entry_.digest);
    if (!entry_.piece.empty() || entry_.digest != 0 || entry_.tombstones + entry_.rows + expired_rows_ != 0 ||
        entry_.is_deleted) {
      append_entry(entry_, page_);
      rows_ += entry_.rows + entry_.tombstones + std::exchange(expired_rows_, 0);
      is_full_ = gave_up || (continues && !command_.heads_only) || page_.size() >= command_.page_bytes ||
                 rows_ >= command_.page_rows;
      if (is_full_) mark_incomplete(page_);
    }
    entry_.prefix = {};
  }

  Status take(const Fragment& fragment, FragmentStream& stream) {
    if (fragment.kind == Fragment::Kind::marker) {
      take_marker(fragment.position, reversed_ ? fragment.before : fragment.after);
      return {};
    }
    BytesView row = fragment.row;
    if (row.size() >= kLargeRowBytes) steps_ = kStepsPerTurn;
    if (!covering_.none()) {
      kept_.clear();
      apply_deletion(row, covering_, kept_);
      row = kept_;
    }
    if (row.empty()) return {};
    if (fragment.kind == Fragment::Kind::static_row) {
      entry_.digest += batch_.hash_of_static(row);
      if (row_is_live(row, command_.scan.now))
        static_row_ = row;
      else if (plan_.counts_expired || deletions_in_reading(row, command_.scan.now) != 0)
        ++entry_.tombstones;
      if (!static_row_.empty() && command_.scan.wants == Scan::Wants::partitions && !command_.scan.checks_rows)
        piece_.satisfy();
      return {};
    }
    TRY_STATUS(take_row(fragment.position, row));
    if (piece_.state() != PieceFolder::State::open || rows_until_try_-- != 0) return {};
    RowRun run;
    const bool has_run = stream.take_run({.now = command_.scan.now, .covered = covering_.at}, run);
    rows_until_try_ = has_run ? 0 : kRowsBetweenRunTries;
    return has_run ? take_run(run) : Status{};
  }

  void take_marker(BytesView position, const Deletion& opened) {
    ++entry_.tombstones;
    covering_ = newer(deletion_, opened);
    const uint64_t hash = deletion_.covers(opened.at) ? 0 : batch_.hash_of({}, opened);
    if (std::exchange(open_hash_, hash) != hash) entry_.digest += hash64(position, hash);
  }

  uint32_t take_batch() {
    const uint32_t used = piece_.add(batch_);
    entry_.rows += used;
    if (command_.wants_digests)
      entry_.digest = std::accumulate(batch_.hashes.begin(), batch_.hashes.begin() + used, entry_.digest);
    return used;
  }

  Status take_row(BytesView position, BytesView row) {
    TRY_STATUS(batch_.read_row(position, row));
    if (batch_.rows == 0) entry_.digest += batch_.hashes[0];
    if (batch_.rows + batch_.tombstones == 0) ++expired_rows_;
    take_batch();
    if (piece_.state() == PieceFolder::State::full)
      next_position_ = position;
    else
      entry_.tombstones += batch_.tombstones;
    return {};
  }

  Status take_run(RowRun run) {
    const bool reads_groups = batch_.open_block(run.block);
    const uint32_t group = reads_groups ? columns::kGroupRows : 1;
    const uint64_t rows_before = entry_.rows;
    cursor_.open(run.block);
    for (; run.begin < run.end && piece_.state() == PieceFolder::State::open; steps_ += 2) {
      const uint32_t begin = reversed_ ? std::max(run.begin, (run.end - 1) & ~(group - 1)) : run.begin;
      const uint32_t end = reversed_ ? run.end : std::min(run.end, (run.begin | (group - 1)) + 1);
      (reversed_ ? run.end : run.begin) = reversed_ ? begin : end;
      if (reads_groups) {
        TRY_STATUS(batch_.read_group(begin, end, reversed_));
        const uint32_t used = take_batch();
        if (piece_.state() == PieceFolder::State::full)
          next_position_ = cursor_.position(reversed_ ? end - 1 - used : begin + used);
      } else if (const BytesView row = cursor_.row(begin); !row.empty()) {
        TRY_STATUS(take_row(cursor_.position(begin), row));
      }
    }
    entry_.rows_from_columns += entry_.rows - rows_before;
    return cursor_.bad() ? Status(columns::corrupt_columns()) : Status{};
  }

  const FoldPlan plan_;
  const FoldCommand& command_;
  RowBatch batch_;
  PieceFolder piece_;
  columns::ColumnCursor cursor_;
  Bytes page_;
  uint64_t rows_ = 0;
  uint64_t expired_rows_ = 0;  // of this partition. They fill a page too, which bounds its time
  uint32_t range_ = 0, steps_ = 0;
  bool is_full_ = false, reversed_ = false;

  FoldEntry entry_;  // without a prefix between partitions
  Bytes prefix_, static_row_, next_position_, kept_;
  Deletion deletion_, covering_;  // of the partition, and of the next row
  uint64_t open_hash_ = 0;        // of the range tombstone that is open
  uint32_t rows_until_try_ = 0;
};

Task<Result<Bytes>> fold_here(Shard& shard, const Table& table, const FoldCommand& command,
                              const RequestContext& context) {
  CO_TRY(const auto folder, PageFolder::make(table, command));
  while (const ReadRange* const range = folder->next_range()) {
    CO_TRY(const auto read, co_await shard.engine.read_in_turn(command.table, *range, context));
    CO_TRY_STATUS(co_await folder->fold_range(read->stream(), context));
  }
  CO_TRY_STATUS(check_no_column_dropped(table, *shard.schema));  // the coordinator may not know yet
  co_return folder->take_page();
}

}  // namespace

Task<Result<Bytes>> fold_on_shard(Shards& shards, const Table& table, FoldCommand command,
                                  const RequestContext& context) {
  if (command.shards != shards.count()) co_return begin_fold_page(shards.count());
  ReadCounts counts;  // unless the caller counts
  for (ReadRange& range : command.scan.ranges)
    if (context.trace != nullptr && range.counts == nullptr) range.counts = &counts;
  auto fold = [&](Shard& shard) { return fold_here(shard, table, command, context); };
  auto page = co_await shards.run_on(ShardId{command.shard}, fold);
  if (counts.memtables + counts.sstables != 0)
    context.trace->event((command.wants_results ? "Computed partial results from " : "Computed a digest from ") +
                         counted(counts.memtables, "memtable") + " and " +
                         counted(counts.sstables - counts.filtered, "sstable"));
  if (page && page->size() > kShardPageBytesMax) co_return fail(Errc::would_block, "the partial results are too large");
  co_return page;
}

Task<Result<Bytes>> fold_rows(Coordinator& coordinator, const Table& table, const FoldCommand& command,
                              SeriesReadOptions options, const RequestContext& context) {
  CO_TRY(const auto folder, PageFolder::make(table, command));
  while (const ReadRange* const range = folder->next_range()) {
    CO_TRY(const auto read, co_await coordinator.read(table, *range, options.replication_factor, options.level,
                                                      folder->rows_hint(), context));
    const Status folded = co_await folder->fold_range(read->stream(), context);
    co_await read->close();
    CO_TRY_STATUS(folded);
  }
  co_return folder->take_page();
}

}  // namespace ringlet::series
