// The first row is read as soon as it is whole, so that a pipe's rows can go in before its writer ends.
#include "cli/transfer/import_source.h"

#include <algorithm>

namespace ringlet::cli {

namespace {

// Not where rows have one field: a blank may be all there is to say.
bool is_blank_line(const CsvRecord& record, size_t fields) {
  return fields > 1 && record.fields.size() == 1 &&
         record.fields[0].value_or("").find_first_not_of(" \t") == std::string::npos;
}

}  // namespace

std::string FileOptions::as_text() const {
  std::string text = columns + '\n' + null.value_or("\n") + '\n' + delimiter.value_or('\0');
  text += (of_cqlsh ? "cqlsh" : "") + std::to_string(static_cast<int>(encoding)) + forms.as_text();
  text += quote;
  text += passes_header ? 'h' : '-';
  text += escape.value_or('\n');
  text += std::to_string(rows_skipped);
  for (const std::string& column : columns_left) text += '\n' + column;
  return text;
}

Result<ImportSource> ImportSource::open(const FileOptions& options) {
  ImportSource source;
  TRY(source.input_, TextInput::open(options.path, options.encoding, options.pieces));
  return source;
}

Result<Bytes> ImportSource::first_lines(CsvFormat format) {
  Bytes text;
  while (true) {
    TRY(const Bytes piece, input_->read());
    text += piece;
    if (piece.empty() || first_record(format, text, false)) return text;
  }
}

Status ImportSource::find_columns(const FileOptions& options, std::span<const TableColumn> columns) {
  TRY_STATUS(read_head(options, columns));
  for (const std::string& left : options.columns_left) {
    const auto of_column = [&](const FileField& field) { return field.column && columns[*field.column].name == left; };
    const auto field = std::ranges::find_if(fields_, of_column);
    if (field == fields_.end()) return fail(Errc::invalid, input_->name() + " has no column " + left + " to skip");
    *field = {.column = {}, .may_hold_text = true};
  }
  for (uint64_t row = 0; row < options.rows_skipped; ++row) TRY_STATUS(next());
  return {};
}

Status ImportSource::read_head(const FileOptions& options, std::span<const TableColumn> columns) {
  const auto wrong = [this](const std::string& what) { return fail(Errc::invalid, input_->name() + ": " + what); };
  if (!options.columns.empty()) {
    auto fields = fields_of_list(options.columns, columns);
    if (!fields) return fail(Errc::invalid, "--columns: " + fields.error().detail);
    fields_ = std::move(*fields);
  }
  format_ = {options.delimiter.value_or(','), options.quote, options.escape.value_or(options.of_cqlsh ? '\\' : '\0')};
  if (format_.escape == format_.quote) format_.escape = '\0';
  TRY(const Bytes text, first_lines(format_));
  const bool says_delimiter = text.starts_with("sep=");
  if (!options.delimiter) format_.delimiter = delimiter_of(format_, text, columns, fields_.size());
  format_.blank_after_delimiter =
      has_blanks_after(format_.delimiter, says_delimiter ? text.substr(text.find('\n') + 1) : text);
  reader_ = CsvReader(format_);
  reader_.feed(text);
  if (says_delimiter) TRY_STATUS(next());
  if (!fields_.empty()) {
    const auto first = first_record(format_, text.substr(reader_.offset()), true);
    const bool says_the_same = first && is_header_of(*first, fields_, columns);  // given twice: no row of data
    if (options.passes_header || says_the_same) TRY_STATUS(next());
    return {};
  }
  TRY(const CsvReader::Next first, next());
  if (first == CsvReader::Next::end) return wrong("there is no header row with column names");
  if (first == CsvReader::Next::bad)
    return wrong("line " + std::to_string(reader_.record().line) + ": " + reader_.problem());
  auto fields = fields_of_header(reader_.record(), columns);
  if (!fields && columns_named(reader_.record(), columns) == 0)
    return wrong(
        "the first row contains no column names: " + fields.error().detail +
        "; for a file without a header, use --columns NAME,...; for a header with other names, add --skip-header");
  if (!fields)
    return wrong("header row: " + fields.error().detail +
                 "; to rename or skip fields, use --columns NAME,,NAME --skip-header");
  fields_ = std::move(*fields);
  return {};
}

Result<CsvReader::Next> ImportSource::next() {
  while (true) {
    const CsvReader::Next next = reader_.next();
    if (next == CsvReader::Next::record && is_blank_line(reader_.record(), fields_.size())) continue;
    if (next != CsvReader::Next::more_bytes) return next;
    TRY(const Bytes piece, input_->read());
    if (piece.empty()) reader_.finish();
    reader_.feed(piece);
  }
}

Status ImportSource::go_on_at(uint64_t offset, uint64_t line) {
  reader_ = CsvReader(format_, offset, line);
  return input_->skip_to(offset);
}

}  // namespace ringlet::cli
