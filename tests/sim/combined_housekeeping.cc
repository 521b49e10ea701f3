// A script that writes points beside k.t, in a keyspace of its own, and deletes them with InfluxQL through any node. Deleted points and
// series must stay away through power cuts and compactions, and those that are written again must show.
#include <map>
#include <set>
#include <string>

#include "core/features/influxql/run.h"
#include "core/features/ingest/service/ingest.h"
#include "tests/sim/combined_features.h"
#include "tests/sim/figures.h"

namespace ringlet::sim::combined {
namespace {

constexpr size_t kScriptRooms = 3, kScriptTimes = 8;
constexpr int64_t kScriptStepNs = 500'000;  // two points share a millisecond

class HousekeepingFeature final : public Feature, influxql::ResultSink {
 public:
  explicit HousekeepingFeature(Scene& scene) : scene_(scene) {}

  Task<void> step(int round) override {
    if (round > 0 && !scene_.chance(40)) co_return;
    co_await scene_.join_background();
    std::string lines;
    for (size_t i = 0; i < kScriptTimes; ++i) {
      const Place place = draw_place();
      points_[place] = round;
      lines += "m,room=" + place.first + " v=" + std::to_string(round) + "i " + std::to_string(place.second) + "\n";
    }
    co_await scene_.insist("the script writes", [&lines](Node& node) { return store(node, lines); });
    co_await scene_.sleep(millis(2));  // two nodes may give writes within one millisecond the same timestamp
    co_await ask(last_deletion_ = draw_deletion());
    co_await scene_.sleep(millis(2));
    add_figure("combined: deletions in InfluxQL");
  }

  Task<void> audit(bool /*is_last*/) override {
    std::set<std::string> rows, series;
    for (const auto& [place, value] : points_) {
      rows.insert(std::to_string(place.second) + " " + place.first + " " + std::to_string(value));
      series.insert("m,room=" + place.first);
    }
    co_await ask("SELECT room, v FROM m");
    if (shown_ != rows && !scene_.may_have_lost_unsynced)
      scene_.violate("InfluxQL deletes exactly the points that it names", last_deletion_);
    co_await ask("SHOW SERIES");
    if (shown_ != series && !scene_.may_have_lost_unsynced)
      scene_.violate("a series is listed while it has points", last_deletion_);
  }

 private:
  using Place = std::pair<std::string, int64_t>;  // a room and a time

  Place draw_place() {
    return {std::to_string(scene_.below(kScriptRooms)),
            static_cast<int64_t>(scene_.below(kScriptTimes)) * kScriptStepNs};
  }

  std::string draw_deletion() {
    const Place place = draw_place();
    const std::string room = "room = '" + place.first + "'", time = std::to_string(place.second);
    if (scene_.chance(10)) {
      points_.clear();
      return "DROP MEASUREMENT m";
    }
    if (scene_.chance(30)) {
      std::erase_if(points_, [&](const auto& point) { return point.first.first == place.first; });
      return "DROP SERIES WHERE " + room;
    }
    if (scene_.chance(50)) {
      std::erase_if(points_, [&](const auto& point) { return point.first.second <= place.second; });
      return "DELETE WHERE time <= " + time;
    }
    points_.erase(place);
    return "DELETE FROM m WHERE " + room + " AND time = " + time;
  }

  static Task<Status> store(Node& node, const std::string& text) {
    auto& service = node.service<ingest::Ingest>();
    ingest::LineSource lines("script", 1, service.arrival_ns());
    lines.feed(text, true);
    const ingest::Writer writer{.level = Consistency::quorum};
    CO_TRY_STATUS(co_await service.store(lines, writer));
    co_return lines.rejected() == 0 ? Status{} : fail(Errc::invalid, "a line was rejected");
  }

  Task<void> ask(std::string text) {
    scene_.trace(text);
    const influxql::Statement statement = influxql::parse(text).value().front();
    co_await scene_.insist(text, [&](Node& node) -> Task<Status> {
      const influxql::RunOptions options{.who = {kNodeItself}, .database = "script", .level = Consistency::quorum};
      const RequestContext context{.clock = node.env().clock, .deadline = node.env().clock.now() + seconds(60)};
      std::string notices;
      shown_.clear();
      if (statement.deletes()) co_return co_await influxql::run_deletion(node, statement, options, notices, context);
      co_return co_await influxql::run(node, statement, options, *this, context);
    });
  }

  Task<Status> write(const influxql::SeriesHead& head, bool /*begins_series*/,
                     std::span<const influxql::Value> rows) override {
    for (; !rows.empty(); rows = rows.subspan(head.columns.size())) {
      std::string row;
      for (const influxql::Value value : rows.first(head.columns.size()))
        row.append(row.empty() ? "" : " ")
            .append(value.type == influxql::ValueType::text ? std::string(value.text())
                                                            : std::to_string(value.integer()));
      shown_.insert(row);
    }
    co_return Status{};
  }

  Scene& scene_;
  std::map<Place, int> points_;
  std::set<std::string> shown_;
  std::string last_deletion_;
};

}  // namespace

FeatureRef housekeeping_feature(Scene& scene, Writers&) {
  return scene.plan.has("housekeeping") ? std::make_unique<HousekeepingFeature>(scene) : nullptr;
}

}  // namespace ringlet::sim::combined
