// The part of Ingest that reads stored rows before it writes, where those decide what is written (overwrites.h, future_data.h).
#include <algorithm>

#include "core/features/ingest/service/ingest.h"
#include "core/node/node.h"
#include "core/replication/blocks/block_split.h"
#include "core/replication/coordinator.h"

namespace ringlet::ingest {
namespace {

ReadCommand rows_of(const Mutation& mutation) {
  ReadCommand command{.table = mutation.table, .token = mutation.token, .range = {}, .bytes_max = kReadBytesMax};
  append_partition_prefix(mutation.token, mutation.partition_key, command.range.first_prefix);
  command.range.one_partition = true;
  command.range.static_row = !mutation.static_row.empty();
  command.range.slices.clear();
  for (const RowWrite& row : mutation.rows) command.range.slices.push_back({row.position, row.position + kPositionEnd});
  return command;
}

// New points usually lie beyond the stored ones, so one small slice around them all is read first.
ReadCommand rows_around(const TableId& table, Token token, BytesView key, const Bytes& first, const Bytes& last) {
  constexpr size_t kAroundBytesMax = 16u << 10;
  ReadCommand around{.table = table, .token = token, .range = {}, .bytes_max = kAroundBytesMax};
  append_partition_prefix(token, key, around.range.first_prefix);
  around.range.one_partition = true;
  around.range.static_row = false;
  around.range.slices.front() = {first, last + kPositionEnd};
  return around;
}

}  // namespace

// Until `all_until` it tries to read all replicas. The write does not depend on those beyond its level.
Task<Result<std::optional<Outranked>>> Ingest::find_outranked(Mutation& mutation, Consistency level, Instant all_until,
                                                              const RequestContext& context) {
  const ReadCommand command = rows_of(mutation);
  const RequestContext briefly{.clock = context.clock, .deadline = all_until, .cancelled = &stopping_};
  const bool asks_all = context.clock.now() < all_until;
  Result<FragmentPage> stored;
  if (asks_all) stored = co_await read(command, Consistency::all, briefly);
  if (!asks_all || !stored) stored = co_await read(command, level, context);
  if (!stored) co_return fail(std::move(stored).error());
  std::optional<Outranked> outranked = take_outranked(mutation, *stored);
  if (!outranked) co_return outranked;
  auto propose = [token = mutation.token](Shard& shard) -> Task<Result<Timestamp>> {
    co_return shard.timestamps.next_for(token, std::nullopt);
  };
  Shards& shards = node_.shards();
  CO_TRY(const Timestamp proposed, co_await shards.run_on(shards.owner_of(mutation.token), propose));
  CO_TRY_STATUS(outranked->restamp(proposed));
  co_return outranked;
}

// Starts the corrections of an import, which are written beside the mutation.
Task<Status> Ingest::meet_stored_rows(Batch& batch, Mutation& mutation, const Writer& writer, Seconds now,
                                      const StartWrite& start, const RequestContext& context) {
  const ReadCommand around = rows_around(mutation.table, mutation.token, mutation.partition_key,
                                         mutation.rows.front().position, mutation.rows.back().position);
  Result<FragmentPage> stored = co_await read(around, writer.level, context);
  if (!stored && stored.error().code == Errc::invalid) stored = co_await read(rows_of(mutation), writer.level, context);
  if (!stored && stored.error().code != Errc::invalid) co_return fail(std::move(stored).error());
  if (stored) delete_replaced(mutation, batch.mutations().replaced_cells(), *stored, now);
  if (!writer.history) co_return Status{};  // rows that are too large to compare are still written
  const auto correct = [&](const Mutation& rows, const FragmentPage& page) {
    if (Mutation raised = correct_stored_rows(rows, page, *writer.history, batch.conflicts()); !raised.empty())
      start(raised);
  };
  if (stored) correct(mutation, *stored);
  // An import compares such rows one by one.
  Mutation one = stored ? Mutation{} : mutation;
  for (size_t i = 0; !stored && i < mutation.rows.size(); ++i) {
    one.rows = {mutation.rows[i]};
    const Result<FragmentPage> row = co_await read(rows_of(one), writer.level, context);
    if (!row && row.error().code != Errc::invalid) co_return fail(row.error());
    if (row) correct(one, *row);
  }
  co_return Status{};
}

// Only a series that meets stored data as new as one of its rows is compared row by row.
Task<Status> Ingest::meet_stored_series(Batch& batch, const ReadingBlock& block, const Writer& writer,
                                        const StartWrite& start, const RequestContext& context) {
  for (uint32_t index = 0; index < block.series.size(); ++index) {
    const ReadingBlock::Series& series = block.series[index];
    Bytes first, last;
    block.append_position(series, series.first_row, first);
    block.append_position(series, series.end_row() - 1, last);
    const ReadCommand around = rows_around(block.table, series.token, block.key(series), first, last);
    const Result<FragmentPage> stored = co_await read(around, writer.level, context);
    if (!stored && stored.error().code != Errc::invalid) co_return fail(stored.error());
    if (stored && newest_in(*stored) < std::ranges::min(std::span(block.row_at).subspan(series.first_row, series.rows)))
      continue;
    const ReadingBlock one = select_series(block, {&index, 1});
    Mutation mutation;
    for (BlockMutations parts(one); parts.next(mutation);)
      CO_TRY_STATUS(co_await meet_stored_rows(batch, mutation, writer, Seconds{0}, start, context));
  }
  co_return Status{};
}

}  // namespace ringlet::ingest
