// Data sets on whole nodes: loaded, put in a table's place and taken back, while power fails at any moment.
#include <doctest/doctest.h>

#include "core/base/checksum.h"
#include "core/catalog/logins/sha256.h"
#include "core/data/data_set.h"
#include "core/data/keys.h"
#include "core/features/dataset/data_set_writer.h"
#include "core/features/dataset/data_sets.h"
#include "tests/sim/job_scene.h"
#include "tests/sim/ring_scene.h"
#include "tests/sim/snapshot_scene.h"

namespace ringlet::sim {
namespace {

constexpr int32_t kRows = 40;

// Data sets as other machines have built them, by the letter that their rows are made of.
class Places {
 public:
  // Written on a disk that no node has used yet.
  void build(Disk& disk, const Table& table, char letter, int32_t count = kRows, int32_t partitions = 10) {
    DataSetManifest manifest;
    manifest.table = std::make_shared<Table>(table);
    manifest.bits = 2;
    std::map<Bytes, Bytes> rows;
    for (int32_t c = 0; c < count; ++c) {
      Bytes value(200, letter);
      while (count > kRows && value.size() < 4096) ByteWriter(value).little(hash64(value.substr(value.size() - 8), c));
      const Mutation row = text_row(table, "p" + std::to_string(c % partitions), c, 1, value);
      Bytes key;
      append_partition_prefix(row.token, row.partition_key, key);
      rows[key + static_cast<char>(KeyTag::rows) + row.rows[0].position + '\x01'] = row.rows[0].row;
    }
    DataSetWriter writer(disk, disk, "", manifest);
    for (const auto& [key, row] : rows) require_ok(writer.add(key, row));
    require_ok(writer.finish());
    auto& files = places_[std::string(1, letter)];
    for (const DataSetFile& file : manifest.files) {
      const auto opened = disk.open(file.name(), OpenMode::read);
      Bytes& bytes = files[file.name()];
      bytes.resize(file.bytes);
      REQUIRE_EQ(*(*opened)->read_now(0, bytes), file.bytes);
      require_ok(disk.remove(file.name()));
    }
    require_ok(disk.remove(sstable_folder(table.id)));
    require_ok(disk.remove("sstables"));
    files[std::string(kDataSetManifest)] = encode_data_set(manifest);
  }

  OpenStore opener() {
    return [this](const StoreAddress& address, const StoreUse&) -> Result<std::unique_ptr<ObjectStore>> {
      return std::make_unique<Source>(places_[address.url]);
    };
  }
  size_t files(const std::string& address) const { return places_.at(address).size() - 1; }  // without the manifest
  void damage(const std::string& address) {                                                  // a second time mends
    for (auto& [name, bytes] : places_[address])
      if (name != kDataSetManifest) bytes[100] ^= 1;
  }

