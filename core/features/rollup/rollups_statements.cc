// The part of Rollups that runs its statements, with the node's own identity and behind the requests of clients.
#include <algorithm>

#include "core/env/task_group.h"
#include "core/features/rollup/rollups.h"
#include "core/node/node.h"
#include "core/query/processor.h"

namespace ringlet {
namespace {

constexpr Duration kStatementWithin = seconds(30);
constexpr int32_t kPageRows = 500;

std::vector<BoundValue> bound_values(const Cells& values) {
  std::vector<BoundValue> bound;
  for (const std::optional<Bytes>& value : values)
    bound.push_back(value ? BoundValue{BoundValue::Kind::bytes, *value} : BoundValue{});
  return bound;
}

}  // namespace

Task<Status> Rollups::write(const Write& one) {
  const auto& [text, values, erased] = one;
  QueryOptions options;
  options.values = bound_values(values);
  for (size_t i = 0; i < values.size(); ++i)
    if (!values[i] && std::ranges::find(erased, i) == erased.end()) options.values[i].kind = BoundValue::Kind::unset;
  CO_TRY_STATUS(co_await execute(*text, std::move(options), false));
  co_return Status{};
}

// Unlike a CQL batch, concurrent statements are not subject to the operator's limits on batches.
Task<Status> Rollups::write_together(std::span<const Write> writes) {
  Status first_failure;
  const auto send = [&](const Write& one) -> Task<void> {
    Status written = co_await write(one);
    if (first_failure) first_failure = std::move(written);
  };
  TaskGroup group;
  for (const Write& one : writes) group.spawn(send(one));
  co_await group.join();
  co_return first_failure;
}

Task<Result<Rollups::Page>> Rollups::query(const std::string& text, const Cells& values,
                                           const std::optional<Bytes>& page, bool of_log) {
  QueryOptions options;
  options.paging_state = page;
  options.values = bound_values(values);
  co_return co_await execute(text, std::move(options), of_log);
}

Task<Result<Rollups::Page>> Rollups::execute(const std::string& text, QueryOptions options, bool of_log) {
  if (task().is_stopping()) co_return fail(Errc::cancelled, "the node is shutting down");
  const Clock& clock = node_.env().clock;
  ClientState client;
  client.identity = {kNodeItself, "ringlet", {}};
  const RequestContext context{
      .clock = clock, .deadline = clock.now() + kStatementWithin, .priority = Priority::background};
  options.consistency = of_log || node_.is_alone() ? Consistency::one : Consistency::local_quorum;
  options.own_record = true;
  options.page_size = kPageRows;
  co_await Executor::current()->give_way();
  CO_TRY(QueryResult answer, co_await node_.processor(ShardId{0}).query(text, options, client, context));
  Page found;
  auto* rows = std::get_if<RowsResult>(&answer.body);
  if (rows == nullptr) co_return found;
  found.next = std::move(rows->paging_state);
  found.rows.assign(rows->row_count, Cells(rows->metadata->columns.size()));
  ByteReader cells(rows->cells);
  for (Cells& row : found.rows)
    for (std::optional<Bytes>& cell : row)
      if (const auto bytes = cells.big<int32_t>(); bytes >= 0) cell.emplace(cells.bytes(static_cast<size_t>(bytes)));
  co_return found;
}

}  // namespace ringlet
