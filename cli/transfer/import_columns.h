// Which column of a table each field of a file goes to, by the file's first row or by --columns; and what separates the fields.
// Pure: the table's columns come from the node, the file's first bytes from whoever reads it.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cli/transfer/csv.h"

namespace ringlet::cli {

enum class ColumnRole : uint8_t { partition_key, clustering, static_column, regular };
struct TableColumn {
  std::string name;
  ColumnRole role = ColumnRole::regular;
  bool is_counter = false;
  bool is_descending = false;  // clustering
  uint32_t position = 0;       // among the clustering columns
  bool is_constant = false;    // --set gives its value

  bool is_key() const { return role == ColumnRole::partition_key || role == ColumnRole::clustering; }
};

// One field of every row: a column's, or nobody's.
struct FileField {
  std::optional<size_t> column;  // of the table
  bool may_hold_text = false;    // where there is no column: what stands there is passed over, else it must be empty
  bool is_index = false;         // the header's first field, if it has no name
};

inline constexpr std::string_view kShortRowsAdvice = "; if the last fields are only left out, add --short-rows";
inline constexpr std::string_view kSkipColumnsAdvice = "; to ignore a column, add --skip-columns NAME";

// A header's name finds the column of that very name, else the one that differs in case, blanks or dashes alone: "Sensor ID" is
// sensor_id. A first field without a name is the row number that pandas writes; others without one are spreadsheets' empty columns.
// The fields with the names in `skipped` are passed over, whether or not the table has such columns.
Result<std::vector<FileField>> fields_of_header(const CsvRecord& header, std::span<const TableColumn> columns,
                                                std::span<const std::string> skipped = {});
std::optional<size_t> find_column(std::string_view name, std::span<const TableColumn> columns);
Result<size_t> column_named(const std::string& name, std::span<const TableColumn> columns);
std::string column_name_of(std::string_view header_name);                  // "Sensor ID" is sensor_id
bool is_among(std::string_view name, std::span<const std::string> names);  // compared as a header's names are
std::string quoted_excerpt(std::string_view text);                         // for a message

// The columns that a header asks for where there is no table yet: one for each field that has a name and is not in `skipped`.
Result<std::vector<TableColumn>> columns_of_header(const CsvRecord& header, std::span<const std::string> skipped);
Status check_column_count(size_t count);  // whether a table can have so many

// The number of lines above the first one that names every key column, among the first lines of `text`; nullopt if none does.
std::optional<size_t> lines_above_header(CsvFormat format, BytesView text, std::span<const TableColumn> columns);

// "id,,name": a field without a name is passed over.
Result<std::vector<FileField>> fields_of_list(const std::string& names, std::span<const TableColumn> columns);

// Whether the record is a header that says the same as `fields`.
bool is_header_of(const CsvRecord& record, std::span<const FileField> fields, std::span<const TableColumn> columns);

// How many of the record's fields name a column.
size_t columns_named(const CsvRecord& record, std::span<const TableColumn> columns);

// The first record of a text that may go on, in that format; nullopt while it is not whole.
std::optional<CsvRecord> first_record(CsvFormat format, BytesView text, bool is_all);

// Whether a blank follows each delimiter of the first row: it does so in the whole file then.
bool has_blanks_after(char delimiter, BytesView text);

// The delimiter under which the first row names most columns or, where names are given (`expected` is not 0), has as many fields
// as those; a comma where several fit alike. "sep=;", as spreadsheets know it, says so itself.
char delimiter_of(CsvFormat format, BytesView text, std::span<const TableColumn> columns, size_t expected);
// Where there is no table yet: the delimiter that gives the first row most fields.
char widest_delimiter(CsvFormat format, BytesView text);

}  // namespace ringlet::cli
