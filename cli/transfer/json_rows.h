// Makes rows of JSON objects, such as the lines that rtl_433 writes. Nested members are flattened as in an MQTT payload. Pure.
//
// Always holds
//   - a member that has no column rejects its row, unless it is skipped by name
//   - a key column with a name such as `channel` gets the empty text if an object lacks it, because only some devices have one
#pragma once

#include <span>
#include <string>
#include <vector>

#include "cli/transfer/import_columns.h"

namespace ringlet::cli {

// A field for each column that the objects can fill. `head` is the beginning of the file.
std::vector<FileField> fields_for_json(std::span<const TableColumn> columns, std::span<const std::string> skipped,
                                       BytesView head);

// Fills row.fields, one for each of `columns`. With `adds_columns`, a new member gets a new column and field. `joined_time` is as in
// FileOptions.
Status read_json_row(BytesView object, std::span<const std::string> skipped, bool adds_columns,
                     std::vector<TableColumn>& columns, std::vector<FileField>& fields, CsvRecord& row,
                     std::span<const std::string> joined_time = {});

}  // namespace ringlet::cli
