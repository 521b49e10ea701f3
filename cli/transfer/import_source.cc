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
  if (lines_skipped > 0) text += '+' + std::to_string(lines_skipped);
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
    const auto named = column_named(left, columns);
    const std::string column = named ? columns[*named].name : left;
    const auto of_column = [&](const FileField& field) {
      return field.column && columns[*field.column].name == column;
    };
    const auto field = std::ranges::find_if(fields_, of_column);
    if (field != fields_.end())
      *field = {.column = {}, .may_hold_text = true};
    else if (!is_among(left, header_))
      return fail(Errc::invalid, input_->name() + " has no column " + left + " to skip");
  }
  for (uint64_t row = 0; row < options.rows_skipped; ++row) TRY_STATUS(next());
  return {};
}

Status ImportSource::read_head(const FileOptions& options, std::span<const TableColumn> columns) {
  if (!options.columns.empty()) {
    auto fields = fields_of_list(options.columns, columns);
    if (!fields) return fail(Errc::invalid, "--columns: " + fields.error().detail);
    fields_ = std::move(*fields);
  }
  format_ = {options.delimiter.value_or(','), options.quote, options.escape.value_or(options.of_cqlsh ? '\\' : '\0')};
  if (format_.escape == format_.quote) format_.escape = '\0';
  TRY(const uint64_t skipped_bytes, input_->skip_lines(options.lines_skipped));
  TRY(const Bytes text, first_lines(format_));
  const bool says_delimiter = text.starts_with("sep=");
  if (!options.delimiter) format_.delimiter = delimiter_of(format_, text, columns, fields_.size());
  format_.blank_after_delimiter =
      has_blanks_after(format_.delimiter, says_delimiter ? text.substr(text.find('\n') + 1) : text);
  reader_ = CsvReader(format_, skipped_bytes, options.lines_skipped + 1);
  reader_.feed(text);
  if (says_delimiter) TRY_STATUS(next());
  if (!fields_.empty()) {
    const auto first = first_record(format_, text.substr(static_cast<size_t>(reader_.offset() - skipped_bytes)), true);
    const bool says_the_same = first && is_header_of(*first, fields_, columns);  // given twice: no row of data
    if (!options.passes_header && !says_the_same) return {};
    TRY(const CsvReader::Next header, next());
    return header == CsvReader::Next::end ? Status{} : check_line_ends();
  }
  return read_header(options, columns, text);
}

// Where only some lines end in CR alone, the header has swallowed the rows up to the first LF.
Status ImportSource::check_line_ends() const {
  const BytesView header = reader_.text();
  bool is_quoted = false;
  for (size_t at = 0; at + 1 < header.size(); ++at) {
    is_quoted ^= header[at] == format_.quote;
    if (!is_quoted && header[at] == '\r' && header[at + 1] != '\n' && header[at + 1] != '\r')
      return fail(Errc::invalid, input_->name() + ": the header ends in CR, but other lines end in LF: save the " +
                                     "file with one kind of line end");
  }
  return {};
}

// `text`: the beginning of the file, for advice.
Status ImportSource::read_header(const FileOptions& options, std::span<const TableColumn> columns, BytesView text) {
  const auto wrong = [this](const std::string& what) { return fail(Errc::invalid, input_->name() + ": " + what); };
  TRY(const CsvReader::Next first, next());
  if (first == CsvReader::Next::end) return wrong("there is no header row with column names: the file is empty");
  const uint64_t line = reader_.record().line;
  auto fields = fields_of_header(reader_.record(), columns, options.columns_left);
  if (first == CsvReader::Next::bad || !fields) {
    if (text.starts_with("PAR1") || text.starts_with('{') || text.starts_with("[{") || text.starts_with("[\n"))
      return wrong("this is not CSV; ringlet dataset build reads Parquet, and JSON whose rows are objects");
    TRY_STATUS(check_line_ends());
    if (const char other = delimiter_of(format_, reader_.text(), columns, 0);
        other != format_.delimiter && other != ',')
      return wrong(std::string("the header has another delimiter; add --delimiter '") +
                   (other == '\t' ? "tab" : std::string(1, other)) + "'");
    const uint64_t above = options.lines_skipped + lines_above_header(format_, text, columns).value_or(0);
    if (above >= line)
      return wrong("line " + std::to_string(line) + " is not the header, but line " + std::to_string(above + 1) +
                   " looks like it; add --skip-lines " + std::to_string(above));
  }
  if (first == CsvReader::Next::bad) return wrong("line " + std::to_string(line) + ": " + reader_.problem());
  if (!fields && columns_named(reader_.record(), columns) == 0)
    return wrong(
        "the first row contains no column names: " + fields.error().detail +
        "; to skip lines above the data, add --skip-lines N"
        "; for a file without a header, use --columns NAME,...; for a header with other names, add --skip-header");
  if (!fields)
    return wrong("header row: " + fields.error().detail + std::string(kSkipColumnsAdvice) +
                 "; to rename or skip fields, use --columns NAME,,NAME --skip-header");
  fields_ = std::move(*fields);
  for (const auto& name : reader_.record().fields) header_.push_back(name.value_or(""));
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
