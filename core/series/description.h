// Description: what the columns of a table mean as readings. Every part that reads or writes series takes it from here. Pure.
//
// describe() infers it from the columns' names, kinds and types, and the table option `series` (series_option.h) corrects it.
// web/docs/languages.md states the rules for users.
//
// Always holds
//   - each column of the primary key is `time`, `nanos`, or in exactly one of `key`, `buckets`, `ties` and `undecided`
//   - each regular column of one cell, apart from `time` and a roll-up's tally, belongs to exactly one field
//   - all pointers point into the table, which must outlive the description
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/data/schema.h"

namespace ringlet::series {

// Stored tables have these names, so they are frozen.
inline constexpr const char *kTagSetColumn = "series", *kTimeColumn = "time", *kNanosColumn = "nanos",
                            *kSiteColumn = "site";
inline constexpr const char *kSamplesColumn = "samples", *kTallyColumn = "rollup_tally";  // of a roll-up
inline constexpr const char* kRollupCommentStart = "roll-up of ";
// A tag or a field gets its suffix if a column of the other kind has its name.
inline constexpr std::string_view kTagSuffix = "::tag", kFieldSuffix = "::field";

using Columns = std::vector<const Column*>;

// A column of the primary key other than the time, or a static column.
struct Tag {
  std::string name;  // as the device sent it
  const Column* column = nullptr;
};

// One quantity. Values that its first column cannot hold are in siblings, such as "v::float" beside v.
struct Field {
  std::string name;                // as the device sent it
  const Column* column = nullptr;  // the one of its own name, or a sibling if that was dropped
  // Its numeric and boolean columns. In each row, the first that has a value counts, so a writer must keep that one current.
  // Doubles come first, then the other numbers from the widest down, and booleans last.
  Columns numbers;
  Columns others;  // such as text
};

struct Description {
  // Both take a device's name or that of any of its columns, and return null if there is none.
  const Tag* tag(std::string_view name) const;
  const Field* field(std::string_view name) const;
  const Field* field_of(const Column& column) const;

  bool has_readings() const { return time != nullptr && time->kind == ColumnKind::clustering; }
  bool is_key(const Column& column) const;
  bool is_bucket(const Column& column) const;

  const Table* table = nullptr;
  const Column* time =
      nullptr;  // a clustering column of type timestamp or timeuuid, or else a regular timestamp `time`; may be null
  const Column* nanos = nullptr;  // the nanoseconds within the time's millisecond
  const Column* ticks =
      nullptr;      // without has_readings(): the only bigint clustering column, which a roll-up can take for the time
  Columns key;      // identify a series, in the order of the primary key
  Columns buckets;  // cut one series into stretches of time
  Columns ties;     // follow the time, and only keep readings of one series and time apart
  // Follow the time, and may be a channel or a sequence number. Until the option decides, queries keep their values apart, which is
  // safe for totals, and alerts and roll-ups take them together, which raises no false silence.
  Columns undecided;
  const Column* tag_set = nullptr;  // the text column `series` of the key, if there is one (tags.h)
  const Column* site = nullptr;     // the first column of the key, in a table that sites fill
  bool is_standard = false;         // the primary key is that of line protocol, perhaps after `site`
  bool is_rollup = false;           // it has a roll-up's columns, whatever fills it
  std::vector<Tag> tags;            // the static columns, and then the primary key in its order
  std::vector<Field> fields;        // in the order of their columns
};

Description describe(const Table& table);
const Column* time_column(const Table& table);  // Description::time alone, which costs no allocation without the option

bool holds_numbers(const Type& type);  // a boolean counts as 0 or 1
// The column for the values of that type that `column` cannot hold: "v::float" for doubles, and otherwise like "v::boolean". Frozen.
std::string sibling_name(std::string_view column, const Type& type);

}  // namespace ringlet::series
