// Names are compared as they are first: "Id" and "id" may both be columns.
#include "cli/transfer/import_columns.h"

#include <algorithm>

#include "cli/transfer/file_shape.h"
#include "core/base/blanks.h"
#include "core/base/limits.h"
#include "core/base/numbers.h"
#include "core/base/utf8.h"

namespace ringlet::cli {
namespace {

char folded(char c) {
  if (c >= 'A' && c <= 'Z') return static_cast<char>(c - 'A' + 'a');
  return c == ' ' || c == '-' ? '_' : c;
}

std::string folded(std::string_view name) {
  std::string text(without_blanks(name, " "));
  for (char& c : text) c = folded(c);
  return text;
}

// It allocates nothing, because a wide header compares millions of pairs.
bool is_same_name(std::string_view one, std::string_view other) {
  return std::ranges::equal(without_blanks(one, " "), without_blanks(other, " "),
                            [](char a, char b) { return folded(a) == folded(b); });
}

std::string names_of(std::span<const TableColumn> columns) {
  std::string names;
  for (const TableColumn& column : columns) names += (names.empty() ? "" : ", ") + column.name;
  return names;
}

Status add_column(const std::string& name, std::span<const TableColumn> columns, std::vector<FileField>& fields) {
  TRY(const size_t column, column_named(name, columns));
  if (std::ranges::find(fields, std::optional(column), &FileField::column) != fields.end())
    return fail(Errc::invalid, "two fields map to column " + columns[column].name);
  fields.push_back({column, false});
  return {};
}

}  // namespace

std::optional<size_t> find_column(std::string_view name, std::span<const TableColumn> columns) {
  const auto exact = std::ranges::find(columns, name, &TableColumn::name);
  if (exact != columns.end()) return exact - columns.begin();
  std::optional<size_t> found;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (!is_same_name(columns[i].name, name)) continue;
    if (found) return std::nullopt;  // two columns differ in case alone: the file has to say which
    found = i;
  }
  return found;
}

Result<size_t> column_named(const std::string& name, std::span<const TableColumn> columns) {
  if (const auto column = find_column(name, columns)) return *column;
  return fail(Errc::invalid, quoted_excerpt(name) + " is not a column of the table (" + names_of(columns) + ")");
}

std::string column_name_of(std::string_view header_name) { return folded(header_name); }

bool is_among(std::string_view name, std::span<const std::string> names) {
  return std::ranges::any_of(names, [&](const std::string& one) { return is_same_name(one, name); });
}

std::string quoted_excerpt(std::string_view text) {
  constexpr size_t kBytesMax = 200;
  return "'" + std::string(text.substr(0, kBytesMax)) + (text.size() > kBytesMax ? "...'" : "'");
}

Status check_column_count(size_t count) {
  if (count <= kColumnsMax) return {};
  return fail(Errc::invalid, "the file has " + counted(count, "column") + ", but a table can have at most " +
                                 grouped(kColumnsMax) + "; split the file, or write one reading per row");
}

Result<std::vector<TableColumn>> columns_of_header(const CsvRecord& header, std::span<const std::string> skipped) {
  std::vector<TableColumn> columns;
  for (const auto& field : header.fields)
    if (std::string name = folded(field.value_or("")); !name.empty() && !is_among(name, skipped))
      columns.push_back({std::move(name)});
  TRY_STATUS(check_column_count(columns.size()));
  for (auto column = columns.begin(); column != columns.end(); ++column) {
    const std::string& name = column->name;
    if (!is_valid_utf8(name))
      return fail(Errc::invalid, "the header is not valid UTF-8; for a file from Windows, try --encoding windows-1252");
    if (name.find_first_not_of("0123456789._:") == name.npos)
      return fail(Errc::invalid, "the first row holds data, not names; name the fields with --columns NAME,...");
    if (std::ranges::find(columns.begin(), column, name, &TableColumn::name) != column)
      return fail(Errc::invalid, "two fields are named " + name + "; rename them with --columns and --skip-header");
  }
  return columns;
}

