// Rows come in runs where the stream can hand them over as columns, and otherwise one by one.
#include "core/replication/series/page_folder.h"

#include <numeric>

#include "core/base/checksum.h"
#include "core/base/planted.h"
#include "core/replication/series/summary_use.h"
#include "core/series/expired_readings.h"
#include "core/storage/columns/column_run.h"

namespace ringlet::series {
namespace {

constexpr uint32_t kStepsPerTurn = 64, kRowsBetweenRunTries = 8;
constexpr uint32_t kRowsPerRuledOutPartition = 8;  // which costs about as much

}  // namespace

Result<std::unique_ptr<PageFolder>> PageFolder::make(const Table& table, const FoldCommand& command) {
  TRY(FoldPlan plan, FoldPlan::make(table, command.scan));
  TRY(Windows windows, Windows::make(command.scan.windows));
  return std::make_unique<PageFolder>(std::move(plan), command, std::move(windows));
}

// A run is decoded 64 rows at a time, which does not pay where a partition's first few rows are enough.
PageFolder::PageFolder(FoldPlan plan, const FoldCommand& command, Windows windows)
    : plan_(std::move(plan)),
      command_(command),
      batch_(plan_, command.wants_digests),
      piece_(plan_, command, std::move(windows)),
      tags_(plan_.table, command.scan.tags, command.wants_digests && !PLANTED(tags_of_replicas_tested_together)),
      takes_runs_(rows_hint() > kRowsBetweenRunTries || plan_.stops_early || !command.scan.tests.empty() ||
                  command.scan.wants == Scan::Wants::partitions),
      takes_offers_(rows_hint() > kRowsBetweenRunTries || !command.scan.tests.empty()),
      page_(begin_fold_page(command.shards)) {
  cursor_.restrict_rows(plan_.columns);
}

const ReadRange* PageFolder::range() const {
  return is_full_ || range_ == command_.scan.ranges.size() ? nullptr : &command_.scan.ranges[range_];
}

uint32_t PageFolder::rows_hint() const {
  if (plan_.stops_early || command_.scan.wants == Scan::Wants::partitions) return 2;
  return command_.scan.wants == Scan::Wants::points ? command_.items_max + 1 : kPieceItemsMax;
}

Task<Status> PageFolder::fold(FragmentStream& stream, bool is_by_index, const RequestContext& context) {
  reversed_ = command_.scan.ranges[range_].reversed;
  is_by_index_ = is_by_index;
  if (takes_offers_) stream.offer_runs();
  for (Step step = Step::fragment; step != Step::end;) {
    CO_TRY(step, take_turn(stream));
    if (step == Step::blocked) CO_TRY_STATUS(co_await stream.load(context));
    if (steps_ < kStepsPerTurn) continue;
    steps_ = 0;
    CO_TRY_STATUS(context.check());
    co_await Executor::current()->yield_if_due();
  }
  co_return end_entry();
}

Result<Step> PageFolder::take_turn(FragmentStream& stream) {
  for (Fragment fragment; !is_full_ && steps_++ < kStepsPerTurn;) {
    TRY(const Step step, stream.next(fragment));
    if (step != Step::fragment) return step;
    if (fragment.kind == Fragment::Kind::partition) {
      TRY_STATUS(end_entry());
      if (!is_full_) begin_entry(fragment);
      continue;
    }
    TRY_STATUS(take(fragment, stream));
    if (!is_ruled_out_ && piece_.state() == PieceFolder::State::open && entry_.tombstones <= command_.tombstones_max)
      continue;
    TRY_STATUS(end_entry());
    if (command_.scan.ranges[range_].one_partition) return Step::end;
    stream.skip_partition();
  }
  return is_full_ ? Step::end : Step::fragment;
}

void PageFolder::begin_entry(const Fragment& partition) {
  prefix_ = partition.prefix;
  deletion_ = covering_ = partition.deletion;
  entry_ = {.range = range_,
            .prefix = prefix_,
            .is_deleted = !deletion_.none(),
            .is_by_index = is_by_index_,
            .digest = batch_.hash_of({}, deletion_)};
  open_hash_ = 0;
  rows_until_try_ = 0;
  has_untested_tags_ = !command_.scan.tags.empty() && !command_.scan.ranges[range_].one_partition;
  is_ruled_out_ = false;
  static_row_.clear();
  next_position_.clear();
  piece_.begin(reversed_);
}

// Call it once the static row is known, or known to be missing.
Status PageFolder::test_tags() {
  if (!std::exchange(has_untested_tags_, false)) return {};
  TRY(const bool passes, tags_.passes(prefix_, static_row_));
  if (passes) return {};
  is_ruled_out_ = true;
  entry_ = {.range = range_, .prefix = prefix_};
  static_row_.clear();
  passed_over_ = kRowsPerRuledOutPartition;
  return {};
}

Status PageFolder::end_entry() {
  if (entry_.prefix.empty()) return {};
  TRY_STATUS(test_tags());
  entry_.piece = piece_.finish(static_row_, std::exchange(batch_.has_met_empty, false));
  entry_.next_position = next_position_;
  const bool gave_up = entry_.tombstones > command_.tombstones_max;
  const bool continues = !next_position_.empty();
  if (command_.wants_digests && (gave_up || continues)) entry_.digest = hash64(next_position_, entry_.digest);
  rows_ += entry_.rows + entry_.tombstones + std::exchange(passed_over_, 0);
  if (!entry_.piece.empty() || entry_.digest != 0 || entry_.tombstones + entry_.rows != 0 || entry_.is_deleted ||
      rows_ >= command_.page_rows) {
    append_entry(entry_, page_);
    is_full_ = gave_up || (continues && !command_.heads_only) || page_.size() >= command_.page_bytes ||
               rows_ >= command_.page_rows;
    if (is_full_) mark_incomplete(page_);
  }
  entry_.prefix = {};
  return {};
}

Status PageFolder::take(const Fragment& fragment, FragmentStream& stream) {
  BytesView row = fragment.row;
  const bool has_row = fragment.kind != Fragment::Kind::marker && !fragment.is_offer;
  if (has_row && row.size() >= kLargeRowBytes) steps_ = kStepsPerTurn;
  if (has_row && !covering_.none()) {
    kept_.clear();
    apply_deletion(row, covering_, kept_);
    row = kept_;
  }
  if (fragment.kind == Fragment::Kind::static_row) {
    if (!row.empty()) take_static_row(row);
    return test_tags();
  }
  TRY_STATUS(test_tags());
  if (is_ruled_out_) return {};
  if (fragment.kind == Fragment::Kind::marker) {
    take_marker(fragment.position, reversed_ ? fragment.before : fragment.after);
    return {};
  }
  if (fragment.is_offer) return try_run(stream);
  if (row.empty()) return {};
  TRY_STATUS(take_row(fragment.position, row));
  return takes_runs_ && piece_.state() == PieceFolder::State::open && rows_until_try_-- == 0 ? try_run(stream)
                                                                                             : Status{};
}

void PageFolder::take_static_row(BytesView row) {
  entry_.digest += batch_.hash_of_static(row);
  if (row_is_live(row, command_.scan.now))
    static_row_ = row;
  else if (plan_.counts_expired || deletions_in_reading(row, command_.scan.now) != 0)
    ++entry_.tombstones;
  if (!static_row_.empty() && command_.scan.wants == Scan::Wants::partitions && !command_.scan.checks_rows)
    piece_.satisfy();
}

void PageFolder::take_marker(BytesView position, const Deletion& opened) {
  ++entry_.tombstones;
  covering_ = newer(deletion_, opened);
  const uint64_t hash = deletion_.covers(opened.at) ? 0 : batch_.hash_of({}, opened);
  if (std::exchange(open_hash_, hash) != hash) entry_.digest += hash64(position, hash);
}

uint32_t PageFolder::take_batch() {
  const uint32_t used = piece_.add(batch_);
  entry_.rows += used;
  if (command_.wants_digests)
    entry_.digest = std::accumulate(batch_.hashes.begin(), batch_.hashes.begin() + used, entry_.digest);
  return used;
}

Status PageFolder::take_row(BytesView position, BytesView row) {
  TRY_STATUS(batch_.read_row(position, row));
  if (batch_.rows == 0) entry_.digest += batch_.hashes[0];
  if (batch_.rows + batch_.tombstones == 0) ++passed_over_;
  take_batch();
  if (piece_.state() == PieceFolder::State::full)
    next_position_ = position;
  else
    entry_.tombstones += batch_.tombstones;
  return {};
}

Status PageFolder::try_run(FragmentStream& stream) {
  RowRun run;
  const bool has_run =
      stream.take_run({.now = command_.scan.now, .covered = covering_.at, .columns = plan_.columns}, run);
  rows_until_try_ = has_run ? 0 : kRowsBetweenRunTries;
  return has_run ? take_run(run) : Status{};
}

// Skips a run in which no row passes, or adds a whole block from its summaries. A digest needs every value.
Result<bool> PageFolder::take_unread(const RowRun& run, bool reads_groups) {
  const Scan& scan = command_.scan;
  const columns::Head& head = columns::head_of(run.block);
  if (command_.wants_digests) return false;
  const Passing passing = passing_rows(plan_, run.block);
  if (passing == Passing::none) return true;
  const bool is_whole = run.end - run.begin == head.rows || PLANTED(summary_of_cut_block);
  if (passing != Passing::all || head.version == 1 || !is_whole || !reads_groups ||
      scan.wants != Scan::Wants::summaries || plan_.stops_early)
    return false;
  if (!scan.axis) return piece_.add_block(run.block, {0, 0});
  if (!plan_.is_time_first || (!plan_.is_in_time_order && scan.windows.tick == Tick::nanosecond)) return false;
  TRY(const Time first, batch_.time_at(0));
  TRY(const Time last, batch_.time_at(head.rows - 1U));
  return piece_.add_block(run.block, {std::min(first, last), std::max(first, last)});
}

Status PageFolder::take_run(RowRun run) {
  const bool reads_groups = batch_.open_block(run.block);
  const uint32_t group = reads_groups ? columns::kGroupRows : 1;
  const uint64_t rows_before = entry_.rows;
  TRY(const bool is_taken, take_unread(run, reads_groups));
  if (is_taken) entry_.rows += run.end - std::exchange(run.begin, run.end);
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

}  // namespace ringlet::series
