// One range of entries for the IPv6 addresses and one for the IPv4 addresses, joined where they overlap.
#include "core/cql/plan/address_order.h"

#include <algorithm>

#include "core/data/value.h"
#include "core/data/value_index.h"

namespace ringlet::cql {
namespace {

constexpr size_t kIpv4Bytes = 4, kIpv6Bytes = 16;
constexpr BytesView kIpv4Prefix{"\0\0\0\0\0\0\0\0\0\0\xff\xff", kIpv6Bytes - kIpv4Bytes};

ValueRange entries_between(const Column& column, BytesView first, BytesView last) {
  ValueBounds bounds;
  append_ordered(*column.type, first, false, bounds.lower);
  append_ordered(*column.type, last, false, bounds.upper);
  return values_between(column.id, IndexedPart::value, bounds);
}

}  // namespace

Bytes as_ipv6(BytesView address) { return Bytes(address.size() == kIpv4Bytes ? kIpv4Prefix : "").append(address); }

std::vector<ValueRange> address_ranges(const Column& column, std::span<const ColumnTest> tests) {
  Bytes first, last(kIpv6Bytes, '\xff');
  for (const ColumnTest& test : tests) {
    if (test.column != &column || !test.as_ipv6) continue;
    const bool is_lower = test.op == RelationOperator::greater || test.op == RelationOperator::greater_equal;
    (is_lower ? first : last) = as_ipv6(test.values[0]);
  }
  std::vector<ValueRange> ranges = {entries_between(column, first, last)};
  first = std::max(first, as_ipv6(Bytes(kIpv4Bytes, '\0')));
  last = std::min(last, as_ipv6(Bytes(kIpv4Bytes, '\xff')));
  if (first > last) return ranges;
  ranges.push_back(entries_between(column, first.substr(kIpv4Prefix.size()), last.substr(kIpv4Prefix.size())));
  std::ranges::sort(ranges, {}, &ValueRange::first);
  if (ranges[1].first <= ranges[0].last) {
    ranges[0].last = std::max(ranges[0].last, ranges[1].last);
    ranges.pop_back();
  }
  return ranges;
}

}  // namespace ringlet::cql
