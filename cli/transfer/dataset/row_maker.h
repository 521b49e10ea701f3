// RowMaker: what an INSERT of these values would leave in a table that held nothing, as keys and rows in the engine's order. The
// statement is planned as in a node, so that types, keys and collections follow one set of rules.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "cli/transfer/dataset/table_file.h"
#include "cli/transfer/import_values.h"
#include "core/cql/plan/modify_plan.h"

namespace ringlet::cli {

class RowMaker {
 public:
  using Take = std::function<Status(BytesView key, BytesView row)>;  // key: core/data/keys.h

  // Of rows with these columns, in this order. All cells get the one timestamp. `file` and `columns` outlive the maker.
  static Result<RowMaker> of_columns(const TableFile& file, std::span<const TableColumn> columns, Timestamp written);

  // A null leaves nothing, like a column that is not there.
  Status make(const CqlValues& values, const Take& take);

 private:
  RowMaker(const TableFile& file, Timestamp written) : file_(file) { defaults_.stamp.at = written; }
  Result<cql::ModifyPlan> plan(const std::string& statement) const;
  Status run(const cql::ModifyPlan& plan, const Take& take);
  Status give(const Mutation& mutation, const Take& take);

  const TableFile& file_;
  cql::WriteDefaults defaults_;
  std::span<const TableColumn> columns_;
  std::vector<RecordPart> parts_;
  std::vector<cql::ModifyPlan> plans_;  // one for each part
  std::vector<BoundValue> values_;
  cql::PlainWrite plain_;
  Bytes key_, stored_;
};

}  // namespace ringlet::cli
