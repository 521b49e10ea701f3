// A meter beside k.t, in a keyspace of its own. Its measurement has a name that CQL cannot hold, and its field begins as an integer.
// Whole numbers, fractions and booleans then overwrite each other, and each request has a bad line. The keyspace may have retention, which must
// remove an ancient row of the meter's table, and neither its readings nor such a row of another table.
// Submeters in a second table are looked up by a tag.
#include "core/data/original_names.h"
#include "core/features/ingest/service/ingest.h"
#include "tests/sim/combined_features.h"

namespace ringlet::sim::combined {
namespace {

constexpr const char* kMeterTable = "__C_34c774a5";

class MeterFeature final : public Feature {
 public:
  explicit MeterFeature(Scene& scene) : scene_(scene) {}

  Task<void> step(int round) override {
    if (round > 0 && !scene_.chance(40)) co_return;
    co_await scene_.join_background();
    const bool is_whole = round == 0 || scene_.chance(50);
    const size_t second = scene_.below(4);
    last_line_ = "°C v=" + std::to_string(round) + (is_whole ? "i " : ".5 ") + std::to_string(second);
    readings_[static_cast<int64_t>(second) * 1000] = round + (is_whole ? 0 : 0.5);
    if (round % 5 == 1) {
      last_line_ = "°C v=true " + std::to_string(second);
      readings_[static_cast<int64_t>(second) * 1000] = 1;
    }
    co_await scene_.insist("the meter writes", [this](Node& node) { return write(node); });
    co_await scene_.sleep(millis(2));  // two nodes may give writes within one millisecond the same timestamp
    if (round == 0)
      co_await scene_.execute(std::string("ALTER TABLE meter.\"") + kMeterTable +
                              "\" WITH series = {'meter.v': 'net', 'max_rate': '1000/s'}");
    if (is_limited()) co_await change_limits(round);
    if (round % 3 == 0) co_await add_submeters();
  }

  Task<void> audit(bool) override {
    if (is_limited() && (co_await scene_.select({"SELECT * FROM meter.notes"})).empty() &&
        !scene_.may_have_lost_unsynced)
      scene_.violate("a keyspace's retention leaves other tables alone", "meter.notes is empty");
    if (is_limited())
      co_await scene_.insist("the ancient row goes", [](Node& node) { return check_ancient_row(node); });
    co_await check_submeters();
    std::map<int64_t, double> found;
    const Records records = co_await scene_.select({std::string("SELECT * FROM meter.\"") + kMeterTable + '"'});
    for (const auto& row : records)
      found[load_big<int64_t>(row.at("time").data())] =
          row.contains("v::float") ? std::bit_cast<double>(load_big<uint64_t>(row.at("v::float").data()))
          : row.contains("v")      ? static_cast<double>(load_big<int64_t>(row.at("v").data()))
                                   : row.at("v::boolean").front();
    if (found != readings_ && !scene_.may_have_lost_unsynced)
      scene_.violate("a field and its sibling give the last value", "after " + last_line_);
    if (!found.empty() && !scene_.may_have_lost_unsynced) co_await check_held_value(found.rbegin()->second);
    if (!found.empty() && !scene_.may_have_lost_unsynced)
      co_await check_increase(found.rbegin()->second - found.begin()->second);
    co_await scene_.insist("the meter's table learns its name", [this](Node& node) { return check_table(node); });
    co_await scene_.sleep(millis(2));
  }

 private:
  bool is_limited() const { return scene_.plan["meter"] != "yes"; }

