// The format is recognised by a file's first bytes, not by its name.
#include "cli/transfer/dataset/input_rows.h"

#include <algorithm>

#include "cli/client/cell_text.h"
#include "cli/transfer/dataset/json_records.h"
#include "core/data/json_value.h"
#include "core/formats/parquet/parquet_reader.h"
#include "core/os/os_disk.h"

namespace ringlet::cli {
namespace {

class InputFile {
 public:
  InputFile(const FileOptions& options, const FileColumns& table, ValueNotes& notes, InputRows& rows)
      : options_(options), table_(table), notes_(notes), rows_(rows), for_strings_(options) {
    for_strings_.of_cqlsh = false;
    for_literals_.nulls = options.nulls;
    for_literals_.forms.dates = options.forms.dates;
    for_cql_.nulls = options.nulls;
  }

  Status read() {
    TRY(const auto text, TextInput::open(options_.path, options_.encoding));
    TRY(Bytes beginning, text->read());
    if (beginning.starts_with(kParquetMagic)) return read_parquet(text->bytes());
    TRY(const auto lines, TextInput::open(options_.path, options_.encoding));
    TRY_STATUS(lines->skip_lines(options_.lines_skipped));
    TRY(beginning, lines->read());
    auto records = JsonRecords::of_file(beginning, options_.lines_skipped + 1);
    if (!records) return read_csv();
    records->feed(beginning);
    return read_json(*lines, *records);
  }

 private:
  bool is_skipped(const std::string& name) const { return is_among(name, options_.columns_left); }

  void use_columns(std::span<const FileField> fields) {
    for (const FileField& field : fields) {
      if (!field.column) continue;
      file_.columns.push_back(table_.columns[*field.column]);
      file_.types.push_back(table_.types[*field.column]);
    }
  }

  Status read_csv() {
    TRY(ImportSource source, ImportSource::open(options_));
    TRY_STATUS(source.find_columns(options_, table_.columns));
    use_columns(source.fields());
    TRY_STATUS(rows_.begin(file_));
    while (true) {
      TRY(const CsvReader::Next next, source.next());
      if (next == CsvReader::Next::end) return {};
      const CsvRecord& record = source.record();
      place_ = {"line", record.line, source.input().bytes_read()};
      if (next != CsvReader::Next::record) {
        TRY_STATUS(rows_.take(fail(Errc::invalid, source.reader().problem()), place_));
      } else if (rows_.wants(record, source.fields())) {
        const auto values = values_of(record, source.fields(), file_, options_);
        if (values)
          for (const std::string& note : notes_on(record, source.fields(), file_, options_, notes_))
            rows_.note(note, place_);
        TRY_STATUS(rows_.take(values, place_));
      }
    }
  }

  // A text of JSON or Parquet. One that is written as in CQL needs no flag, whatever the CSV files of the same build need.
  Result<std::optional<Bytes>> value_of_text(const std::string& text, size_t column, const FileOptions& options) {
    const Type& type = *file_.types[column];
    auto value = value_of(text, file_.columns[column], type, options);
    if (!value) {
      auto plain = value_of(text, file_.columns[column], type, for_cql_);
      if (!plain) return value;
      value = std::move(plain);
    }
    if (const std::string note = notes_.note_for(options.forms, file_.columns[column], type, text); !note.empty())
      rows_.note(note, place_);
    return value;
  }

  std::unexpected<Error> in_column(size_t column, const Error& error) const {
    return fail(error.code, "column " + file_.columns[column].name + ": " + error.detail);
  }

  // --- JSON --------------------------------------------------------------------------------------------------------------

  Status read_json(TextInput& text, JsonRecords& records) {
    file_ = table_;
    TRY_STATUS(rows_.begin(file_));
    uint64_t count = 0;
    for (bool ended = false;;) {
      const auto record = records.next();
      place_ = {"line", records.line(), text.bytes_read()};
      if (!record)
        return fail(Errc::invalid,
                    text.name() + ": line " + std::to_string(records.line()) + ": " + record.error().detail);
      if (const std::optional<BytesView>& object = *record) {
        if (++count > options_.rows_skipped) TRY_STATUS(rows_.take(values_of_object(*object), place_));
        continue;
      }
      if (ended) return {};
      TRY(const Bytes more, text.read());
      records.feed(more);
      ended = more.empty();
    }
  }

  Result<CqlValues> values_of_object(BytesView text) {
    TRY(const JsonValue object, parse_record(text));
    CqlValues values(file_.columns.size());
    for (size_t i = 0; i < object.items.size(); ++i) {
      if (is_skipped(object.names[i])) continue;
      TRY(const size_t column, column_of_key(object.names[i]));
      TRY(values[column], value_of_json(object.items[i], column));
    }
    return values;
  }

