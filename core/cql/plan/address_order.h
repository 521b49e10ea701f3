// The order of inet values in a range query that an SAI index serves. As in Cassandra, an IPv4 address sorts there as the IPv6 address
// ::ffff:a.b.c.d; everywhere else, stored index entries included, addresses sort as their 4 or 16 bytes.
#pragma once

#include <span>

#include "core/cql/plan/restrictions.h"

namespace ringlet::cql {

Bytes as_ipv6(BytesView address);  // the empty value stays empty

// Index entries that include every address within the column's tests that have `as_ipv6`. The filter removes the rest.
std::vector<ValueRange> address_ranges(const Column& column, std::span<const ColumnTest> tests);

}  // namespace ringlet::cql
