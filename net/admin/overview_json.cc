// The page's data becomes text one line at a time, because a tree of all its points would be many times as large.
#include "net/admin/overview_json.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/json.h"
#include "net/admin/answers.h"

namespace ringlet::http {

constexpr Field kTileLineMembers[] = {{"series", field::string.required()},
                                      {"column", field::string.required()},
                                      {"time_ms", field::number.or_null().required()},
                                      {"value", field::number.or_null().required()},
                                      {"text", field::string.or_null().required()},
                                      {"pace_ms", field::integer.required()},
                                      {"points", field::any.list().required()}};
constexpr Shape kTileLineShape{"TileLine", kTileLineMembers};

constexpr Field kTileAlarmMembers[] = {{"rule", field::string.required()},
                                       {"since_ms", field::number.required()},
                                       {"series", field::string.list().required()},
                                       {"muted", field::boolean.required()}};
constexpr Shape kTileAlarmShape{"TileAlarm", kTileAlarmMembers};

constexpr Field kTileChartMembers[] = {{"range_ms", field::integer.required()},
                                       {"window_ms", field::integer.required()},
                                       {"aggregate", field::string.required()},
                                       {"loading", field::boolean.required()}};
constexpr Shape kTileChartShape{"TileChart", kTileChartMembers};

constexpr Field kTileViewMembers[] = {{"name", field::string.required()},
                                      {"label", field::string.required()},
                                      {"unit", field::string.required()},
                                      {"read_ms", field::number.or_null().required()},
                                      {"error", field::string.required()},
                                      {"warnings", field::string.list().required()},
                                      {"alarms", field::object(kTileAlarmShape).list().required()},
                                      {"total", field::boolean},
                                      {"chart", field::object(kTileChartShape)},
                                      {"lines", field::object(kTileLineShape).list().required()}};
constexpr Shape kTileViewShape{"TileView", kTileViewMembers};

constexpr Field kOverviewMembers[] = {{"now_ms", field::number.required()},
                                      {"tiles", field::object(kTileViewShape).list().required()}};
constexpr Shape kOverviewShape{"Overview", kOverviewMembers};

namespace {

// Later tiles keep their values and alarms. Every display gets the response every few seconds.
constexpr size_t kOverviewPointsMax = 64'000;

const std::vector<overview::Point>& tile_points(const overview::TileView& view, const overview::Line& line) {
  if (!view.windows) return line.points;
  const auto found = std::ranges::find_if(view.windows->all, [&line](const overview::Line& other) {
    return other.subject == line.subject && other.column == line.column;
  });
  return found == view.windows->all.end() ? line.points : found->points;
}

std::string tile_line_json(const overview::TileView& view, const overview::Line& line, bool is_drawn) {
  JsonBody json;
  json["series"] = line.subject;
  json["column"] = line.column;
  json["time_ms"] = line.time_ms ? JsonBody(*line.time_ms) : JsonBody();
  json["value"] = line.value ? JsonBody(*line.value) : JsonBody();
  json["text"] = line.text ? JsonBody(*line.text) : JsonBody();
  json["pace_ms"] = line.pace_ms;
  JsonBody& points = json["points"] = JsonBody::array();
  const std::span<const overview::Point> all = tile_points(view, line);
  for (const overview::Point& point : is_drawn || all.empty() ? all : all.last(1)) {
    JsonBody& numbers = points.emplace_back();
    numbers.push_back(point.time_ms);
    numbers.push_back(point.value);
    if (point.low < point.high)
      for (const double extreme : {point.low, point.high}) numbers.push_back(extreme);
  }
  return json.dump(-1, ' ', false, JsonBody::error_handler_t::replace);
}

std::vector<std::string> tile_warnings(const overview::TileView& view) {
  std::vector<std::string> warnings;
  for (const std::string& rule : view.failing_rules)
    warnings.push_back("the alert rule " + rule + " cannot be checked");
  if (view.latest && view.latest->lacks_replicas)
    warnings.emplace_back("too few replicas respond, so readings may be missing");
  if (view.latest && view.latest->has_more_groups) warnings.emplace_back("only the first eight groups are shown");
  for (const overview::Lines* lines : {view.latest.get(), view.windows.get()})
    for (size_t i = 0; lines != nullptr && i < lines->warnings.size(); ++i)
      if (std::ranges::count(warnings, lines->warnings[i]) == 0) warnings.push_back(lines->warnings[i]);
  return warnings;
}

void append_tile_view(const overview::TileView& view, size_t& points, std::string& out) {
  const bool is_drawn = points < kOverviewPointsMax;
  if (view.latest)
    for (const overview::Line& line : view.latest->all) points += tile_points(view, line).size();
  JsonBody json;
  json["name"] = view.tile.name;
  json["label"] = view.tile.label;
  json["unit"] = view.tile.unit;
  json["read_ms"] = view.latest ? JsonBody(view.latest->read_ms) : JsonBody();
  json["error"] = view.error.empty() && view.is_overdue ? "the node is still reading newer values" : view.error;
  json["warnings"] = tile_warnings(view);
  if (!is_drawn && view.tile.is_chart)
    json["warnings"].push_back("the page has too many charts, so this one shows only its last window");
  json["alarms"] = JsonBody::array();
  for (const overview::Alarm& alarm : view.alarms) {
    JsonBody& one = json["alarms"].emplace_back();
    one["rule"] = alarm.rule;
    one["since_ms"] = alarm.since_ms;
    one["series"] = alarm.subjects;
    one["muted"] = alarm.is_muted;
  }
  if (view.tile.is_total) json["total"] = true;
  if (view.tile.is_chart) {
    JsonBody& chart = json["chart"];
    chart["range_ms"] = view.tile.range_seconds * 1000;
    chart["window_ms"] = overview::window_ms(view.tile);
    chart["aggregate"] = view.tile.aggregate;
    chart["loading"] = !view.windows;
  }
  const std::string head = dump(json);
  out.append(head, 0, head.rfind('}')) += R"(,"lines":[)";
  if (view.latest)
    for (const overview::Line& line : view.latest->all)
      out += (out.ends_with('[') ? "" : ",") + tile_line_json(view, line, is_drawn);
  out += "]}";
}

}  // namespace

std::string overview_json(const std::vector<overview::TileView>& views, int64_t now_ms) {
  std::string out = R"({"now_ms":)" + std::to_string(now_ms) + R"(,"tiles":[)";
  size_t points = 0;
  for (const overview::TileView& view : views) append_tile_view(view, points, out += out.ends_with('[') ? "" : ",");
  return out + "]}\n";
}

}  // namespace ringlet::http
