// Types first, then names, then the comparison of the two tables.
#include "core/features/rollup/rollup_columns.h"

#include <algorithm>
#include <cctype>
#include <map>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/data/identifier.h"

namespace ringlet {
namespace {

using series::kFieldSuffix, series::kTagSuffix;

TypeKind exact_sum_kind(TypeKind of) {
  using enum TypeKind;
  if (of == tinyint || of == smallint || of == int_) return bigint;
  if (of == bigint) return varint;
  return of == float_ ? double_ : of;
}

bool is_numeric_type(const Type& type) { return series::holds_numbers(type) && type.kind != TypeKind::boolean; }

// Empty if the aggregate does not apply to the column.
series::Columns columns_read(const Column& column, const series::Field& field, Aggregate aggregate,
                             FormatVersion format) {
  const bool is_last = aggregate == Aggregate::last;
  if (format >= kRollupSeriesFormat && (series::holds_numbers(*column.type) || (!is_last && &column == field.column)))
    return field.numbers;
  return is_last || is_numeric_type(*column.type) ? series::Columns{&column} : series::Columns{};
}

TypeRef aggregate_type(const TypeRef& of, Aggregate aggregate, bool is_exact) {
  if (aggregate == Aggregate::last) return of;
  if (aggregate == Aggregate::avg || !is_numeric_type(*of)) return native_type(TypeKind::double_);
  if (aggregate == Aggregate::sum) return native_type(is_exact ? exact_sum_kind(of->kind) : TypeKind::double_);
  return of;
}

std::string_view without_field_suffix(std::string_view name) {
  while (name.ends_with(kFieldSuffix)) name.remove_suffix(kFieldSuffix.size());
  return name;
}

// The names in the target, and those that columns which it does not have yet would take.
class TargetNames {
 public:
  TargetNames(const Table& source, const Table& target) : source_(source) {
    for (const DroppedColumn& gone : target.dropped)
      uses_[gone.name] = {.kind = gone.kind, .type = gone.type, .state = KeptColumn::State::dropped};
    for (const Column* column : target.star())
      uses_[column->name] = {.kind = column->kind, .type = column->type, .state = KeptColumn::State::present};
    claim(series::kSamplesColumn);
    claim(series::kTallyColumn);
  }

  void claim(const std::string& name) { claimed_.insert(name); }

  // Lengthens the name until it is free, or belongs to a column that can hold the values.
  void place(KeptColumn& kept) const {
    const std::string usual = kept.name;
    for (;; kept.name += kept.aggregate ? kFieldSuffix : kTagSuffix) {
      const bool is_other_tag = !kept.aggregate && kept.name != usual && source_.find(kept.name) != nullptr;
      if (is_other_tag || claimed_.contains(kept.name)) continue;
      const auto found = uses_.find(kept.name);
      if (found == uses_.end()) return;
      const Use& use = found->second;
      if (use.kind != kept.source->kind) continue;
      if (holds(*use.type, kept)) {
        kept.type = use.type;
        kept.state = use.state;
        return;
      }
      if (use.state == KeptColumn::State::present && kept.caveat.empty())
        kept.caveat =
            "its column " + kept.name + " is " + to_cql(*use.type) + " but the source needs " + to_cql(*kept.type);
    }
  }

 private:
  struct Use {
    ColumnKind kind = ColumnKind::regular;
    TypeRef type;
    KeptColumn::State state = KeptColumn::State::absent;
  };

  static bool holds(const Type& type, const KeptColumn& kept) {
    if (kept.aggregate != Aggregate::sum || !is_numeric_type(*kept.source->type)) return same_type(type, *kept.type);
    return type.kind == TypeKind::double_ || type.kind == exact_sum_kind(kept.source->type->kind);
  }

