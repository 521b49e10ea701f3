// InfluxDB 2's annotated CSV: blocks that each have annotations (#datatype, #group, #default), a header and rows. Pure.
//
// Always holds
//   - a field goes to the column NAME_TYPE, such as _value_text, if there is one, and otherwise to the column NAME
//   - fields with different names never share a column, not even in different blocks
//   - a key column that a row lacks gets the empty text, which is what InfluxDB means by a missing tag
//   - the leading fields `result` and `table` are called _result and _table, because tags can have those names too
#pragma once

#include <map>
#include <span>

#include "cli/transfer/import_columns.h"
#include "core/data/type.h"

namespace ringlet::cli {

inline constexpr std::string_view kInfluxTime = "_time", kInfluxResult = "_result";

bool is_annotated(BytesView text);            // the beginning of a file
bool describes_query(std::string_view name);  // _result, _table, _start and _stop, which a table need not have

bool is_exact_as_double(std::string_view integer);

struct AnnotatedField {
  std::string name;
  TypeKind type = TypeKind::text;
  bool is_grouped = false;              // it names the series
  std::optional<std::string> fallback;  // for an empty field
};

class AnnotatedCsv {
 public:
  enum class Line : uint8_t { other, header, row };
  Result<Line> take(const CsvRecord& record);  // every record of the file, in order

  // After a header. Where there is no table yet, add_columns() adds those that the block needs.
  Status add_columns(std::vector<TableColumn>& columns, std::span<const std::string> skipped);
  Result<std::vector<FileField>> map_to(std::span<const TableColumn> columns, std::span<const std::string> skipped);
  // One for each field that map_to() returned. Those from width() on are key columns that the block lacks.
  const std::vector<AnnotatedField>& fields() const { return fields_; }
  size_t width() const { return header_.size(); }
  // One for each column that add_columns() added. `name` is the field's.
  const std::vector<AnnotatedField>& added() const { return added_; }

  // After a row: makes row(), which has the defaults and a field for each of fields().
  Status read_row(const CsvRecord& record);
  const CsvRecord& row() const { return row_; }
  std::optional<int64_t> time_micros() const;  // the row's _time

 private:
  Status take_header(const CsvRecord& record);

  using Texts = std::vector<std::optional<std::string>>;
  Texts datatypes_, groups_, defaults_, header_;
  bool expects_header_ = false, is_error_ = false;
  std::vector<AnnotatedField> fields_, added_;
  std::map<std::string, std::string> field_of_column_;  // over all blocks
  std::optional<size_t> time_field_;
  CsvRecord row_;
};

}  // namespace ringlet::cli
