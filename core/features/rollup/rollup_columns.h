// Which column of a roll-up's table holds which column of its source, and which ones the table lacks. Pure.
//
//   a regular column v    v_avg, v_sum, v_min, v_max, v_last
//   a static column t     the static column t, called a tag
//
// Always holds
//   - from format version 4 on, the aggregates of a numeric or boolean column are those of its whole field. A boolean has them as
//     doubles, and so does the text column v of a field that also has numbers
//   - a name that the table uses for another kind or type of column gets the suffix ::field or ::tag, as in line protocol
//   - a column that was dropped from the roll-up's table is not missing
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/catalog/format_version.h"
#include "core/features/rollup/rollup_definition.h"
#include "core/series/description.h"

namespace ringlet {

inline constexpr FormatVersion kRollupExactFormat{2};  // of exact sums, tallies and chosen time columns
// Of whole fields and of key columns after the time, which a node of an earlier release would compute differently.
inline constexpr FormatVersion kRollupSeriesFormat{4};

// The raw column whose average this column of a roll-up's table is.
std::optional<std::string> averaged_column(const Column& column);

// A column that the target has, or could have, for a column of the source.
struct KeptColumn {
  enum class State : uint8_t { absent, present, dropped };

  const Column* source = nullptr;
  std::optional<Aggregate> aggregate;  // none: a tag
  std::string name;
  TypeRef type;
  State state = State::absent;
  std::string caveat;             // not empty: the column of the usual name has another type
  const Column* field = nullptr;  // the column that names the field of `source`
  series::Columns reads;          // in each row, the first of these that has a value counts

  std::string definition() const;  // as in ALTER TABLE ... ADD
};
// The aggregates of each source column in turn, then the tags. The result points into `source`.
std::vector<KeptColumn> kept_columns(const Table& source, const Table& target, const RollupDefinition& definition,
                                     FormatVersion format);

// Identifies a source column together with the target's columns for it. It changes if one of them is added, or dropped and added again.
using ColumnMark = uint64_t;
using ColumnMarks = std::set<ColumnMark>;

struct ColumnCoverage {
  struct Covered {
    const Column* source = nullptr;
    ColumnMark mark = 0;
    bool is_only_read = false;  // for the aggregates of another column of its field
  };
  struct Missing {
    std::string name;         // in the source
    std::string definitions;  // of the columns that the target needs for it
  };
  std::vector<Covered> covered;
  // With an unrecorded scope, these are the regular columns that may have been left out on purpose.
  std::vector<Missing> missing;
  AggregateSet keep;  // as recorded, or else as the names of the target's columns show

  ColumnMarks marks() const;
  std::vector<std::string> aggregated() const;  // the covered columns without the tags
};
ColumnCoverage column_coverage(const Table& source, const Table& target, FormatVersion format);

// The `ringlet rollup add` command for a shell that repeats this roll-up. No `columns` means all.
std::string rollup_add_command(const Table& target, AggregateSet keep, const std::vector<std::string>& columns = {});

}  // namespace ringlet
