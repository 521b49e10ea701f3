// Any bytes as a target's response, and as the names and values of a row, separated by |. Whatever they are, the row must be one point or
// have a fault, and one line of JSON.
#include <algorithm>
#include <array>
#include <cstdint>

#include "core/base/must.h"
#include "core/base/utf8.h"
#include "core/data/json.h"
#include "core/data/keys.h"
#include "core/features/ingest/line_protocol.h"
#include "core/features/uplink/url/feed_encoder.h"
#include "core/features/uplink/url/point_encoder.h"
#include "core/features/uplink/url/verdict.h"

using namespace ringlet;

static TableRef table_with(const std::string& field) {
  Table table;
  table.keyspace = "k";
  table.name = "t";
  table.partition_key = {{ColumnId{1}, "series", native_type(TypeKind::text), ColumnKind::partition_key}};
  table.clustering = {{ColumnId{2}, "time", native_type(TypeKind::timestamp), ColumnKind::clustering}};
  table.regulars = {{ColumnId{3}, "a" + field, native_type(TypeKind::text), ColumnKind::regular},
                    {ColumnId{4}, "v", native_type(TypeKind::double_), ColumnKind::regular}};
  return std::make_shared<const Table>(std::move(table));
}

static void check_row(BytesView input) {
  std::array<std::string, 6> parts;
  for (std::string& part : parts) {
    part = input.substr(0, std::min<size_t>(input.find('|'), 200));
    input.remove_prefix(std::min(input.size(), part.size() + 1));
  }
  auto& [measurement, tags, field, text, number, time] = parts;
  if (tags.empty() || !is_valid_utf8(measurement + '|' + tags + '|' + field + '|' + text)) return;
  number.resize(8);
  time.resize(8);
  std::ranges::reverse(time);
  TargetRow row;
  row.table = row.source = table_with(field);
  row.partition_key = row.source_key = tags;
  row.position = make_position(*row.table, {time});
  RowBuilder cells(row.cells);
  cells.cell({.column = ColumnId{3}, .at = Timestamp{1}, .value = text});
  cells.cell({.column = ColumnId{4}, .at = Timestamp{1}, .value = number});
  cells.finish();

  const std::string json = encode_feed_lines(row, Seconds{0}).value();
  MUST(std::ranges::count(json, '\n') == 1 && parse_json(json));

  const PointLine line = PointEncoder(row, measurement).encode(row, row.cells, {}, Seconds{0}, {});
  MUST(line.fault != nullptr || !line.text.empty());
  if (line.text.empty()) return;
  MUST(line.text.find('\n') == line.text.size() - 1);
  ingest::LineParser parser;
  ingest::SeriesParser series;
  ingest::Point point;
  MUST(parser.parse(BytesView(line.text).substr(0, line.text.size() - 1), 1, point));
  MUST(series.parse(point.series) && series.finish({}) && point.time_ns == load_big<int64_t>(time.data()) * 1'000'000);
  if (line.fault == nullptr)
    MUST(point.fields.size() == 2 && (text.contains('\n') || point.fields[0].value.text == text));
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView input(reinterpret_cast<const char*>(data), size);
  for (const int status : {204, 400, 422, 500, static_cast<int>(size % 600)}) {
    UplinkSettings uplink{.format = UplinkFormat::line_protocol, .url = std::string(input.substr(0, 100))};
    const UrlResponse response{status, std::string(input)};
    MUST(judge_response(response, uplink).kind != UrlVerdict::Kind::accepted || status / 100 == 2);
    uplink.accepts_any_2xx = true;
    MUST((judge_response(response, uplink).kind == UrlVerdict::Kind::accepted) == (status / 100 == 2));
  }
  check_row(input);
  return 0;
}
