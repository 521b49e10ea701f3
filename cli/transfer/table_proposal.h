// Proposes the table for a CSV file from all of its rows.
//
// Always holds
//   - the proposal is that of the first rows, unless later rows contradict it
//   - a column gets a type only if every value fits it, as `import` reads values, or --max-errors covers the others
//   - rows that would replace each other are counted, and a key that the user has not named loses no more than a few that differ
//   - a table without a time gets a note
//   - a file with a time gets the layout of a time series: the series is the partition, and the newest row comes first
#pragma once

#include <string>
#include <vector>

#include "cli/transfer/file_survey.h"

namespace ringlet::cli {

struct ProposedColumn {
  std::string name;
  TypeKind type = TypeKind::text;
  std::string example = {};  // the beginning of its first value
};

struct TableProposal {
  std::vector<ProposedColumn> columns;
  std::vector<std::string> partition_key;
  std::vector<std::string> clustering;
  uint64_t rows = 0;               // that were read
  uint64_t replaced_rows = 0;      // of those, with the key of an earlier one
  std::vector<std::string> notes;  // on fields that are skipped or get another type than they seem to have
  std::string needed_flags;  // without which the file cannot be imported into this table, such as "--date-format %s"

  std::string statement(const std::string& table) const;  // CREATE TABLE on one line; `table` is CQL
};

struct ProposalWishes {
  std::vector<std::string> key;        // the primary key, if the user names it
  std::vector<std::string> constants;  // columns that the file lacks; they lead the partition key unless `key` is given
  std::vector<std::pair<std::string, TypeKind>> types = {};  // by column; a value that does not fit is an error
};

Result<TableProposal> propose_table(SurveyInput input, const ProposalWishes& wishes);

}  // namespace ringlet::cli
