// A restore into a table that exists: how its options differ from the saved table's, and what it gets back if it was created after the
// saved table was dropped. A write by line protocol or MQTT does that within seconds, with default options and only its own columns. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/data/schema.h"

namespace ringlet {

using ColumnNumbers = std::map<ColumnId, ColumnId>;  // from a saved table's IDs to those of the same columns elsewhere

// `recreated` with each option that it leaves at the default taken from `saved`; null if that changes nothing.
TableRef with_saved_options(const Table& recreated, const Table& saved);
// `recreated` with the columns of `saved` that it lacks; null if it lacks none, or cannot take them.
TableRef with_saved_columns(const Table& recreated, const Table& saved);

// The IDs in `to` of the columns of `saved`. Columns that are missing there, or differ in kind or type, are left out.
ColumnNumbers column_numbers(const Table& saved, const Table& to);
// Appends the row with those IDs, without the cells of other columns and without those that a dropped column hides.
void append_renumbered_row(BytesView row, const Table& saved, const ColumnNumbers& numbers, Bytes& out);

// Sentences for the report. `before` is the table as the restore found it, and `after` as it leaves it.
std::vector<std::string> notes_on_existing_table(const Table& saved, const Table& before, const Table& after);

bool names_user_type(const Table& table);

}  // namespace ringlet
