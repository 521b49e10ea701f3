// The rows of a file that is to be imported: what they are separated by, which column each of their fields belongs to, and one
// record after the other.
#pragma once

#include <memory>

#include "cli/client/text_input.h"
#include "cli/transfer/foreign_forms.h"
#include "cli/transfer/import_columns.h"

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
  std::optional<std::string> null;     // what stands for null, besides an empty field; "" where all fields are quoted
  Encoding encoding = Encoding::utf8;  // of files without a byte order mark
  ForeignForms forms;
  uint64_t lines_skipped = 0;             // above the header
  uint64_t rows_skipped = 0;              // at the beginning, besides a header
  std::vector<std::string> columns_left;  // columns that the file has and that are not to be written

  std::string as_text() const;  // equal where a file is read alike
};

class ImportSource {
 public:
  static Result<ImportSource> open(const FileOptions& options);
  Result<BytesView> peek(size_t bytes) { return input_->peek(bytes); }  // before find_columns()
  // Before the first record. Errors name the file.
  Status find_columns(const FileOptions& options, std::span<const TableColumn> columns);
  const std::vector<FileField>& fields() const { return fields_; }

  Result<CsvReader::Next> next();  // never more_bytes; lines of blanks alone are passed over
  const CsvReader& reader() const { return reader_; }
  const TextInput& input() const { return *input_; }
  Status go_on_at(uint64_t offset, uint64_t line);

 private:
  ImportSource() = default;
  Status read_head(const FileOptions& options, std::span<const TableColumn> columns);
  Status read_header(const FileOptions& options, std::span<const TableColumn> columns, BytesView text);
  Status check_line_ends() const;
  Result<Bytes> first_lines(CsvFormat format);
  std::unique_ptr<TextInput> input_;
  CsvFormat format_;
  CsvReader reader_;
  std::vector<FileField> fields_;
  std::vector<std::string> header_;  // empty where --columns names the fields
};

}  // namespace ringlet::cli
