// Writers: the sensors of the combined simulation. They write by CQL, line protocol, imports and MQTT, one request at a time, and enter each
// request in the model before they send it.
#pragma once

#include "tests/sim/combined_scene.h"

namespace ringlet::sim::combined {

class Writers {
 public:
  explicit Writers(Scene& scene) : scene_(scene) {}

  Task<void> add_mqtt_rule(std::string filter);  // it creates k.t if that is missing
  Task<void> create_by_line_protocol();          // with the column `value`, and `host` if the plan has tags
  Task<void> write_round();
  Task<void> delete_series();
  // Adds it by a write if the plan's protocols can, and otherwise by ALTER TABLE.
  Task<void> add_column(std::string name, const ColumnType& type);

  uint64_t acknowledged = 0, unacknowledged = 0;  // requests
  int64_t imports_after = 0;  // older points would fall under a deletion, or before the time of a restore

 private:
  enum class Way : uint8_t { cql, line_protocol, mqtt_json, mqtt_lines, import };
  struct Point {
    int64_t time_ms = 0;
    std::map<std::string, Sample> cells;
  };
  struct Series {
    int64_t newest_ms = 0, level = 0;
  };

  Way draw_way();
  std::string draw_series(bool is_long);
  std::set<int64_t> draw_times(const std::string& series, size_t count);
  std::set<int64_t> free_times(const std::string& series, std::set<int64_t> times, Way way) const;
  Point draw_point(const std::string& series, int64_t time_ms, Way way);
  bool can_import(const std::string& series, const std::vector<Point>& points) const;
  Task<bool> write(std::string series, size_t count, Way way, std::string required_column = "");
  void draw_companions(const std::string& series);
  Task<void> delete_some();
  Task<void> delete_where(std::string series, Interval times_ms, std::string column, std::string condition);
  Task<bool> send(size_t machine, std::string series, std::string what, Work work);
  Work by_cql(const std::string& series, const std::vector<Point>& points, int64_t ttl_seconds);
  Work by_ingest(const std::string& series, const std::vector<Point>& points, Way way) const;
  std::string line_of(const std::string& series, const Point& point) const;
  static std::string device_json(const Point& point, bool names_states);
  bool imitates_devices() const { return scene_.plan["payloads"] != "plain"; }
  bool has_nanos() const { return !scene_.plan["created by"].contains("without nanos"); }

  Scene& scene_;
  std::map<std::string, Series> series_;
  std::map<std::string, Point> companions_;  // of other series in the current request
};

}  // namespace ringlet::sim::combined
