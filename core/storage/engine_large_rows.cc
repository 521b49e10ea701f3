// The engine's bound on the size of a row (row_growth.h). Writes are blind, and stay so for a table until the largest rows of its memtables
// and files together could come near the bound. From then on one write is measured for each sixteenth of the bound that is written, so
// that reading costs a bounded multiple of writing; and every write to a partition that has lately refused one.
#include <algorithm>

#include "core/data/keys.h"
#include "core/storage/engine.h"
#include "core/storage/row_growth.h"
#include "core/storage/shard_store.h"

namespace ringlet {
namespace {

constexpr size_t kMeasurementsPerBound = 16, kFullPartitionsKept = 64;

ReadRange rows_that_may_grow(const Mutation& mutation, const Table& table) {
  ReadRange range;
  append_partition_prefix(mutation.token, mutation.partition_key, range.first_prefix);
  range.one_partition = true;
  range.static_row = !mutation.static_row.empty() && may_add_to_row(mutation.static_row, table.statics);
  range.slices.clear();
  for (const RowWrite& write : mutation.rows)
    if (may_add_to_row(write.row, table.regulars))
      range.slices.push_back({write.position, write.position + kPositionEnd});
  return range;
}

Status check_stored(const Fragment& stored, const Mutation& mutation, const Table& table, size_t bytes_max) {
  if (stored.kind == Fragment::Kind::static_row && !mutation.static_row.empty())
    return check_row_growth(table, mutation, std::nullopt, stored.row, mutation.static_row, bytes_max);
  if (stored.kind != Fragment::Kind::row) return {};
  const auto write = std::ranges::lower_bound(mutation.rows, stored.position, {},
                                              [](const RowWrite& each) { return BytesView(each.position); });
  MUST(write != mutation.rows.end() && write->position == stored.position);
  return check_row_growth(table, mutation, stored.position, stored.row, write->row, bytes_max);
}

Task<Status> check_all_stored(FragmentStream& stream, const Mutation& mutation, const Table& table, size_t bytes_max,
                              const RequestContext& context) {
  for (Fragment stored;;) {
    CO_TRY(const Step step, stream.next(stored));
    if (step == Step::end) co_return Status{};
    if (step == Step::blocked)
      CO_TRY_STATUS(co_await stream.load(context));
    else
      CO_TRY_STATUS(check_stored(stored, mutation, table, bytes_max));
  }
}

}  // namespace

Task<Status> Engine::check_growth(const Mutation& mutation, const RequestContext& context) {
  shard_->must_be_home();
  const StoreRef store = shard_->find(mutation.table);
  if (!store || store->row_bytes_at_most() + mutation.bytes() <= shard_->options.row_bytes_max) co_return Status{};
  const TableRef table = store->table;
  ReadRange range = rows_that_may_grow(mutation, *table);
  range.despite_gaps = true;
  if (!range.static_row && range.slices.empty()) co_return Status{};
  const auto was_full = [&] { return std::ranges::count(store->full_partitions, mutation.token) != 0; };
  if (!was_full()) {
    store->unmeasured_bytes += mutation.bytes();
    if (store->unmeasured_bytes < shard_->options.row_bytes_max / kMeasurementsPerBound) co_return Status{};
    store->unmeasured_bytes = 0;
  }
  CO_TRY(const auto read, co_await read_in_turn(table->id, range, context));
  Status fine = co_await check_all_stored(read->stream(), mutation, *table, shard_->options.row_bytes_max, context);
  // A file that cannot be read keeps no write out.
  if (!fine && (fine.error().code == Errc::corrupt || fine.error().code == Errc::io)) co_return Status{};
  if (!fine && fine.error().code == Errc::invalid && !was_full()) {
    if (store->full_partitions.size() == kFullPartitionsKept)
      store->full_partitions.erase(store->full_partitions.begin());
    store->full_partitions.push_back(mutation.token);
  }
  co_return fine;
}

}  // namespace ringlet
