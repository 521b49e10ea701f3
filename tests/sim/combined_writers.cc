// A series is "s3", or "host=s3" if the plan has tags. Points are never in the future, and their nanoseconds are 0.
#include "tests/sim/combined_writers.h"

#include <algorithm>

#include "core/data/time_text.h"
#include "core/features/ingest/service/mqtt_ingest.h"
#include "tests/sim/figures.h"

namespace ringlet::sim::combined {
namespace {

using std::to_string;

constexpr size_t kLongSeries = 3, kShortSeries = 40, kLongRowsMax = 400, kLargeRowsMax = 24, kCqlRowsMax = 150;
constexpr size_t kPaddingBytesMax = 5000;
constexpr int64_t kLevelMax = 30000, kLateMillisMax = 1'500'000, kFirstMillis = 60'000;
constexpr const char* kZone = "Asia/Kolkata";
constexpr int64_t kZoneMillis = 19'800'000;
constexpr size_t kArrayPoints = 20;

ingest::Writer writer_for(ingest::Protocol protocol) { return {.protocol = protocol, .level = Consistency::quorum}; }

std::string host_of(const std::string& series) { return series.substr(series.find('=') + 1); }

// Errc::invalid stands for a permanent rejection.
Task<Status> store_lines(Node& node, std::string text, bool is_history) {
  auto& service = node.service<ingest::Ingest>();
  ingest::LineSource lines("k", 1, service.arrival_ns());
  lines.feed(text, true);
  ingest::Writer writer = writer_for(ingest::Protocol::http);
  if (is_history) writer.history.emplace();
  const Status stored = co_await service.store(lines, writer);
  if (!stored) co_return fail(Errc::unavailable, stored.error().detail);
  co_return lines.first_rejection() ? fail(Errc::invalid, lines.first_rejection()->error.detail) : Status{};
}

Task<Status> publish(Node& node, std::vector<ingest::Message> messages) {
  for (ingest::Message& message : messages) {
    message.payload_bytes = message.payload.size();
    message.arrival_ns = node.service<ingest::Ingest>().arrival_ns();
  }
  const ingest::Publisher publisher{writer_for(ingest::Protocol::mqtt), "sensor"};
  size_t done = 0;
  const Status stored = co_await node.service<ingest::MqttIngest>().store(messages, publisher, done);
  if (!stored) co_return fail(Errc::unavailable, stored.error().detail);
  for (const ingest::Message& message : messages)
    if (message.rejection) co_return fail(Errc::invalid, message.rejection->detail);
  co_return Status{};
}

// As if another sensor had just had its turn.
Task<Status> after_shared_sync(Node& node, Work work) {
  for (int turn = 0; turn < 2; ++turn)
    co_await node.service<ingest::Ingest>().shared_syncs().take_turn(ingest::Protocol::mqtt, true);
  co_return co_await work(node);
}

Task<Status> run_statement(Node& node, Select statement) {
  Records none;
  co_return co_await select_on(node, std::move(statement), none);
}

}  // namespace

Task<void> Writers::add_mqtt_rule(std::string filter) {
  const auto add = [this, &filter](Node& node) -> Task<Status> {
    const ingest::MqttRule rule{.filter = filter,
                                .keyspace = "k",
                                .table = "t",
                                .level = Consistency::quorum,
                                .flatten = imitates_devices(),
                                .time_zone = imitates_devices() ? kZone : ""};
    auto& service = node.service<ingest::MqttIngest>();
    CO_TRY_STATUS(co_await service.add_rule(rule, ingest::UnknownNames::add, writer_for(ingest::Protocol::mqtt)));
    co_return Status{};
  };
  co_await scene_.insist("mqtt add", add);
}

Task<void> Writers::create_by_line_protocol() {
  std::ignore = co_await write(draw_series(true), 1, Way::line_protocol, "value");
}

Task<void> Writers::add_column(std::string name, const ColumnType& type) {
  co_await scene_.join_background();
  scene_.model.columns[name] = {.type = &type, .added_at = scene_.now()};
  if (const Way way = draw_way(); way != Way::cql && type.is_natural) {
    scene_.trace("a write adds the column " + name);
    if (co_await write(draw_series(true), 3, way, name)) co_return;
  }
  co_await scene_.execute("ALTER TABLE k.t ADD IF NOT EXISTS " + name + " " + type.name);
}

// --- what is written ----------------------------------------------------------------------------------------------------

Writers::Way Writers::draw_way() {
  const std::string& writers = scene_.plan["writers"];
  if (writers == "all") return static_cast<Way>(scene_.below(4));
  if (writers == "mqtt") return scene_.chance(50) ? Way::mqtt_json : Way::mqtt_lines;
  return writers == "cql" ? Way::cql : Way::line_protocol;
}

std::string Writers::draw_series(bool is_long) {
  const size_t number = is_long ? scene_.below(kLongSeries) : kLongSeries + scene_.below(kShortSeries);
  return (scene_.has_tags() ? "host=s" : "s") + to_string(number);
}

std::set<int64_t> Writers::draw_times(const std::string& series, size_t count) {
  const int64_t now_ms = scene_.now() / 1000;
  int64_t& newest = series_.try_emplace(series, now_ms - kFirstMillis, 200).first->second.newest_ms;
  std::set<int64_t> times;
  if (scene_.plan.has("edits") && scene_.chance(20)) {
    const auto& rows = scene_.model.rows();
    const int64_t from = now_ms - static_cast<int64_t>(scene_.dice.below(scene_.chance(50) ? 30'000 : kLateMillisMax));
    for (auto at = rows.lower_bound({series, from}); at != rows.end() && at->first.series == series; ++at)
      if (times.size() < count / 4 + 1) times.insert(at->first.time_ms);
  } else if (scene_.plan["times"] == "some late" && scene_.chance(25)) {
    for (size_t i = 0; i < count / 8 + 1; ++i)
      times.insert(now_ms - static_cast<int64_t>(scene_.dice.below(kLateMillisMax)));
  }
  if (!times.empty()) return times;
  const int64_t step = std::clamp<int64_t>((now_ms - newest) / static_cast<int64_t>(count), 1, 1000);
  const bool jitters = scene_.plan["values"] == "random";
  for (int64_t time = now_ms; times.empty() || (time > newest && times.size() < count); time -= step)
    times.insert(time -
                 (jitters && time < now_ms ? static_cast<int64_t>(scene_.dice.below(static_cast<uint64_t>(step))) : 0));
  newest = now_ms;
  return times;
}

// Unless the key holds the whole series, a point may get a row of its own beside one with the same time (core/features/ingest/shared_time.h).
// So such points move to a free millisecond, and only the other ways of writing overwrite rows.
std::set<int64_t> Writers::free_times(const std::string& series, std::set<int64_t> times, Way way) const {
  if (way == Way::cql || !has_nanos() || (way == Way::line_protocol && scene_.has_tags())) return times;
  std::set<int64_t> moved;
  for (int64_t time : times) {
    while (moved.contains(time) || scene_.model.rows().contains({series, time})) --time;
    moved.insert(time);
  }
  return moved;
}

Writers::Point Writers::draw_point(const std::string& series, int64_t time_ms, Way way) {
  const std::string &values = scene_.plan["values"], &rows = scene_.plan["rows"];
  Point point{time_ms, {}};
  int64_t& level = series_[series].level;
  for (const auto& [name, column] : scene_.model.columns) {
    if (column.is_static) continue;
    if (values == "random")
      level = static_cast<int64_t>(scene_.dice.below(2 * kLevelMax)) - kLevelMax;
    else if (values == "walk" || scene_.chance(1))
      level = std::clamp(level + static_cast<int64_t>(scene_.dice.below(9)) - 4, -kLevelMax, kLevelMax);
    Sample sample = column.type->sample(level, rows == "large" && name == "note" ? scene_.below(kPaddingBytesMax) : 0);
    const bool can_write = way == Way::cql || !sample.line.empty();
    if (can_write && (rows != "sparse" || scene_.chance(40))) point.cells[name] = std::move(sample);
  }
  if (point.cells.empty()) point.cells["value"] = column_type("double").sample(level, 0);
  return point;
}

// The model orders writes as they were sent. An import keeps that order if its points are later than every write to their series.
bool Writers::can_import(const std::string& series, const std::vector<Point>& points) const {
  const int64_t oldest = points.front().time_ms * 1000;
  const auto& rows = scene_.model.rows();
  for (auto row = rows.lower_bound({series, kStaticRow}); row != rows.end() && row->first.series == series; ++row)
    for (const auto& [name, history] : row->second)
      if (!history.empty() && scene_.model.write_of(history.back()).time.to >= oldest) return false;
  const int64_t max_age = scene_.limits.max_age_seconds * kSecond;  // the command sends nothing below a horizon
  return oldest > std::max({imports_after, scene_.highest_horizon, max_age == 0 ? 0 : scene_.now() - max_age});
}

Task<void> Writers::write_round() {
  const std::string& shape = scene_.plan["series length"];
  const size_t requests = (shape == "long" ? 1 : 3) + scene_.below(3);
  for (size_t i = 0; i < requests && !scene_.has_failed(); ++i) {
    const bool is_long = shape == "long" || (shape != "short" && scene_.chance(35));
    const Way way = draw_way();
    const size_t most = scene_.plan["rows"] == "large" ? kLargeRowsMax : way == Way::cql ? kCqlRowsMax : kLongRowsMax;
    std::ignore = co_await write(draw_series(is_long), 1 + scene_.below(is_long && scene_.chance(70) ? most : 4), way);
    if (scene_.plan["edits"].contains("deletes") && scene_.chance(15)) co_await delete_some();
  }
}

// A gateway sends one reading of each of several series, so its reading block is split between shards.
void Writers::draw_companions(const std::string& series) {
  for (size_t count = scene_.below(6); count > 0; --count) {
    const std::string other = draw_series(scene_.plan["series length"] == "long");
    if (other == series) continue;
    const int64_t time = *free_times(other, draw_times(other, 1), Way::line_protocol).begin();
    Point& point = companions_[other] = draw_point(other, time, Way::line_protocol);
    if (scene_.model.columns.contains("host")) point.cells["host"] = {.bytes = host_of(other)};
    scene_.follow_horizon(other);
  }
}

Task<bool> Writers::write(std::string series, size_t count, Way way, std::string required_column) {
  const size_t machine = co_await scene_.pick();
  std::vector<Point> points;
  for (const int64_t time : free_times(series, draw_times(series, count), way))
    points.push_back(draw_point(series, time, way));
  std::map<std::string, Sample>& first = points.front().cells;
  const auto& columns = scene_.model.columns;
  if (!required_column.empty()) first[required_column] = columns.at(required_column).type->sample(1, 0);
  if (way == Way::cql && columns.contains("level") && scene_.chance(30))
    first["level"] = column_type("double").sample(series_[series].level, 0);
  const std::string host = host_of(series);
  if (columns.contains("host") && (way != Way::cql || scene_.chance(50)))
    first["host"] = {.bytes = host, .cql = "'" + host + "'"};

  if (way == Way::line_protocol && points.size() % 2 == 0 && can_import(series, points)) way = Way::import;
  if (way == Way::line_protocol && scene_.plan["requests"] == "several series") draw_companions(series);
  const int64_t own_ttl = way == Way::cql && scene_.chance(30) ? scene_.plan.number("write ttl") : 0;
  Work work = way == Way::cql ? by_cql(series, points, own_ttl) : by_ingest(series, points, way);
  if (scene_.plan.has("--shared-syncs") && way != Way::cql && way != Way::import && scene_.chance(30))
    work = [write = std::move(work)](Node& node) { return after_shared_sync(node, write); };
  scene_.follow_horizon(series);
  scene_.model.begin_write(way == Way::import ? points.front().time_ms * 1000 : scene_.now(),
                           own_ttl != 0        ? own_ttl
                           : scene_.table("t") ? scene_.plan.number("default_time_to_live")
                                               : 0,
                           way == Way::import);
  for (const Point& point : points)
    for (const auto& [name, sample] : point.cells) scene_.model.put({series, point.time_ms}, name, sample);
  for (const auto& [other, point] : companions_)
    for (const auto& [name, sample] : point.cells) scene_.model.put({other, point.time_ms}, name, sample);
  constexpr const char* kWays[] = {"CQL", "line protocol", "MQTT JSON", "MQTT lines", "import"};
  const std::string by = kWays[static_cast<size_t>(way)];
  const bool is_stored =
      co_await send(machine, series,
                    by + ", " + to_string(points.size()) + " rows from " + shown_time(points.front().time_ms * 1000) +
                        " to " + shown_time(points.back().time_ms * 1000),
                    std::move(work));
  if (is_stored) add_figure("combined: rows acknowledged by " + by, points.size());
  co_return is_stored;
}

Task<void> Writers::delete_some() {
  const auto& rows = scene_.model.rows();
  const RowKey key = std::next(rows.begin(), static_cast<std::ptrdiff_t>(scene_.below(rows.size())))->first;
  if (key.time_ms == kStaticRow || scene_.chance(10))
    co_return co_await delete_where(key.series, {INT64_MIN, INT64_MAX}, "", "");
  if (scene_.chance(40)) {
    const int64_t to = key.time_ms + static_cast<int64_t>(scene_.dice.below(60'000));
    co_return co_await delete_where(key.series, {key.time_ms, to}, "",
                                    " AND time >= " + to_string(key.time_ms) + " AND time <= " + to_string(to));
  }
  const std::string row = " AND time = " + to_string(key.time_ms) + (has_nanos() ? " AND nanos = 0" : "");
  co_await delete_where(key.series, {key.time_ms, key.time_ms}, scene_.chance(50) ? "value" : "", row);
}

Task<void> Writers::delete_series() {
  co_await delete_where(draw_series(scene_.plan["series length"] != "short"), {INT64_MIN, INT64_MAX}, "", "");
}

Task<void> Writers::delete_where(std::string series, Interval times_ms, std::string column, std::string condition) {
  const size_t machine = co_await scene_.pick();
  const Select statement{"DELETE " + column + " FROM k.t" + scene_.where(series) + condition};
  scene_.model.begin_write(scene_.now(), 0);
  scene_.model.erase(series, times_ms, column);
  std::ignore =
      co_await send(machine, series, statement.text, [&](Node& node) { return run_statement(node, statement); });
  imports_after = scene_.now();
}

// --- how it is sent -----------------------------------------------------------------------------------------------------

Task<bool> Writers::send(size_t machine, std::string series, std::string what, Work work) {
  scene_.trace(series + " through node " + to_string(machine) + ": " + what);
  const Status written = co_await scene_.cluster.ask(machine, std::move(work));
  scene_.follow_horizon(series);  // while the write does not yet hold its rows
  for (const auto& [other, point] : std::exchange(companions_, {})) scene_.follow_horizon(other);
  scene_.model.end_write(scene_.now(), scene_.running_time(), written.has_value());
  ++(written ? acknowledged : unacknowledged);
  if (!written) scene_.trace("it failed: " + written.error().detail);
  if (!written && (written.error().code == Errc::invalid || written.error().code == Errc::syntax))
    scene_.violate("a valid write is not rejected", what + ": " + written.error().detail);
  co_await scene_.sleep(millis(scene_.plan.number("pause ms")));
  co_return written.has_value();
}

// One statement or a batch, of INSERTs or UPDATEs, with literals or bound values.
Work Writers::by_cql(const std::string& series, const std::vector<Point>& points, int64_t ttl_seconds) {
  const bool updates = scene_.chance(25), binds = scene_.chance(50);
  const std::string ttl = ttl_seconds == 0 ? "" : " USING TTL " + to_string(ttl_seconds);
  Select statement;
  for (const Point& point : points) {
    std::string names, values, assignments;
    for (const auto& [name, sample] : point.cells) {
      const std::string value = binds ? "?" : sample.cql;
      if (binds) statement.values.push_back(sample.bytes);
      names += ", " + name;
      values += ", " + value;
      assignments.append(assignments.empty() ? "" : ", ").append(name).append(" = ").append(value);
    }
    std::string& text = statement.text;
    const std::string time = to_string(point.time_ms);
    if (updates) {
      text.append("UPDATE k.t").append(ttl).append(" SET ").append(assignments).append(scene_.where(series));
      text.append(" AND time = ").append(time).append(has_nanos() ? " AND nanos = 0;" : ";");
    } else {
      text.append("INSERT INTO k.t (" + scene_.key() + ", time")
          .append(has_nanos() ? ", nanos" : "")
          .append(names)
          .append(") VALUES ('");
      text.append(series).append("', ").append(time).append(has_nanos() ? ", 0" : "").append(values).append(")");
      text.append(ttl).append(";");
    }
  }
  if (points.size() > 1)
    statement.text = (scene_.chance(50) ? "BEGIN BATCH " : "BEGIN UNLOGGED BATCH ") + statement.text + " APPLY BATCH";
  return [statement](Node& node) { return run_statement(node, statement); };
}

// With a local time, a member that fits no column, and the column c_7 as the member 7 of an object c.
std::string Writers::device_json(const Point& point, bool names_states) {
  std::string time = timestamp_text(point.time_ms + kZoneMillis, 'T');
  time.pop_back();
  std::string json = R"({"": 1, "time": ")" + time + '"';
  for (const auto& [name, sample] : point.cells) {
    if (name == "host") continue;
    std::string value = sample.json;
    if (names_states && value == "true") value = R"("ON")";
    if (names_states && value == "false") value = R"("closed")";
    if (name.starts_with("c_"))
      json.append(R"(, "c": {")").append(name.substr(2)).append("\": ").append(value).append("}");
    else
      json.append(", \"").append(name).append("\": ").append(value);
  }
  return json + "}";
}

std::string Writers::line_of(const std::string& series, const Point& point) const {
  std::string fields;
  for (const auto& [name, sample] : point.cells)
    if (name != "host") fields.append(fields.empty() ? "" : ",").append(name).append("=").append(sample.line);
  return (scene_.has_tags() ? "t," : "t,device=") + series + " " + fields + " " + to_string(point.time_ms) + "000000\n";
}

Work Writers::by_ingest(const std::string& series, const std::vector<Point>& points, Way way) const {
  std::string lines;
  std::vector<ingest::Message> messages;
  for (const Point& point : points) {
    std::string json = "{\"time\": " + to_string(point.time_ms);
    for (const auto& [name, sample] : point.cells) {
      if (name == "host") continue;
      json.append(", \"").append(name).append("\": ").append(sample.json);
    }
    if (!point.cells.contains("value")) json += ", \"value\": null";
    const std::string line = line_of(series, point);
    lines += line;
    messages.push_back({.topic = "d/" + host_of(series), .payload = way == Way::mqtt_json ? json + "}" : line});
  }
  for (const auto& [other, point] : companions_) lines += line_of(other, point);
  if (way == Way::mqtt_json && imitates_devices()) {
    messages.clear();
    for (size_t i = 0; i < points.size(); ++i) {
      if (i % kArrayPoints == 0) messages.push_back({.topic = "d/" + host_of(series), .may_repeat = true});
      // The first point may add a column, which a state would give another type.
      messages.back().payload.append(i % kArrayPoints == 0 ? "[" : ",").append(device_json(points[i], i > 0));
    }
    for (ingest::Message& message : messages) message.payload += "]";
  }
  if (way == Way::line_protocol || way == Way::import)
    return [lines, way](Node& node) { return store_lines(node, lines, way == Way::import); };
  return [messages](Node& node) { return publish(node, messages); };
}

}  // namespace ringlet::sim::combined
