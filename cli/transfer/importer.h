// Importer: a CSV file into a table, many executes in flight, going on where an interrupted run of the same file ended.
//
// Row n of the file has the node's time at the first attempt's start and n microseconds. The first attempt writes it as a client's default,
// which the node moves where that is not newer than what was there. An attempt that goes on writes it USING TIMESTAMP, which nobody moves:
// what others have written since the first one stays. The last of several rows with one key wins: those rows follow each other on one
// connection (rows_under_way.h).
// A row of annotated CSV is written USING TIMESTAMP of its own time, capped at the present, and never below the table's retention horizon.
// A row that corrects a stored one goes just above it (stored_points.h). Such an import keeps no mark, because it can be repeated.
// Counters have no timestamps: counter_writer.h.
#pragma once

#include <algorithm>
#include <deque>
#include <string>

#include "cli/client/cql_pipeline.h"
#include "cli/client/progress.h"
#include "cli/client/table_facts.h"
#include "cli/transfer/counter_writer.h"
#include "cli/transfer/import_mark.h"
#include "cli/transfer/import_source.h"
#include "cli/transfer/import_values.h"
#include "cli/transfer/local_times.h"
#include "cli/transfer/refused_rows.h"
#include "cli/transfer/repeated_keys.h"
#include "cli/transfer/rows_under_way.h"
#include "cli/transfer/sibling_columns.h"
#include "cli/transfer/stored_points.h"

namespace ringlet::cli {

struct ConstantColumn {  // one that the file lacks
  std::string name, value;
};

struct ImportOptions {
  CqlTarget target;
  std::string table;  // "ks.t"
  FileOptions file;
  std::vector<ConstantColumn> constants;
  bool proposes_table = false, creates_table = false;   // where it is missing
  std::vector<std::string> key;                         // of that table; empty: chosen from the file
  std::vector<std::pair<std::string, TypeKind>> types;  // of its columns, where the user chooses
  uint64_t errors_max = 0;                              // rows that may be refused
  std::optional<uint64_t> unreadable_max;  // those that never reach the node have a bound of their own then
  uint64_t rows_max = UINT64_MAX;          // of the file
  uint64_t rows_per_second_max = UINT64_MAX;
  std::string errors_file;              // gets the rows that were refused, as the file has them; empty: none
  bool errors_file_goes_on = false;     // it has those of another file
  std::optional<uint32_t> ttl_seconds;  // of what is written; the table's own otherwise
  std::optional<uint16_t> consistency;  // none: see cli/client/transfer_level.h
  bool overwrites = false;              // annotated CSV also wins over deletions and late edits
  size_t connections = 4, window = 256;
  bool restart = false, quiet = false;
  bool keeps_marks = true;                            // an interrupted run can be gone on with
  std::string (*worded)(std::string text) = nullptr;  // how problems are told where it is not by the flags of `import`
};

struct ImportedTimes {
  int64_t first_ms = INT64_MAX, last_ms = INT64_MIN;

  bool any() const { return first_ms <= last_ms; }
  void add(int64_t ms) {
    first_ms = std::min(first_ms, ms);
    last_ms = std::max(last_ms, ms);
  }
};

struct ImportSummary {
  uint64_t rows = 0, refused = 0, resumed_at_row = 0;
  double seconds = 0;
  ingest::ImportConflicts conflicts;
  bool is_below_quorum = false;
  ImportedTimes times;  // of the rows that this run has stored
};

class Importer {
 public:
  static Result<ImportSummary> run(const ImportOptions& options);

 private:
  struct Pending {  // a row of the file that has been sent, or refused before
    uint64_t line = 0, end_offset = 0, end_line = 0;
    std::string text = {};  // as the file has it, until its fate is known; only where refused rows are kept
    bool done = false, refused = false;
    PlacesOfRow written = {};
    std::optional<int64_t> time_ms = {};
  };
  struct Settled {
    std::chrono::steady_clock::time_point at;
    ImportMark mark;
  };

