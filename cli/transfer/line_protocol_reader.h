// LineProtocolReader: the points of a file of line protocol, or of an export that `influx_inspect export` wrote. Pure.
//
// Always holds
//   - the node's own splitter and parsers decide what a point is, so text inside a string is never taken for a comment or a statement
//   - the result does not depend on how the input is cut into pieces, and the buffer holds one piece and one line
//   - every point has a time: without one, the points of a series would replace each other
//   - a malformed point that spans lines ends the input, because a missing quote may have swallowed any number of good ones
#pragma once

#include <map>
#include <set>

#include "core/features/ingest/line_protocol.h"

namespace ringlet::cli {

// Where InfluxDB kept some points. The database is empty outside an export.
struct InfluxOrigin {
  std::string database, policy;
  auto operator<=>(const InfluxOrigin&) const = default;
  std::string comments() const;  // that state it in an export
};

class LineProtocolReader {
 public:
  enum class Next : uint8_t { more_bytes, point, bad, end };
  static constexpr size_t kOriginsMax = 1024;

  // `unit_ns`: what times count. 0: nanoseconds, but the first time of a file that is no export must look like that.
  explicit LineProtocolReader(int64_t unit_ns = 0, uint64_t line = 1) : unit_ns_(unit_ns), next_line_(line) {}
  void feed(BytesView bytes);
  void finish() { is_finished_ = true; }  // nothing more will be fed
  Result<Next> next();                    // after `bad` it goes on with the next line, but not after an error
  // Instead of those three, for a line that another reader made or, with a `problem`, rejected. `text` must outlive its use.
  Result<Next> take(uint64_t line, std::string_view text, const std::string& problem);

  // Of the last point or bad line, until the next call of feed() or next().
  uint64_t line() const { return line_; }
  std::string_view text() const { return text_; }  // without its line end; empty if it is too long
  const std::string& problem() const { return problem_; }
  const ingest::Point& point() const { return point_; }
  const ingest::SeriesParser& series() const { return series_; }
  const InfluxOrigin& origin() const { return origin_; }

  const std::set<InfluxOrigin>& origins() const { return origins_; }  // all that the file has named so far
  // What the file's statements say about origin(). 0 and empty: nothing.
  uint64_t duration_seconds() const;
  std::string default_policy() const;

 private:
  void consume(size_t bytes);
  Result<bool> take_remark(std::string_view line);
  Status add_origin(InfluxOrigin origin);
  Result<Next> parse(bool may_be_cut);

  int64_t unit_ns_, previous_ns_ = 0;
  Bytes buffer_;
  size_t begin_ = 0;
  uint64_t next_line_, line_ = 0;
  bool is_finished_ = false;
  bool has_lost_lines_ = false;  // the last bad point has taken up further lines
  ingest::LineSplitter splitter_;
  ingest::LineParser parser_;
  ingest::SeriesParser series_;
  ingest::Point point_;
  std::string_view text_;
  std::string problem_;
  InfluxOrigin origin_;
  std::set<InfluxOrigin> origins_;
  std::map<InfluxOrigin, uint64_t> durations_;
  std::map<std::string, std::string> default_policies_;  // by database
};

}  // namespace ringlet::cli
