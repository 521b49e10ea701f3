// The node's own parser decides whether the first line is a point.
#include "cli/transfer/line_protocol_file.h"

#include "core/features/ingest/line_protocol.h"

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

}  // namespace

Status refuse_line_protocol(BytesView text, bool expects_header) {
  const std::string how =
      " with curl 'http://HOST:8080/write?db=KEYSPACE' --data-binary @FILE, in uncompressed parts of up to 32 MiB (see "
      "`ringlet manual line-protocol`)";
  for (const BytesView mark : {"# INFLUXDB EXPORT", "# DDL\n", "# DDL\r", "# DML\n", "# DML\r", "# CONTEXT-DATABASE:"})
    if (text.starts_with(mark))
      return fail(Errc::invalid,
                  "this is an InfluxDB export in line protocol, not CSV; remove its CREATE DATABASE lines, and send "
                  "each database and retention policy to its own keyspace" +
                      how);
  if (!begins_with_point(text, expects_header)) return {};
  return fail(Errc::invalid, "this is InfluxDB's line protocol, not CSV; send it" + how);
}

}  // namespace ringlet::cli