  const Table& source_;
  std::map<std::string, Use> uses_;
  std::set<std::string> claimed_;
};

AggregateSet aggregates_in(const Table& target) {
  AggregateSet found;
  for (const Column& column : target.regulars) {
    const std::string_view name = without_field_suffix(column.name);
    const size_t separator = name.rfind('_');
    for (size_t i = 0; separator != std::string_view::npos && i < kAggregateNames.size(); ++i)
      if (name.substr(separator + 1) == kAggregateNames[i]) found.set(i);
  }
  return found;
}

// When each column was last dropped, by name.
std::map<std::string_view, int64_t> drop_times(const Table& table) {
  std::map<std::string_view, int64_t> times;
  for (const DroppedColumn& gone : table.dropped) times[gone.name] = gone.dropped_at.raw;
  return times;
}

ColumnMark extend_mark(ColumnMark mark, std::string_view name, const std::map<std::string_view, int64_t>& drops) {
  const auto drop = drops.find(name);
  return hash64(name, mark + (drop == drops.end() ? 0 : static_cast<uint64_t>(drop->second)));
}

std::string shell_word(const std::string& word) {
  const auto is_plain = [](char letter) {
    return std::isalnum(static_cast<unsigned char>(letter)) != 0 || letter == '_' || letter == ',' || letter == '.';
  };
  if (std::ranges::all_of(word, is_plain)) return word;
  std::string quoted = "'";
  for (const char letter : word) quoted += letter == '\'' ? std::string(R"('\'')") : std::string(1, letter);
  return quoted + "'";
}

}  // namespace

std::optional<std::string> averaged_column(const Column& column) {
  constexpr std::string_view kMean = "_avg";
  const std::string_view name = without_field_suffix(column.name);
  if (!name.ends_with(kMean) || column.type->kind != TypeKind::double_) return std::nullopt;
  return std::string(name.substr(0, name.size() - kMean.size()));
}

std::string KeptColumn::definition() const {
  return quote_if_needed(name) + " " + to_cql(*type) + (aggregate ? "" : " STATIC");
}

std::vector<KeptColumn> kept_columns(const Table& source, const Table& target, const RollupDefinition& definition,
                                     FormatVersion format) {
  TargetNames names(source, target);
  std::vector<KeptColumn> all;
  const bool is_exact = format >= kRollupExactFormat;
  const series::Description description = series::describe(source);
  for (const Column& column : source.regulars) {
    // A regular column `time` is no field, but a roll-up by a bigint keeps its last value.
    const series::Field alone{.column = &column};
    const series::Field* field = &column == description.time ? &alone : description.field_of(column);
    if (field == nullptr) continue;
    for (size_t i = 0; i < kAggregateNames.size(); ++i) {
      KeptColumn kept{.source = &column,
                      .aggregate = static_cast<Aggregate>(i),
                      .name = column.name + "_" + std::string(kAggregateNames[i]),
                      .type = aggregate_type(column.type, static_cast<Aggregate>(i), is_exact),
                      .field = format >= kRollupSeriesFormat ? field->column : &column,
                      .reads = columns_read(column, *field, static_cast<Aggregate>(i), format)};
      if (kept.reads.empty()) continue;
      names.place(kept);
      if (definition.keep.test(i)) names.claim(kept.name);
      all.push_back(std::move(kept));
    }
  }
  if (!is_exact || definition.scope == ColumnScope::unrecorded) return all;
  for (const Column& column : source.statics) {
    if (column.type->is_multi_cell()) continue;
    KeptColumn& tag =
        all.emplace_back(KeptColumn{.source = &column, .name = column.name, .type = column.type, .field = &column});
    names.place(tag);
    names.claim(tag.name);
  }
  return all;
}

ColumnMarks ColumnCoverage::marks() const {
  ColumnMarks all;
  for (const Covered& one : covered) all.insert(one.mark);
  return all;
}

std::vector<std::string> ColumnCoverage::aggregated() const {
  std::vector<std::string> names;
  for (const Covered& one : covered)
    if (one.source->kind == ColumnKind::regular && !one.is_only_read) names.push_back(one.source->name);
  return names;
}

ColumnCoverage column_coverage(const Table& source, const Table& target, FormatVersion format) {
  const RollupDefinition definition = rollup_definition(target);
  const std::vector<KeptColumn> all = kept_columns(source, target, definition, format);
  const auto source_drops = drop_times(source);
  const auto target_drops = drop_times(target);
  ColumnCoverage coverage;
  coverage.keep = definition.scope == ColumnScope::unrecorded ? aggregates_in(target) : definition.keep;
  std::set<ColumnId> read_by_others;
  for (const KeptColumn& kept : all)
    for (const Column* column : kept.reads)
      if (kept.state == KeptColumn::State::present && column != kept.source) read_by_others.insert(column->id);
  for (auto kept = all.begin(); kept != all.end();) {
    const Column& column = *kept->source;
    ColumnMark mark = extend_mark(0, column.name, source_drops);
    // Only windows with a value in a sibling change when that joins its field, so the first column keeps its mark.
    const bool is_read = read_by_others.contains(column.id);
    if (is_read && kept->field != &column) mark = extend_mark(mark, kept->field->name, source_drops);
    bool is_covered = false;
    bool is_needed = false;
    bool was_wanted = false;
    std::string definitions;
    for (; kept != all.end() && kept->source == &column; ++kept) {
      is_covered |= kept->state == KeptColumn::State::present;
      was_wanted |= kept->state != KeptColumn::State::absent;
      if (kept->state == KeptColumn::State::present) mark = extend_mark(mark, kept->name, target_drops);
      const bool belongs = !kept->aggregate || coverage.keep.test(static_cast<size_t>(*kept->aggregate));
      if (!belongs || kept->state != KeptColumn::State::absent) continue;
      definitions += (definitions.empty() ? "" : ", ") + kept->definition();
      // Earlier releases kept only the last value of a boolean. An upgrade alone does not alter those tables.
      is_needed |=
          column.type->kind != TypeKind::boolean || kept->reads.size() != 1 || kept->aggregate == Aggregate::last;
    }
    if (is_covered || is_read)
      coverage.covered.push_back({.source = &column, .mark = mark, .is_only_read = !is_covered});
    const bool may_be_missing =
        definition.scope == ColumnScope::all || (definition.scope == ColumnScope::unrecorded && !was_wanted);
    if (may_be_missing && is_needed)
      coverage.missing.push_back({.name = column.name, .definitions = std::move(definitions)});
  }
  return coverage;
}

std::string rollup_add_command(const Table& target, AggregateSet keep, const std::vector<std::string>& columns) {
  const uint32_t every = rollup_seconds(target);
  MUST(every != 0);
  std::string aggregates;
  for (size_t i = 0; i < kAggregateNames.size(); ++i)
    if (keep.test(i)) aggregates += (aggregates.empty() ? " --keep " : ",") + std::string(kAggregateNames[i]);
  std::string names;
  for (const std::string& name : columns) names += (names.empty() ? "" : ",") + name;
  return "ringlet rollup add " + shell_word(target.keyspace + "." + rollup_source(target)) + " --every " +
         std::to_string(every) + "s" + aggregates + (names.empty() ? "" : " --columns " + shell_word(names));
}

}  // namespace ringlet
