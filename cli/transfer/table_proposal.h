// Proposes the table for a CSV file from its first rows. Pure. The console's web/table_proposal.js follows the same rules.
//
// Always holds
//   - a column gets a type only if every sampled value fits it, as `import` reads values; otherwise it is text
//   - a key column has a value in every sampled row, and rows that would replace each other are counted
//   - a file with a time gets the layout of a time series: the series is the partition, and the newest row comes first
#pragma once

#include <string>
#include <vector>

#include "cli/transfer/import_source.h"

namespace ringlet::cli {

struct ProposedColumn {
  std::string name;
  TypeKind type = TypeKind::text;
};

struct TableProposal {
  std::vector<ProposedColumn> columns;
  std::vector<std::string> partition_key;
  std::string clustering;  // empty: none
  size_t sampled_rows = 0;
  size_t replaced_rows = 0;  // of those, with the key of an earlier one
  std::string needed_flags;  // without which the file cannot be imported into this table, such as "--date-format %s"

  std::string statement(const std::string& table) const;  // CREATE TABLE on one line; `table` is CQL
};

struct ProposalWishes {
  std::vector<std::string> key;        // the primary key, if the user names it
  std::vector<std::string> constants;  // columns that the file lacks; they lead the partition key unless `key` is given
};

// `text` is the beginning of the file, or all of it.
Result<TableProposal> propose_table(BytesView text, bool is_all, const FileOptions& options,
                                    const ProposalWishes& wishes);

}  // namespace ringlet::cli
