// What a record of CSV says of its row: the values of the columns that the file has, and which of those columns the row has.
// Pure. Errors name the column.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cli/client/cql_client.h"
#include "cli/transfer/import_source.h"
#include "cli/transfer/value_advice.h"

namespace ringlet::cli {

struct FileColumns {
  std::vector<TableColumn> columns;  // that the file has, in its order; a row's values are in this order too
  std::vector<TypeRef> types;        // of those
};

// The value of one column; nullopt: null. The advice in an error is slow to find.
Result<std::optional<Bytes>> value_of(const std::optional<std::string>& field, const TableColumn& column,
                                      const Type& type, const FileOptions& options, bool gives_advice = true);
Status check_fields(const CsvRecord& record, std::span<const FileField> fields);  // each value has a place
Result<CqlValues> values_of(const CsvRecord& record, std::span<const FileField> fields, const FileColumns& file,
                            const FileOptions& options);

// On a record that values_of() has accepted.
std::vector<std::string> notes_on(const CsvRecord& record, std::span<const FileField> fields, const FileColumns& file,
                                  const FileOptions& options, ValueNotes& notes);

// The columns that one INSERT names. Most records are whole rows. A partition without rows is exported with its key and its static
// columns alone, and a row of a dense table (COMPACT STORAGE) may lack the last clustering columns: the other fields are null.
struct RecordPart {
  std::vector<size_t> values;  // where those of its columns stand in a record's, ascending
  bool is_row = true;          // else: of the partition
};
// The whole row is the first part; the partition's, where there is one, the last.
std::vector<RecordPart> parts_of(std::span<const TableColumn> columns, bool is_dense);

// The index of the part that has no null in its key and leaves no value out.
Result<size_t> part_of(const CqlValues& values, std::span<const TableColumn> columns,
                       std::span<const RecordPart> parts);

}  // namespace ringlet::cli
