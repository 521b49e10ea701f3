// ALLOW FILTERING's tests of one row.
#include <algorithm>

#include "core/cql/expr/cells_within.h"
#include "core/cql/expr/multi_cell.h"
#include "core/cql/plan/restrictions.h"
#include "core/cql/plan/value_test.h"
#include "core/data/value.h"

namespace ringlet::cql {
namespace {

using Op = RelationOperator;

bool holds(Op op, std::strong_ordering order) {
  switch (op) {
    case Op::equal:
    case Op::in:
      return order == 0;
    case Op::less:
      return order < 0;
    case Op::less_equal:
      return order <= 0;
    case Op::greater:
      return order > 0;
    case Op::greater_equal:
      return order >= 0;
    default:
      return false;
  }
}

// SQL's LIKE: % any run, _ one character of UTF-8, \ takes the next as it is. Linear but for the last %.
bool like(BytesView text, BytesView pattern) {
  size_t t = 0, p = 0, star = pattern.npos, resume = 0;
  const auto next_character = [&text](size_t at) {
    do ++at;
    while (at < text.size() && (text[at] & 0xC0) == 0x80);
    return at;
  };
  while (t < text.size()) {
    const bool escaped = p + 1 < pattern.size() && pattern[p] == '\\';
    if (p < pattern.size() && pattern[p] == '%') {
      star = ++p;
      resume = t;
    } else if (p < pattern.size() && !escaped && pattern[p] == '_') {
      t = next_character(t);
      ++p;
    } else if (p < pattern.size() && pattern[p + escaped] == text[t]) {
      p += escaped + 1u;
      ++t;
    } else if (star != pattern.npos) {
      p = star;
      t = resume = next_character(resume);
    } else {
      return false;
    }
  }
  while (p < pattern.size() && pattern[p] == '%') ++p;
  return p == pattern.size();
}

// a.b.c.d is ::ffff:a.b.c.d.
Bytes as_ipv6(BytesView address) {
  constexpr BytesView kPrefix{"\0\0\0\0\0\0\0\0\0\0\xff\xff", 12};
  return Bytes(address.size() == 4 ? kPrefix : "").append(address);
}

bool looks_inside(const ColumnTest& test) {
  return test.map_entry || test.op == Op::contains || test.op == Op::contains_key;
}

bool looks_up_key(const ColumnTest& test) {
  if (test.text) return false;
  if (test.column->type->kind == TypeKind::set) return test.op == Op::contains;
  return test.column->type->kind == TypeKind::map && (test.map_entry || test.op == Op::contains_key);
}

bool contains(const ColumnTest& test, Parts parts) {
  const Type& type = *test.column->type;
  if (test.text) {
    const bool is_map = type.kind == TypeKind::map;
    for (size_t at = is_map && test.op == Op::contains ? 1 : 0; at < parts.size(); at += is_map ? 2 : 1)
      if (parts[at] && has_term(*test.text, *parts[at], test.values[0], false)) return true;
    return false;
  }
  if (test.op == Op::contains && !test.map_entry) return contains_value(type, parts, test.values[0]);
  const auto entry = element_at(type, parts, test.values[0]);
  if (!entry || !test.map_entry) return entry.has_value();
  const auto value = parts[2 * *entry + 1];
  return value && compare_values(*type.parameters[1], *value, test.values[1]) == 0;
}

bool matches_value(const ColumnTest& test, BytesView value) {
  const Type& type = *test.column->type;
  if (looks_inside(test)) {  // of a key's column
    const auto parts = split_elements(type, value);
    return parts && contains(test, *parts);
  }
  if (test.all_bits)
    return std::ranges::any_of(test.values, [value](const Bytes& wanted) { return has_all_bits(value, wanted); });
  if (test.text)
    return std::ranges::any_of(
        test.values, [&](const Bytes& wanted) { return has_term(*test.text, value, wanted, test.op == Op::like); });
  // Cassandra's index compares addresses as IPv6, and its coordinator then filters the result by the order of the type.
  if (test.as_ipv6 && !holds(test.op, as_ipv6(value) <=> as_ipv6(test.values[0]))) return false;
  if (test.op == Op::like) return like(value, test.values[0]);
  return std::ranges::any_of(test.values,
                             [&](const Bytes& wanted) { return holds(test.op, compare_values(type, value, wanted)); });
}

bool matches_test(const ColumnTest& test, const RowInput& row) {
  if (test.from != ColumnTest::From::cell) {
    const auto components = test.from == ColumnTest::From::clustering ? row.clustering() : row.partition_key();
    return test.at < components.size() && matches_value(test, components[test.at]);
  }
  if (const Type& type = *test.column->type; type.is_multi_cell() && looks_up_key(test)) {
    const CellRun& cells = row.column(test.at).elements;
    const auto [first, end] = cells_within(type, cells, test.values[0], test.values[0]);
    return first != end &&
           (!test.map_entry || compare_values(*type.parameters[1], cells[first].value, test.values[1]) == 0);
  }
  if (looks_inside(test)) {
    const auto parts = row.parts(test.at);
    return parts && contains(test, *parts);
  }
  const auto value = row.whole_value(test.at);
  return value && matches_value(test, *value);
}

bool matches_tuple(const Table& table, const TupleTest& test, const RowInput& row) {
  return std::ranges::any_of(test.tuples, [&](const std::vector<Bytes>& tuple) {
    for (size_t i = 0; i < tuple.size(); ++i) {
      if (test.first + i >= row.clustering().size()) return false;
      const auto order =
          compare_values(*table.clustering[test.first + i].type, row.clustering()[test.first + i], tuple[i]);
      if (order != 0) return holds(test.op, order);
    }
    return holds(test.op, std::strong_ordering::equal);
  });
}

}  // namespace

bool passes_test(const ColumnTest& test, BytesView value) { return matches_value(test, value); }

bool RowFilter::matches_tags(const RowInput& row) const {
  return std::ranges::all_of(tests,
                             [&](const ColumnTest& test) { return !is_tag(*test.column) || matches_test(test, row); });
}

bool RowFilter::tests_only_tags() const {
  return tuples.empty() && std::ranges::all_of(tests, [](const ColumnTest& test) { return is_tag(*test.column); });
}

bool RowFilter::matches(const Table& table, const RowInput& row) const {
  return std::ranges::all_of(tests, [&](const ColumnTest& test) { return matches_test(test, row); }) &&
         std::ranges::all_of(tuples, [&](const TupleTest& test) { return matches_tuple(table, test, row); });
}

}  // namespace ringlet::cql
