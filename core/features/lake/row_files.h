// RowFile: rows of a table as a file for other programs, Parquet or JSON lines. Each has the table's columns, and a last one that says
// whether the row was deleted; of such a row only the key is told.
//
//   CQL                                   Parquet                                        JSON: as SELECT JSON
//   text, ascii, blob, boolean, int,      its own type for each                          null for an empty number, too
//   bigint, counter, float, double,
//   tinyint, smallint, timestamp, date
//   list, set, map of simple types        LIST, MAP
//   uuid, timeuuid, time, inet, decimal,  text, as CQL writes it: Spark refuses files
//   varint, duration                      with Parquet's own types for uuid and time
//   tuple, user type, vector, nested      text, as SELECT JSON has it
#pragma once

#include <memory>

#include "core/features/lake/lake_rows.h"
#include "core/formats/parquet/parquet_writer.h"
#include "core/formats/parquet/part_file.h"

namespace ringlet {

class RowFile {
 public:
  virtual ~RowFile() = default;
  virtual Status add(const LakeRow& row, bool is_deleted) = 0;
  virtual Status finish() = 0;  // then the file can be published
};

// `file` outlives it.
Result<std::unique_ptr<RowFile>> parquet_rows(PartFile& file, TableRef table, const ParquetOptions& options);
std::unique_ptr<RowFile> json_rows(PartFile& file, TableRef table);

std::string deleted_column(const Table& table);  // "_deleted", unless a column of the table is called so

}  // namespace ringlet
