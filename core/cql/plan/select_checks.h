// Inside of select_plan.h: what SELECT demands of its clauses together.
#pragma once

#include "core/cql/plan/restrictions.h"
#include "core/cql/plan/selection.h"

namespace ringlet::cql {

Status check_distinct(const Select& select, const Selection& selection, const Restrictions& restrictions,
                      const Table& table);
Status check_group_by(const Select& select, const Restrictions& restrictions, const Table& table);

struct RowOrder {         // ORDER BY
  size_t columns = 0;     // clustering columns up to the last one that is named; 0: no ORDER BY
  bool reversed = false;  // rows inside a partition are wanted backwards
};
Result<RowOrder> order_of(const Select& select, const Restrictions& restrictions, const Table& table);

}  // namespace ringlet::cql
