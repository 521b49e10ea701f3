// Each timestamp column is decided by itself, and its series is the rest of the primary key.
#include "cli/transfer/local_times.h"

#include <algorithm>

#include "cli/transfer/rows_under_way.h"
#include "core/base/numbers.h"
#include "net/client/interrupt.h"

namespace ringlet::cli {
namespace {

constexpr const char* kChangedText = " changed during the import; import it again";

}  // namespace

std::optional<ZonedTime> zoned_time_of(const std::optional<std::string>& field, const FileOptions& options) {
  if (!options.zone || !field || options.is_null(*field)) return std::nullopt;
  const auto local = local_time_ms(options.forms, *field);
  if (!local) return std::nullopt;
  ZonedTime time = options.zone->resolve(*local);
  // Some clocks change at midnight, and a date without a time means the start of its day.
  if (*local % 86'400'000 == 0 && !field->contains(':') && !options.forms.dates.contains("%H"))
    time.kind = ZonedTime::Kind::unique;
  return time;
}

Status check_not_skipped(const std::string& text, const ZonedTime& time) {
  if (time.kind != ZonedTime::Kind::skipped) return {};
  return fail(Errc::invalid, quoted_excerpt(text) +
                                 " does not exist in that time zone, whose clocks skip it; if the logger ignores "
                                 "daylight saving time, give --time-zone its fixed offset, such as UTC+01:00");
}

std::string note_on_header_zone(const ImportSource& source, const FileOptions& options) {
  const auto& texts = source.record().fields;
  for (size_t i = 0; !options.zone && i < std::min({texts.size(), source.titles().size(), source.fields().size()});
       ++i) {
    if (!texts[i] || !source.fields()[i].column || !local_time_ms(options.forms, *texts[i])) continue;
    if (const std::string zone = zone_in_header(source.titles()[i]); !zone.empty())
      return "the header " + quoted_excerpt(source.titles()[i]) +
             " names a time zone, but its times are read as UTC; add --time-zone '" + zone + "'" +
             (FileZone::named(zone).value_or(FileZone()).is_fixed()
                  ? ", or the region if the clock follows daylight saving time"
                  : "");
  }
  return {};
}

std::vector<LocalTimes::Found> LocalTimes::times_in(const ImportSource& source) const {
  std::vector<Found> found;
  for (size_t i = 0, value = 0; i < source.fields().size(); ++i) {
    if (!source.fields()[i].column) continue;
    const std::optional<std::string>& field = source.record().fields[i];
    if (file_.types[value]->kind == TypeKind::timestamp)
      if (const auto time = zoned_time_of(field, options_)) found.push_back({value, &*field, *time});
    ++value;
  }
  return found;
}

Status LocalTimes::read_order(std::span<const FileField> fields) {
  hours_.resize(file_.columns.size());
  TRY(ImportSource source, ImportSource::open(options_));
  TRY_STATUS(source.find_columns(options_, table_));
  if (!std::ranges::equal(source.fields(), fields, {}, &FileField::column, &FileField::column))
    return fail(Errc::invalid, source.input().name() + kChangedText);
  while (true) {
    if (was_interrupted()) return fail(Errc::cancelled, "interrupted");
    TRY(const CsvReader::Next next, source.next());
    if (next == CsvReader::Next::end) break;
    if (next == CsvReader::Next::bad) continue;
    const CsvRecord& record = source.record();
    if (!check_fields(record, source.fields())) continue;
    // A row with an unreadable value is rejected later, but it still shows the order.
    CqlValues values;
    for (size_t i = 0; i < source.fields().size(); ++i)
      if (const size_t at = values.size(); source.fields()[i].column)
        values.push_back(
            value_of(record.fields[i], file_.columns[at], *file_.types[at], options_, false).value_or(std::nullopt));
    for (const Found& found : times_in(source)) {
      std::vector<size_t> series, others;
      for (size_t i = 0; i < values.size(); ++i)
        if (i != found.value) (file_.columns[i].is_key() ? series : others).push_back(i);
      TRY_STATUS(hours_[found.value].add({record.begin, hash_of(values, series), hash_of(values, others), found.time,
                                          nanos_of(options_.forms, *found.text)}));
    }
  }
  for (RepeatedHours& hours : hours_) hours.decide();
  return {};
}

Result<Status> LocalTimes::move_to_utc(const ImportSource& source, CqlValues& values) {
  for (const Found& found : times_in(source)) {
    const TableColumn& column = file_.columns[found.value];
    const auto rejection = [&column](const std::string& why) {
      return Result<Status>(std::in_place, fail(Errc::invalid, "column " + column.name + ": " + why));
    };
    has_moved_ = true;
    if (const Status exists = check_not_skipped(*found.text, found.time); !exists)
      return rejection(exists.error().detail);
    int64_t ms = found.time.first_ms;
    if (found.time.kind == ZonedTime::Kind::repeated) {
      if (hours_.empty()) TRY_STATUS(read_order(source.fields()));
      const auto choice = hours_[found.value].choice_at(source.record().begin);
      if (!choice) return fail(Errc::invalid, source.input().name() + kChangedText);
      if (choice->collides && column.is_key())
        return rejection(quoted_excerpt(*found.text) +
                         " is in an hour that the clocks repeat, and would replace another row of its series; write "
                         "these times with their offsets, such as +01:00, or remove one of the rows");
      if (choice->is_guess && guesses_++ == 0) first_guess_line_ = source.record().line;
      if (choice->is_second) ms = found.time.second_ms;
    }
    ByteWriter(values[found.value].emplace()).big(ms);
  }
  return Result<Status>(std::in_place);
}

std::vector<std::string> LocalTimes::notes() const {
  std::vector<std::string> notes;
  if (!has_moved_)
    notes.emplace_back("--time-zone changed nothing: it applies to timestamp columns whose values state no zone");
  if (guesses_ > 0)
    notes.push_back(counted(guesses_, "time") + " from line " + std::to_string(first_guess_line_) +
                    " on may be an hour off, because the clocks repeat that hour and the order of the rows does not "
                    "show which one is meant. To be exact, write an offset such as +01:00");
  return notes;
}

}  // namespace ringlet::cli
