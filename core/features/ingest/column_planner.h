// ColumnPlanner: the columns that the point which is being added to a batch needs, and whether its writer may ask for them. Pure.
//
// Always holds: a point that will be rejected asks for no column.
#pragma once

#include <vector>

#include "core/features/ingest/batch_input.h"
#include "core/features/ingest/batch_rows.h"

namespace ringlet::ingest {

class ColumnPlanner : BatchParts {
 public:
  ColumnPlanner(BatchRows& store, const BatchContext& context) : store_(store), context_(context) {}

  void begin_point() {
    missing.clear();
    wanted.clear();
  }
  Status plan_missing(const TableUse& use, NeededColumn needed, const Value& value);
  // Appends to `planned`, which is `missing` or `wanted`. The error's text continues that of a type conflict.
  Status plan_sibling(TableUse& use, const Destination& to, const Field& field, TypeKind type,
                      std::vector<NeededColumn>& planned) const;
  Status record_needs(TableUse& use);  // adds `missing` to the table's needs

  std::vector<NeededColumn> missing;
  std::vector<NeededColumn> wanted;  // siblings without which the point is still stored

 private:
  Status check_planned(const TableUse& use, const NeededColumn& needed, const Value& value) const;

  BatchRows& store_;
  const BatchContext& context_;
};

}  // namespace ringlet::ingest
