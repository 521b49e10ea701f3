// A range of several partitions is turned into its own partitions, a batch at a time, and these are then read by their keys.
#include "core/replication/series/limited_read.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "core/replication/paxos/paxos_turns.h"
#include "core/replication/series/table_watch.h"
#include "core/series/own_keys.h"

namespace ringlet {
namespace {

// Cuts ranges down to the partitions that the limit allows, in the order of reading.
class OwnRanges {
 public:
  struct Source {
    Coordinator& coordinator;
    TableRef table;
    SeriesReadOptions options;
    LevelFallback* fallback = nullptr;
  };

  OwnRanges(Source source, series::OwnKeys own, std::span<const ReadRange> ranges, const series::TagFilter& wanted,
            const RequestContext& context)
      : source_(std::move(source)),
        own_(std::move(own)),
        ranges_(context.only->allows_nothing() ? ranges.first(0) : ranges),
        tags_(own_.index_filter()),
        context_(context) {
    context_.only = nullptr;
    context_.trace = nullptr;
    for (const series::TagClause& clause : wanted) series::add_clause(clause, tags_);
  }

  const Source& source() const { return source_; }
  const series::OwnKeys& own() const { return own_; }
  const RequestContext& context() const { return context_; }  // without the limit

  // Empty at the end.
  Task<Result<std::vector<ReadRange>>> next() {
    batch_.clear();
    bytes_ = 0;
    while (!is_full() && (rest_ || !ranges_.empty())) {
      if (rest_) {
        CO_TRY_STATUS(co_await list());
        continue;
      }
      const ReadRange& range = ranges_.front();
      ranges_ = ranges_.subspan(1);
      if (!range.one_partition)
        rest_ = range;
      else if (own_.has_prefix(range.first_prefix))
        add(range);
    }
    partitions_max_ = std::min(4 * partitions_max_, kPartitionsMax);
    co_return std::move(batch_);
  }

 private:
  static constexpr size_t kPartitionsMax = 256, kBatchBytesMax = 64U << 10;

  bool is_full() const { return batch_.size() >= partitions_max_ || bytes_ >= kBatchBytesMax; }

  void add(ReadRange range) {
    bytes_ += range.first_prefix.size() + (range.slices.size() * sizeof(Slice));
    batch_.push_back(std::move(range));
  }

  // The listing takes nothing for expired, because the reader has its own idea of now. Other series' tombstones must not fail it.
  Task<Status> list() {
    if (!rest_) co_return Status{};
    const series::Scan scan{.ranges = {{.first_prefix = rest_->first_prefix, .last_prefix = rest_->last_prefix}},
                            .now = Seconds{0},
                            .checks_rows = false,
                            .tags = tags_};
    const Consistency level = is_serial(source_.options.level) ? Consistency::quorum : source_.options.level;
    const SeriesReadOptions options{source_.options.replication_factor, level};
    CO_TRY(const auto read,
           co_await read_series(source_.coordinator, source_.table, scan, options, source_.fallback, context_));
    Status status;
    while (status && rest_ && !is_full()) {
      const Result<series::Piece*> piece = co_await read->next();
      if (piece)
        take_listed(*piece);
      else
        status = fail(piece.error());
    }
    co_await read->close();
    co_return status;
  }

  void take_listed(const series::Piece* piece) {
    if (piece == nullptr || !rest_) return rest_.reset();
    if (!own_.has_prefix(piece->prefix)) return;
    add(one_partition_of(*rest_, piece->prefix));
    if (!resume_after(*rest_, {piece->prefix, {}}) || !narrow(*rest_, {}, {})) rest_.reset();
  }

  const Source source_;
  const series::OwnKeys own_;
  std::span<const ReadRange> ranges_;  // that are not begun
  series::TagFilter tags_;
  RequestContext context_;
  std::optional<ReadRange> rest_;  // of the range that is being listed
  std::vector<ReadRange> batch_;
  size_t partitions_max_ = 16, bytes_ = 0;
};

class LimitedRows final : public CoordinatedRead, public FragmentStream {
 public:
  LimitedRows(OwnRanges::Source source, series::OwnKeys own, const ReadRange& range, uint32_t rows_hint,
              const RequestContext& context)
      : ranges_(std::move(source), std::move(own), {&range, 1}, {}, context), rows_hint_(rows_hint) {
    // Series scans cannot list the partitions of such a table, so next() passes over the foreign ones.
    const Table& table = *ranges_.source().table;
    is_last_batch_ = !range.one_partition && (table.is_compact || table.clustering.empty());
    if (is_last_batch_) waiting_.push_back(range);
  }

  FragmentStream& stream() override { return *this; }

  Result<Step> next(Fragment& out) override {
    constexpr size_t kSkipsPerTurn = 256;
    for (size_t skipped = 0; skipped < kSkipsPerTurn; ++skipped) {
      if (!read_ || has_range_ended_) return waiting_.empty() && is_last_batch_ ? Step::end : Step::blocked;
      TRY(const Step step, read_->stream().next(out));
      is_blocked_ = step == Step::blocked;
      if (is_blocked_) return step;
      has_range_ended_ = step == Step::end;
      if (has_range_ended_) continue;
      if (out.kind == Fragment::Kind::partition) is_own_ = ranges_.own().has_prefix(out.prefix);
      if (is_own_) return step;
      read_->stream().skip_partition();
    }
    return Step::blocked;
  }

