// Reads the lines of a chart: single readings, means with a band, or an aggregate for each window. On shard 0's executor.
//
// Always holds
//   - an aggregate's window is read whole, even if the range cuts it. Only the future is left out, as in a tile
//   - a window without a value has no point, and the numbers of a point are finite
//   - means are read from the newest on, and after a short time the rest is left to another request
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/admin/readings/table_reader.h"

namespace ringlet::http {

struct ChartQuestion {
  std::vector<const series::Field*> fields{};
  series::Window times{};
  std::optional<KeyValues> key{};  // none: all series, in groups
  const Column* group = nullptr;
  std::vector<Bytes> groups{};  // none: all
  std::string aggregate{};      // empty: single readings if there are few, or else means with a band, of one series
  std::string zone{};
  int64_t window_ms = 0;  // 0: automatic
  int64_t pace_ms = 0;    // an automatic window of an aggregate is at least so long
  // The roll-ups that may stand in for the means, if the table has many readings or the window is given.
  std::vector<TableReader*> rollups{};
};

struct ChartPoint {
  int64_t time_ms = 0;
  double value = 0, low = 0, high = 0;
};

struct ChartLines {
  using OfFields = std::vector<std::vector<ChartPoint>>;  // each oldest first
  std::map<std::optional<Bytes>, OfFields> by_group{};
  int64_t window_ms = 0;  // 0: single readings
  bool follows_pace = false;
  std::string rollup{};
  std::optional<int64_t> rest_until_ms{};  // the times before it have not been read
};

Task<Result<ChartLines>> read_chart(TableReader& reader, const ChartQuestion& question, const Clock& clock);
// The statements that give the chart's values, or without an aggregate its readings.
Result<std::string> chart_statements(const TableReader& reader, const ChartQuestion& question, const Clock& clock);

}  // namespace ringlet::http