  Importer(const ImportOptions& options, TableName table, ImportSource source)
      : options_(options), table_(std::move(table)), source_(std::move(source)), progress_("import", options.quiet) {}
  static Result<ImportSummary> import_file(ImportOptions options);
  void tell(const std::string& text);
  Status prepare();
  Result<TableFacts> find_table(CqlClient& client);
  Status prepare_constants();
  Status use_fields();
  Status begin_block();
  void tell_once(const std::string& text);
  bool has_own_timestamps() const { return goes_on_ || source_.annotated(); }
  Status check_horizon(const ImportSource& source) const;
  Status check_integers() const;
  Status check_file_against_horizon() const;
  Result<int64_t> timestamp_of(uint64_t row);
  int64_t node_time() const;
  Result<int64_t> correct(const CqlValues& values, int64_t at);
  Status report_repeats();
  void warn_of_retention();
  Status prepare_rows(CqlClient& client);
  Result<CqlPrepared> prepare_insert(CqlClient& client, const std::vector<size_t>& values) const;
  Status choose_start(CqlClient& client);
  Status send_rows();
  Status send(const CsvRecord& record);
  PlacesOfRow places_of(const CqlValues& values, const RecordPart& part) const;
  Status send_counters(uint64_t row, const CqlValues& values, size_t part);
  Status turn(int wait_ms);
  Result<bool> finish_sent_rows();
  Status keep_rate();
  Status drain();
  void acknowledge(uint64_t row, const CqlError* error);
  void refuse(Pending& pending, const std::string& problem);
  void advance();
  void keep_first_mark();
  Status keep_mark();
  void show_progress();
  Status check_errors() const;
  Status interrupted(const Error& error);

  const ImportOptions& options_;
  const TableName table_;
  ImportSource source_;
  std::optional<CqlClient> client_;
  TableFacts facts_;
  std::vector<TableColumn> source_columns_;  // the table's, as the source is to see them
  std::vector<size_t> integers_as_doubles_;  // fields of that block
  uint64_t block_ = 0;                       // of the source, for which the statements are prepared
  FileColumns file_;
  SiblingColumns siblings_;
  std::optional<size_t> nanos_field_;            // the field whose nanoseconds fill the last of file_.columns
  std::string constant_names_, constant_terms_;  // CQL, each element after a comma
  std::vector<RecordPart> parts_;
  std::vector<size_t> partition_values_, key_values_;
  TransferLevel level_{options_.consistency};
  bool compares_rows_ = false;  // annotated CSV may meet stored ones
  std::optional<StoredPoints> stored_points_;
  ingest::ImportConflicts conflicts_;
  std::string fixed_keys_;
  Bytes insert_;                           // of a whole row
  std::unique_ptr<CqlPipeline> pipeline_;  // its statements are those of parts_
  std::optional<CounterWriter> counters_;  // instead of the pipeline
  ImportMark mark_;                        // low-water: every row before it has been acknowledged or refused
  std::deque<Pending> pending_;            // from row mark_.rows on
  std::deque<Settled> settled_;            // marks that are still too young to be trusted
  RowsUnderWay under_way_;
  uint64_t next_row_ = 0, acknowledged_ = 0;  // this run's
  uint64_t refused_ = 0, refused_by_node_ = 0;
  bool goes_on_ = false;                         // where an earlier attempt was interrupted
  std::optional<Timestamp> horizon_;             // where the table has retention
  std::chrono::steady_clock::time_point began_;  // when the node gave mark_.first_timestamp
  int64_t oldest_timestamp_ = INT64_MAX;
  std::optional<RepeatedKeys> repeated_keys_;
  bool is_key_guessed_ = false, had_table_ = false;  // from the first rows of a pipe
  std::vector<std::string> told_;
  bool keeps_marks_ = true, has_mark_ = false;
  ValueNotes notes_;
  std::optional<LocalTimes> local_times_;
  std::optional<size_t> time_value_;  // the one that times_ covers
  ImportedTimes times_;
  bool has_checked_header_ = false;
  std::string first_problem_;
  std::string node_problem_;  // why the node takes no rows, such as a full disk; it ends the run
  std::optional<RefusedRows> refused_rows_;
  Progress progress_;
};

}  // namespace ringlet::cli
