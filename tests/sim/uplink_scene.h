// Scene: a gateway with the tables k.t and k.u, its uplink "cloud", and the target behind a link that may fail.
#pragma once

#include <doctest/doctest.h>

#include "core/features/uplink/uplinks.h"
#include "tests/sim/live_cells.h"
#include "tests/sim/uplink_target.h"

namespace ringlet::sim::uplink {

inline constexpr const char* kTable =
    "CREATE TABLE k.t (p int, c int, d int, s text static, a text, b text, m map<text, text>, g set<int>, "
    "PRIMARY KEY (p, c, d)) WITH CLUSTERING ORDER BY (c DESC, d ASC)";

using live_cells::Content;
using live_cells::content_of;
using live_cells::difference;

inline std::string random_statement(Dice& dice, int64_t now_us) {
  const auto number = [&](uint64_t below) { return std::to_string(roll(dice, below)); };
  const std::string text =
      "'" +
      Bytes(1 + (roll(dice, 10) == 0 ? roll(dice, 20000) : roll(dice, 20)), static_cast<char>('a' + roll(dice, 26))) +
      "'";
  const std::string p = "p = " + number(4), row = p + " AND c = " + number(4) + " AND d = " + number(3);
  // Writes of one time: not with a time to live, of which only whole seconds are left there.
  const std::string at = "TIMESTAMP " + std::to_string(now_us - static_cast<int64_t>(roll(dice, 4)));
  const std::string how = roll(dice, 4) == 0 ? " USING " + at : roll(dice, 4) == 0 ? " USING TTL " + number(600) : "";
  const std::string deleted = roll(dice, 3) == 0 ? " USING " + at : "";
  switch (roll(dice, 14)) {
    case 0:
      return "DELETE FROM k.t" + deleted + " WHERE " + p;
    case 1:
      return "DELETE FROM k.t" + deleted + " WHERE " + p + " AND c > " + number(4);
    case 2:
      return "DELETE FROM k.t" + deleted + " WHERE " + p + " AND c = " + number(4) + " AND d <= " + number(3);
    case 3:
      return "DELETE FROM k.t" + deleted + " WHERE " + row;
    case 4:
      return "DELETE a, m['" + number(3) + "'], g FROM k.t" + deleted + " WHERE " + row;
    case 5:
      return "UPDATE k.t" + how + " SET s = " + text + " WHERE " + p;
    case 6:
      return "UPDATE k.t" + how + " SET m = {'1': " + text + "}, g = g + {" + number(5) + "} WHERE " + row;
    case 7:
      return "UPDATE k.t" + how + " SET m['" + number(3) + "'] = " + text + ", g = g - {" + number(5) + "} WHERE " +
             row;
    case 8:
      return "UPDATE k.t" + how + " SET a = null, b = " + text + " WHERE " + row;
    default:
      return "INSERT INTO k.t (p, c, d, a, b) VALUES (" + number(4) + ", " + number(4) + ", " + number(3) + ", " +
             text + ", " + (roll(dice, 5) == 0 ? "null" : text) + ")" + how;
  }
}

struct Scene {
  explicit Scene(uint64_t seed)
      : scheduler(seed),
        rng(seed),
        network(scheduler, rng),
        gateway(seed * 64'000, scheduler, network, "gateway"),
        cloud(seed * 64'000 + 1000, scheduler, network),
        dice(seed) {}

  Task<void> begin(UplinkSettings settings = {}, int rows_before = 0) {
    co_await gateway.start();
    co_await target.start();
    const std::vector<std::string> tables = {kTable, "CREATE TABLE k.u (p int PRIMARY KEY, a text)"};
    co_await gateway.cql.make(tables);
    co_await target.cql.make(tables);
    for (int i = 0; i < rows_before; ++i) co_await gateway.run(random_statement(dice, gateway.world.clock.wall().raw));
    settings.name = "cloud";
    settings.to = {{"target", 9042}};
    if (settings.tables.empty()) settings.tables = {{"k", "t", {"k", "t", {}}}, {"k", "u", {"k", "u", {}}}};
    const auto added = co_await uplinks().add(settings);
    require_ok(added ? Status{} : fail(added.error()));
    co_await dial();
  }
  Uplinks& uplinks() { return gateway.node.node().service<Uplinks>(); }
  Task<void> dial() { return uplinks().begin(cloud.dialer()); }
  Task<Uplinks::Line> uplink() {
    const auto lines = co_await gateway.node.node().service<Uplinks>().report();
    require_ok(lines ? Status{} : fail(lines.error()));
    co_return lines->at(0);
  }
  Task<bool> gets_through(Duration within = seconds(1200)) {
    const Instant end = scheduler.now() + within;
    while (scheduler.now() < end) {
      const Uplinks::Line line = co_await uplink();
      if (std::string_view(line.state()) == "up to date") co_return true;
      co_await Executor::current()->sleep_until(scheduler.now() + seconds(1));
    }
    co_return false;
  }
  Task<void> end() {
    co_await gateway.stop();
    co_await target.stop();
    co_await network.settle();
  }

  SimScheduler scheduler;
  SeededRngSource rng;
  SimNetwork network;
  Site gateway;
  SimTarget cloud;
  Site& target = cloud.site;
  Weather& weather = cloud.weather;
  Dice dice;
};

using Plot = Task<void> (*)(Scene& scene);
inline void play(uint64_t seed, Plot plot) {
  const ReplayNote note(seed);
  INFO(note.text());
  Scene scene(seed);
  scene.gateway.world.run(plot(scene));
}

inline std::string numbered(int i, const std::string& text) {
  return "INSERT INTO k.t (p, c, d, a) VALUES (" + std::to_string(i) + ", 0, 0, '" + text + "')";
}

inline Task<void> flush(Site& site) {
  require_ok(co_await site.node.flush(*site.node.node().catalog().schema()->table("k", "t")));
}

inline Task<void> write_rows(Scene& scene, int first, int end, std::string text = "good") {
  for (int i = first; i < end; ++i) co_await scene.gateway.cql.must(numbered(i, text));
}

inline Task<void> compact(Site& site) {
  require_ok(co_await site.node.compact(*site.node.node().catalog().schema()->table("k", "t")));
}

}  // namespace ringlet::sim::uplink
