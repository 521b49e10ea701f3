// Finds out which virtual table is read and has its rows made, from this node's data or from what every shard is asked
// for.
#include "core/query/system/system_tables.h"

#include <algorithm>
#include <set>

#include "core/catalog/ring.h"
#include "core/data/value_index.h"
#include "core/query/system/size_estimates.h"
#include "core/query/system/system_auth_rows.h"
#include "core/query/system/system_rows.h"
#include "core/query/system/system_schema_rows.h"
#include "core/query/system/system_views.h"

namespace ringlet {
namespace {

constexpr const char* kPartitioner = "org.apache.cassandra.dht.Murmur3Partitioner";

// Drivers connect to what rpc_address says and give up where it is null: a name that is no address becomes loopback.
Bytes address_bytes(const NodeInfo& node) { return inet_bytes(node.address).value_or(Bytes("\x7F\0\0\1", 4)); }

Bytes tokens_bytes(const std::vector<Token>& tokens) {
  std::set<std::string> sorted;
  for (const Token token : tokens) sorted.insert(std::to_string(token.raw));
  return text_list_bytes({sorted.begin(), sorted.end()});
}

void add_local(SystemRows& rows, const NodeInfo& node, const Schema& schema, const RingRef& ring) {
  const Bytes address = address_bytes(node);
  const auto at = ring ? ring->find(node.host_id) : std::nullopt;
  const RingNode* self = at ? &ring->node(*at) : nullptr;  // null: the node is alone
  const bool joining = self != nullptr && self->state == RingNode::State::joining;
  rows.add({{"key", "local"},
            {"bootstrapped", joining ? "IN_PROGRESS" : "COMPLETED"},
            {"broadcast_address", address},
            {"broadcast_port", int_bytes(node.peer_port)},
            {"cluster_name", node.cluster_name},
            {"cql_version", kCqlVersion},
            {"data_center", node.data_center},
            {"gossip_generation", int_bytes(static_cast<int32_t>(node.started.raw / 1000000))},
            {"host_id", uuid_bytes(node.host_id)},
            {"listen_address", address},
            {"listen_port", int_bytes(node.peer_port)},
            {"native_protocol_version", "5"},
            {"partitioner", kPartitioner},
            {"rack", node.rack},
            {"release_version", kReleaseVersion},
            {"rpc_address", address},
            {"rpc_port", int_bytes(node.cql_port)},
            {"schema_version", uuid_bytes(schema.version_uuid)},
            {"tokens", tokens_bytes(self != nullptr ? self->tokens : node.tokens)}});
}

// Of system.peers or peers_v2: the ring's other nodes, once they have joined. All see one schema, and the ring's log brings it to them.
void add_peers(SystemRows& rows, const NodeInfo& node, const Schema& schema, const RingRef& ring) {
  if (!ring) return;
  const bool with_ports = rows.table().find("peer_port") != nullptr;
  for (const RingNode& peer : ring->nodes()) {
    const auto address = inet_bytes(peer.address);
    if (peer.id == node.host_id || peer.state == RingNode::State::joining || peer.tokens.empty() || !address) continue;
    SystemRows::Values values = {{"peer", address},
                                 {"data_center", peer.data_center},
                                 {"host_id", uuid_bytes(peer.id)},
                                 {"preferred_ip", address},
                                 {"rack", peer.rack},
                                 {"release_version", kReleaseVersion},
                                 {"schema_version", uuid_bytes(schema.version_uuid)},
                                 {"tokens", tokens_bytes(peer.tokens)}};
    if (with_ports) {
      values.emplace_back("peer_port", int_bytes(peer.peer_port));
      values.emplace_back("preferred_port", int_bytes(peer.peer_port));
      values.emplace_back("native_address", address);
      values.emplace_back("native_port", int_bytes(peer.cql_port));
    } else {
      values.emplace_back("rpc_address", address);
    }
    rows.add(std::move(values));
  }
}

void add_client(SystemRows& rows, const ConnectedClient& client) {
  const auto address = inet_bytes(client.address);
  if (!address) return;
  const auto option = [&](const char* name) -> std::optional<Bytes> {
    const auto found = client.options.find(name);
    return found == client.options.end() ? std::nullopt : std::optional(found->second);
  };
  rows.add({{"address", *address},
            {"port", int_bytes(client.port)},
            {"client_options", text_map_bytes(client.options)},
            {"connection_stage", client.stage},
            {"driver_name", option("DRIVER_NAME")},
            {"driver_version", option("DRIVER_VERSION")},
            {"hostname", client.address},
            {"keyspace_name", client.keyspace.empty() ? std::nullopt : std::optional(client.keyspace)},
            {"protocol_version", int_bytes(client.protocol_version)},
            {"request_count", bigint_bytes(static_cast<int64_t>(client.requests))},
            {"ssl_cipher_suite", client.tls_cipher.empty() ? std::nullopt : std::optional(client.tls_cipher)},
            {"ssl_enabled", boolean_bytes(!client.tls_version.empty())},
            {"ssl_protocol", client.tls_version.empty() ? std::nullopt : std::optional(client.tls_version)},
            {"username", client.user}});
}

void add_properties(SystemRows& rows, const NodeInfo& node) {
  rows.add({{"name", "ringlet.version"}, {"value", node.version}});
  rows.add({{"name", "ringlet.name"}, {"value", node.name}});
}

Bytes bigint_of(uint64_t count) { return bigint_bytes(static_cast<int64_t>(count)); }

void add_task(SystemRows& rows, const Table& table, const StorageTask& task) {
  rows.add({{"keyspace_name", table.keyspace},
            {"table_name", table.name},
            {"task_id", uuid_bytes(task.id)},
            {"completion_ratio", double_bytes(task.done())},
            {"kind", task.kind},
            {"progress", bigint_of(task.bytes_done)},
            {"sstables", int_bytes(static_cast<int32_t>(task.sstables))},
            {"target_directory", "sstables/" + to_string(table.id)},
            {"total", bigint_of(task.bytes_total)},
            {"unit", "bytes"}});
}

// Queries are answered while an index is made, too: then from the table.
void add_sai_index(SystemRows& rows, const Table& table, const TableIndex& index, bool is_built) {
  if (index.kind != IndexKind::sai) return;
  const TypeKind type = table.find(index.column)->type->kind;
  rows.add({{"keyspace_name", table.keyspace},
            {"index_name", index.name},
            {"analyzer", index.options.contains("case_sensitive") ? "NonTokenizingAnalyzer" : "NoOpAnalyzer"},
            {"column_name", index.column},
            {"is_building", boolean_bytes(!is_built)},
            {"is_queryable", boolean_bytes(true)},
            {"is_string", boolean_bytes(type == TypeKind::text || type == TypeKind::ascii)},
            {"table_name", table.name}});
}

// Of system."IndexInfo", whose table_name is the keyspace's.
void add_index_info(SystemRows& rows, const Table& table, const TableIndex& index, bool is_built) {
  if (is_built) rows.add({{"table_name", table.keyspace}, {"index_name", index.name}});
}

void add_finished_task(SystemRows& rows, const Table& table, const FinishedTask& task) {
  rows.add({{"id", uuid_bytes(task.id)},
            {"keyspace_name", table.keyspace},
            {"columnfamily_name", table.name},
            {"compacted_at", timestamp_bytes(task.ended)},
            {"bytes_in", bigint_of(task.bytes_in)},
            {"bytes_out", bigint_of(task.bytes_out)},
            {"compaction_properties", text_map_bytes({{"compaction_type", task.kind}})}});
}

class SystemSource final : public ReadSource {
 public:
  SystemSource(const Table& table, SchemaRef schema, const SystemState& state)
      : table_(table), schema_(std::move(schema)), state_(state) {}

