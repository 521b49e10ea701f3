// A shard first narrows each range to where the bounds of its files allow a passing row, and to the partitions that its index names.
#include "core/replication/series/page_fold.h"

#include "core/base/numbers.h"
#include "core/replication/series/page_folder.h"
#include "core/replication/series/summary_use.h"
#include "core/replication/series/table_watch.h"
#include "core/storage/series_index/series_lookup.h"

namespace ringlet::series {
namespace {

constexpr size_t kShardPageBytesMax = 8 * size_t{kFoldPageBytes};

// Seeking a partition in every file costs about as much as scanning eight.
bool is_scan_faster(const SeriesLookup::Tokens& tokens, uint64_t from, uint64_t series) {
  constexpr size_t kTokensMin = 16;
  constexpr double kScannedPerSeek = 8;
  const double share = static_cast<double>(tokens.until - from) / static_cast<double>(series_index::kShortTokensEnd);
  return tokens.found.size() >= kTokensMin &&
         kScannedPerSeek * static_cast<double>(tokens.found.size()) > share * static_cast<double>(series);
}

class ShardFold {
 public:
  ShardFold(Engine& engine, const FoldCommand& command, PageFolder& folder, const RequestContext& context)
      : engine_(engine), command_(command), folder_(folder), context_(context) {}

  Task<Status> run() {
    const std::optional<Slice> passing = passing_positions();
    for (; folder_.range() != nullptr; folder_.end_range()) {
      const ReadRange* range = folder_.range();
      if (passing) {
        clip(clipped_ = *range, *passing);
        range = &clipped_;
        if (range->slices.empty() && (!range->slices_of_first || range->slices_of_first->empty())) continue;
      }
      const bool has_tags = !range->one_partition && !command_.scan.tags.empty();
      CO_TRY_STATUS(co_await (has_tags ? fold_by_index(*range) : fold(*range, false)));
    }
    co_return Status{};
  }

 private:
  // A row's cells may come from different files, so each test has its own. Other replicas' digests cover the failing rows too.
  std::optional<Slice> passing_positions() const {
    if (command_.scan.tests.empty() || command_.wants_digests) return std::nullopt;
    Slice all;
    for (const ScanTest& test : command_.scan.tests) {
      const Slice one = engine_.positions_where(
          command_.table, [&](const ColumnBounds& bounds) { return may_pass(folder_.plan(), test, bounds); });
      all = {std::max(all.start, one.start), std::min(all.end, one.end)};
    }
    return all.start.empty() && all.end == kPositionEnd ? std::nullopt : std::optional(all);
  }

  Task<Status> fold(const ReadRange& range, bool is_by_index) {
    CO_TRY(const auto read, co_await engine_.read_in_turn(command_.table, range, context_));
    co_return co_await folder_.fold(read->stream(), is_by_index, context_);
  }

  Task<Status> open_lookup() {
    std::vector<ColumnId> tags;
    for (const TagClause& clause : command_.scan.tags)
      for (const TagChoice& choice : clause)
        if (std::ranges::count(tags, choice.column) == 0) tags.push_back(choice.column);
    CO_TRY(lookup_, co_await engine_.look_up_series(command_.table, std::move(tags), context_));
    co_return Status{};
  }

  // Whatever the index does not answer is scanned.
  Task<Status> fold_by_index(const ReadRange& range) {
    using series_index::first_prefix_of;
    if (!std::exchange(has_opened_lookup_, true)) CO_TRY_STATUS(co_await open_lookup());
    uint64_t from = series_index::short_token_of(range.first_prefix);
    ReadRange rest = range;
    while (lookup_) {
      CO_TRY(const auto tokens, co_await lookup_->find(command_.scan.tags, command_.wants_digests, from));
      if (!tokens || is_scan_faster(*tokens, from, lookup_->series())) break;
      for (const uint64_t token : tokens->found) {
        ReadRange part = rest;
        if (!narrow(part, first_prefix_of(token), first_prefix_of(token + 1))) co_return Status{};
        CO_TRY_STATUS(co_await fold(part, true));
        if (folder_.is_full()) co_return Status{};
      }
      from = tokens->until;
      if (from == series_index::kShortTokensEnd || !narrow(rest, first_prefix_of(from), {})) co_return Status{};
    }
    co_return co_await fold(rest, false);
  }

  Engine& engine_;
  const FoldCommand& command_;
  PageFolder& folder_;
  const RequestContext& context_;
  ReadRange clipped_{.slices = {}};
  std::unique_ptr<SeriesLookup> lookup_;
  bool has_opened_lookup_ = false;
};

Task<Result<Bytes>> fold_here(Shard& shard, const Table& table, const FoldCommand& command,
                              const RequestContext& context) {
  CO_TRY(const auto folder, PageFolder::make(table, command));
  ShardFold fold(shard.engine, command, *folder, context);
  CO_TRY_STATUS(co_await fold.run());
  CO_TRY_STATUS(check_no_column_dropped(table, *shard.schema));  // the coordinator may not know yet
  co_return folder->take_page();
}

Task<Result<Bytes>> list_here(Shard& shard, const FoldCommand& command, const RequestContext& context) {
  const ColumnId tag = command.listing->tag;
  CO_TRY(const auto lookup, co_await shard.engine.look_up_series(command.table, std::vector{tag}, context));
  if (!lookup) co_return begin_fold_page(command.shards);
  Bytes place = command.listing->place;
  Bytes values;
  const SeriesLookup::TakeValue take = [&](BytesView value, uint32_t short_token) {
    append_tag_value({value, short_token}, values);
    return values.size() < command.page_bytes;
  };
  CO_TRY(const bool has_answer, co_await lookup->list(tag, place, take));
  co_return has_answer ? encode_value_page(command.shards, lookup->series(), place, values)
                       : begin_fold_page(command.shards);
}

}  // namespace

Task<Result<Bytes>> fold_on_shard(Shards& shards, const Table& table, FoldCommand command,
                                  const RequestContext& context) {
  if (command.shards != shards.count()) co_return begin_fold_page(shards.count());
  ReadCounts counts;  // unless the caller counts
  for (ReadRange& range : command.scan.ranges)
    if (context.trace != nullptr && range.counts == nullptr) range.counts = &counts;
  auto fold = [&](Shard& shard) {
    return command.listing ? list_here(shard, command, context) : fold_here(shard, table, command, context);
  };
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
  for (; const ReadRange* const range = folder->range(); folder->end_range()) {
    CO_TRY(const auto read, co_await coordinator.read(table, *range, options.replication_factor, options.level,
                                                      folder->rows_hint(), context));
    const Status folded = co_await folder->fold(read->stream(), false, context);
    co_await read->close();
    CO_TRY_STATUS(folded);
  }
  co_return folder->take_page();
}

}  // namespace ringlet::series
