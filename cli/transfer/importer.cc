// A row that cannot be sent is refused with its line and column; more of them than --max-errors end the run, and its mark stays.
#include "cli/transfer/importer.h"

#include <poll.h>

#include <algorithm>

#include "cli/client/cell_text.h"
#include "cli/client/text_table.h"
#include "cli/transfer/missing_table.h"
#include "cli/transfer/pipe_copy.h"
#include "cli/transfer/unpadded_times.h"
#include "core/base/numbers.h"
#include "core/data/identifier.h"
#include "core/data/json.h"
#include "core/data/time_text.h"
#include "core/data/value.h"
#include "core/series/description.h"
#include "net/client/interrupt.h"

namespace ringlet::cli {
namespace {

constexpr uint64_t kProblemsShown = 10;
constexpr uint64_t kRowsPerTurn = 512;  // a turn costs two system calls for each connection, here and in the node
constexpr size_t kNotesMax = 32;
// A node whose log syncs periodically may lose what it acknowledged less than a period (of 1 s, by default) before it died.
constexpr auto kTrustAfter = std::chrono::seconds(3);
constexpr auto kMarkEvery = std::chrono::milliseconds(500);

constexpr std::string_view kHeaderAdvice = "; if this line is a header, add --skip-header";

// The guardrail for disk usage rejects good rows as invalid too.
bool is_fault_of_row(const CqlError& error) {
  return error.code == kCqlInvalid && !error.message.contains("disk usage exceeds");
}

// The column `nanos` and the one before it, if the table sorts by both.
std::optional<std::pair<size_t, size_t>> nanos_and_time(std::span<const TableColumn> columns) {
  const auto nanos = find_column(series::kNanosColumn, columns);
  if (!nanos || columns[*nanos].role != ColumnRole::clustering) return std::nullopt;
  for (size_t i = 0; i < columns.size(); ++i)
    if (columns[i].role == ColumnRole::clustering && columns[i].position + 1 == columns[*nanos].position)
      return std::pair(*nanos, i);
  return std::nullopt;
}

// The timestamp that sorts the rows, or else the first.
std::optional<size_t> reported_time(const FileColumns& file) {
  std::optional<size_t> found;
  for (size_t i = 0; i < file.types.size(); ++i) {
    if (file.types[i]->kind != TypeKind::timestamp) continue;
    if (file.columns[i].role == ColumnRole::clustering) return i;
    if (!found) found = i;
  }
  return found;
}

}  // namespace

// Errors quote the file, which is untrusted.
Result<ImportSummary> Importer::run(const ImportOptions& options) {
  auto summary = import_file(options);
  if (!summary) summary.error().detail = printable(summary.error().detail);
  return summary;
}

Result<ImportSummary> Importer::import_file(ImportOptions options) {
  if ((options.file.zone && !options.file.zone->is_fixed()) || joins_time_of_day(options.file)) {
    TRY(options.file, rereadable(options.file));
  }
  const auto table = TableName::parse(options.table);
  if (!table) return fail(Errc::invalid, "the table must be given as KEYSPACE.TABLE, not '" + options.table + "'");
  TRY(ImportSource source, ImportSource::open(options.file));
  Importer importer(options, *table, std::move(source));
  TRY_STATUS(importer.prepare());
  const uint64_t resumed_at = importer.next_row_;
  importer.keep_first_mark();
  Status sent = importer.send_rows();
  if (sent) sent = importer.drain();
  importer.progress_.clear();
  const Status kept = importer.refused_rows_->finish();
  if (importer.local_times_ && importer.acknowledged_ > 0)
    for (const std::string& note : importer.local_times_->notes()) importer.tell(note);
  if (options.proposes_table && importer.had_table_ && importer.time_value_ &&
      importer.file_.columns[*importer.time_value_].is_key() && importer.acknowledged_ > 0)
    for (const std::string& note : importer.siblings_.notes_on_text_columns(importer.file_, table->cql()))
      importer.tell_once(note);
  for (const std::string& note : importer.siblings_.notes(importer.file_)) importer.tell_once(note);
  const Status distinct = importer.report_repeats();
  if (!sent && !distinct) importer.tell(distinct.error().detail);
  if (!sent) return fail(importer.interrupted(sent.error()).error());
  TRY_STATUS(kept);
  if (options.keeps_marks && importer.source_.input().can_go_on()) remove_mark(mark_path(options.file.path));
  importer.warn_of_retention();
  if (importer.had_table_ && importer.source_.annotated() && !options.overwrites)
    importer.tell("each row was written at its own time, so any later DELETE of that row in " + options.table +
                  " wins over it, unless you add --overwrite");
  TRY_STATUS(distinct);
  return ImportSummary{importer.acknowledged_,
                       importer.refused_,
                       resumed_at,
                       importer.progress_.seconds(),
                       importer.conflicts_,
                       importer.level_.has_fallen_back(),
                       importer.times_};
}

void Importer::tell(const std::string& text) {
  progress_.clear();
  std::fprintf(stderr, "import: %s\n", (options_.worded != nullptr ? options_.worded(text) : text).c_str());
}

void Importer::tell_once(const std::string& text) {
  if (told_.size() == kNotesMax || std::ranges::find(told_, text) != told_.end()) return;
  told_.push_back(text);
  tell(printable(text));
}

// Rows that replaced others fail the import only if it chose the key itself without seeing them.
Status Importer::report_repeats() {
  if (!repeated_keys_) return {};
  const auto counts = repeated_keys_->finish();
  if (!counts && is_key_guessed_) return fail(counts.error());
  if (counts && counts->differing > 0 && is_key_guessed_)
    return fail(Errc::invalid, source_.input().name() + ": rows were lost, because the key of " + options_.table +
                                   " was chosen from the first rows: " + repeats_text(counts->repeats, counts->rows) +
                                   ". From a file, the key is chosen from all rows");
  if (!counts) tell(counts.error().detail);
  if (counts && (options_.creates_table ? counts->repeats : counts->differing) > 0)
    tell(repeats_text(counts->repeats, counts->rows));
  return {};
}

// Whether a file fits into max_bytes shows only when it is stored.
void Importer::warn_of_retention() {
  if (!horizon_) return;
  auto client = CqlClient::connect(options_.target);
  bool is_by_size = false;
  const auto horizon = client ? retention_horizon_of(*client, table_, &is_by_size) : std::nullopt;
  if (horizon > Timestamp{std::min(mark_.first_timestamp, oldest_timestamp_)})
    tell("the retention of " + options_.table + " has already removed the " +
         (source_.annotated() ? "oldest" : "first") +
         " rows of this import. To keep them all, raise its limits and import again");
  else if (is_by_size && horizon > horizon_ && had_table_ && !source_.annotated())
    tell("during this import, the retention of " + options_.table + " removed the rows that were written before " +
         timestamp_text(horizon->raw / 1000) +
         ", even if their readings are newer than the imported ones. Raise its limits before you import history");
}

Status Importer::prepare() {
  if (is_same_file(options_.errors_file, options_.file.path))
    return fail(Errc::invalid, "cannot write rejected rows to " + options_.errors_file + ", which is being imported");
  TRY(client_, CqlClient::connect(options_.target));
  CqlClient& client = *client_;
  TRY(facts_, find_table(client));
  const TableFacts& facts = facts_;
  TRY_STATUS(prepare_constants());
  TRY_STATUS(source_.find_columns(options_.file, source_columns_));
  if (joins_time_of_day(options_.file)) {
    TRY(ImportSource ahead, ImportSource::open(options_.file));
    TRY_STATUS(ahead.find_columns(options_.file, source_columns_));
    TRY_STATUS(refuse_unpadded_times(ahead, options_.file));
  }
  // What a keyspace without durable writes acknowledged may be gone after the node's end: then begin anew.
  keeps_marks_ = options_.keeps_marks && facts.durable_writes && source_.input().can_go_on() && !source_.annotated() &&
                 !source_.is_json();
  mark_.table = options_.table;
  mark_.table_id = facts.id;
  mark_.read_as = options_.file.as_text() + constant_names_ + constant_terms_;
  mark_.file_bytes = source_.input().bytes();
  mark_.file_changed_ns = source_.input().changed_ns();
  mark_.offset = source_.reader().offset();
  mark_.line = source_.reader().line();
  TRY_STATUS(choose_start(client));
  if (source_.annotated() && had_table_) {
    const auto any = rows_of(level_.run(
        {}, [&](const CqlOptions& at) { return client.query("SELECT * FROM " + table_.cql() + " LIMIT 1", at); }));
    if (!any)
      tell("stored rows may win over those of the file, because they cannot be read: " + printable(any.error().detail));
    compares_rows_ = options_.overwrites || (any && !any->rows.empty());
  }
  const bool has_counters = std::ranges::any_of(facts.columns, &TableColumn::is_counter);
  if (source_.annotated() && options_.file.zone)
    return fail(Errc::invalid, "the times of annotated CSV state their zone; leave out --time-zone");
  if (source_.is_json() && has_counters)
    return fail(Errc::invalid, "JSON cannot be imported into a counter table; use CSV");
  if (options_.file.zone) local_times_.emplace(options_.file, source_columns_, file_);
  if (source_.annotated())
    return has_counters ? fail(Errc::invalid, "annotated CSV cannot be imported into a counter table")
                        : check_file_against_horizon();
  TRY_STATUS(use_fields());
  if (!has_counters) return prepare_rows(client);
  if (options_.ttl_seconds) return fail(Errc::invalid, "counter tables do not support a TTL: import without one");
  if (!options_.constants.empty()) return fail(Errc::invalid, "--set does not support counter tables");
  TRY(counters_, CounterWriter::prepare(std::move(client), table_, file_.columns, parts_, level_));
  file_.types = counters_->types();
  time_value_ = reported_time(file_);
  return {};
}

Result<TableFacts> Importer::find_table(CqlClient& client) {
  auto facts = facts_of(client, table_);
  had_table_ = facts.has_value();
  if (facts && options_.creates_table) repeated_keys_.emplace();
  if (facts || facts.error().code != Errc::not_found || !options_.proposes_table) return facts;
  TRY(const bool fits_all_rows, create_missing_table(client, table_, source_, options_));
  if (!fits_all_rows) repeated_keys_.emplace();
  is_key_guessed_ = !fits_all_rows && options_.key.empty();
  return facts_of(client, table_);
}

// fromJson() reads a string as any native type.
Status Importer::prepare_constants() {
  source_columns_ = facts_.columns;
  for (const ConstantColumn& constant : options_.constants) {
    const auto column = column_named(constant.name, facts_.columns);
    if (!column) return fail(Errc::invalid, "--set: " + column.error().detail);
    const std::string& name = facts_.columns[*column].name;
    source_columns_[*column].role = ColumnRole::regular;  // the file need not have it
    source_columns_[*column].is_constant = true;
    constant_names_ += ", " + quote_if_needed(name);
    const std::string term = "fromJson(" + to_literal(*native_type(TypeKind::text), json_quoted(constant.value)) + ")";
    constant_terms_ += ", " + term;
    if (facts_.columns[*column].is_key()) fixed_keys_ += quote_if_needed(name) + " = " + term + " AND ";
  }
  return {};
}

Status Importer::use_fields() {
  file_ = {};
  nanos_field_.reset();
  const std::vector<FileField>& fields = source_.fields();
  for (const FileField& field : fields)
    if (field.column) file_.columns.push_back(facts_.columns[*field.column]);
  for (const ConstantColumn& constant : options_.constants) {
    const std::string& name = facts_.columns[find_column(constant.name, facts_.columns).value()].name;
    if (std::ranges::find(file_.columns, name, &TableColumn::name) != file_.columns.end())
      return fail(Errc::invalid, "--set: the file has the column " + name + "; add --skip-columns " + name);
  }
  if (!source_.annotated() && std::ranges::none_of(file_.columns, &TableColumn::is_counter))
    siblings_ = SiblingColumns(fields, source_columns_, file_.columns);
  if (const auto pair = nanos_and_time(source_columns_); pair && !find_column(series::kNanosColumn, file_.columns)) {
    const auto time = std::ranges::find(fields, std::optional(pair->second), &FileField::column);
    if (time != fields.end()) {
      nanos_field_ = static_cast<size_t>(time - fields.begin());
      file_.columns.push_back(facts_.columns[pair->first]);
      notes_.set_exact_time(facts_.columns[pair->second].name);
    }
  }
  parts_ = parts_of(file_.columns, facts_.is_dense);
  return {};
}

Result<CqlPrepared> Importer::prepare_insert(CqlClient& client, const std::vector<size_t>& values) const {
  std::string names, markers;
  for (const size_t value : values) {
    names += (names.empty() ? "" : ", ") + quote_if_needed(file_.columns[value].name);
    markers += markers.empty() ? "?" : ", ?";
  }
  names += constant_names_;
  markers += constant_terms_;
  std::string usings = has_own_timestamps() ? " USING TIMESTAMP ?" : "";
  if (options_.ttl_seconds)
    usings += (has_own_timestamps() ? " AND TTL " : " USING TTL ") + std::to_string(*options_.ttl_seconds);
  auto prepared = client.prepare("INSERT INTO " + table_.cql() + " (" + names + ") VALUES (" + markers + ")" + usings);
  if (!prepared)
    return fail(prepared.error().code,
                source_.input().name() + " does not match " + options_.table + ": " + prepared.error().detail);
  if (prepared->binds.size() != values.size() + (has_own_timestamps() ? 1 : 0))
    return fail(Errc::protocol, "the node expects a different number of columns than the file has");
  return prepared;
}

Status Importer::prepare_rows(CqlClient& client) {
  partition_values_.clear();
  key_values_.clear();
  for (size_t i = 0; i < file_.columns.size(); ++i) {
    if (file_.columns[i].role == ColumnRole::partition_key) partition_values_.push_back(i);
    if (file_.columns[i].is_key()) key_values_.push_back(i);
  }
  std::vector<Bytes> statements;
  for (const RecordPart& part : parts_) {
    TRY(CqlPrepared insert, prepare_insert(client, part.values));
    if (statements.empty())
      for (const size_t value : part.values) file_.types.push_back(insert.binds[value].type);
    statements.push_back(std::move(insert.id));
  }
  const auto done = [this](const CqlPipeline::Row& sent, const CqlError* error) { acknowledge(sent.number, error); };
  if (!pipeline_) {
    TRY(pipeline_, CqlPipeline::open(options_.target, options_.connections, options_.window, done));
  }
  if (source_.is_json()) pipeline_->leave_nulls_unset();
  time_value_ = reported_time(file_);
  // Local times without their zone repeat an hour each year.
  if (options_.proposes_table && had_table_ && !repeated_keys_ && !source_.annotated() && time_value_ &&
      file_.columns[*time_value_].is_key())
    repeated_keys_.emplace();
  insert_ = statements.front();
  pipeline_->use(std::move(statements), level_);
  return {};
}

Status Importer::choose_start(CqlClient& client) {
  TRY(const CqlRows now, rows_of(client.query("SELECT now() FROM system.local")));
  if (now.rows.empty() || !now.rows[0][0] || now.rows[0][0]->size() != 16)
    return fail(Errc::protocol, "the node did not report its current time");
  mark_.first_timestamp = time_uuid_unix_micros(uuid_from_bytes(*now.rows[0][0]));
  began_ = std::chrono::steady_clock::now();
  const auto kept = options_.restart || !keeps_marks_ ? std::nullopt : read_mark(mark_path(options_.file.path));
  goes_on_ = kept && kept->is_of_same_import(mark_);
  refused_rows_.emplace(options_.errors_file, goes_on_ || options_.errors_file_goes_on);
  horizon_ = retention_horizon_of(client, table_);
  if (!goes_on_) return {};
  if (horizon_ && kept->first_timestamp + static_cast<int64_t>(kept->rows) < horizon_->raw)
    return fail(Errc::invalid,
                "this import began before the retention horizon of " + options_.table +
                    ", so the rest of its rows would not be kept. Nothing was imported: use --restart to "
                    "import the whole file with the current time");
  mark_ = *kept;
  next_row_ = mark_.rows;
  refused_ = mark_.refused;
  TRY_STATUS(source_.go_on_at(mark_.offset, mark_.line));
  if (!options_.quiet)
    std::fprintf(stderr, "import: resuming at line %llu of %s\n", static_cast<unsigned long long>(mark_.line),
                 source_.input().name().c_str());
  return {};
}

// Rows do not wait for the next ones of a slow writer, and neither does an error.
Result<bool> Importer::finish_sent_rows() {
  if (!pipeline_ || pipeline_->in_flight() == 0) return false;
  TRY_STATUS(turn(1));
  TRY_STATUS(check_errors());
  return true;
}

Status Importer::send_rows() {
  source_.set_idle_work([this] { return finish_sent_rows(); });
  while (next_row_ < options_.rows_max) {
    TRY(const CsvReader::Next next, source_.next());
    if (next == CsvReader::Next::end) return {};
    if (block_ != source_.block()) TRY_STATUS(begin_block());
    const CsvReader& reader = source_.reader();
    pending_.push_back({source_.line(), reader.offset(), reader.line()});
    if (refused_rows_->are_kept()) pending_.back().text = source_.text();
    if (next == CsvReader::Next::record) {
      TRY_STATUS(send(source_.record()));
    } else {
      refuse(pending_.back(), source_.problem());
      ++next_row_;
    }
    advance();
    TRY_STATUS(check_errors());
    TRY_STATUS(keep_rate());
  }
  return {};
}

Status Importer::send(const CsvRecord& record) {
  TRY(int64_t at, timestamp_of(next_row_));
  const uint64_t row = next_row_++;
  auto values = siblings_.values_of(record, source_.fields(), file_, options_.file);
  if (values && local_times_) {
    TRY(const Status moved, local_times_->move_to_utc(source_, *values));
    if (!moved) values = fail(moved.error());
  }
  if (values && nanos_field_) {
    const int32_t nanos = nanos_of(options_.file.forms, record.fields[*nanos_field_].value_or(""));
    TRY(values->emplace_back(), parse_cell(*file_.types.back(), std::to_string(nanos)));
  }
  const auto part = values ? part_of(*values, file_.columns, parts_) : Result<size_t>(fail(values.error()));
  if (!part) {
    const bool may_be_header = record.line == 1 && !options_.file.columns.empty();
    refuse(pending_.back(), part.error().detail + std::string(may_be_header ? kHeaderAdvice : ""));
    return {};
  }
  for (const std::string& note : notes_on(record, source_.fields(), file_, options_.file, notes_))
    tell("line " + std::to_string(record.line) + ": " + printable(note));
  if (time_value_ && (*values)[*time_value_].value_or("").size() == sizeof(int64_t)) {
    pending_.back().time_ms = load_big<int64_t>((*values)[*time_value_]->data());
    if (!std::exchange(has_checked_header_, true))
      if (const std::string note = note_on_header_zone(source_, options_.file); !note.empty()) tell(printable(note));
  }
  if (repeated_keys_) repeated_keys_->add(*values, file_.columns);
  if (counters_) {
    TRY_STATUS(send_counters(row, *values, *part));
  } else {
    const PlacesOfRow written = places_of(*values, parts_[*part]);
    while (std::ranges::any_of(written, [this](const PlaceWritten& one) { return under_way_.must_wait(one); }))
      TRY_STATUS(turn(100));
    if (stored_points_ && parts_[*part].is_row) {
      TRY(at, correct(*values, at));
    }
    if (const std::vector<size_t>& named = parts_[*part].values; named.size() < values->size()) {
      CqlValues of_part;
      for (const size_t value : named) of_part.push_back(std::move((*values)[value]));
      *values = std::move(of_part);
    }
    const uint64_t lane = written.back().place;  // of the partition, where rows have static columns
    while (!pipeline_->has_room(lane)) TRY_STATUS(turn(100));
    for (const PlaceWritten& one : written) under_way_.add(one);
    pending_.back().written = written;
    std::optional<int64_t> by_default = at;
    if (has_own_timestamps()) {  // the node takes a USING TIMESTAMP that says the same as the default for none
      ByteWriter(values->emplace_back(Bytes()).value()).big(at);
      by_default.reset();
    }
    pipeline_->push({row, *part, std::move(*values), by_default, lane});
    if (row % kRowsPerTurn == 0) TRY_STATUS(turn(0));
  }
  if (row % 256 == 0) {
    TRY_STATUS(keep_mark());
    show_progress();
  }
  return {};
}

PlacesOfRow Importer::places_of(const CqlValues& values, const RecordPart& part) const {
  PlacesOfRow places;
  if (part.is_row) places.push_back({hash_of(values, key_values_), hash_of(values, part.values)});
  if (const RecordPart& statics = parts_.back(); !statics.is_row)
    places.push_back({hash_of(values, partition_values_), hash_of(values, statics.values)});
  return places;
}

Status Importer::send_counters(uint64_t row, const CqlValues& values, size_t part) {
  if (was_interrupted()) return fail(Errc::cancelled, "interrupted");
  const Status written = counters_->write(values, part);
  if (written) {
    acknowledge(row, nullptr);
    return {};
  }
  if (written.error().code != Errc::invalid) return written;
  ++refused_by_node_;
  refuse(pending_.back(), written.error().detail);
  return {};
}

Status Importer::turn(int wait_ms) {
  if (was_interrupted()) return fail(Errc::cancelled, "interrupted");
  if (pipeline_) return pipeline_->turn(wait_ms);
  ::poll(nullptr, 0, wait_ms);
  return {};
}

Status Importer::keep_rate() {
  if (options_.rows_per_second_max == UINT64_MAX) return {};
  const auto is_ahead = [this] {
    return static_cast<double>(next_row_) > progress_.seconds() * static_cast<double>(options_.rows_per_second_max);
  };
  while (is_ahead()) TRY_STATUS(turn(10));
  return {};
}

Status Importer::drain() {
  while (pipeline_ && pipeline_->in_flight() > 0) {
    TRY_STATUS(turn(100));
    advance();
    show_progress();
    TRY_STATUS(keep_mark());
  }
  return check_errors();
}

void Importer::acknowledge(uint64_t row, const CqlError* error) {
  Pending& pending = pending_[row - mark_.rows];
  for (const PlaceWritten& one : pending.written) under_way_.remove(one);
  if (error != nullptr) {
    // A good row is passed over only if --errors-file keeps it. Otherwise it stays pending, and so the mark stays before it.
    if (!is_fault_of_row(*error) && (options_.errors_max == 0 || !refused_rows_->are_kept())) {
      if (node_problem_.empty()) node_problem_ = printable(error->message);
      return;
    }
    ++refused_by_node_;
    return refuse(pending, error->message);
  }
  pending.done = true;
  std::string().swap(pending.text);  // an assignment would keep the memory
  ++acknowledged_;
  if (pending.time_ms) times_.add(*pending.time_ms);
}

void Importer::refuse(Pending& pending, const std::string& problem) {
  ++refused_;
  pending.done = pending.refused = true;
  refused_rows_->add(std::exchange(pending.text, {}));
  const std::string text = "line " + std::to_string(pending.line) + ": " + printable(problem);
  if (first_problem_.empty()) first_problem_ = text;
  const bool goes_on = check_errors().has_value();  // else the run's error tells it
  if (goes_on && refused_ <= kProblemsShown) tell(source_.input().name() + ": " + text);
}

void Importer::advance() {
  while (!pending_.empty() && pending_.front().done) {
    mark_.offset = pending_.front().end_offset;
    mark_.line = pending_.front().end_line;
    mark_.refused += pending_.front().refused ? 1 : 0;
    ++mark_.rows;
    pending_.pop_front();
  }
}

// It records the time of the first attempt. A folder that cannot be written is reported only if the import lasts until its next mark.
void Importer::keep_first_mark() {
  has_mark_ = goes_on_ || (keeps_marks_ && write_mark(mark_path(options_.file.path), mark_));
}

// The source has read ahead, by megabytes if a table was proposed from it.
void Importer::show_progress() {
  const TextInput& input = source_.input();
  progress_.update(input.can_go_on() && !source_.is_json() ? mark_.offset : input.bytes_read(), input.bytes(),
                   acknowledged_);
}

Status Importer::keep_mark() {
  if (!keeps_marks_) return {};
  const auto time = std::chrono::steady_clock::now();
  if (!settled_.empty() && time - settled_.back().at < kMarkEvery) return {};
  settled_.push_back({time, mark_});
  std::optional<ImportMark> trusted;
  while (!settled_.empty() && time - settled_.front().at >= kTrustAfter) {
    trusted = settled_.front().mark;
    settled_.pop_front();
  }
  if (!trusted) return {};
  const Status kept = write_mark(mark_path(options_.file.path), *trusted);
  has_mark_ |= kept.has_value();
  if (kept) return {};
  keeps_marks_ = false;  // a folder that may not be written is no reason to stop: a later run begins anew
  progress_.clear();
  std::fprintf(stderr, "import: %s; if interrupted, the import will restart from the first row\n",
               kept.error().detail.c_str());
  return {};
}

Status Importer::check_errors() const {
  if (!node_problem_.empty()) return fail(Errc::io, node_problem_);
  const std::string& file = source_.input().name();
  const uint64_t unreadable = options_.unreadable_max ? refused_ - refused_by_node_ : 0;
  const uint64_t unreadable_max = options_.unreadable_max.value_or(0);
  if (unreadable <= unreadable_max && refused_ - unreadable <= options_.errors_max) return {};
  const uint64_t bound = unreadable > unreadable_max ? unreadable_max : options_.errors_max;
  if (bound == 0 && first_problem_.ends_with(kHeaderAdvice)) return fail(Errc::invalid, file + ": " + first_problem_);
  if (bound == 0)
    return fail(Errc::invalid, file + ": " + first_problem_ + " (use --max-errors N to tolerate N rejected rows)");
  return fail(Errc::invalid,
              file + ": more than " + counted(bound, "row") + " rejected, the first at " + first_problem_);
}

// Rows are on their way that nobody has answered for: what is kept is what is certain.
Status Importer::interrupted(const Error& error) {
  if (error.code == Errc::invalid) return fail(error);
  uint64_t rows = mark_.rows - mark_.refused;
  for (const Pending& row : pending_) rows += row.done && !row.refused ? 1 : 0;
  return fail(error.code, error.detail + "; " + std::to_string(rows) + (rows == 1 ? " row was" : " rows were") +
                              " imported" + (has_mark_ ? "; run the same command again to resume" : ""));
}

}  // namespace ringlet::cli
