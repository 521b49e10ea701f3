// InfluxDB's line protocol: `measurement[,tag=value...] field=value[,field=value...] [time]`. Pure.
//
// Always holds
//   - the lines do not depend on how the input is cut into pieces
//   - a newline inside a quoted string never starts a line, even if the line around it is malformed or too long
//   - names, tag values and strings are valid UTF-8, and the limits of limits.h hold
#pragma once

#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/features/ingest/point.h"

namespace ringlet::ingest {

// Finds the lines of an input that arrives in pieces. A copy continues from the same place.
class LineSplitter {
 public:
  enum class Next : uint8_t { line, too_long, end_of_text };

  // Removes the next line from the front of `text`, skipping empty lines and comments. At end_of_text, what is left of `text` is the start
  // of a line: pass it again, followed by more input. `is_last`: no more input follows.
  Next next(std::string_view& text, bool is_last, std::string_view& line);
  uint32_t line_number() const { return line_number_; }  // from 1, of the line that next() last returned
  bool is_skipping() const { return is_skipping_; }      // the rest of a line that is too long

 private:
  enum class Part : uint8_t { indent, series, fields, string, comment };
  // Where a scan is within a line.
  struct Scan {
    Part part = Part::indent;
    bool is_escaped = false, is_after_equals = false;
    uint32_t newlines = 0;  // inside strings
  };
  static size_t find_end(std::string_view text, Scan& scan);

  Scan skipped_;  // of the line that is too long
  bool is_skipping_ = false;
  uint32_t line_number_ = 0, lines_ended_ = 0;
};

class LineParser {
 public:
  // `unit_ns`: what the line's time counts. The point is valid until the next call, and as long as `line` is. Its series is not checked
  // yet, because most lines repeat an earlier one: see SeriesParser. Errc::invalid.
  Status parse(std::string_view line, int64_t unit_ns, Point& point);

 private:
  Status parse_field(std::string_view& rest);

  std::vector<Field> fields_;
  Bytes unescaped_;
};

class SeriesParser {
 public:
  // The results are valid until the next call, and as long as `series` is. Errc::invalid.
  Status parse(std::string_view series);
  // Adds tags from elsewhere, each replacing one of the same name, and sorts all by name. Errc::invalid: the line repeats a tag.
  Status finish(std::span<const Tag> more);
  std::string_view measurement() const { return measurement_; }
  std::span<const Tag> tags() const { return tags_; }

 private:
  std::string_view measurement_;
  std::vector<Tag> tags_;
  Bytes unescaped_;
};

// The sorted tags as a line would have them, which is what the column `series` holds. Frozen: stored rows are found by it.
//   no tags                  -
//   one tag named `series`   its value, unless that is "-" or contains "="
//   otherwise                name=value,name=value
void append_series_key(std::span<const Tag> sorted, Bytes& out);

// Nanoseconds per unit, by any of the names that InfluxDB's versions have for it.
std::optional<int64_t> time_unit_ns(std::string_view name);

// Errc::invalid if the name is empty, too long, not UTF-8 or has control characters. `what` is "tag", "field" and so on.
Status check_name(std::string_view name, const char* what);
std::string excerpt(std::string_view text);  // quoted, shortened and printable, for an error message

}  // namespace ringlet::ingest