 private:
  using Files = std::map<std::string, Bytes>;
  struct Stream final : ObjectReader {
    explicit Stream(BytesView bytes) : rest(bytes) {}
    Result<Bytes> read() override {
      const Bytes piece(rest.substr(0, 1000));
      rest.remove_prefix(piece.size());
      return piece;
    }
    BytesView rest;
  };
  struct Source final : ObjectStore {
    explicit Source(const Files& all) : files(all) {}
    Result<std::unique_ptr<ObjectReader>> get(const std::string& name, uint64_t offset) override {
      const auto found = files.find(name);
      if (found == files.end()) return fail(Errc::not_found, name + " is not there");
      return std::make_unique<Stream>(BytesView(found->second).substr(offset));
    }
    Status put(const std::string&, uint64_t, const Pieces&) override { return fail(Errc::io, "read-only"); }
    Status list(const std::string&, const Visitor&) override { return fail(Errc::io, "read-only"); }
    Status remove(const std::string&) override { return fail(Errc::io, "read-only"); }
    const Files& files;
  };
  std::map<std::string, Files> places_;
};

// What a client sees of the table: the letter of its rows where all are there and of one set, "" where there are none, "?" else.
Task<std::string> letter_of(NodeDriver& driver, const Table& table) {
  const Seen seen = co_await all_of(driver, table.keyspace, table.name);
  std::set<char> letters;
  int32_t rows = 0;
  for (const std::string& line : seen) {
    if (!line.starts_with("row")) continue;
    ++rows;
    for (const char letter : {'a', 'b'})
      if (line.find(std::string(100, letter)) != std::string::npos) letters.insert(letter);
  }
  if (rows == 0) co_return "";
  co_return rows == kRows&& letters.size() == 1 ? std::string(1, *letters.begin()) : "?";
}

Task<std::string> state_of(DataSets& sets, std::string name) {
  for (const DataSetStatus& set : co_await sets.status())
    if (set.name == name) co_return set.state;
  co_return "gone";
}

// Loads a set and waits until every node has it. An error: the power went, or it cannot be loaded.
Task<Status> load(SimWorld& world, DataSets& sets, const Table& table, std::string address) {
  const auto name = co_await sets.load({table.keyspace, table.name, address, {}, 0});
  if (!name) co_return fail(name.error());
  const Instant patience = world.clock.now() + seconds(30);
  while (co_await state_of(sets, *name) == "loading") {
    if (world.clock.now() > patience) co_return fail(Errc::timeout, "it does not get ready");
    co_await Executor::current()->sleep_until(world.clock.now() + millis(100));
  }
  co_return Status{};
}

Task<Status> use(DataSets& sets, const Table& table) {
  const auto done = co_await sets.switch_to(table.keyspace, table.name, "");
  co_return done ? Status{} : fail(done.error());
}
Task<Status> go_back(DataSets& sets, const Table& table) {
  const auto done = co_await sets.roll_back(table.keyspace, table.name);
  co_return done ? Status{} : fail(done.error());
}

// --- in a ring ----------------------------------------------------------------------------------------------------------

// The data sets of each machine, on its own first shard.
class RingSets {
 public:
  RingSets(SimCluster& cluster, Places& places) : cluster_(cluster), places_(places), sets_(cluster.size()) {}

  Task<void> begin(size_t machine) {
    auto work = [this, machine](DataSets&) -> Task<Status> {
      sets_[machine]->start();
      co_return Status{};
    };
    sets_[machine] = std::make_unique<DataSets>(cluster_.node(machine).node(), places_.opener());
    require_ok(co_await on(machine, work));
  }
  Task<void> end(size_t machine) {
    auto work = [](DataSets& sets) -> Task<Status> {
      co_await sets.stop();
      co_return Status{};
    };
    require_ok(co_await on(machine, work));
    sets_[machine].reset();
  }
  template <class Work>
  Task<Status> on(size_t machine, Work& work) {
    Executor& caller = *Executor::current();
    co_await cluster_.world(machine).shards.front()->hop();
    Status done = co_await work(*sets_[machine]);
    co_await caller.hop();
    co_return done;
  }

