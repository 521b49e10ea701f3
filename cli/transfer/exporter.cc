// Each page is written as it comes, and the file gets its name after the last: nobody takes half an export for a whole one.
#include "cli/transfer/exporter.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include <sys/stat.h>
#include "cli/client/cell_text.h"
#include "cli/client/cql_client.h"
#include "cli/client/progress.h"
#include "cli/client/table_facts.h"
#include "cli/client/transfer_level.h"
#include "core/base/formula_text.h"
#include "core/base/utf8.h"
#include "core/storage/gap.h"
#include "net/client/interrupt.h"

namespace ringlet::cli {
namespace {

constexpr int32_t kPageRows = 5000;

// A file under an unfinished name until it is published. Standard output, a device, a pipe and a link are written as they are.
class Output {
 public:
  static Result<std::unique_ptr<Output>> open(const std::string& path) {
    std::unique_ptr<Output> output(new Output(path));
    output->file_ = path == "-" ? stdout : std::fopen(output->unfinished().c_str(), "wb");
    if (output->file_ == nullptr) return output->failure();
    return output;
  }
  ~Output() {
    if (path_ == "-" || published_) return;
    if (file_ != nullptr) std::fclose(file_);
    if (is_file_) ::unlink(unfinished().c_str());
  }
  Status write(BytesView bytes) {
    if (std::fwrite(bytes.data(), 1, bytes.size(), file_) != bytes.size()) return failure();
    return {};
  }
  Status finish() {  // nothing more will be written
    if (std::fflush(file_) != 0) return failure();
    if (path_ == "-") return {};
    const bool stored = !is_file_ || ::fsync(fileno(file_)) == 0;
    const bool closed = std::fclose(std::exchange(file_, nullptr)) == 0;
    return stored && closed ? Status{} : failure();
  }
  Status publish() {
    if (is_file_ && std::rename(unfinished().c_str(), path_.c_str()) != 0) return failure();
    published_ = true;
    return {};
  }

 private:
  explicit Output(const std::string& path) : path_(path) {
    struct stat about{};
    is_file_ = path != "-" && (::lstat(path.c_str(), &about) != 0 || S_ISREG(about.st_mode));
  }
  std::string unfinished() const { return is_file_ ? path_ + ".unfinished" : path_; }
  std::unexpected<Error> failure() const {
    return fail(Errc::io, "cannot write " + path_ + ": " + std::strerror(errno));
  }
  std::string path_;
  std::FILE* file_ = nullptr;
  bool is_file_ = true, published_ = false;
};

// The files of an export, each of which takes so many rows.
class Outputs {
 public:
  explicit Outputs(const ExportOptions& options)
      : options_(options), to_terminal_(options.path == "-" && ::isatty(STDOUT_FILENO) == 1) {}
  // `is_text`: a user can choose its first character, unlike that of a negative number.
  std::string guarded(std::string cell, bool is_text) const {
    if (is_text && options_.escapes_formulas) cell = without_formula(std::move(cell));
    return to_terminal_ ? printable(cell) : cell;
  }
  size_t count() const { return files_.size(); }

  Status begin(const std::vector<CqlColumn>& columns) {
    if (!files_.empty()) TRY_STATUS(files_.back()->finish());
    const std::string part = files_.empty() ? "" : "." + std::to_string(files_.size());
    TRY(files_.emplace_back(), Output::open(options_.path + part));
    rows_left_ = options_.file_rows_max;
    if (!options_.header) return {};
    Bytes header;
    for (const CqlColumn& column : columns)
      append_csv_field(guarded(column.name, true), &column == &columns.front(), header, options_.format);
    end_csv_record(header);
    return files_.back()->write(header);
  }
  bool is_full() const { return rows_left_ == 0; }
  Status write_row(BytesView row) {
    --rows_left_;
    return files_.back()->write(row);
  }
  Status publish() {
    TRY_STATUS(files_.back()->finish());
    for (const auto& file : files_) TRY_STATUS(file->publish());
    return {};
  }

