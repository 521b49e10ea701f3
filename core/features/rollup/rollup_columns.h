// Which column of a roll-up's table holds which column of its source, and which ones the table lacks. Pure.
//
//   a regular column v    v_avg, v_sum, v_min, v_max, v_last
//   a static column t     the static column t, called a tag
//
// Always holds
//   - a name that the table uses for another kind or type of column gets the suffix ::field or ::tag, as in line protocol
//   - a column that was dropped from the roll-up's table is not missing
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/features/rollup/rollup_definition.h"

namespace ringlet {

inline constexpr const char *kRollupSamples = "samples", *kRollupTally = "rollup_tally";
inline constexpr const char* kRollupComment = "roll-up of ";

bool is_number(const Type& type);
bool has_regular_column(const Table& table, std::string_view name, TypeKind kind);
bool is_rollup_table(const Table& table);  // also one whose roll-up was removed, or that an uplink fills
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
  std::string caveat;  // not empty: the column of the usual name has another type

  std::string definition() const;  // as in ALTER TABLE ... ADD
};
// The aggregates of each source column in turn, then the tags. The result points into `source`. `exact`: format version 2 is active.
std::vector<KeptColumn> kept_columns(const Table& source, const Table& target, const RollupDefinition& definition,
                                     bool exact);

// Identifies a source column together with the target's columns for it. It changes if one of them is added, or dropped and added again.
using ColumnMark = uint64_t;
using ColumnMarks = std::set<ColumnMark>;

struct ColumnCoverage {
  struct Covered {
    const Column* source = nullptr;
    ColumnMark mark = 0;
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
ColumnCoverage column_coverage(const Table& source, const Table& target, bool exact);

// The `ringlet rollup add` command for a shell that repeats this roll-up. No `columns` means all.
std::string rollup_add_command(const Table& target, AggregateSet keep, const std::vector<std::string>& columns = {});

}  // namespace ringlet
