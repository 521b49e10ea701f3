// Brings counters to the values that a file has for them: each is read, and the difference added. So a row that is sent twice counts
// once, and an import that was interrupted can go on. Increments by others between the two are kept.
//
// One row at a time: a counter's read has to see the write before it.
#pragma once

#include "cli/client/cql_client.h"
#include "cli/client/table_facts.h"
#include "cli/client/transfer_level.h"
#include "cli/transfer/import_values.h"

namespace ringlet::cli {

class CounterWriter {
 public:
  // `columns` are those of a file's rows, `parts` are parts_of() them.
  static Result<CounterWriter> prepare(CqlClient client, const TableName& table,
                                       const std::vector<TableColumn>& columns, std::span<const RecordPart> parts,
                                       TransferLevel& level);
  const std::vector<TypeRef>& types() const { return types_; }  // one for each column

  // One value for each column; a null counter is left as it is.
  Status write(const CqlValues& values, size_t part);

 private:
  struct Counter {
    size_t value = 0;          // where its value stands
    std::vector<size_t> keys;  // and where those of its row
    Bytes read, add;           // prepared statements
  };
  CounterWriter(CqlClient client, TransferLevel& level) : client_(std::move(client)), level_(&level) {}
  Status prepare_counter(const TableName& table, const std::vector<TableColumn>& columns, const RecordPart& part,
                         size_t value);
  Status bring_to(const Counter& counter, int64_t wanted, const CqlValues& values);
  CqlClient client_;
  TransferLevel* level_;
  std::vector<std::vector<Counter>> counters_;  // of each part
  std::vector<TypeRef> types_;
};

}  // namespace ringlet::cli