  // As INSERT JSON finds it, or else as a CSV header would.
  Result<size_t> column_of_key(const std::string& key) const {
    const auto found = std::ranges::find(file_.columns, name_of_json_key(key), &TableColumn::name);
    if (found != file_.columns.end()) return static_cast<size_t>(found - file_.columns.begin());
    auto column = column_named(key, file_.columns);
    if (!column) return fail(Errc::invalid, column.error().detail + std::string(kSkipColumnsAdvice));
    return column;
  }

  Result<std::optional<Bytes>> value_of_json(const JsonValue& json, size_t column) {
    using Kind = JsonValue::Kind;
    const Type& type = *file_.types[column];
    const bool is_string = json.kind == Kind::string;
    const bool is_scalar = is_string || json.kind == Kind::number || json.kind == Kind::boolean;
    if (is_scalar && options_.is_null(json.text)) return std::nullopt;
    if (is_text(type) && json.kind == Kind::number && json.text == "NaN")  // pandas writes it for a missing text
      return in_column(column, {Errc::invalid, "NaN is not a text" + advice_for({}, type, json.text)});
    if (!is_scalar || json.text.empty() || !type.parameters.empty()) {
      auto value = from_json(type, json);
      if (value) return value;
      if (!is_string) return in_column(column, value.error());
    }
    return value_of_text(json.text, column, is_string ? for_strings_ : for_literals_);
  }

  // --- Parquet -----------------------------------------------------------------------------------------------------------

  Status read_parquet(uint64_t file_bytes) {
    const std::string& path = options_.path;
    const size_t slash = path.rfind('/');
    TRY(const auto folder, OsDisk::open(slash == std::string::npos ? "." : path.substr(0, slash + 1)));
    TRY(auto opened, folder->open(path.substr(slash + 1), OpenMode::read));
    TRY(const auto reader, ParquetReader::open(std::move(opened), path));
    TRY_STATUS(choose_columns(*reader));
    TRY_STATUS(rows_.begin(file_));
    const double row_bytes = static_cast<double>(file_bytes) / static_cast<double>(reader->rows() + 1);
    for (uint64_t row = 1;; ++row) {
      TRY(const bool more, reader->next());
      if (!more) return {};
      place_ = {"row", row, static_cast<uint64_t>(row_bytes * static_cast<double>(row))};
      if (row > options_.rows_skipped) TRY_STATUS(rows_.take(values_of_row(*reader), place_));
    }
  }

  Status choose_columns(ParquetReader& reader) {
    const std::string taken = "," + options_.columns + ",";
    CsvRecord header;  // a column without a name is passed over
    for (size_t i = 0; i < reader.fields(); ++i) {
      const std::string& name = reader.name_of(i);
      const bool is_pandas_index =
          name.starts_with("__index_level_") && std::ranges::count(table_.columns, name, &TableColumn::name) == 0;
      const bool is_taken = (taken == ",," && !is_pandas_index) || taken.contains("," + name + ",");
      header.fields.emplace_back(is_taken && !is_skipped(name) ? name : "");
    }
    const auto fields = fields_of_header(header, table_.columns);
    if (!fields)
      return fail(Errc::invalid, options_.path + ": " + fields.error().detail + std::string(kSkipColumnsAdvice) +
                                     "; or use --columns NAME,... to read only some columns");
    use_columns(*fields);
    std::vector<size_t> wanted;
    for (size_t i = 0; i < fields->size(); ++i)
      if ((*fields)[i].column) wanted.push_back(i);
    return reader.want(wanted);
  }

  Result<CqlValues> values_of_row(const ParquetReader& reader) {
    CqlValues values(file_.columns.size());
    for (size_t i = 0; i < values.size(); ++i) {
      const bool is_string = reader.holds_text(i) && file_.types[i]->parameters.empty();
      auto value = reader.value(i, is_string ? *native_type(TypeKind::text) : *file_.types[i]);
      if (!value) return in_column(i, value.error());
      values[i] = *std::move(value);
      if (const std::optional<Bytes>& text = values[i]; is_string && text) {
        TRY(values[i], value_of_text(*text, i, for_strings_));
      }
    }
    return values;
  }

  const FileOptions& options_;
  const FileColumns& table_;
  ValueNotes& notes_;
  InputRows& rows_;
  // JSON's numbers and booleans have their own syntax, and only CSV has the escapes of cqlsh.
  FileOptions for_strings_, for_literals_, for_cql_;
  FileColumns file_;
  InputRows::Place place_;
};

}  // namespace

Status read_input_file(const FileOptions& options, const FileColumns& table, ValueNotes& notes, InputRows& rows) {
  return InputFile(options, table, notes, rows).read();
}

}  // namespace ringlet::cli
