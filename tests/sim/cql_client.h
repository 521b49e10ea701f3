// CqlClient: CQL for a simulated node, from any of its shards, at the level and with the patience that the driver was told.
#pragma once

#include "tests/sim/node_driver.h"

namespace ringlet::sim {

// k.NAME (k int PRIMARY KEY, v TYPE), for machines that share no catalog.
inline Table table_of(uint8_t number, const std::string& name, TypeRef type) {
  Table table;
  table.id = Uuid{{0x78, number}};
  table.keyspace = "k";
  table.name = name;
  table.partition_key = {Column{ColumnId{1}, "k", native_type(TypeKind::int_), ColumnKind::partition_key, 0}};
  table.regulars = {Column{ColumnId{2}, "v", std::move(type), ColumnKind::regular, 0}};
  table.next_column_id = ColumnId{3};
  return table;
}

// The cells of an answer, row after row, as integers that are not negative; null is 0, true is 1.
inline std::vector<int64_t> numbers_in(const QueryResult& answer) {
  std::vector<int64_t> numbers;
  const auto* rows = std::get_if<RowsResult>(&answer.body);
  for (ByteReader cells(rows ? BytesView(rows->cells) : BytesView()); !cells.done();) {
    int64_t& number = numbers.emplace_back(0);
    for (auto bytes = cells.big<int32_t>(); bytes > 0; --bytes) number = number << 8 | cells.u8();
  }
  return numbers;
}

class CqlClient {
 public:
  CqlClient(SimWorld& world, NodeDriver& driver) : world_(world), driver_(driver) {}

  Task<Result<QueryResult>> run(std::string text, size_t shard = 0, std::optional<Consistency> level = {},
                                Consistency serial = Consistency::serial) {
    Executor& caller = *Executor::current();
    const RequestContext context = driver_.context();
    QueryOptions options;
    options.consistency = level.value_or(driver_.wishes().level);
    options.serial_consistency = serial;
    co_await world_.shards[shard]->hop();
    ClientState client;
    auto result =
        co_await driver_.node().processor(ShardId{static_cast<uint16_t>(shard)}).query(text, options, client, context);
    co_await caller.hop();
    co_return result;
  }
  Task<void> must(std::string text, size_t shard = 0) {
    const auto result = co_await run(std::move(text), shard);
    require_ok(result ? Status{} : fail(result.error()));
  }
  // The bytes of the first cell of the only row.
  Task<Bytes> cell(std::string text, size_t shard = 0) {
    const auto result = co_await run(std::move(text), shard);
    require_ok(result ? Status{} : fail(result.error()));
    const auto& rows = std::get<RowsResult>(result->body);
    MUST(rows.row_count == 1);
    ByteReader cells(rows.cells);
    const auto length = cells.big<uint32_t>();
    co_return Bytes(cells.bytes(length));
  }
  Task<void> make(std::vector<std::string> tables) {
    co_await must("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}");
    for (std::string& table : tables) co_await must(std::move(table));
  }

 private:
  SimWorld& world_;
  NodeDriver& driver_;
};

}  // namespace ringlet::sim