  Task<Result<std::unique_ptr<CoordinatedRead>>> read(const ReadRange& range, uint32_t,
                                                      const RequestContext& context) override {
    SystemRows rows(table_, range);
    if (is("system", "size_estimates") || is("system", "table_estimates"))
      CO_TRY_STATUS(co_await add_size_estimates(rows, *schema_, state_, context));
    else if (!add_schema_rows(rows, *schema_) && !add_access_rows(rows, *schema_))
      CO_TRY_STATUS(co_await add_node_rows(rows));
    co_return rows.take();
  }

 private:
  bool is(const char* keyspace, const char* name) const { return table_.keyspace == keyspace && table_.name == name; }

  Task<Status> add_node_rows(SystemRows& rows) {
    if (is("system", "local"))
      add_local(rows, state_.node, *schema_, co_await state_.catalog.ring());
    else if (is("system", "peers") || is("system", "peers_v2"))
      add_peers(rows, state_.node, *schema_, co_await state_.catalog.ring());
    else if (is("system_views", "settings"))
      add_settings(rows, *schema_, state_.node);
    else if (is("system_views", "system_properties"))
      add_properties(rows, state_.node);
    else if (is("system_views", "clients"))
      co_return co_await add_clients(rows);
    else if (is("system_views", "sstable_tasks"))
      co_return co_await add_tasks(rows);
    else if (is("system_views", "sai_column_indexes"))
      co_return co_await add_indexes(rows, add_sai_index);
    else if (is("system", "IndexInfo"))
      co_return co_await add_indexes(rows, add_index_info);
    else if (is("system", "compaction_history"))
      co_return co_await add_finished_tasks(rows);
    else if (is("system_views", "system_logs"))
      add_log_lines(rows, state_.log);
    else if (is("system_views", "gossip_info"))
      add_gossip_info(rows, *schema_, state_);
    else if (is("system", "prepared_statements"))
      co_return co_await add_prepared_statements(rows, state_);
    else if (is("system_views", "queries"))
      co_return co_await add_running_statements(rows, state_);
    else if (is("system_views", "read_gaps"))
      co_return co_await add_read_gaps(rows, state_);
    else if (is("system_views", "snapshots"))
      co_return co_await add_snapshots(rows, state_);
    else if (is("system_views", "uplinks"))
      co_return co_await add_uplinks(rows, state_);
    else if (is_counted(table_))
      co_return co_await add_counts(rows);
    co_return Status{};
  }