 private:
  SimCluster& cluster_;
  Places& places_;
  std::vector<std::unique_ptr<DataSets>> sets_;
};

// What a client of that machine sees: as letter_of() has it, or why it sees nothing.
Task<std::string> letter_at(SimCluster& cluster, size_t machine, const Table& table) {
  const auto answer = co_await cluster.query(machine, "SELECT * FROM " + table.keyspace + "." + table.name);
  if (!answer) co_return answer.error().detail;
  const auto& rows = std::get<RowsResult>(answer->body);
  const bool a = rows.cells.contains(Bytes(100, 'a')), b = rows.cells.contains(Bytes(100, 'b'));
  co_return static_cast<int32_t>(rows.row_count) == kRows&& a != b ? (a ? "a" : "b") : "?";
}

struct RingReader {
  SimCluster& cluster;
  const Table& table;
  bool ending = false;
  int reads = 0, mixed = 0;
};
Task<void> keep_reading(RingReader& reader, size_t machine) {
  for (; !reader.ending; ++reader.reads) {
    if (co_await letter_at(reader.cluster, machine, reader.table) == "?") ++reader.mixed;
    co_await Executor::current()->sleep_until(reader.cluster.scheduler.now() + millis(20));
  }
}

// A ring whose nodes run all services, and a set "a" that is ready to be loaded.
struct LoadingRing {
  Task<void> begin() {
    places.build(cluster.world(0).disk, table, 'a');
    for (size_t machine = 0; machine < 3; ++machine)
      cluster.node(machine).enable_services().open_store = places.opener();
    cluster.wish({.factor = 2, .level = Consistency::one, .patience = seconds(5)});
    co_await cluster.found({table});
    for (const size_t machine : {1, 2}) co_await cluster.join(machine);
    co_await settle(cluster, 3);
  }
  JobCommand load_at(uint64_t bytes_per_second) const {
    return [this, bytes_per_second](Node& node) -> Task<Status> {
      CO_TRY_STATUS(co_await node.service<DataSets>().load({table.keyspace, table.name, "a", {}, bytes_per_second}));
      co_return Status{};
    };
  }
  bool has_set() const {
    return !sets_beside(*cluster.node(2).node().catalog().schema(), table.keyspace, table.name).empty();
  }
  Task<void> switch_and_check() {
    const JobCommand exchange = [this](Node& node) { return use(node.service<DataSets>(), table); };
    require_ok(co_await cluster.ask(2, exchange));
    for (size_t machine = 0; machine < 3; ++machine) CHECK_EQ(co_await letter_at(cluster, machine, table), "a");
  }

