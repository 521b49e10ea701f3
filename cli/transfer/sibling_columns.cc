// The siblings are those of core/series/description.h. An import fills them, but adds none to a table that exists.
#include "cli/transfer/sibling_columns.h"

#include <algorithm>

#include "cli/client/cell_text.h"
#include "cli/transfer/file_survey.h"
#include "core/data/identifier.h"
#include "core/series/description.h"

namespace ringlet::cli {

SiblingColumns::SiblingColumns(std::span<const FileField> fields, std::span<const TableColumn> table,
                               std::vector<TableColumn>& columns)
    : own_count_(columns.size()) {
  std::vector<TableColumn> siblings;
  for (const TableColumn& column : table)
    if (column.role == ColumnRole::regular && !column.is_constant && column.name.contains("::") &&
        std::ranges::count(columns, column.name, &TableColumn::name) == 0)
      siblings.push_back(column);
  const auto add = [&](size_t own, TypeKind kind) -> std::optional<size_t> {
    const std::string name = series::sibling_name(columns[own].name, *native_type(kind));
    const auto found = std::ranges::find(siblings, name, &TableColumn::name);
    if (found == siblings.end()) return std::nullopt;
    columns.push_back(*found);
    return columns.size() - 1;
  };
  for (size_t i = 0, next = 0; i < fields.size(); ++i) {
    if (!fields[i].column) continue;
    if (const size_t own = next++; columns[own].role == ColumnRole::regular)
      fields_.push_back(
          {.field = i, .own = own, .number = add(own, TypeKind::double_), .text = add(own, TypeKind::text)});
  }
  count_ = columns.size();
}

// Returns whether only a sibling can hold the value.
bool SiblingColumns::place(Field& field, const std::string& text, const FileColumns& file, const FileOptions& options,
                           CqlValues& values) {
  const Type& type = *file.types[field.own];
  const bool has_sibling = field.number || field.text;
  const std::string_view word = without_blanks(text);
  if (word.empty() || (!has_sibling && (!is_text(type) || field.has_word))) return false;
  const bool has_fraction = word.find_first_of(".,") != word.npos;
  const bool is_padded = is_code(word) && !has_fraction;
  const bool is_reading = word.find_first_of("0123456789") != word.npos && !(is_padded && is_text(type)) &&
                          fits(text, TypeKind::double_, options);
  field.has_word |= !is_reading;
  field.has_fraction |= has_fraction;
  if (!has_sibling) return false;
  const auto fill = [&](std::optional<size_t> column) {
    if (column) values[*column] = value_of(text, {}, *file.types[*column], options, false).value_or(std::nullopt);
    return column && values[*column];
  };
  const bool fits_own = value_of(text, {}, type, options, false).has_value();
  if (is_padded && fits_own) fill(field.text);  // 007 may be a code, whose zeros the number loses
  if ((is_reading && fill(field.number)) || fits_own) return !fits_own;
  if (is_reading || advice_for(options.forms, type, text).contains("add --") || !fill(field.text)) return false;
  if (field.first_text.empty()) field.first_text = quoted_excerpt(text);
  return true;
}

Result<CqlValues> SiblingColumns::values_of(const CsvRecord& record, std::span<const FileField> fields,
                                            const FileColumns& file, const FileOptions& options) {
  CqlValues placed(count_ > own_count_ ? count_ : 0);
  std::optional<CsvRecord> rest;
  for (Field& field : fields_) {
    if (field.field >= record.fields.size()) break;
    const std::optional<std::string>& text = record.fields[field.field];
    if (!text || options.is_null(*text) || !place(field, *text, file, options, placed)) continue;
    if (!rest) rest = record;
    rest->fields[field.field].reset();
  }
  TRY(CqlValues values, cli::values_of(rest ? *rest : record, fields, file, options));
  for (size_t i = own_count_; i < count_; ++i) values.push_back(std::move(placed[i]));
  return values;
}

std::vector<std::string> SiblingColumns::notes(const FileColumns& file) const {
  std::vector<std::string> notes;
  for (const Field& field : fields_) {
    const std::string& name = file.columns[field.own].name;
    if (field.text && !field.first_text.empty())
      notes.push_back("column " + name + " holds numbers, so text such as " + field.first_text +
                      " went to the column " + quote_if_needed(file.columns[*field.text].name));
  }
  return notes;
}

std::vector<std::string> SiblingColumns::notes_on_text_columns(const FileColumns& file,
                                                               const std::string& table) const {
  std::vector<std::string> notes;
  for (const Field& field : fields_) {
    const std::string& name = file.columns[field.own].name;
    if (is_text(*file.types[field.own]) && !field.number && field.has_fraction && !field.has_word)
      notes.push_back(
          "column " + name +
          " is text, so charts, reports and alerts cannot read its numbers. If they are readings, run `ALTER TABLE " +
          table + " ADD " + quote_if_needed(series::sibling_name(name, *native_type(TypeKind::double_))) +
          " double` and import the file again");
  }
  return notes;
}

}  // namespace ringlet::cli
