// The rows of a file that is to be imported: what they are separated by, which column each of their fields belongs to, and one
// record after the other.
#pragma once

#include <memory>

#include "cli/client/text_input.h"
#include "cli/transfer/annotated_csv.h"
#include "cli/transfer/dataset/json_records.h"
#include "cli/transfer/file_zone.h"
#include "cli/transfer/foreign_forms.h"
#include "cli/transfer/import_columns.h"
#include "cli/transfer/json_points.h"
#include "cli/transfer/split_time.h"

namespace ringlet::cli {

struct FileOptions {
  std::string path;               // "-" is stdin
  TextPieces pieces;              // what is read instead, where the rows stand in no file of their own
  std::string columns;            // "id,name" of a file without a header row
  bool passes_header = false;     // there is one all the same, which may say other names
  std::optional<char> delimiter;  // found in the first row, if not given
  char quote = '"';
  std::optional<char> escape;          // a backslash in files of cqlsh, and none in others
  bool of_cqlsh = false;               // written by its COPY TO, which has escapes of its own in texts
  std::vector<std::string> nulls;      // what stands for null, besides an empty field; "" where all fields are quoted
  Encoding encoding = Encoding::utf8;  // of files without a byte order mark
  ForeignForms forms;
  uint64_t lines_skipped = 0;             // above the header
  uint64_t rows_skipped = 0;              // at the beginning, besides a header
  std::vector<std::string> columns_left;  // columns that the file has and that are not to be written
  bool reads_annotations = false;         // of InfluxDB; the caller then follows ImportSource::block()
  bool reads_json = false;
  std::string points;                    // the array in each JSON object whose elements are the rows
  std::vector<std::string> joined_time;  // none, or the fields that split_time.h joins
  bool has_short_rows = false;           // the fields that a row leaves out at its end are null
  std::string zone_name;
  std::optional<FileZone> zone;  // of that name. Values are read as UTC, and local_times.h moves them

  bool is_null(std::string_view text) const;
  std::string as_text() const;  // equal where a file is read alike
};

class ImportSource {
 public:
  static Result<ImportSource> open(const FileOptions& options);
  Result<BytesView> peek(size_t bytes) { return input_->peek(bytes); }  // before find_columns()
  // Before the first record. Errors name the file.
  Status find_columns(const FileOptions& options, std::span<const TableColumn> columns);
  // Instead, where there is no table yet: the file's own names become columns().
  Status find_own_columns(const FileOptions& options);
  const std::vector<TableColumn>& columns() const { return columns_; }
  const std::vector<FileField>& fields() const { return fields_; }
  const std::vector<std::string>& header() const { return header_; }
  const std::vector<std::string>& titles() const { return titles_; }  // the header, even if --columns replaces it
  bool is_json() const { return json_.has_value(); }                  // any row can then add to the file's own columns

  // In annotated CSV, each block has its own fields(), and can add to the file's own columns.
  const std::optional<AnnotatedCsv>& annotated() const { return annotated_; }
  uint64_t block() const { return block_; }

  Result<CsvReader::Next> next();  // never more_bytes; lines of blanks alone are passed over
  const CsvRecord& record() const { return annotated_ ? annotated_->row() : row_ ? *row_ : reader_.record(); }
  BytesView text() const { return json_ ? BytesView(object_) : reader_.text(); }                  // of that record
  const std::string& problem() const { return problem_.empty() ? reader_.problem() : problem_; }  // after `bad`
  uint64_t line() const { return json_ ? row_->line : reader_.record().line; }                    // also after `bad`
  const CsvReader& reader() const { return reader_; }
  const TextInput& input() const { return *input_; }
  void set_idle_work(IdleWork work) { input_->set_idle_work(std::move(work)); }
  Status go_on_at(uint64_t offset, uint64_t line);
  void ignore_unfinished_record() { is_cut_ = true; }  // the input is only the beginning of a file

 private:
  ImportSource() = default;
  std::unexpected<Error> wrong(const std::string& what) const;
  Status read_head(const FileOptions& options);
  Status read_header(const FileOptions& options, BytesView text);
  Status skip_columns();
  Status check_line_ends() const;
  Result<Bytes> read_more(size_t unread_bytes);
  Result<Bytes> first_lines(CsvFormat format);
  Result<CsvReader::Next> next_record();
  Result<bool> take_annotated();
  Result<bool> read_object();
  Result<CsvReader::Next> next_object();
  Status complete_row();
  Result<CsvRecord> with_joined_time(CsvRecord header);

  std::unique_ptr<TextInput> input_;
  CsvFormat format_;
  CsvReader reader_;
  std::vector<TableColumn> columns_;
  std::vector<std::string> skipped_;
  std::vector<FileField> fields_;
  std::vector<std::string> header_;  // empty where --columns names the fields
  std::optional<AnnotatedCsv> annotated_;
  std::vector<std::string> titles_;
  std::optional<JsonRecords> json_;
  Bytes object_;
  std::string points_member_;
  PointRows points_;  // of the last object
  std::vector<std::string> joined_time_;
  std::optional<SplitTime> split_time_;
  std::optional<CsvRecord>
      row_;  // if it is not the reader's. For JSON, `begin` and `end` count only the objects' bytes
  bool has_short_rows_ = false, is_toa5_ = false, has_json_ended_ = false;
  int legend_rows_ = 0;  // that may still follow the header of TOA5
  uint64_t block_ = 0;
  std::string problem_;  // of a record that is valid CSV
  bool has_own_columns_ = false, is_cut_ = false;
};

}  // namespace ringlet::cli