 private:
  const ExportOptions& options_;
  const bool to_terminal_;
  std::vector<std::unique_ptr<Output>> files_;
  uint64_t rows_left_ = 0;
};

void append_row(const CqlRows& rows, const std::vector<std::optional<Bytes>>& row, const ExportOptions& options,
                const Outputs& files, Bytes& out) {
  for (size_t i = 0; i < row.size(); ++i) {
    std::optional<std::string> text;
    const Type& type = *rows.columns[i].type;
    if (row[i]) text = as_file_writes(options.forms, type, *row[i], show_cell(type, *row[i]));
    if (text && options.of_cqlsh) text = with_escapes_of_cqlsh(*text);
    if (text) text = files.guarded(*std::move(text), is_text(type));
    if (!text && !options.null.empty()) text = options.null;
    append_csv_field(text, i == 0, out, options.format);
  }
  end_csv_record(out);
}

// Returns whether a site, a broker or a roll-up is behind or has lost rows. Unlike a gap in the replicas, that never fails an export.
bool tell_of_late_origins(const CqlAnswer& answer, Progress& progress) {
  for (const std::string& warning : answer.warnings) {
    if (!warning.starts_with("The result may be incomplete")) continue;
    progress.clear();
    std::fprintf(stderr, "warning: %s\n", printable(warning).c_str());
    return true;
  }
  return false;
}

Result<ExportSummary> copy_rows(CqlClient& client, const std::string& statement, const ExportOptions& options,
                                Progress& progress, bool& has_met_gap) {
  TransferLevel level(options.consistency);
  CqlOptions query;
  query.page_size = kPageRows;
  Outputs files(options);
  uint64_t count = 0;
  Bytes text;
  bool has_told_of_origins = false;
  for (bool first = true; first || query.paging_state; first = false) {
    if (was_interrupted()) return fail(Errc::cancelled, "interrupted");
    Result<CqlAnswer> answer = level.run(query, [&](const CqlOptions& at) { return client.query(statement, at); });
    has_met_gap |= answer && std::ranges::count(answer->warnings, kGapWarning) > 0;
    if (answer && !has_told_of_origins) has_told_of_origins = tell_of_late_origins(*answer, progress);
    TRY(CqlRows rows, rows_of(std::move(answer)));
    if (first) TRY_STATUS(files.begin(rows.columns));
    for (const auto& row : rows.rows) {
      if (files.is_full()) TRY_STATUS(files.begin(rows.columns));
      text.clear();
      append_row(rows, row, options, files, text);
      TRY_STATUS(files.write_row(text));
    }
    count += rows.rows.size();
    progress.update(0, 0, count);
    query.paging_state = std::move(rows.paging_state);
  }
  TRY_STATUS(files.publish());
  return ExportSummary{
      count, files.count(), progress.seconds(),
      level.has_fallen_back() ? "writes that one replica has missed, because no quorum of replicas was up" : ""};
}

Result<std::string> tokens_between(CqlClient& client, const TableName& table, const ExportOptions& options) {
  if (!options.after_token && !options.last_token) return std::string();
  TRY(const TableFacts facts, facts_of(client, table));
  const std::string token = "token(" + facts.partition_key + ")";
  std::string where = " WHERE ";
  if (options.after_token) where += token + " > " + std::to_string(*options.after_token);
  if (options.after_token && options.last_token) where += " AND ";
  if (options.last_token) where += token + " <= " + std::to_string(*options.last_token);
  return where;
}

Result<ExportSummary> copy_table(const ExportOptions& options, Progress& progress) {
  const auto table = TableName::parse(options.table);
  if (!table) return fail(Errc::config, "the table must be given as KEYSPACE.TABLE, not '" + options.table + "'");
  TRY(CqlClient client, CqlClient::connect(options.target));
  TRY(const std::string where, tokens_between(client, *table, options));
  const std::string statement =
      "SELECT " + (options.columns.empty() ? "*" : options.columns) + " FROM " + table->cql() + where;
  TRY(const CqlPrepared prepared, client.prepare(statement));  // a table that is not there leaves no file
  std::string unrepaired = read_gap_of(client, table->keyspace);
  bool has_met_gap = false;
  TRY(ExportSummary summary, copy_rows(client, statement, options, progress, has_met_gap));
  if (const std::string down = summary.may_lack.empty() ? "" : read_gap_of(client, table->keyspace, true);
      !down.empty())
    summary.may_lack = down + ", because no quorum of replicas was up";
  if (unrepaired.empty()) unrepaired = read_gap_of(client, table->keyspace);
  if (!unrepaired.empty()) summary.may_lack += (summary.may_lack.empty() ? "" : "; and ") + unrepaired;
  if (has_met_gap)
    summary.may_lack += std::string(summary.may_lack.empty() ? "" : "; and ") +
                        "rows that corruption has cost the only replica that was reachable. It may also have rows that "
                        "were deleted, so export again when the other nodes are back";
  return summary;
}

}  // namespace

Result<ExportSummary> export_table(const ExportOptions& options) {
  Progress progress("export", options.quiet);
  auto done = copy_table(options, progress);
  progress.clear();
  return done;
}

}  // namespace ringlet::cli
