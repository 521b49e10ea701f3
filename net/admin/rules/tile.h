// The declaration of a tile of the Overview. Its flags are in cli/commands/cmd_tile.cc.
#pragma once

#include <cstdint>
#include <vector>

#include "core/features/overview/tiles.h"
#include "net/admin/rules/setting.h"

namespace ringlet::http {

struct TileSeries {
  template <class Archive>
  void serialize(Archive& archive) {
    archive(setting("key", key, "The value of each column that identifies the series.", as.required()));
  }
  overview::SeriesKey key;
};

template <class Archive>
void serialize(Archive& archive, overview::Tile& tile) {
  std::vector<TileSeries> series;
  for (overview::SeriesKey& key : std::exchange(tile.series, {})) series.push_back({std::move(key)});
  enum class Kind : uint8_t { value, chart, total };
  Kind kind = tile.is_chart ? Kind::chart : tile.is_total ? Kind::total : Kind::value;
  archive(
      setting("name", tile.name, "Up to 64 letters, digits, underscores, hyphens and dots.", as.key()),
      setting("label", tile.label, "Default: the name."), setting("unit", tile.unit, "Shown after the value."),
      setting("position", tile.position, "Lower ones come first. Default: the end.",
              as.between(1, overview::kPositionMax)),
      setting("kind", Choice{kind},
              "`value` (the default), `chart`, or `total`, which adds the latest values of several series.",
              as.one_of("value|chart|total")),
      setting("keyspace", tile.keyspace, "Required except with `change`."),
      setting("table", tile.table, "Required except with `change`."),
      setting("columns", tile.columns, "The fields to show. A value, a total and a chart of groups have one."),
      setting(
          "series", series,
          "Each has a `key` with the text of its key columns. A value has one, and a chart or a total of groups none.")
          .shape("TileSeries"),
      setting("range_seconds", tile.range_seconds, "Of a chart. Default: a day.",
              as.between(1, overview::kRangeSecondsMax))
          .only_if(tile.is_chart),
      setting(
          "aggregate", tile.aggregate,
          "`avg` (the default), `min`, `max`, `sum`, `count`, `last`, `median`, `percentile` (the 95th) or `increase`.",
          as.one_of(overview::kAggregates))
          .only_if(tile.is_chart),
      setting("window_seconds", tile.window_seconds, "Default: 0, which is automatic.",
              as.between(0, overview::kRangeSecondsMax))
          .only_if(tile.is_chart),
      setting("time_zone", tile.time_zone, "The zone of the windows. Default: `UTC`.").only_if(tile.is_chart),
      setting(
          "group_by", tile.group_by,
          "Without `series`, there is a line or a total for each value of this column. Default: one for all series.")
          .only_if(kind != Kind::value),
      setting("groups", tile.groups, "The values to show. Default: the first eight.").only_if(kind != Kind::value),
      action("change", "Change only the given settings of an existing tile."),
      action("replace", "Replace a tile of this name."));
  tile.is_chart = kind == Kind::chart;
  tile.is_total = kind == Kind::total;
  for (TileSeries& one : series) tile.series.push_back(std::move(one.key));
}

}  // namespace ringlet::http
