// LocalTimes: moves the timestamps of an import that state no zone from --time-zone to UTC.
//
// Always holds
//   - the whole file is read once more at the first repeated time, so a row's time does not depend on where an import resumes
//   - a row is rejected if the clocks skip its time, or if it would replace another row of a repeated hour
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cli/transfer/import_values.h"
#include "cli/transfer/repeated_hours.h"

namespace ringlet::cli {

// nullopt without --time-zone, and for a text that is no local time.
std::optional<ZonedTime> zoned_time_of(const std::optional<std::string>& field, const FileOptions& options);
Status check_not_skipped(const std::string& text, const ZonedTime& time);

// Points out the zone in the header of a local time of the source's record. Empty if there is none, or with --time-zone.
std::string note_on_header_zone(const ImportSource& source, const FileOptions& options);

class LocalTimes {
 public:
  // All three outlive it. `table` is what the import's source was given.
  LocalTimes(const FileOptions& options, std::span<const TableColumn> table, const FileColumns& file)
      : options_(options), table_(table), file_(file) {}

  // `values` are those of the source's record. The outer error ends the import, and the inner one rejects the row.
  Result<Status> move_to_utc(const ImportSource& source, CqlValues& values);
  std::vector<std::string> notes() const;

 private:
  struct Found {
    size_t value = 0;
    const std::string* text = nullptr;
    ZonedTime time;
  };
  std::vector<Found> times_in(const ImportSource& source) const;
  Status read_order(std::span<const FileField> fields);

  const FileOptions& options_;
  std::span<const TableColumn> table_;
  const FileColumns& file_;
  std::vector<RepeatedHours> hours_;  // by value; empty until one is needed
  uint64_t guesses_ = 0, first_guess_line_ = 0;
  bool has_moved_ = false;
};

}  // namespace ringlet::cli
