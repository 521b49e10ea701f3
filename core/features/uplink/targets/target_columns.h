// Finds the columns that an uplink's target lacks, and adds them if the uplink is meant to.
//
// Always holds
//   - a table with another primary key is somebody else's, and is never altered
#pragma once

#include <string>
#include <vector>

#include "core/features/uplink/report.h"
#include "core/features/uplink/target.h"

namespace ringlet {

struct ColumnMatch {
  std::vector<std::string> added, missing;
  std::string refusal;  // why the target did not add the missing ones; empty: it was not asked to
  bool lacks_table = false;
};

// `table` is RowMapper::target_table(). The target is connected, and stays so unless this fails. An error is the connection's.
Task<Result<ColumnMatch>> match_target_columns(UplinkTarget& target, TableRef table, bool adds);

// Appends the table unless the list has one with the same key and columns.
void add_distinct_table(std::vector<TableRef>& tables, TableRef table);

// Says that waiting rows of a dropped table do not fit the target's table, and why.
std::string describe_orphans(const std::string& why);
// "the column a" or "the columns a, b"
std::string named_columns(const std::vector<std::string>& names);
MissingColumns describe_missing_columns(const std::string& uplink, const Table& table, const ColumnMatch& match);

}  // namespace ringlet
