// Groups of more series than the query memory holds: the answers equal a model, and the work is counted from traces.
#include <doctest/doctest.h>

#include <map>

#include "core/env/record_sorter.h"
#include "core/features/influxql/run.h"
#include "core/features/ingest/service/ingest.h"
#include "tests/sim/cql_client.h"

namespace ringlet::sim {
namespace {

using GroupSums = std::vector<int64_t>;

class ManyGroups final : influxql::ResultSink, TraceSink {
 public:
  static constexpr int kCount = 6000;
  explicit ManyGroups(SimWorld& world) : driver(world), world_(world) { driver.enable_services(); }

  Task<void> start() {
    require_ok(co_await driver.start(world_.shards.size()));
    auto& points = driver.node().service<ingest::Ingest>();
    const ingest::Writer writer{.identity = {kNodeItself}};
    require_ok(co_await points.create_keyspace("k", writer));
    std::string lines;
    for (int i = 0; i < kCount; ++i) {
      const std::string id = std::to_string(i % 5000), site = std::to_string(i % 3);
      lines.append("m,id=").append(id).append(",site=").append(site).append(" v=" + std::to_string(i) + "i 1\n");
      model_["id"][id] += i;
      model_["site"][site] += i;
    }
    ingest::LineSource source("k", 1, points.arrival_ns());
    source.feed(lines, true);
    require_ok(co_await points.store(source, writer));
    const TableRef table = driver.node().catalog().schema()->table("k", "m");
    require_ok(co_await driver.flush(*table));
  }

  // Gives each series readings on two more days, and returns the sum of each id and day.
  Task<GroupSums> add_days() {
    constexpr int64_t kDayNanos = 86'400'000'000'000;
    std::map<std::pair<std::string, int>, int64_t> sums;
    std::string lines;
    for (int i = 0; i < kCount; ++i) {
      const std::string id = std::to_string(i % 5000), series = "m,id=" + id + ",site=" + std::to_string(i % 3);
      sums[{id, 0}] += i;
      for (const int day : {1, 2}) {
        lines.append(series).append(" v=" + std::to_string(i * day % 97) + "i " + std::to_string(day * kDayNanos) +
                                    "\n");
        sums[{id, day}] += i * day % 97;
      }
    }
    auto& points = driver.node().service<ingest::Ingest>();
    ingest::LineSource source("k", 1, points.arrival_ns());
    source.feed(lines, true);
    const ingest::Writer writer{.identity = {kNodeItself}};
    require_ok(co_await points.store(source, writer));
    GroupSums ordered;
    for (const auto& [group, sum] : sums) ordered.push_back(sum);
    co_return ordered;
  }

  GroupSums sums_by(const char* tag) const {
    GroupSums sums;
    for (const auto& [name, sum] : model_.at(tag)) sums.push_back(sum);
    return sums;
  }

  Task<void> influxql(const char* text, GroupSums wanted, size_t memory_bytes = kMemoryBytes) {
    MemoryBudget memory(memory_bytes);
    const auto statements = influxql::parse(text);
    const influxql::RunOptions options{{kNodeItself}, "k"};
    const RequestContext context{.clock = world_.clock, .trace = this, .memory = &memory};
    found_.clear();
    folds = 0;
    require_ok(co_await influxql::run(driver.node(), statements.value().front(), options, *this, context));
    CHECK_MESSAGE(found_ == wanted, std::string(text));
  }

  // Continues at `page`, for at most so many pages.
  Task<GroupSums> cql(const char* text, int pages = 100) {
    GroupSums sums;
    folds = 0;
    do {
      MemoryBudget memory(kMemoryBytes);
      const RequestContext context{.clock = world_.clock, .trace = this, .memory = &memory};
      const QueryOptions options{.page_size = 500, .paging_state = page};
      ClientState client;
      const auto answer = co_await driver.node().processor(ShardId{0}).query(text, options, client, context);
      require_ok(answer ? Status{} : fail(answer.error()));
      for (const int64_t sum : numbers_in(*answer)) sums.push_back(sum);
      page = std::get<RowsResult>(answer->body).paging_state;
    } while (page && --pages != 0);
    co_return sums;
  }

  NodeDriver driver;
  std::optional<Bytes> page;
  uint64_t folds = 0;       // pages that shards have folded for InfluxQL
  uint64_t partitions = 0;  // that CQL has scanned

 private:
  static constexpr size_t kMemoryBytes = 1 << 20;