  // Enough series for an index on disk. Ten of them are on each floor.
  Task<void> add_submeters() {
    std::string text;
    for (const int end = submeters_ + 150; submeters_ < end; ++submeters_)
      text += "sub,floor=" + std::to_string(submeters_ / 10) + ",id=" + std::to_string(submeters_) + " v=1 1\n";
    co_await scene_.insist("the submeters write", [&text](Node& node) -> Task<Status> {
      auto& service = node.service<ingest::Ingest>();
      ingest::LineSource lines("meter", 1'000'000'000, service.arrival_ns());
      lines.feed(text, true);
      const ingest::Writer writer{.level = Consistency::quorum};
      CO_TRY_STATUS(co_await service.store(lines, writer));
      const TableRef table = node.catalog().schema()->table("meter", "sub");
      const auto flush = [&table](Shard& shard) { return shard.engine.flush(table->id); };
      co_return table ? co_await node.shards().run_on(ShardId{0}, flush) : fail(Errc::unavailable, "no table yet");
    });
  }

  Task<void> check_submeters() {
    for (const int floor : {0, (submeters_ / 10) - 1}) {
      const std::string text = "SELECT id FROM meter.sub WHERE floor = '" + std::to_string(floor) + "' ALLOW FILTERING";
      const Records rows = co_await scene_.select({text});
      if (rows.size() != 10 && !scene_.may_have_lost_unsynced)
        scene_.violate("a tag leads to all of its series", std::to_string(rows.size()) + " rows for " + text);
    }
  }

  Task<void> check_held_value(double last) {
    const Records rows =
        co_await scene_.select({std::string("SELECT time_weighted_avg(v) AS held FROM meter.\"") + kMeterTable +
                                "\" WHERE time >= 5000 AND time < 6000 ALLOW FILTERING"});
    if (rows.empty() || !rows[0].contains("held") ||
        std::bit_cast<double>(load_big<uint64_t>(rows[0].at("held").data())) != last)
      scene_.violate("a field's last value holds into a later range", "after " + last_line_);
  }

  Task<void> check_increase(double net) {
    const Records rows = co_await scene_.select({std::string("SELECT increase(v) AS net FROM meter.\"") + kMeterTable +
                                                 "\" WHERE time < 5000 ALLOW FILTERING"});
    if (rows.empty() || !rows[0].contains("net") ||
        std::bit_cast<double>(load_big<uint64_t>(rows[0].at("net").data())) != net)
      scene_.violate("a net meter counts from its first reading to its last", "after " + last_line_);
  }

  Task<void> change_limits(int round) {
    if (round == 0) {
      co_await scene_.execute("CREATE TABLE IF NOT EXISTS meter.notes (k int PRIMARY KEY)");
      co_await scene_.execute("INSERT INTO meter.notes (k) VALUES (1) USING TIMESTAMP 1000000000000000");
      co_await scene_.execute(
          std::string("INSERT INTO meter.\"") + kMeterTable +
          "\" (series, time, nanos, v) VALUES ('old', 9000, 0, 1) USING TIMESTAMP 1000000000000000");
    }
    co_await scene_.execute("ALTER KEYSPACE meter WITH retention = {'max_age': '" + std::to_string(3650 - round) +
                            (scene_.chance(50) ? "d', 'max_bytes': '1M'}" : "d'}"));
  }

  static Task<Status> check_ancient_row(Node& node) {
    Records rows;
    CO_TRY_STATUS(co_await select_on(
        node, {std::string("SELECT * FROM meter.\"") + kMeterTable + "\" WHERE series = 'old'"}, rows));
    co_return rows.empty() ? Status{} : fail(Errc::unavailable, "it is still there");
  }

  Task<Status> write(Node& node) const {
    auto& service = node.service<ingest::Ingest>();
    ingest::LineSource lines("meter", 1'000'000'000, service.arrival_ns());
    const std::string text = last_line_ + "\n°C stray=1,v=\"x\" 0";
    lines.feed(text, true);
    const ingest::Writer writer{.level = Consistency::quorum};
    CO_TRY_STATUS(co_await service.store(lines, writer));
    co_return lines.stored() == 1 ? Status{} : fail(Errc::invalid, "not exactly one line was stored");
  }

  Task<Status> check_table(Node& node) {
    CO_TRY_STATUS(co_await write(node));
    const TableRef table = node.catalog().schema()->table("meter", kMeterTable);
    if (table->find("stray") != nullptr) scene_.violate("a rejected line adds no column", "stray");
    co_return original_names(*table).measurement == "°C" ? Status{} : fail(Errc::unavailable, "it has no name yet");
  }

  Scene& scene_;
  std::string last_line_;
  int submeters_ = 0;
  std::map<int64_t, double> readings_;  // by their milliseconds
};

}  // namespace

FeatureRef meter_feature(Scene& scene, Writers&) {
  return scene.plan.has("meter") ? std::make_unique<MeterFeature>(scene) : nullptr;
}

}  // namespace ringlet::sim::combined
