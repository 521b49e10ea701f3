// The node's own parser decides whether the first line is a point.
#include "cli/transfer/line_protocol_file.h"

#include "cli/transfer/annotated_csv.h"
#include "cli/transfer/line_protocol_reader.h"

namespace ringlet::cli {
namespace {

// A row of CSV can end in a text such as "set x=1", so without a header only a point with a time counts.
bool begins_with_point(BytesView text, bool expects_header) {
  std::string_view line;
  if (ingest::LineSplitter().next(text, true, line) != ingest::LineSplitter::Next::line) return false;
  if (line.ends_with('\r')) line.remove_suffix(1);
  ingest::LineParser parser;
  ingest::Point point;
  return parser.parse(line, 1, point) && ingest::SeriesParser().parse(point.series) &&
         (expects_header || point.time_ns);
}

bool is_export(BytesView text) {
  for (const BytesView mark : {"# INFLUXDB EXPORT", "# DDL\n", "# DDL\r", "# DML\n", "# DML\r", "# CONTEXT-DATABASE:"})
    if (text.starts_with(mark)) return true;
  return false;
}

}  // namespace

Status refuse_line_protocol(BytesView text, bool expects_header) {
  if (!is_export(text) && !begins_with_point(text, expects_header)) return {};
  return fail(Errc::invalid,
              std::string(is_export(text) ? "this is an InfluxDB export in" : "this is InfluxDB's") +
                  " line protocol, not CSV; load it with `ringlet import KEYSPACE FILE`, without a table");
}

bool may_be_line_protocol(BytesView text) {
  constexpr int kBadLinesMax = 100;
  if (is_export(text)) return true;
  if (is_annotated(text)) return false;
  LineProtocolReader reader(1);
  reader.feed(text);
  reader.finish();
  for (int bad_lines = 0; bad_lines < kBadLinesMax; ++bad_lines) {
    const auto next = reader.next();
    if (next == LineProtocolReader::Next::end) return bad_lines == 0;
    if (next != LineProtocolReader::Next::bad || begins_with_point(reader.text(), true)) return true;
  }
  return false;
}

}  // namespace ringlet::cli