  Task<Status> add_counts(SystemRows& rows) {
    NodeCounts counts;
    CO_TRY_STATUS(co_await gather_counts(state_, counts));
    add_counted_rows(rows, *schema_, state_, counts);
    co_return Status{};
  }

  Task<Status> add_tasks(SystemRows& rows) {
    std::vector<StorageTask> all;
    auto ask = [&](Shard& shard) -> Task<Status> {
      std::ranges::move(shard.engine.tasks(), std::back_inserter(all));
      co_return Status{};
    };
    CO_TRY_STATUS(co_await state_.shards.run_on_all(ask));
    for (const StorageTask& task : all)
      if (const TableRef table = schema_->table(task.table)) add_task(rows, *table, task);
    co_return Status{};
  }

  Task<Status> add_indexes(SystemRows& rows, void (*add)(SystemRows&, const Table&, const TableIndex&, bool is_built)) {
    for (const auto& [name, keyspace] : schema_->keyspaces)
      for (const auto& [table_name, table] : keyspace->tables)
        for (const TableIndex& index : table->indexes) {
          CO_TRY(const bool built, co_await is_built(*table, index));
          add(rows, *table, index, built);
        }
    co_return Status{};
  }

  Task<Result<bool>> is_built(Table table, const TableIndex& index) {
    table.indexes = {index};
    const auto alone = ValueIndex::of(table);
    if (!alone) co_return true;  // an index without entries
    bool built = true;
    auto ask = [&](Shard& shard) -> Task<Status> {
      built = built && shard.engine.is_built(table.id, *alone);
      co_return Status{};
    };
    CO_TRY_STATUS(co_await state_.shards.run_on_all(ask));
    co_return built;
  }

  Task<Status> add_finished_tasks(SystemRows& rows) {
    std::vector<FinishedTask> all;
    auto ask = [&](Shard& shard) -> Task<Status> {
      std::ranges::copy(shard.engine.finished_tasks(), std::back_inserter(all));
      co_return Status{};
    };
    CO_TRY_STATUS(co_await state_.shards.run_on_all(ask));
    for (const FinishedTask& task : all)
      if (const TableRef table = schema_->table(task.table)) add_finished_task(rows, *table, task);
    co_return Status{};
  }

  Task<Status> add_clients(SystemRows& rows) {
    if (!state_.clients) co_return Status{};
    std::vector<ConnectedClient> all;
    auto ask = [&](Shard& shard) -> Task<Status> {
      std::ranges::move(state_.clients(shard.id), std::back_inserter(all));
      co_return Status{};
    };
    CO_TRY_STATUS(co_await state_.shards.run_on_all(ask));
    for (const ConnectedClient& client : all) add_client(rows, client);
    co_return Status{};
  }

  const Table& table_;
  const SchemaRef schema_;
  const SystemState& state_;
};

}  // namespace

std::unique_ptr<ReadSource> system_table_source(const Table& table, const SchemaRef& schema, const SystemState& state) {
  return std::make_unique<SystemSource>(table, schema, state);
}

}  // namespace ringlet
