// One index and one condition after the other.
#include "core/cql/plan/index_rules.h"

#include <algorithm>

#include "core/data/folded_index.h"
#include "core/data/letter_forms.h"
#include "core/data/value.h"
#include "core/data/value_index.h"

namespace ringlet::cql {
namespace {

using Kind = Restriction::Kind;
using Op = RelationOperator;

bool is_text(const Type& type) { return type.kind == TypeKind::text || type.kind == TypeKind::ascii; }

// Of the types that Cassandra orders in an index: uuids only in a descending column.
bool has_ranges(IndexKind kind, const Column& column) {
  const Type& type = *column.type;
  if (kind == IndexKind::legacy || type.kind >= TypeKind::list || is_text(type)) return false;
  return type.kind != TypeKind::boolean && (type.kind != TypeKind::uuid || column.descending) &&
         type.kind != TypeKind::blob;
}

bool answers_test(const TableIndex& index, const Column& column, const RestrictionTest& test) {
  if (index.column != column.name) return false;
  if (test.op == Op::like) return index.kind == IndexKind::sasi && is_text(*column.type);
  if (test.map_key) return index.part == IndexedPart::entries;
  return index.part == (test.op == Op::contains_key ? IndexedPart::keys : IndexedPart::values);
}

bool answers_values(const TableIndex& index, const Column& column, const Restriction& r) {
  if (index.column == column.name && index.part == IndexedPart::bits) return r.kind == Kind::equal;
  if (index.column != column.name || (index.part != IndexedPart::value && index.part != IndexedPart::full))
    return false;
  if (r.kind == Kind::slice) return index.part == IndexedPart::value && has_ranges(index.kind, column);
  return r.kind == Kind::equal && text_rules_of(index).delimiter.empty();
}

// One test of a column is enough, whatever else is asked of the column.
bool answers(const TableIndex& index, const Column& column, const Restriction& r) {
  if (r.kind != Kind::test) return answers_values(index, column, r);
  return std::ranges::any_of(r.tests, [&](const RestrictionTest& test) { return answers_test(index, column, test); });
}

bool answer(std::span<const TableIndex> indexes, const Restriction& r) {
  if (r.tests.size() > 1 && indexes[0].kind != IndexKind::sai) return false;
  return std::ranges::all_of(r.columns, [&](const Column* column) {
    return std::ranges::any_of(indexes, [&](const TableIndex& index) { return answers(index, *column, r); });
  });
}

// --- what indexes find rows by ------------------------------------------------------------------------------------------

constexpr size_t kConditionsMax = 4;  // at a time: the rest is looked up in the rows
constexpr size_t kValuesMax = 1000;   // of one condition: of more the table is read

bool is_of_partition(const Column& column) {
  return column.kind == ColumnKind::partition_key || column.kind == ColumnKind::static_;
}

Bytes ordered(const Type& type, BytesView value) {
  Bytes form;
  append_ordered(type, value, false, form);
  return form;
}

// The index whose entries have one of these parts.
const TableIndex* index_of(const Table& table, const Column& column, std::initializer_list<IndexedPart> parts) {
  const auto found = std::ranges::find_if(table.indexes, [&](const TableIndex& index) {
    return index.column == column.name && std::ranges::find(parts, part_of_entries(index, column)) != parts.end();
  });
  return found == table.indexes.end() ? nullptr : &*found;
}

// CONTAINS, CONTAINS KEY and entries of maps.
std::optional<ValueCondition> element_condition(const Table& table, const ColumnTest& test) {
  const Column& column = *test.column;
  const Type& type = *column.type;
  const IndexedPart part = test.map_entry                ? IndexedPart::entries
                           : test.op == Op::contains_key ? IndexedPart::keys
                                                         : IndexedPart::values;
  if (!type.is_multi_cell() || index_of(table, column, {part}) == nullptr) return std::nullopt;
  const bool by_path = part != IndexedPart::values || type.kind == TypeKind::set;
  const Bytes path = by_path ? ordered(*type.parameters[0], test.values[0]) : Bytes();
  const bool path_alone = by_path && part != IndexedPart::entries;
  const Type* element = path_alone ? nullptr : type.parameters.back().get();
  return ValueCondition{{{value_prefix(column.id, part, path, element, test.values.back()), {}}},
                        is_of_partition(column)};
}

// Bounds of one column stand in two tests: `slices` brings them together.
using Slices = std::vector<std::pair<const Column*, ValueBounds>>;
void add_bound(const ColumnTest& test, Slices& slices) {
  auto known = std::ranges::find(slices, test.column, &Slices::value_type::first);
  if (known == slices.end()) known = slices.insert(known, {test.column, ValueBounds{}});
  ValueBounds& bounds = known->second;
  const bool with = test.op == Op::greater_equal || test.op == Op::less_equal;
  const bool is_lower = test.op == Op::greater || test.op == Op::greater_equal;
  (is_lower ? bounds.lower : bounds.upper) = ordered(*test.column->type, test.values[0]);
  (is_lower ? bounds.with_lower : bounds.with_upper) = with;
}

std::optional<ValueCondition> bits_condition(const ColumnTest& test) {
  const Bytes bits = test.values[0].substr(0, kFilterBytesKept);
  if (test.values.size() > 1 || bits.find_first_not_of('\0') == bits.npos) return std::nullopt;
  return ValueCondition{
      {{column_and_part(test.column->id, IndexedPart::bits), {}}}, is_of_partition(*test.column), bits};
}

// What entries of this part have of a value that a test names.
Bytes form_in(IndexedPart part, const ColumnTest& test, BytesView value) {
  return part == kFoldedValues || part == kFoldedKeys ? folded_form(value) : ordered(*test.column->type, value);
}

ValueCondition one_of(const ColumnTest& test, IndexedPart part) {
  const Column& column = *test.column;
  ValueCondition condition{.ranges = {}, .of_partition = is_of_partition(column)};
  std::vector<Bytes> values;
  for (const Bytes& value : test.values)
    values.push_back(value_prefix(column.id, part, form_in(part, test, value), nullptr, {}));
  std::ranges::sort(values);
  values.erase(std::unique(values.begin(), values.end()), values.end());
  for (Bytes& value : values) condition.ranges.push_back({std::move(value), {}});
  return condition;
}

// A test that follows an index's rules for text. Entries know whole texts and their beginnings, not terms or ends.
std::optional<ValueCondition> text_condition(const Table& table, const ColumnTest& test) {
  const Column& column = *test.column;
  const IndexedPart part = !test.text->folds()           ? IndexedPart::value
                           : test.op == Op::contains_key ? kFoldedKeys
                                                         : kFoldedValues;
  if (!test.text->delimiter.empty() || index_of(table, column, {part}) == nullptr) return std::nullopt;
  if (test.op != Op::like) return one_of(test, part);
  Bytes pattern = test.text->folds() ? plainest_letters(test.values[0]) : test.values[0];
  if (pattern.starts_with('%')) return std::nullopt;
  if (!pattern.ends_with('%')) return one_of(test, part);
  pattern.pop_back();
  Bytes form = form_in(part, test, pattern);
  form.resize(form.size() - kEscapedEnd.size());
  return ValueCondition{{values_between(column.id, part, {.lower = form, .upper = form})}, is_of_partition(column)};
}

}  // namespace

std::vector<ValueCondition> indexed_conditions(const Table& table, std::span<const ColumnTest> tests) {
  std::vector<ValueCondition> conditions;
  Slices slices;
  for (const ColumnTest& test : tests) {
    if (test.values.size() > kValuesMax) continue;
    const bool of_elements = test.map_entry || test.op == Op::contains || test.op == Op::contains_key;
    if (test.text || of_elements || test.all_bits) {
      auto condition = test.text     ? text_condition(table, test)
                       : of_elements ? element_condition(table, test)
                                     : bits_condition(test);
      if (condition) conditions.push_back(*std::move(condition));
      continue;
    }
    const TableIndex* index = index_of(table, *test.column, {IndexedPart::value, IndexedPart::full, kFoldedValues});
    if (index == nullptr) continue;
    const IndexedPart part = part_of_entries(*index, *test.column);
    if (test.op == Op::equal || test.op == Op::in)
      conditions.push_back(one_of(test, part));
    else if (test.op != Op::like && part == IndexedPart::value)
      add_bound(test, slices);
  }
  std::ranges::partition(conditions, &ValueCondition::is_one_value);
  for (const auto& [column, bounds] : slices)
    conditions.push_back({{values_between(column->id, IndexedPart::value, bounds)}, is_of_partition(*column)});
  std::erase_if(conditions, [](const ValueCondition& condition) { return condition.ranges.empty(); });
  conditions.resize(std::min(conditions.size(), kConditionsMax));
  return conditions;
}

bool has_index(const Table& table, const Restriction& r) {
  return std::ranges::any_of(table.indexes, [&r](const TableIndex& index) {
    return std::ranges::any_of(r.columns, [&](const Column* column) { return answers(index, *column, r); });
  });
}

bool indexes_answer(const Table& table, std::span<const Restriction* const> conditions) {
  std::vector<TableIndex> together;
  const auto answers_all = [&](std::span<const TableIndex> indexes) {
    return std::ranges::all_of(conditions, [&](const Restriction* r) { return answer(indexes, *r); });
  };
  for (const TableIndex& index : table.indexes) {
    if (index.kind == IndexKind::sai)
      together.push_back(index);
    else if (answers_all(std::span(&index, 1)))
      return true;
  }
  return !together.empty() && answers_all(together);
}

// Cassandra prefers a legacy index that serves any of the conditions, and then filters by the order of the type.
bool compares_as_ipv6(const Table& table, const Restriction& restriction,
                      std::span<const Restriction* const> conditions) {
  const auto is_served = [&table](const Restriction& r, IndexKind kind) {
    return std::ranges::any_of(
        table.indexes, [&](const TableIndex& index) { return index.kind == kind && answers(index, *r.columns[0], r); });
  };
  return restriction.kind == Kind::slice && restriction.columns.size() == 1 &&
         restriction.columns[0]->type->kind == TypeKind::inet && std::ranges::count(conditions, &restriction) != 0 &&
         is_served(restriction, IndexKind::sai) &&
         std::ranges::none_of(conditions, [&](const Restriction* r) { return is_served(*r, IndexKind::legacy); });
}

bool wants_all_bits(const Table& table, const Restriction& restriction) {
  return restriction.picks_values() && restriction.columns.size() == 1 &&
         index_of(table, *restriction.columns[0], {IndexedPart::bits}) != nullptr;
}

bool has_like_index(const Table& table, const Column& column) {
  return is_text(*column.type) && std::ranges::any_of(table.indexes, [&column](const TableIndex& index) {
           return index.column == column.name && index.kind == IndexKind::sasi;
         });
}

// As in Cassandra, IN compares texts as they are, and so does what a legacy index of the same column serves.
std::optional<TextRules> text_rules(const Table& table, const Restriction& restriction) {
  const Column& column = *restriction.columns[0];
  const bool like = restriction.kind == Kind::test && restriction.tests[0].op == Op::like;
  if (restriction.columns.size() != 1 || !is_text(*column.type) || (!like && restriction.kind != Kind::equal))
    return std::nullopt;
  const auto serves = [&](const TableIndex& index) {
    return index.kind == IndexKind::legacy && answers(index, column, restriction);
  };
  if (std::ranges::any_of(table.indexes, serves)) return std::nullopt;
  for (const TableIndex& index : table.indexes) {
    if (index.column != column.name || (like && index.kind != IndexKind::sasi)) continue;
    TextRules rules = text_rules_of(index);
    if (like || (rules.folds() && rules.delimiter.empty())) return rules;
  }
  return std::nullopt;
}

std::optional<TextRules> element_rules(const Table& table, const Column& column, const RestrictionTest& test) {
  const auto serves = [&](const TableIndex& index) {
    return index.kind == IndexKind::legacy && answers_test(index, column, test);
  };
  if (std::ranges::any_of(table.indexes, serves)) return std::nullopt;
  for (const TableIndex& index : table.indexes)
    if (answers_test(index, column, test) && text_rules_of(index).folds()) return text_rules_of(index);
  return std::nullopt;
}

}  // namespace ringlet::cql
