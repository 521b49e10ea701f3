// SiblingColumns: fills the columns such as "temp::float" and "temp::text" that a table has beside a column of the file. Pure.
//
// Always holds
//   - "::float" gets every number, as it does from ingest, because charts, reports and alerts prefer it
//   - "::text" gets what is no number, unless a flag such as --decimal-comma or --null would read it: that row is rejected
//   - a column loses a value only if a sibling has taken it
#pragma once

#include <span>
#include <string>
#include <vector>

#include "cli/transfer/import_values.h"

namespace ringlet::cli {

class SiblingColumns {
 public:
  SiblingColumns() = default;
  // Appends the siblings that the file lacks to `columns`, which has the columns of `fields`.
  SiblingColumns(std::span<const FileField> fields, std::span<const TableColumn> table,
                 std::vector<TableColumn>& columns);

  // Like values_of(), with the siblings' values at the end.
  Result<CqlValues> values_of(const CsvRecord& record, std::span<const FileField> fields, const FileColumns& file,
                              const FileOptions& options);
  std::vector<std::string> notes(const FileColumns& file) const;  // on text that went to a sibling
  // On text columns that got only numbers, some with a fraction, and lack a sibling for them. `table` is CQL.
  std::vector<std::string> notes_on_text_columns(const FileColumns& file, const std::string& table) const;

 private:
  struct Field {
    size_t field = 0, own = 0;           // in a record, and among the columns
    std::optional<size_t> number, text;  // the siblings among the columns
    std::string first_text;              // that went to its sibling
    bool has_fraction = false, has_word = false;
  };
  static bool place(Field& field, const std::string& text, const FileColumns& file, const FileOptions& options,
                    CqlValues& values);

  std::vector<Field> fields_;  // all regular ones
  size_t own_count_ = 0, count_ = 0;
};

}  // namespace ringlet::cli
