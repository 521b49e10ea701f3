// The importer's work for annotated CSV, whose rows come in blocks and are written at their own times.
#include <algorithm>

#include "cli/transfer/importer.h"
#include "core/data/identifier.h"
#include "core/data/time_text.h"
#include "net/client/interrupt.h"

namespace ringlet::cli {
namespace {

constexpr uint64_t kRowsPerHorizon = 8192;

}  // namespace

// Each block of annotated CSV has its own statement, so that it writes no null into the columns of other blocks.
Status Importer::begin_block() {
  block_ = source_.block();
  TRY_STATUS(drain());
  TRY_STATUS(use_fields());
  TRY_STATUS(prepare_rows(*client_));
  if (compares_rows_) {
    TRY(stored_points_, StoredPoints::prepare(*client_, table_, file_.columns, fixed_keys_));
  }
  const AnnotatedCsv& annotated = *source_.annotated();
  std::string skipped;
  integers_as_doubles_.clear();
  for (size_t i = 0, value = 0; i < source_.fields().size(); ++i) {
    const AnnotatedField& field = annotated.fields()[i];
    if (!source_.fields()[i].column) {
      if (describes_query(field.name)) skipped += (skipped.empty() ? "" : ", ") + source_.header()[i];
      continue;
    }
    const Type& type = *file_.types[value++];
    if (type.kind == TypeKind::double_ && (field.type == TypeKind::bigint || field.type == TypeKind::varint))
      integers_as_doubles_.push_back(i);
    if (i >= annotated.width())
      tell_once("rows without " + field.name + " get an empty text in that key column");
    else if (type.kind != field.type)
      tell_once(to_cql(*native_type(field.type)) + " values of " + field.name +
                " have no column of their own, and must fit " + to_cql(type));
  }
  if (!skipped.empty()) tell_once("the fields that describe the query are not imported: " + skipped);
  return {};
}

Status Importer::check_integers() const {
  for (const size_t i : integers_as_doubles_) {
    const std::optional<std::string>& text = source_.record().fields[i];
    if (!text || is_exact_as_double(*text)) continue;
    const AnnotatedField& field = source_.annotated()->fields()[i];
    const std::string type = to_cql(*native_type(field.type));
    return fail(Errc::invalid,
                source_.input().name() + ": line " + std::to_string(source_.record().line) + ": a double would round " +
                    quoted_excerpt(*text) + ". The import stopped there; add the " + type + " column " +
                    quote_if_needed(column_name_of(field.name) + '_' + type) + " to the table, and repeat it");
  }
  return {};
}

Status Importer::check_horizon(const ImportSource& source) const {
  const auto time = source.annotated()->time_micros();
  if (!time || !(horizon_ > Timestamp{*time})) return {};
  return fail(Errc::invalid, source.input().name() + ": line " + std::to_string(source.record().line) +
                                 " is older than the retention horizon of " + options_.table + " (" +
                                 timestamp_text(horizon_->raw / 1000) + "), so it would not be kept. " +
                                 (next_row_ == 0 ? "Nothing was imported" : "The import stopped there") +
                                 ": export only newer rows, or use a table without retention");
}

// A pipe can only be checked row by row.
Status Importer::check_file_against_horizon() const {
  if (!(horizon_ > kNoTimestamp) || source_.input().bytes() == 0) return {};
  TRY(ImportSource source, ImportSource::open(options_.file));
  TRY_STATUS(source.find_columns(options_.file, source_columns_));
  while (!was_interrupted()) {
    TRY(const CsvReader::Next next, source.next());
    if (next == CsvReader::Next::end) return {};
    if (next == CsvReader::Next::record) TRY_STATUS(check_horizon(source));
  }
  return fail(Errc::cancelled, "interrupted");
}

Result<int64_t> Importer::timestamp_of(uint64_t row) {
  const auto time = source_.annotated() ? source_.annotated()->time_micros() : std::nullopt;
  if (!time) return mark_.first_timestamp + static_cast<int64_t>(row);
  if (horizon_ && row % kRowsPerHorizon == kRowsPerHorizon - 1)
    horizon_ = std::max(horizon_, retention_horizon_of(*client_, table_));
  Status kept = check_horizon(source_);
  if (kept) kept = check_integers();
  if (!kept) {
    TRY_STATUS(drain());
    return fail(kept.error());
  }
  oldest_timestamp_ = std::min(oldest_timestamp_, *time);
  return std::min(*time, node_time());
}

int64_t Importer::node_time() const {
  return mark_.first_timestamp +
         std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now() - began_).count();
}

// Only a write shows whether a deletion hides a row, and not when that deletion was made. Such a row gets the present time.
Result<int64_t> Importer::correct(const CqlValues& values, int64_t at) {
  TRY(auto found, stored_points_->compare(*client_, level_, values, at, options_.overwrites));
  if (found.lacks_values && options_.overwrites) {
    CqlValues stamped = values;
    ByteWriter(stamped.emplace_back(Bytes()).value()).big(found.timestamp);
    TRY_STATUS(level_.run({}, [&](const CqlOptions& options) { return client_->execute(insert_, stamped, options); }));
    TRY(const auto again, stored_points_->compare(*client_, level_, values, at, true));
    if (again.lacks_values) found = {std::max(found.timestamp, node_time()), {.replaced = 1}};
  }
  conflicts_.add(found.conflicts);
  return found.timestamp;
}

}  // namespace ringlet::cli