  void event(std::string activity) override {
    folds += activity.starts_with("Computed") ? 1 : 0;
    std::erase(activity, ',');
    if (activity.starts_with("Read ")) partitions += std::stoull(activity.substr(activity.find(" of ") + 4));
  }
  void parameter(const char* /*name*/, std::string /*value*/) override {}
  Task<Status> write(const influxql::SeriesHead& /*head*/, bool /*begins_series*/,
                     std::span<const influxql::Value> rows) override {
    found_.push_back(rows[1].integer());
    co_return Status{};
  }

  SimWorld& world_;
  std::map<std::string, std::map<std::string, int64_t>> model_;
  GroupSums found_;
};

constexpr const char* kSumsById = "SELECT sum(v) FROM k.m GROUP BY id ALLOW FILTERING";

}  // namespace

TEST_CASE("sim: InfluxQL lists many groups in one pass, and in several if the disk fails") {
  run_sim(1, {.shards = 1}, [](SimWorld& world) -> Task<void> {
    ManyGroups node(world);
    co_await node.start();
    const GroupSums sums = node.sums_by("id");
    co_await node.influxql("SELECT sum(v) FROM m GROUP BY id", sums, 64 << 20);
    const uint64_t in_memory = node.folds;
    co_await node.influxql("SELECT sum(v) FROM m GROUP BY id", sums);
    CHECK(node.folds < in_memory * 3 / 2);
    co_await node.influxql("SELECT sum(v) FROM m GROUP BY id ORDER BY time DESC", {sums.rbegin(), sums.rend()});
    co_await node.influxql("SELECT sum(v) FROM m GROUP BY site", node.sums_by("site"));
    CHECK_FALSE(world.disk.exists("scratch").value());
    world.disk.plan({.kind = FaultKind::io_error, .for_good = true, .path_contains = "scratch"});
    co_await node.influxql("SELECT sum(v) FROM m GROUP BY id", sums);
    CHECK(node.folds > 2 * in_memory);
    require_ok(co_await node.driver.stop());
  });
}

TEST_CASE("sim: CQL ranks and pages many groups in two scans, and in more if the disk fails") {
  run_sim(1, [](SimWorld& world) -> Task<void> {
    ManyGroups node(world);
    co_await node.start();
    GroupSums highest = node.sums_by("id");
    std::ranges::sort(highest, std::greater());
    highest.resize(10);
    for (const bool fails : {false, true}) {
      if (fails) world.disk.plan({.kind = FaultKind::io_error, .for_good = true, .path_contains = "scratch"});
      const GroupSums all = co_await node.cql(kSumsById);
      CHECK(all == node.sums_by("id"));
      CHECK((std::exchange(node.partitions, 0) > 2 * ManyGroups::kCount) == fails);
      const GroupSums top =
          co_await node.cql("SELECT sum(v) AS s FROM k.m GROUP BY id ORDER BY s DESC LIMIT 10 ALLOW FILTERING");
      CHECK(top == highest);
      CHECK((std::exchange(node.partitions, 0) > 2 * ManyGroups::kCount) == fails);
    }
    require_ok(co_await node.driver.stop());
  });
}

TEST_CASE("sim: CQL pages the days of many groups without a scan for each page, and with one if the disk fails") {
  run_sim(1, [](SimWorld& world) -> Task<void> {
    ManyGroups node(world);
    co_await node.start();
    const GroupSums daily = co_await node.add_days();
    for (const char* text :
         {"SELECT sum(v) FROM k.m GROUP BY id, floor(time, 1d) ALLOW FILTERING",
          "SELECT sum(v) FROM k.m WHERE time >= 0 AND time < '1970-01-04' GROUP BY id, floor(time, "
          "1d) FILL(previous) ALLOW FILTERING",
          "SELECT sum(v) FROM k.m GROUP BY id, floor(time, 1d) HAVING median(v) >= 0 ALLOW FILTERING"}) {
      const GroupSums all = co_await node.cql(text);
      CHECK_MESSAGE(all == daily, std::string(text));
      CHECK_MESSAGE(std::exchange(node.partitions, 0) < 5 * ManyGroups::kCount, std::string(text));
    }
    GroupSums highest = daily;
    std::ranges::sort(highest, std::greater());
    highest.resize(10);
    const GroupSums top = co_await node.cql(
        "SELECT sum(v) AS s FROM k.m GROUP BY id, floor(time, 1d) ORDER BY s DESC LIMIT 10 ALLOW FILTERING");
    CHECK(top == highest);
    CHECK(std::exchange(node.partitions, 0) < 5 * ManyGroups::kCount);
    world.disk.plan({.kind = FaultKind::io_error, .for_good = true, .path_contains = "scratch"});
    const GroupSums first = co_await node.cql("SELECT sum(v) FROM k.m GROUP BY id, floor(time, 1d) ALLOW FILTERING", 8);
    CHECK(first == GroupSums(daily.begin(), daily.begin() + 4000));
    CHECK(node.partitions >= 8 * ManyGroups::kCount);
    require_ok(co_await node.driver.stop());
  });
}

TEST_CASE("sim: a series whose tag changes between two pages keeps its listed group") {
  run_sim(1, [](SimWorld& world) -> Task<void> {
    constexpr const char* kDaily = "SELECT sum(v) FROM k.m GROUP BY id, floor(time, 1d) ALLOW FILTERING";
    ManyGroups node(world);
    CqlClient client(world, node.driver);
    co_await node.start();
    GroupSums all = co_await node.cql(kDaily, 2);
    co_await client.must("UPDATE k.m SET id = '0' WHERE series = 'id=999,site=0'");
    for (const int64_t sum : co_await node.cql(kDaily)) all.push_back(sum);
    CHECK(all == node.sums_by("id"));
    require_ok(co_await node.driver.stop());
  });
}

TEST_CASE("sim: a kept scan serves no other execution, ends with its rows, and delays no shutdown") {
  run_sim(1, [](SimWorld& world) -> Task<void> {
    ManyGroups node(world);
    CqlClient client(world, node.driver);
    co_await node.start();
    co_await node.cql(kSumsById, 2);
    const auto abandoned = std::exchange(node.page, {});
    co_await client.must("INSERT INTO k.m (series, time, nanos, id, v) VALUES ('new', 0, 0, 'z', 7)");
    const GroupSums with_write = co_await node.cql(kSumsById);
    CHECK(with_write.back() == 7);
    node.page = abandoned;
    const GroupSums counts = co_await node.cql("SELECT count(v), max(v) FROM k.m GROUP BY id ALLOW FILTERING", 1);
    CHECK(counts.back() >= 1000);
    co_await client.must("TRUNCATE k.m");
    node.page = abandoned;
    const GroupSums rest = co_await node.cql(kSumsById);
    CHECK(rest.empty());
    const Instant began = world.clock.now();
    require_ok(co_await node.driver.stop());
    CHECK(world.clock.now() < began + seconds(2));
  });
}

TEST_CASE("sim: sorted records are found from any key on, also if they begin alike") {
  run_sim(1, [](SimWorld& world) -> Task<void> {
    for (const size_t memory_bytes : {64U << 10, 1U << 20}) {
      SeededRng rng(1);
      const auto draw = [&] {
        const Bytes beginning(rng.below(3) * 60, 'x');
        return beginning + std::to_string(rng.below(2000));
      };
      RecordSorter sorter(world.env, memory_bytes);
      std::vector<Bytes> model;
      while (model.size() < 2500) {
        sorter.add(model.emplace_back(draw()));
        if (sorter.is_full()) require_ok(co_await sorter.spill());
      }
      require_ok(co_await sorter.finish());
      std::ranges::sort(model);
      for (int i = 0; i < 20; ++i) {
        const Bytes key = i == 0 ? Bytes() : draw();
        std::vector<Bytes> found;
        for (require_ok(co_await sorter.seek(key)); !sorter.record().empty(); require_ok(co_await sorter.next()))
          found.emplace_back(sorter.record());
        CHECK(found == std::vector(std::ranges::lower_bound(model, key), model.end()));
      }
    }
  });
}

TEST_CASE("sim: a scratch file takes only a small part of plentiful space") {
  CHECK(has_room_for_scratch({.total_bytes = 1000, .free_bytes = 320}, 20));
  CHECK_FALSE(has_room_for_scratch({.total_bytes = 1000, .free_bytes = 320}, 21));
  CHECK_FALSE(has_room_for_scratch({.total_bytes = 1000, .free_bytes = 240}, 1));
  CHECK_FALSE(has_room_for_scratch({.total_bytes = UINT64_MAX, .free_bytes = UINT64_MAX}, 257 << 20));
}

}  // namespace ringlet::sim
