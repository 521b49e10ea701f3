// The statements pass the query processor like those of a client.
#include "core/node/own_tables.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/catalog/catalog_retry.h"
#include "core/node/node.h"
#include "core/replication/rules/placement.h"
#include "core/replication/rules/replication_change.h"

namespace ringlet {

Task<Result<std::vector<Bytes>>> run_as_node(Node& node, std::string statement, std::vector<Bytes> values,
                                             Consistency level) {
  ClientState client;
  client.identity = {kNodeItself, "ringlet", {}};
  const RequestContext context{.clock = node.env().clock, .deadline = node.env().clock.now() + seconds(5)};
  QueryOptions options;
  options.consistency = level;
  options.own_record = true;
  for (const Bytes& value : values) options.values.push_back({BoundValue::Kind::bytes, value});
  CO_TRY(const QueryResult result, co_await node.processor(ShardId{0}).query(statement, options, client, context));
  std::vector<Bytes> cells;
  if (const auto* rows = std::get_if<RowsResult>(&result.body))
    for (ByteReader in(rows->cells); !in.done();)
      cells.emplace_back(in.bytes(static_cast<size_t>(std::max(in.big<int32_t>(), 0))));
  co_return cells;
}

Task<Result<std::vector<Bytes>>> run_as_node_on_any(Node& node, std::string statement, std::vector<Bytes> values) {
  auto cells = co_await run_as_node(node, statement, values);
  if (cells || cells.error().code != Errc::unavailable) co_return cells;
  co_return co_await run_as_node(node, std::move(statement), std::move(values), Consistency::one);
}

OwnRow record_row(std::string table, uint32_t ttl_s) { return {std::move(table), {"name"}, {"record"}, ttl_s}; }

Task<Status> replace_own_row(Node& node, OwnRow row, std::vector<Bytes> values, Consistency level) {
  MUST(!row.key.empty() && !row.others.empty() && values.size() == row.key.size() + row.others.size());
  std::string where, names, markers;
  for (const std::string& name : row.key) where += (where.empty() ? " WHERE " : " AND ") + name + " = ?";
  for (const auto* const columns : {&row.key, &row.others})
    for (const std::string& name : *columns) {
      names += (names.empty() ? "" : ", ") + name;
      markers += markers.empty() ? "?" : ", ?";
    }
  std::vector<Bytes> key(values.begin(), values.begin() + std::ssize(row.key));
  // A row that cannot be read, such as a corrupt one, is still replaced.
  const auto written = co_await run_as_node(
      node, "SELECT WRITETIME(" + row.others.back() + ") FROM " + row.table + where, std::move(key), level);
  const int64_t former = written && !written->empty() ? ByteReader(written->front()).big<int64_t>() : 0;
  std::string usings = row.ttl_s > 0 ? " USING TTL " + std::to_string(row.ttl_s) : "";
  if (former >= node.env().clock.wall().raw && former < INT64_MAX) {
    usings += usings.empty() ? " USING TIMESTAMP ?" : " AND TIMESTAMP ?";
    ByteWriter(values.emplace_back()).big(former + 1);
  }
  CO_TRY_STATUS(co_await run_as_node(node,
                                     "INSERT INTO " + row.table + " (" + names + ") VALUES (" + markers + ")" + usings,
                                     std::move(values), level));
  co_return Status{};
}

Task<Status> replace_own_row_on_any(Node& node, OwnRow row, std::vector<Bytes> values) {
  Status done = co_await replace_own_row(node, row, values);
  if (done || done.error().code != Errc::unavailable) co_return done;
  co_return co_await replace_own_row(node, std::move(row), std::move(values), Consistency::one);
}

Task<Status> ensure_own_keyspace(Node& node, std::string keyspace) {
  const RingRef ring = co_await node.catalog().ring();
  const auto nodes = ring ? std::ranges::count(ring->nodes(), RingNode::State::normal, &RingNode::state) : 1;
  const uint32_t factor = std::clamp(static_cast<uint32_t>(nodes), 1u, 3u);
  CommandPlan plan = [&](const Schema& schema) -> Result<CatalogCommand> {
    CatalogCommand command{schema.version, {}};
    const KeyspaceRef existing = schema.keyspace(keyspace);
    if (node.catalog().format() >= kReplicationNotesFormat) {
      const ReplicationMap following = following_replication(factor);
      if (!existing)
        command.changes.emplace_back(PutKeyspace{keyspace, following});
      else if (!existing->replication.contains(kFollowsNote) &&
               !ReplicationFactors::of(existing->replication).by_data_center)
        command.changes.emplace_back(
            with_replication(*existing, staged_replication(*existing, following, data_nodes_of(ring.get()))));
      return command;
    }
    if (existing) {
      const ReplicationFactors factors = ReplicationFactors::of(existing->replication);
      const bool is_changing = ring && std::ranges::any_of(ring->nodes(), &RingNode::is_moving);
      if (is_changing || factors.by_data_center || factors.total == factor) return command;
    }
    command.changes.emplace_back(PutKeyspace{
        keyspace,
        {{"class", "org.apache.cassandra.locator.SimpleStrategy"}, {"replication_factor", std::to_string(factor)}}});
    return command;
  };
  co_return co_await propose_with_retry(node.catalog(), std::move(plan));
}

}  // namespace ringlet
