// COPY, as cqlsh has it: the same files, with export and import behind it.
#include <glob.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "cli/shell/script.h"
#include "cli/shell/shell.h"
#include "cli/transfer/copy_request.h"
#include "cli/transfer/exporter.h"
#include "cli/transfer/importer.h"
#include "core/base/numbers.h"
#include "core/data/identifier.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

// 'a.csv, parts/*.csv': names with commas between them, and with the wildcards of a shell.
Result<std::vector<std::string>> files_of(const std::string& list) {
  if (list == "-" || ::access(with_home(list).c_str(), F_OK) == 0) return std::vector<std::string>{with_home(list)};
  std::vector<std::string> files;
  for (const std::string& name : names_in(list)) {
    glob_t found{};
    const int failed = ::glob(with_home(name).c_str(), 0, nullptr, &found);
    for (size_t i = 0; failed == 0 && i < found.gl_pathc; ++i) files.emplace_back(found.gl_pathv[i]);
    ::globfree(&found);
    if (failed != 0) return fail(Errc::not_found, "there is no file " + name);
  }
  return files;
}

std::string joined(const std::vector<std::string>& names, const char* between) {
  std::string text;
  for (const std::string& name : names) text += (text.empty() ? "" : between) + name;
  return text;
}

// What stands in the file of settings comes first: the statement's own words win.
Result<CopyOptions> options_of(const CopyRequest& request) {
  std::vector<CopySetting> settings;
  const auto file = std::ranges::find(request.settings, "CONFIGFILE", &CopySetting::name);
  if (file != request.settings.end()) {
    TRY(const std::string text, read_text_file(with_home(file->value)));
    auto found = copy_settings_in(text, request);
    if (!found) return fail(found.error().code, file->value + ", " + found.error().detail);
    settings = *std::move(found);
  }
  settings.insert(settings.end(), request.settings.begin(), request.settings.end());
  return copy_options(settings);
}

// The rows behind a COPY ... FROM STDIN: up to a line that says \. or . alone, or to the end.
class RowsBehind {
 public:
  RowsBehind(Script& script, bool are_typed) : script_(script), are_typed_(are_typed) {}

  Result<std::string> next() {
    if (ended_) return std::string();
    if (are_typed_) {
      std::fputs("[copy] ", stdout);
      std::fflush(stdout);
    }
    TRY(std::string line, script_.next_line());
    const std::string_view text = without_blanks(line);
    ended_ = line.empty() || text == "\\." || text == ".";
    return ended_ ? std::string() : line;
  }
  void pass_over() {  // rows that nobody takes any more are no statements
    while (!ended_ && next()) {
    }
  }

 private:
  Script& script_;
  const bool are_typed_;
  bool ended_ = false;
};

Status write_rate(const std::string& path, uint64_t rows, double seconds) {
  if (path.empty()) return {};
  std::FILE* file = std::fopen(with_home(path).c_str(), "we");
  const double rate = static_cast<double>(rows) / std::max(0.001, seconds);
  const bool written =
      file != nullptr && std::fprintf(file, "Processed: %llu rows; Rate: %7.0f rows/s; Avg. rate: %7.0f rows/s\n",
                                      static_cast<unsigned long long>(rows), rate, rate) > 0;
  if (file != nullptr && std::fclose(file) == 0 && written) return {};
  return fail(Errc::io, "cannot write " + path + ": " + std::strerror(errno));
}

ImportOptions import_options(const CopyRequest& request, const CopyOptions& copy,
                             const std::vector<std::string>& columns) {
  ImportOptions options;
  options.table = request.keyspace + "." + request.table;
  if (!copy.header || !request.columns.empty()) options.file.columns = joined(columns, ",");
  options.file.passes_header = copy.header;
  options.file.delimiter = copy.format.delimiter;
  options.file.quote = copy.format.quote;
  options.file.escape = copy.format.escape;
  options.file.encoding = copy.encoding;
  if (!copy.null.empty()) options.file.nulls = {copy.null};
  options.file.of_cqlsh = true;
  options.file.forms = copy.forms;
  options.file.lines_skipped = copy.lines_skipped;
  options.file.rows_skipped = copy.rows_skipped;
  options.file.columns_left = copy.columns_left;
  options.rows_max = copy.rows_max;
  options.rows_per_second_max = copy.rows_per_second_max;
  options.ttl_seconds = copy.ttl_seconds;
  options.errors_max = copy.errors_max;
  options.unreadable_max = copy.unreadable_max;
  options.errors_file = copy.errors_file.empty() ? "import_" + request.keyspace + "_" + request.table + ".err"
                                                 : with_home(copy.errors_file);
  options.errors_file_goes_on = true;
  options.restart = true;
  options.keeps_marks = false;
  options.worded = in_words_of_copy;
  return options;
}

