// One test of a filter on one whole value, without a RowInput. It is defined beside RowFilter in row_filter.cc.
#pragma once

#include "core/base/bytes.h"
#include "core/cql/plan/restrictions.h"

namespace ringlet::cql {

bool passes_test(const ColumnTest& test, BytesView value);

}  // namespace ringlet::cql