std::optional<size_t> lines_above_header(CsvFormat format, BytesView text, std::span<const TableColumn> columns) {
  constexpr size_t kLinesMax = 100;
  for (size_t line = 0; line < kLinesMax && !text.empty(); ++line) {
    const BytesView row = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(row.size() + 1, text.size()));
    format.delimiter = delimiter_of(format, row, columns, 0);
    const CsvRecord record = first_record(format, row, true).value_or(CsvRecord{});
    const auto is_named = [&](const TableColumn& column) {
      return !column.is_key() || std::ranges::any_of(record.fields, [&](const auto& name) {
        return name && is_same_name(*name, column.name);
      });
    };
    if (std::ranges::all_of(columns, is_named)) return line;
  }
  return std::nullopt;
}

Result<std::vector<FileField>> fields_of_header(const CsvRecord& header, std::span<const TableColumn> columns,
                                                std::span<const std::string> skipped) {
  std::vector<FileField> fields;
  for (const auto& name : header.fields) {
    if (name && !find_column(*name, columns) && is_among(*name, skipped))
      fields.push_back({std::nullopt, true});
    else if (name && !name->empty())
      TRY_STATUS(add_column(*name, columns, fields));
    else
      fields.push_back({std::nullopt, fields.empty(), fields.empty()});
  }
  return fields;
}

Result<std::vector<FileField>> fields_of_list(const std::string& names, std::span<const TableColumn> columns) {
  std::vector<FileField> fields;
  for (size_t begin = 0; begin <= names.size();) {
    const size_t end = std::min(names.find(',', begin), names.size());
    const std::string name = names.substr(begin, end - begin);
    if (folded(name).empty())
      fields.push_back({std::nullopt, true});
    else
      TRY_STATUS(add_column(name, columns, fields));
    begin = end + 1;
  }
  return fields;
}

bool is_header_of(const CsvRecord& record, std::span<const FileField> fields, std::span<const TableColumn> columns) {
  if (record.fields.size() != fields.size()) return false;
  for (size_t i = 0; i < fields.size(); ++i)
    if (fields[i].column && (!record.fields[i] || find_column(*record.fields[i], columns) != fields[i].column))
      return false;
  return true;
}

size_t columns_named(const CsvRecord& record, std::span<const TableColumn> columns) {
  return static_cast<size_t>(
      std::ranges::count_if(record.fields, [&](const auto& name) { return name && find_column(*name, columns); }));
}

std::optional<CsvRecord> first_record(CsvFormat format, BytesView text, bool is_all) {
  CsvReader reader(format);
  reader.feed(text);
  if (is_all) reader.finish();
  const CsvReader::Next next = reader.next();
  if (next == CsvReader::Next::more_bytes) return std::nullopt;
  return next == CsvReader::Next::record ? reader.record() : CsvRecord{};
}

bool has_blanks_after(char delimiter, BytesView text) {
  const BytesView row = text.substr(0, text.find('\n'));
  size_t at = row.find(delimiter);
  if (at == row.npos) return false;
  for (; at != row.npos; at = row.find(delimiter, at + 1))
    if (at + 1 == row.size() || row[at + 1] != ' ') return false;
  return true;
}

char delimiter_of(CsvFormat format, BytesView text, std::span<const TableColumn> columns, size_t expected) {
  if (const auto stated = stated_delimiter(text)) return *stated;
  char best = ',';
  size_t most = 0;
  for (const char delimiter : {',', ';', '\t', '|'}) {
    format.delimiter = delimiter;
    const auto record = first_record(format, text, true);
    const size_t fitting = expected != 0 ? record->fields.size() == expected : columns_named(*record, columns);
    if (fitting <= most) continue;
    most = fitting;
    best = delimiter;
  }
  return best;
}

char widest_delimiter(CsvFormat format, BytesView text) {
  if (const auto stated = stated_delimiter(text)) return *stated;
  char best = ',';
  std::pair<bool, size_t> most{false, 1};
  for (const char delimiter : {',', ';', '\t', '|'}) {
    format.delimiter = delimiter;
    CsvReader reader(format);
    reader.feed(text);
    reader.finish();
    // If no delimiter reads the row, the fields before the fault decide, so that the real fault is reported.
    const bool is_read = reader.next() == CsvReader::Next::record;
    const std::pair width{is_read, reader.record().fields.size()};
    if (width.second <= 1 || width <= most) continue;
    most = width;
    best = delimiter;
  }
  return best;
}

}  // namespace ringlet::cli
