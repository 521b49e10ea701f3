// The first row is read as soon as it is whole, so that a pipe's rows can go in before its writer ends.
#include "cli/transfer/import_source.h"

#include <algorithm>

#include "cli/transfer/file_shape.h"
#include "cli/transfer/json_rows.h"
#include "cli/transfer/line_protocol_file.h"

namespace ringlet::cli {

namespace {

constexpr size_t kLongRecordBytes = 512u << 10;

// Not where rows have one field: a blank may be all there is to say.
bool is_blank_line(const CsvRecord& record, size_t fields) {
  return fields > 1 && record.fields.size() == 1 &&
         record.fields[0].value_or("").find_first_not_of(" \t") == std::string::npos;
}

// A row of units has no time or number, apart from a unit such as 1. An editor may have removed that row.
bool is_legend(const CsvRecord& record) {
  return std::ranges::none_of(record.fields, [](const std::optional<std::string>& text) {
    return text && text->size() > 1 && text->find_first_of("0123456789") != std::string::npos &&
           text->find_first_not_of("0123456789 .,:-/") == std::string::npos;
  });
}

}  // namespace

bool FileOptions::is_null(std::string_view text) const { return std::ranges::find(nulls, text) != nulls.end(); }

std::string FileOptions::as_text() const {
  std::string text = columns + (nulls.empty() ? "\n\n\n" : "\n");
  for (const std::string& null : nulls) text += null + '\n';
  text += delimiter.value_or('\0');
  text += (of_cqlsh ? "cqlsh" : "") + std::to_string(static_cast<int>(encoding)) + forms.as_text();
  text += quote;
  text += passes_header ? 'h' : '-';
  text += escape.value_or('\n');
  text += std::to_string(rows_skipped);
  if (lines_skipped > 0) text += '+' + std::to_string(lines_skipped);
  for (const std::string& column : columns_left) text += '\n' + column;
  if (has_short_rows) text += "\nshort rows";
  if (!points.empty()) text += "\npoints " + points;
  for (const std::string& name : joined_time) text += "\njoined " + name;
  if (zone) text += "\nzone " + zone_name;
  return text;
}

Result<ImportSource> ImportSource::open(const FileOptions& options) {
  ImportSource source;
  TRY(source.input_, TextInput::open(options.path, options.encoding, options.pieces, true));
  return source;
}

std::unexpected<Error> ImportSource::wrong(const std::string& what) const {
  return fail(Errc::invalid, input_->name() + ": " + what);
}

// A record is scanned again after each piece, so the pieces grow with a long one.
Result<Bytes> ImportSource::read_more(size_t unread_bytes) {
  if (unread_bytes > kLongRecordBytes && unread_bytes < CsvReader::kRecordBytesMax)
    TRY_STATUS(input_->peek(std::min(unread_bytes, CsvReader::kRecordBytesMax - unread_bytes)));
  return input_->read();
}

Result<Bytes> ImportSource::first_lines(CsvFormat format) {
  Bytes text;
  while (true) {
    TRY(const Bytes piece, read_more(text.size()));
    text += piece;
    if (piece.empty() || text.size() >= CsvReader::kRecordBytesMax || first_record(format, text, false)) return text;
  }
}

Status ImportSource::find_own_columns(const FileOptions& options) {
  has_own_columns_ = true;
  return find_columns(options, {});
}

Status ImportSource::find_columns(const FileOptions& given, std::span<const TableColumn> columns) {
  FileOptions options = given;
  // Campbell Scientific's loggers describe the station above the header, and the units and the processing below it.
  TRY(const BytesView head, input_->peek(1));
  is_toa5_ = options.lines_skipped == 0 && (options.columns.empty() || options.rows_skipped == 0) &&
             (head.starts_with("\"TOA5\"") || head.starts_with("TOA5,") || head.starts_with("TOA5;") ||
              head.starts_with("TOA5\t"));
  if (is_toa5_) {
    options.lines_skipped = 1;
    options.passes_header = true;
  }
  has_short_rows_ = options.has_short_rows;
  points_member_ = options.points;
  joined_time_ = options.joined_time;
  columns_.assign(columns.begin(), columns.end());
  skipped_ = options.columns_left;
  TRY_STATUS(read_head(options));
  legend_rows_ = is_toa5_ ? 2 : 0;
  if (!annotated_ && !json_) TRY_STATUS(skip_columns());
  for (uint64_t row = 0; row < options.rows_skipped; ++row) {
    TRY(const CsvReader::Next skipped, next());
    if (skipped == CsvReader::Next::end) break;
  }
  return {};
}

Status ImportSource::skip_columns() {
  for (const std::string& left : skipped_) {
    const auto named = find_column(left, columns_);
    const auto field = named ? std::ranges::find(fields_, named, &FileField::column) : fields_.end();
    if (field != fields_.end())
      *field = {.column = {}, .may_hold_text = true};
    else if (!is_among(left, header_))
      return fail(Errc::invalid, input_->name() + " has no column " + left + " to skip");
  }
  return {};
}

Result<CsvRecord> ImportSource::with_joined_time(CsvRecord header) {
  if (joined_time_.empty()) return header;
  const auto split = SplitTime::find(joined_time_, columns_, has_own_columns_, header);
  if (!split) return wrong(split.error().detail);
  split_time_ = *split;
  return header;
}

Status ImportSource::read_head(const FileOptions& options) {
  if (!options.columns.empty()) {
    TRY(const CsvRecord listed, with_joined_time(first_record({}, options.columns, true).value_or(CsvRecord{})));
    if (has_own_columns_) {
      TRY(columns_, columns_of_header(listed, {}));
    }
    std::string names;
    for (const auto& name : listed.fields) names += ',' + name.value_or("");
    auto fields = fields_of_list(split_time_ ? names.substr(1) : options.columns, columns_);
    if (!fields) return fail(Errc::invalid, "--columns: " + fields.error().detail);
    fields_ = std::move(*fields);
  }
  format_ = {options.delimiter.value_or(','), options.quote, options.escape.value_or(options.of_cqlsh ? '\\' : '\0')};
  if (format_.escape == format_.quote) format_.escape = '\0';
  TRY(const uint64_t skipped_bytes, input_->skip_lines(options.lines_skipped));
  TRY(const Bytes text, first_lines(format_));
  if (options.reads_json && fields_.empty()) json_ = JsonRecords::of_file(text, options.lines_skipped + 1);
  if (json_) {
    json_->feed(text);
    fields_ = fields_for_json(columns_, skipped_, text);
    row_.emplace();
    if (!options.forms.decimal_comma) return {};
    return wrong("the numbers of JSON have a decimal point; leave out --decimal-comma");
  }
  if (const Status is_csv = refuse_line_protocol(text, fields_.empty()); !is_csv) return wrong(is_csv.error().detail);
  if (const Status is_csv = fields_.empty() ? refuse_other_formats(text) : Status{}; !is_csv)
    return wrong(is_csv.error().detail);
  if (!points_member_.empty())
    return wrong("this does not begin as JSON; leave out --points, or skip a title with --skip-lines");
  const bool says_delimiter = stated_delimiter(text).has_value();
  const BytesView rows = BytesView(text).substr(says_delimiter ? text.find('\n') + 1 : 0);
  if (options.reads_annotations && fields_.empty() && is_annotated(rows)) annotated_.emplace();
  const bool knows_names = !fields_.empty() || (!has_own_columns_ && !annotated_);
  if (!options.delimiter)
    format_.delimiter =
        knows_names ? delimiter_of(format_, text, columns_, fields_.size()) : widest_delimiter(format_, text);
  format_.blank_after_delimiter = has_blanks_after(format_.delimiter, rows);
  reader_ = CsvReader(format_, skipped_bytes, options.lines_skipped + 1);
  reader_.feed(text);
  if (says_delimiter) TRY_STATUS(next_record());
  if (annotated_)
    return joined_time_.empty() ? Status{} : wrong("annotated CSV has whole times; leave out --join-time");
  if (fields_.empty()) return read_header(options, text);
  const auto first = first_record(format_, text.substr(static_cast<size_t>(reader_.offset() - skipped_bytes)), true);
  CsvRecord renamed = first.value_or(CsvRecord{});
  const bool has_time_names = !split_time_ || SplitTime::find(joined_time_, columns_, has_own_columns_, renamed);
  const bool says_the_same =
      first && has_time_names && is_header_of(renamed, fields_, columns_);  // given twice: no row of data
  if (!options.passes_header && !says_the_same) return {};
  TRY(const CsvReader::Next header, next());
  for (const auto& name : reader_.record().fields) titles_.push_back(name.value_or(""));
  return header == CsvReader::Next::end ? Status{} : check_line_ends();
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
Status ImportSource::read_header(const FileOptions& options, BytesView text) {
  const std::vector<TableColumn>& columns = columns_;
  TRY(const CsvReader::Next first, next());
  if (first == CsvReader::Next::end) return wrong("there is no header row with column names: the file is empty");
  const uint64_t line = reader_.record().line;
  const bool may_be_other_format =
      text.starts_with("PAR1") || text.starts_with('{') || text.starts_with("[{") || text.starts_with("[\n");
  CsvRecord header = reader_.record();
  if (has_own_columns_ && first == CsvReader::Next::record && !may_be_other_format && header.fields.size() == 1 &&
      !options.delimiter)
    if (const Status is_one = check_single_column(format_, text, options.lines_skipped); !is_one)
      return wrong(is_one.error().detail);
  if (first == CsvReader::Next::record) {
    TRY(header, with_joined_time(std::move(header)));
  }
  if (has_own_columns_ && first == CsvReader::Next::record && !text.starts_with("[\n") && !text.starts_with("{\n")) {
    TRY_STATUS(check_line_ends());
    TRY(columns_, columns_of_header(header, skipped_));
  }
  auto fields = fields_of_header(header, columns, skipped_);
  const bool is_wrong = first == CsvReader::Next::bad || !fields;
  if ((is_wrong && may_be_other_format) || (has_own_columns_ && text.starts_with("PAR1\x15")))
    return wrong(
        "this is not CSV; ringlet import reads JSON whose rows are objects, and ringlet dataset build also Parquet");
  if (is_wrong && !has_own_columns_ && reader_.record().fields.size() < CsvReader::kFieldsMax) {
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
  titles_ = header_;
  return {};
}

Result<CsvReader::Next> ImportSource::next_record() {
  while (true) {
    const CsvReader::Next next = reader_.next();
    if (next == CsvReader::Next::record && is_blank_line(reader_.record(), fields_.size())) continue;
    if (next != CsvReader::Next::more_bytes) return next;
    TRY(const Bytes piece, read_more(reader_.unread_bytes()));
    if (piece.empty() && is_cut_) return CsvReader::Next::end;
    if (piece.empty()) reader_.finish();
    reader_.feed(piece);
  }
}

// Whether the reader's record is a row of data.
Result<bool> ImportSource::take_annotated() {
  TRY(const AnnotatedCsv::Line line, annotated_->take(reader_.record()));
  if (line != AnnotatedCsv::Line::header) return line == AnnotatedCsv::Line::row;
  if (has_own_columns_) TRY_STATUS(annotated_->add_columns(columns_, skipped_));
  TRY(fields_, annotated_->map_to(columns_, skipped_));
  header_.clear();
  for (const auto& name : reader_.record().fields) header_.push_back(name.value_or(""));
  ++block_;
  return false;
}

// False at the end.
Result<bool> ImportSource::read_object() {
  while (true) {
    const auto object = json_->next();
    if (!object) return wrong("line " + std::to_string(json_->line()) + ": " + object.error().detail);
    if (*object) {
      object_ = **object;
      return true;
    }
    if (has_json_ended_) return false;
    TRY(const Bytes piece, input_->read());
    if (piece.empty() && is_cut_) return false;
    has_json_ended_ = piece.empty();
    json_->feed(piece);
  }
}

Result<CsvReader::Next> ImportSource::next_object() {
  Status read;
  while (read && !points_.has_next()) {
    TRY(const bool has_object, read_object());
    if (!has_object) return CsvReader::Next::end;
    if (points_member_.empty()) break;
    Result<PointRows> rows = PointRows::of(object_, points_member_);
    if (rows)
      points_ = std::move(*rows);
    else
      read = fail(rows.error());
  }
  if (points_.has_next()) read = points_.next(object_);
  row_ = CsvRecord{.line = json_->line(), .begin = row_->end, .end = row_->end + object_.size()};
  const size_t known = columns_.size();
  if (read) read = read_json_row(object_, skipped_, has_own_columns_, columns_, fields_, *row_, joined_time_);
  if (columns_.size() > known) ++block_;
  if (read) return CsvReader::Next::record;
  problem_ = read.error().detail;
  return CsvReader::Next::bad;
}

Status ImportSource::complete_row() {
  CsvRecord& row = row_.emplace(reader_.record());
  auto& texts = row.fields;
  if (has_short_rows_ && texts.size() < fields_.size()) texts.resize(fields_.size());
  for (std::optional<std::string>& text : texts)
    if (is_toa5_ && text == "NAN") text.reset();
  return split_time_ ? split_time_->join(row) : Status{};
}

Result<CsvReader::Next> ImportSource::next() {
  problem_.clear();
  if (json_) return next_object();
  row_.reset();
  while (true) {
    TRY(const CsvReader::Next next, next_record());
    if (next == CsvReader::Next::record) {
      if (legend_rows_ > 0 && is_legend(reader_.record())) {
        --legend_rows_;
        continue;
      }
      legend_rows_ = 0;
      if (const Status whole = has_short_rows_ || is_toa5_ || split_time_ ? complete_row() : Status{}; !whole) {
        problem_ = whole.error().detail;
        return CsvReader::Next::bad;
      }
    }
    if (!annotated_ || next != CsvReader::Next::record) return next;
    const auto is_row = take_annotated();
    if (!is_row) return wrong("line " + std::to_string(reader_.record().line) + ": " + is_row.error().detail);
    if (!*is_row) continue;
    const Status read = annotated_->read_row(reader_.record());
    if (read) return next;
    problem_ = read.error().detail;
    return CsvReader::Next::bad;
  }
}

Status ImportSource::go_on_at(uint64_t offset, uint64_t line) {
  reader_ = CsvReader(format_, offset, line);
  return input_->skip_to(offset);
}

}  // namespace ringlet::cli