  Task<Status> load(const RequestContext& /*context*/) override {
    const RequestContext& context = ranges_.context();
    if (std::exchange(is_blocked_, false)) co_return co_await read_->stream().load(context);
    CO_TRY_STATUS(context.check());
    co_await Executor::current()->yield_if_due();
    if (read_ && !has_range_ended_) co_return Status{};
    co_await close();
    if (waiting_.empty() && !is_last_batch_) {
      CO_TRY(std::vector<ReadRange> batch, co_await ranges_.next());
      is_last_batch_ = batch.empty();
      for (ReadRange& range : batch) waiting_.push_back(std::move(range));
    }
    if (waiting_.empty()) co_return Status{};
    range_ = std::move(waiting_.front());
    waiting_.pop_front();
    has_range_ended_ = false;
    const OwnRanges::Source& from = ranges_.source();
    CO_TRY(read_, co_await from.coordinator.read(*from.table, range_, from.options.replication_factor,
                                                 from.options.level, rows_hint_, context));
    co_return Status{};
  }

  void skip_partition() override {
    if (read_ && !has_range_ended_) read_->stream().skip_partition();
  }
  bool take_run(const RunRequest& request, RowRun& run) override {
    return read_ && is_own_ && !has_range_ended_ && read_->stream().take_run(request, run);
  }

  Task<void> close() override {
    if (read_) co_await read_->close();
    read_.reset();
  }

 private:
  OwnRanges ranges_;
  const uint32_t rows_hint_;
  std::deque<ReadRange> waiting_;
  ReadRange range_;  // of read_
  std::unique_ptr<CoordinatedRead> read_;
  bool is_last_batch_ = false, has_range_ended_ = false, is_blocked_ = false, is_own_ = false;
};

class LimitedSeries final : public SeriesRead {
 public:
  LimitedSeries(OwnRanges::Source source, series::OwnKeys own, const series::Scan& scan, const RequestContext& context)
      : ranges_(std::move(source), std::move(own), scan.ranges, scan.tags, context),
        watch_(ranges_.source().coordinator.shards(), ranges_.source().table),
        scan_(scan) {}

  Task<Result<series::Piece*>> next() override {
    while (true) {
      if (!read_) {
        CO_TRY(scan_.ranges, co_await ranges_.next());
        CO_TRY_STATUS(watch_.check());
        if (scan_.ranges.empty()) co_return nullptr;
        for (ReadRange& range : scan_.ranges) range.static_row |= !scan_.tags.empty();
        const OwnRanges::Source& from = ranges_.source();
        CO_TRY(read_, co_await read_series(from.coordinator, from.table, scan_, from.options, from.fallback,
                                           ranges_.context()));
      }
      CO_TRY(series::Piece* const piece, co_await read_->next());
      if (piece != nullptr) {
        CO_TRY_STATUS(watch_.check());
        piece->is_by_index = true;
        co_return piece;
      }
      co_await close();
    }
  }

  void skip_partition() override {
    if (read_) read_->skip_partition();
  }

  SeriesReadCounts counts() const override {
    const SeriesReadCounts open = read_ ? read_->counts() : SeriesReadCounts{};
    return {closed_.rows + open.rows, closed_.rows_from_columns + open.rows_from_columns,
            closed_.tombstones + open.tombstones, closed_.partitions + open.partitions};
  }

  Task<void> close() override {
    closed_ = counts();
    if (read_) co_await read_->close();
    read_.reset();
  }

 private:
  OwnRanges ranges_;
  TableWatch watch_;
  series::Scan scan_;  // of read_
  std::unique_ptr<SeriesRead> read_;
  SeriesReadCounts closed_;
};

}  // namespace

Task<Result<std::unique_ptr<CoordinatedRead>>> read_limited_rows(Coordinator& coordinator, TableRef table,
                                                                 const ReadRange& range, SeriesReadOptions options,
                                                                 uint32_t rows_hint, const RequestContext& context) {
  MUST(context.only != nullptr);
  CO_TRY(series::OwnKeys own, series::OwnKeys::bind(*table, *context.only));
  co_return std::make_unique<LimitedRows>(OwnRanges::Source{coordinator, std::move(table), options}, std::move(own),
                                          range, rows_hint, context);
}

Task<Result<std::unique_ptr<SeriesRead>>> read_limited_series(Coordinator& coordinator, TableRef table,
                                                              const series::Scan& scan, SeriesReadOptions options,
                                                              LevelFallback* fallback, const RequestContext& context) {
  MUST(context.only != nullptr);
  CO_TRY(series::OwnKeys own, series::OwnKeys::bind(*table, *context.only));
  co_return std::make_unique<LimitedSeries>(OwnRanges::Source{coordinator, std::move(table), options, fallback},
                                            std::move(own), scan, context);
}

}  // namespace ringlet