  SimCluster& cluster;
  const Table table = model_table(1, "ks", true);
  Places places{};
};

Task<bool> interrupt_load(SimCluster& cluster, size_t victim, uint64_t cut) {
  LoadingRing ring{cluster};
  co_await ring.begin();
  const bool was_cut = co_await interrupt_job(cluster, ring.load_at(0), victim, cut, seconds(3));
  CHECK((ring.has_set() || victim == 0));
  if (ring.has_set()) co_await ring.switch_and_check();
  co_await cluster.stop();
  co_return was_cut;
}

}  // namespace

TEST_SUITE("data_set_sim") {
  TEST_CASE("sim: the first reads after a switch need no more blocks from the disk than later ones") {
    run_sim(1, {.shards = 1}, [](SimWorld& world) -> Task<void> {
      constexpr int32_t kKeys = 2000, kReads = 12;
      const Table table = model_table(1, "ks", true);
      Places places;
      places.build(world.disk, table, 'a', kKeys, kKeys);
      NodeDriver driver(world);
      require_ok(co_await driver.start(1));
      require_ok(co_await driver.make({table}));
      DataSets sets(driver.node(), places.opener());
      sets.start();
      require_ok(co_await load(world, sets, table, "a"));
      require_ok(co_await use(sets, table));
      const TableRef in_use = driver.node().catalog().schema()->table(table.keyspace, table.name);
      int blocks = 0;
      world.disk.on_operation = [&blocks](DiskOp operation) { blocks += operation == DiskOp::read_cached ? 1 : 0; };
      for (int32_t key = 0; key < kReads; ++key) {
        const Mutation row = text_row(table, "p" + std::to_string(key), key, 1, "");
        ReadRange range{.one_partition = true};
        append_partition_prefix(row.token, row.partition_key, range.first_prefix);
        CHECK_FALSE((co_await driver.read(*in_use, range, Seconds{0})).value_or(Seen{}).empty());
      }
      world.disk.on_operation = {};
      CHECK_LE(blocks, kReads);
      co_await sets.stop();
      require_ok(co_await driver.stop());
    });
  }

  TEST_CASE("sim: a ring's load ends by itself, whichever node loses power at whichever step") {
    interrupt_at_many_steps({.factor = 2}, 4 * cut_stride() + 3, interrupt_load);
  }

  TEST_CASE("sim: a load shows every node's progress and excludes a restore, and any node cancels it") {
    run_cluster(1, {.factor = 2}, [](SimCluster& cluster) -> Task<void> {
      LoadingRing ring{cluster};
      co_await ring.begin();
      require_ok(co_await cluster.ask(0, ring.load_at(100)));
      co_await wait_in(cluster, seconds(3));
      const std::vector<RingJob> jobs = co_await jobs_at(cluster, 1);
      MUST(jobs.size() == 1 && jobs.front().nodes.size() == 3);
      for (const JobNode& node : jobs.front().nodes) CHECK((node.step == "download" && node.per_mille > 0));
      CHECK_EQ(code_of(check_can_start(cluster.node(2).node(), JobKind::restore)), Errc::busy);
      require_ok(co_await cancel_at(cluster, 2, jobs.front().id));
      CHECK((!has_jobs(cluster) && !ring.has_set()));
      co_await wait_in(cluster, seconds(15));
      require_ok(co_await cluster.ask(1, ring.load_at(0)));
      co_await wait_for_jobs(cluster);
      co_await ring.switch_and_check();
      co_await cluster.stop();
    });
  }

  TEST_CASE("sim: a table has one data set or the next, whole, wherever in load, switch and rollback the power fails") {
    for (const uint64_t seed : seeds(12)) {
      run_sim(seed, {.shards = 2}, [seed](SimWorld& world) -> Task<void> {
        const Table table = model_table(1, "ks", true);
        Places places;
        for (const char letter : {'a', 'b'}) places.build(world.disk, table, letter);
        NodeDriver driver(world);
        require_ok(co_await driver.start(2));
        require_ok(co_await driver.make({table}));
        std::string before;
        {
          DataSets sets(driver.node(), places.opener());
          sets.start();
          require_ok(co_await load(world, sets, table, "a"));
          require_ok(co_await use(sets, table));
          CHECK_EQ(co_await letter_of(driver, table), "a");
          CHECK_EQ(driver.foreign_files(), places.files("a"));  // nothing merges or splits them
          const auto dice = world.rng.stream("cut");
          world.disk.plan({.kind = FaultKind::crash, .nth = 1 + dice->below(seed % 2 == 0 ? 30 : 150)});
          Status done = co_await load(world, sets, table, "b");
          if (done) done = co_await use(sets, table);
          if (done) before = "b";
          if (done && co_await go_back(sets, table)) before = "a";
          world.disk.crash();
          co_await sets.stop();
          (void)co_await driver.stop(world.clock.now());
        }
        world.disk.clear_faults();
        world.restart(seed);
        require_ok(co_await driver.start(1 + seed % 2));
        const std::string after = co_await letter_of(driver, table);
        CHECK((after == "a" || after == "b"));
        if (!before.empty() && before != "b") CHECK_EQ(after, before);
        CHECK(driver.node().strays().quarantined.empty());
        DataSets sets(driver.node(), places.opener());
        sets.start();
        if (after == "a") {
          const auto again =
              co_await load(world, sets, table, "b");  // where it was refused already, switching is enough
          const std::string name = set_name(driver.node().catalog().schema()->table("ks", "t1")->id);
          for (const DataSetStatus& set : co_await sets.status())
            if (set.name != name && set.source == "b") CHECK(co_await sets.switch_to("ks", "t1", set.name));
          CHECK_EQ(co_await letter_of(driver, table), "b");
        }
        require_ok(co_await go_back(sets, table));
        CHECK_EQ(co_await letter_of(driver, table), "a");
        CHECK_EQ(code_of(co_await go_back(sets, table)), Errc::not_found);
        co_await sets.stop();
        require_ok(co_await driver.stop());
      });
    }
  }

  TEST_CASE("sim: what is not what its manifest says is never served, and is fetched once it is") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      const Table table = model_table(1, "ks", true);
      Places places;
      places.build(world.disk, table, 'a');
      places.damage("a");
      NodeDriver driver(world);
      require_ok(co_await driver.start(1));
      require_ok(co_await driver.make({table}));
      DataSets sets(driver.node(), places.opener());
      sets.start();
      CHECK_EQ(code_of(co_await load(world, sets, table, "a")), Errc::timeout);
      const auto status = co_await sets.status();
      REQUIRE_EQ(status.size(), 2);  // the table's own rows, and the set
      CHECK(status[1].problem.ends_with("does not match the size or hash in the manifest"));
      CHECK_EQ(code_of(co_await use(sets, table)), Errc::busy);
      places.damage("a");
      require_ok(co_await load(world, sets, table, "a"));
      require_ok(co_await use(sets, table));
      CHECK_EQ(co_await letter_of(driver, table), "a");
      co_await sets.stop();
      require_ok(co_await driver.stop());
    });
  }

  TEST_CASE("sim: a bucket in the endpoint's host name needs format version 3") {
    for (const uint32_t format : {2, 3})
      run_sim(1, [format](SimWorld& world) -> Task<void> {
        const Table table = model_table(1, "ks", true);
        Places places;
        places.build(world.disk, table, 'a');
        NodeDriver driver(world);
        driver.options().versions.supported = FormatVersion{format};
        require_ok(co_await driver.start(1));
        require_ok(co_await driver.make({table}));
        DataSets sets(driver.node(), places.opener());
        sets.start();
        const DataSetWish wish{table.keyspace, table.name, "a", {}, 0, {.endpoint = "https://{bucket}.example.com"}};
        const auto loaded = co_await sets.load(wish);
        CHECK_EQ(loaded.has_value(), format == 3);
        const auto followed = co_await sets.follow(wish, 60);
        CHECK_EQ(!followed && followed.error().detail.contains("{bucket}"), format == 2);
        co_await sets.stop();
        require_ok(co_await driver.stop());
      });
  }

  TEST_CASE("sim: a file of a data set that the medium did not keep is fetched again before the set is ready") {
    run_sim(1, [](SimWorld& world) -> Task<void> {
      const Table table = model_table(1, "ks", true);
      Places places;
      places.build(world.disk, table, 'a');
      NodeDriver driver(world);
      require_ok(co_await driver.start(1));
      require_ok(co_await driver.make({table}));
      {
        DataSets sets(driver.node(), places.opener());
        sets.start();
        world.disk.plan({.kind = FaultKind::lose, .op = DiskOp::write, .path_contains = "sstables/"});
        CHECK(co_await sets.load({table.keyspace, table.name, "a", {}, 0}));
        co_await Executor::current()->sleep_until(world.clock.now() + seconds(3));  // before the next try
        const auto status = co_await sets.status();
        CHECK(status.back().problem.ends_with("the disk may be faulty"));
        require_ok(co_await load(world, sets, table, "a"));
        CHECK_EQ(world.disk.faults_fired(), 1);
        require_ok(co_await use(sets, table));
        world.disk.crash();
        co_await sets.stop();
        (void)co_await driver.stop(world.clock.now());
      }
      world.restart(1);
      require_ok(co_await driver.start(1));
      CHECK_EQ(co_await letter_of(driver, table), "a");
      require_ok(co_await driver.stop());
    });
  }

  TEST_CASE("sim: a ring has one data set or the next, whole, through every node, also one that was away meanwhile") {
    for (const uint64_t seed : seeds(4)) {
      run_cluster(seed, {.shards = 1 + seed % 2, .factor = 2}, [](SimCluster& cluster) -> Task<void> {
        const Table table = model_table(1, "ks", true);
        Places places;
        for (const char letter : {'a', 'b'}) places.build(cluster.world(0).disk, table, letter);
        cluster.wish({.factor = 2, .level = Consistency::one, .patience = seconds(5)});
        co_await cluster.found({table});
        for (const size_t machine : {1, 2}) co_await cluster.join(machine);
        co_await settle(cluster, 3);
        RingSets sets(cluster, places);
        for (size_t machine = 0; machine < 3; ++machine) co_await sets.begin(machine);
        std::string address = "a";
        auto bring = [&](DataSets& at) { return load(cluster.world(0), at, table, address); };
        auto exchange = [&](DataSets& at) { return use(at, table); };
        require_ok(co_await sets.on(0, bring));
        require_ok(co_await sets.on(0, exchange));
        RingReader reader{cluster, table};
        TaskGroup readers;
        for (const size_t machine : {0, 1}) readers.spawn(keep_reading(reader, machine));
        address = "b";
        require_ok(co_await sets.on(1, bring));
        co_await sets.end(2);
        co_await cluster.crash(2);
        require_ok(co_await sets.on(0, exchange));
        for (const size_t machine : {0, 1}) CHECK_EQ(co_await letter_at(cluster, machine, table), "b");
        co_await cluster.wake(2, 0);
        co_await sets.begin(2);
        auto catch_up = [&](DataSets&) {  // as every node does before it serves
          return cluster.node(2).node().membership().wait_for_schema(cluster.scheduler.now() + seconds(30));
        };
        require_ok(co_await sets.on(2, catch_up));
        CHECK_EQ(co_await letter_at(cluster, 2, table), "b");
        auto back = [&](DataSets& at) { return go_back(at, table); };
        require_ok(co_await sets.on(2, back));
        for (size_t machine = 0; machine < 3; ++machine) CHECK_EQ(co_await letter_at(cluster, machine, table), "a");
        reader.ending = true;
        co_await readers.join();
        CHECK_GT(reader.reads, 20);
        CHECK_EQ(reader.mixed, 0);
        for (size_t machine = 0; machine < 3; ++machine) co_await sets.end(machine);
      });
    }
  }

  TEST_CASE("sim: a node that a switch has left out is asked for no row until it has fetched its part") {
    for (const uint64_t seed : seeds(4)) {
      run_cluster(seed, {.shards = 1 + seed % 2, .factor = 2}, [](SimCluster& cluster) -> Task<void> {
        const Table table = model_table(1, "ks", true);
        Places places;
        places.build(cluster.world(0).disk, table, 'a');
        cluster.wish({.factor = 2, .level = Consistency::one, .patience = seconds(5)});
        co_await cluster.found({table});
        for (const size_t machine : {1, 2}) co_await cluster.join(machine);
        co_await settle(cluster, 3);
        RingSets sets(cluster, places);
        for (const size_t machine : {0, 1}) co_await sets.begin(machine);
        const std::vector<std::string> away = {cluster.node(2).node().info().address};
        co_await cluster.crash(2);
        auto exchange = [&](DataSets& at) -> Task<Status> {
          CHECK_EQ(code_of(co_await load(cluster.world(0), at, table, "a")), Errc::timeout);
          CHECK_EQ(code_of(co_await use(at, table)), Errc::busy);
          CO_TRY_STATUS(co_await at.switch_to(table.keyspace, table.name, "", away));
          co_return Status{};
        };
        require_ok(co_await sets.on(0, exchange));
        co_await cluster.wake(2, 0);
        places.damage("a");
        co_await sets.begin(2);
        auto catch_up = [&](DataSets&) {
          return cluster.node(2).node().membership().wait_for_schema(cluster.scheduler.now() + seconds(30));
        };
        require_ok(co_await sets.on(2, catch_up));
        for (const bool can_fetch : {false, true}) {
          auto look = [&](DataSets& at) -> Task<Status> {
            co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(60));
            const auto status = co_await at.status();
            CHECK_EQ(status.front().behind, can_fetch ? std::vector<std::string>{} : away);
            co_return Status{};
          };
          require_ok(co_await sets.on(0, look));
          for (size_t machine = 0; machine < 3; ++machine) CHECK_EQ(co_await letter_at(cluster, machine, table), "a");
          const auto of_all = co_await cluster.query(2, "SELECT * FROM ks.t1", Consistency::all);
          CHECK_EQ(of_all.has_value(), can_fetch);
          if (!of_all) CHECK_EQ(of_all.error().code, Errc::unavailable);
          if (!can_fetch) places.damage("a");
        }
        co_await sets.end(0);
        co_await cluster.crash(0);
        CHECK_EQ(co_await letter_at(cluster, 2, table), "a");
        for (const size_t machine : {1, 2}) co_await sets.end(machine);
      });
    }
  }
}

}  // namespace ringlet::sim
