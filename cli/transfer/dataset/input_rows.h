// Reads one input file of a data set, which is CSV, JSON or Parquet, as rows of CQL values. All three formats convert their texts with
// import_values.h, so the flags of `ringlet import` mean the same in each.
#pragma once

#include <string>

#include "cli/transfer/import_values.h"

namespace ringlet::cli {

class InputRows {
 public:
  struct Place {
    const char* unit = "line";  // or "row"
    uint64_t number = 0;
    uint64_t bytes_read = 0;  // of the file, approximately
  };

  virtual ~InputRows() = default;
  // The columns of the rows that follow; they stay valid while the file is read.
  virtual Status begin(const FileColumns& columns) = 0;
  // A CSV record for which this is false is not converted.
  virtual bool wants(const CsvRecord& record, std::span<const FileField> fields) = 0;
  virtual Status take(const Result<CqlValues>& row, Place place) = 0;  // an error: the row is rejected
  virtual void note(const std::string& text, Place place) = 0;         // value_advice.h
};

// Reads `options.path`. `table` has all columns of the table. Stops at the first error of the file or of `rows`.
Status read_input_file(const FileOptions& options, const FileColumns& table, ValueNotes& notes, InputRows& rows);

}  // namespace ringlet::cli