Result<ImportSummary> import_files(ImportOptions options, const std::vector<std::string>& paths) {
  ImportSummary all;
  for (const std::string& path : paths) {
    options.file.path = path;
    TRY(const ImportSummary done, Importer::run(options));
    all.rows += done.rows;
    all.refused += done.refused;
    all.seconds += done.seconds;
  }
  return all;
}

ExportOptions export_options(const CopyRequest& request, const CopyOptions& copy, std::vector<std::string> columns) {
  ExportOptions options;
  options.table = request.keyspace + "." + request.table;
  for (std::string& column : columns) column = quote_if_needed(column);
  options.columns = joined(columns, ", ");
  options.path = with_home(request.path);
  options.null = copy.null;
  options.format = copy.format;
  if (options.format.escape == options.format.quote) options.format.escape = '\0';
  options.forms = copy.forms;
  if (options.forms.dates.empty()) options.forms.dates = "%Y-%m-%d %H:%M:%S.%f%z";  // what cqlsh reads
  options.after_token = copy.after_token;
  options.last_token = copy.last_token;
  if (options.path != "-") options.file_rows_max = copy.file_rows_max;
  options.header = copy.header;
  options.escapes_formulas = copy.escapes_formulas;
  options.of_cqlsh = true;
  return options;
}

}  // namespace

Status Shell::copy(Words words) {
  TRY(CopyRequest request, read_copy(words, session_.keyspace()));
  TRY(const CopyOptions options, options_of(request));
  if (request.from) {
    const Status done = copy_from(request, options);
    return done ? done : fail(done.error().code, in_words_of_copy(done.error().detail));
  }
  return copy_to(request, options);
}

Result<std::vector<std::string>> Shell::columns_of(const CopyRequest& request) {
  if (!request.columns.empty()) return request.columns;
  const TableName table{request.keyspace, request.table};
  TRY(const CqlRows none, ask("SELECT * FROM " + table.cql() + " LIMIT 1"));
  std::vector<std::string> columns;
  for (const CqlColumn& column : none.columns) columns.push_back(column.name);
  return columns;
}

Status Shell::copy_from(const CopyRequest& request, const CopyOptions& copy) {
  TRY(std::vector<std::string> paths, files_of(request.path));
  TRY(const std::vector<std::string> columns, columns_of(request));
  ImportOptions options = import_options(request, copy, columns);
  options.target = session_.target();
  options.consistency = options_.consistency;

  // What an earlier COPY refused is kept, and may be what is to be copied now.
  TRY(const std::string earlier, set_aside(options.errors_file));
  if (!earlier.empty()) std::ranges::replace(paths, options.errors_file, earlier);

  std::optional<Script> typed;
  std::optional<RowsBehind> rows;
  if (request.path == "-" && script_ != nullptr) {
    TRY_STATUS(script_->next_line());  // the end of the statement's own
    rows.emplace(*script_, false);
  } else if (request.path == "-" && terminal_.lend) {
    std::puts("[Use \\. on a line by itself to end input]");
    TRY(typed, Script::open("-"));
    rows.emplace(*typed, true);
  }
  if (rows) options.file.pieces = [&rows](const IdleWork&) { return rows->next(); };
  if (typed) terminal_.lend(true);
  const auto all = import_files(options, paths);
  if (rows && (all || all.error().code != Errc::cancelled)) rows->pass_over();
  if (typed) terminal_.lend(false);
  if (!all) return fail(all.error());

  std::printf("%s imported from %s in %s (%s skipped).\n", counted(all->rows, "row").c_str(),
              counted(paths.size(), "file").c_str(), time_span(all->seconds).c_str(),
              grouped(copy.rows_skipped).c_str());
  left_rows_out_ = left_rows_out_ || all->refused > 0;
  if (all->refused > 0) {
    std::fflush(stdout);
    std::fprintf(stderr, "Failed to process %s; failed rows written to %s\n", counted(all->refused, "row").c_str(),
                 options.errors_file.c_str());
  }
  return write_rate(copy.rate_file, all->rows, all->seconds);
}

Status Shell::copy_to(const CopyRequest& request, const CopyOptions& copy) {
  if (copy.encoding != Encoding::utf8) return fail(Errc::invalid, "COPY TO supports only UTF-8");
  TRY(std::vector<std::string> columns, columns_of(request));
  ExportOptions options = export_options(request, copy, std::move(columns));
  options.target = session_.target();
  options.consistency = options_.consistency;
  TRY(const ExportSummary done, export_table(options));
  if (options.path != "-")
    std::printf("%s exported to %s in %s.\n", counted(done.rows, "row").c_str(), counted(done.files, "file").c_str(),
                time_span(done.seconds).c_str());
  if (!done.may_lack.empty()) std::fprintf(stderr, "WARNING: the file may be missing %s\n", done.may_lack.c_str());
  return write_rate(copy.rate_file, done.rows, done.seconds);
}

}  // namespace ringlet::cli
