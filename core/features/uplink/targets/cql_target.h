// CqlTarget: the base of the targets that speak CQL. It encodes rows as statements, which may arrive twice, late and in any order without
// changing the result. net/client/cql_uplink.h carries them over a network.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/features/uplink/target.h"
#include "core/formats/cassandra/statements.h"

namespace ringlet {

// A RowBatch as statements, each with its own timestamp.
struct UplinkBatch {
  std::vector<cassandra::Statement> statements;
  size_t bytes = 0;
  TableRef table;
  std::optional<Status> answer;
  Acceptance acceptance = {};
  // For the mark of its block (site_progress.h).
  bool is_history = false;
  TableRef source = nullptr;
  Timestamp sent_at{0}, oldest{INT64_MAX}, newest{INT64_MIN};
};

class CqlEncoder {
 public:
  Status append(const TargetRow& row, Seconds now, std::vector<cassandra::Statement>& out);

 private:
  std::optional<cassandra::Statements> statements_;  // for the table of the last row
};

class CqlTarget : public UplinkTarget {
 public:
  TargetTraits traits() const final { return {.stores_tags = true, .derives_tags = takes_blocks()}; }
  Task<Status> write(std::vector<RowBatch>& batches, Seconds now, Instant deadline) final;
  std::string describe(const TargetRow& row, Seconds now, std::string remark) const final;
  Task<Status> add_columns(TableRef table, std::vector<std::string> names) final;

  virtual Task<Status> send(std::vector<UplinkBatch>& batches, Instant deadline) = 0;  // as write() does
  // Runs a statement that changes the schema. After an error the connection may be closed.
  virtual Task<Status> alter(std::string statement);
  virtual bool takes_blocks() const { return false; }  // on the present connection
};

// The types of the statement's values; none if it does not fit the table.
std::vector<TypeRef> marker_types(const cassandra::Statement& statement, const TableRef& table);
// The statement with its values in their places.
std::string to_text(const cassandra::Statement& statement, const TableRef& table);

}  // namespace ringlet
