// What a COPY statement asks for, in the words of cqlsh. Pure: the file of settings that it may name is read by whoever runs it.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cli/client/text_input.h"
#include "cli/shell/cql_words.h"
#include "cli/transfer/csv.h"
#include "cli/transfer/foreign_forms.h"

namespace ringlet::cli {

struct CopySetting {
  std::string name, value;  // HEADER, true
};

struct CopyRequest {
  std::string keyspace, table, path;  // "-": STDIN, or STDOUT
  std::vector<std::string> columns;
  bool from = false;
  std::vector<CopySetting> settings;
};

// COPY [ks.]table [(a, b)] TO | FROM 'file' | STDOUT | STDIN [WITH x = y AND ...], without its first word.
Result<CopyRequest> read_copy(std::span<const CqlWord> words, const std::string& keyspace);

// Those of a file like cqlshrc that are meant for this request, the more special ones last: [copy], [copy-from], [copy:ks.table],
// [copy-from:ks.table], or [copy-to ...].
Result<std::vector<CopySetting>> copy_settings_in(std::string_view text, const CopyRequest& request);

// As cqlsh has them where a request says nothing.
struct CopyOptions {
  bool header = false;
  std::string null;
  CsvFormat format{.escape = '\\'};
  Encoding encoding = Encoding::utf8;
  ForeignForms forms;

  uint64_t unreadable_max = UINT64_MAX, errors_max = 1000;  // rows that may be refused here, and by the node
  uint64_t lines_skipped = 0, rows_skipped = 0, rows_max = UINT64_MAX, rows_per_second_max = UINT64_MAX;
  std::vector<std::string> columns_left;
  std::optional<uint32_t> ttl_seconds;
  std::string errors_file;

  std::optional<int64_t> after_token, last_token;
  uint64_t file_rows_max = UINT64_MAX;
  bool escapes_formulas = false;
  std::string rate_file;
};

// Later settings win. Those for cqlsh's processes, pages and batches have no effect here and are taken.
Result<CopyOptions> copy_options(std::span<const CopySetting> settings);

std::string copy_help();  // a line for each setting

std::vector<std::string> names_in(const std::string& list);  // "a, b"

// A problem that speaks of the flags of `ringlet import`, with COPY's words for them.
std::string in_words_of_copy(std::string text);

}  // namespace ringlet::cli
