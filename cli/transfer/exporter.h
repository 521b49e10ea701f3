// Exporter: a table into a CSV file, page by page, or into several that have a header each, so that each can be read alone. They have
// unfinished names until all are whole.
#pragma once

#include <optional>
#include <string>

#include "cli/client/cql_client.h"
#include "cli/transfer/csv.h"
#include "cli/transfer/foreign_forms.h"

namespace ringlet::cli {

struct ExportOptions {
  CqlTarget target;
  std::string table;                               // "ks.t"
  std::string columns;                             // "a, b" as CQL names them; "": all
  std::optional<int64_t> after_token, last_token;  // only partitions between: behind the one, up to the other
  std::string path;                                // "-": stdout
  uint64_t file_rows_max = UINT64_MAX;             // further rows go to FILE.1, FILE.2 and so on
  std::string null;                                // what stands for null
  CsvFormat format;
  ForeignForms forms;
  bool escapes_formulas = false;        // a text that a spreadsheet would run gets an apostrophe in front
  std::optional<uint16_t> consistency;  // none: see cli/client/transfer_level.h
  bool header = true, of_cqlsh = false, quiet = false;  // of_cqlsh: texts have escapes, as its COPY TO writes them
};

struct ExportSummary {
  uint64_t rows = 0, files = 0;
  double seconds = 0;
  std::string may_lack;  // in words; empty: nothing
};

Result<ExportSummary> export_table(const ExportOptions& options);

}  // namespace ringlet::cli
