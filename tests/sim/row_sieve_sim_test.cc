// Reads that take a shortcut answer as a model does: scans that test and fold rows in blocks, the search for the nearest vectors, the head
// of a queue behind deleted rows, and one entry of a collection.
#include <doctest/doctest.h>

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/murmur3.h"
#include "core/base/result.h"
#include "core/base/types.h"
#include "core/cql/expr/nearness.h"
#include "core/data/keys.h"
#include "core/data/read_range.h"
#include "core/env/request_context.h"
#include "core/env/task.h"
#include "core/node/node.h"
#include "core/query/processor.h"
#include "core/query/result.h"
#include "core/storage/stream/fragment.h"
#include "core/storage/stream/shortcut_stream.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/node_driver.h"
#include "tests/sim/ring_scene.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

using std::to_string;

struct Pages {
  Numbers numbers;
  std::string warning;  // the first, up to where it names the query
};

class SieveScene : TraceSink {
 public:
  SieveScene(SimCluster& cluster, uint64_t seed) : cluster_(cluster), rng_(seed) {}

  Task<void> start() {
    for (size_t machine = 0; machine < cluster_.size(); ++machine)
      cluster_.node(machine).options().info.tombstones.warn = 0;
    co_await cluster_.found({table_of(1, "unused", native_type(TypeKind::int_))});
    for (size_t machine = 1; machine < cluster_.size(); ++machine) co_await cluster_.join(machine);
    if (cluster_.size() > 1) co_await settle(cluster_, cluster_.size());
    StatementScene{cluster_}.be_patient(seconds(60));
  }

  Task<Pages> run(std::string text, int32_t page_size = -1) {
    Pages pages;
    const auto read = [&](Node& node) -> Task<Status> {
      std::optional<Bytes> state;
      do {
        ClientState client;
        RequestContext context = cluster_.node(0).context();
        if (cluster_.size() == 1) context.trace = this;
        QueryOptions options;
        options.consistency = Consistency::quorum;
        options.page_size = page_size;
        options.paging_state = state;
        auto answer = co_await node.processor(ShardId{0}).query(text, options, client, context);
        if (!answer) co_return fail(answer.error().code, text.substr(0, 200) + ": " + answer.error().detail);
        for (const int64_t number : numbers_in(*answer)) pages.numbers.push_back(number);
        for (const std::string& warning : answer->warnings)
          if (warning.starts_with("Read ") && pages.warning.empty())
            pages.warning = warning.substr(0, warning.find(" for "));
        const auto* const rows = std::get_if<RowsResult>(&answer->body);
        state = rows != nullptr ? rows->paging_state : std::nullopt;
      } while (state);
      co_return Status{};
    };
    require_ok(co_await cluster_.ask(0, read));
    co_return pages;
  }

  Task<void> flush(bool compacts = false) {
    const auto machine = static_cast<size_t>(below(static_cast<int64_t>(cluster_.size())));
    NodeDriver& node = cluster_.node(machine);
    const TableRef table = node.node().catalog().schema()->table("k", "t");
    require_ok(co_await node.flush(*table));
    if (compacts) require_ok(co_await node.compact(*table));
  }
  Task<void> pass(Duration time) { co_await StatementScene{cluster_}.pass(time); }

  int64_t below(int64_t end) { return static_cast<int64_t>(rng_() % static_cast<uint64_t>(end)); }
  uint64_t blocks_read() {
    const auto cache = cluster_.node(0).counts().cache;
    return cache.hits + cache.misses;
  }
  size_t sieved_reads = 0;

 private:
  void event(std::string activity) override {
    sieved_reads += activity.contains("in blocks, without their keys") ? 1 : 0;
  }
  void parameter(const char* /*name*/, std::string /*value*/) override {}

  SimCluster& cluster_;
  std::mt19937_64 rng_;
};

// k.t, and what it should hold. Its first key column is k. The second is c, which is a regular column that holds 0 if it is not clustered.
class ScannedTable {
 public:
  ScannedTable(SieveScene& scene, uint64_t seed)
      : scene_(scene), is_clustered_(seed % 2 == 1), measure_(static_cast<cql::Measure>(seed % 3)) {}

  Task<void> create() {
    const std::string columns = "k bigint, c int, a int, d double, x text, l list<int>, e vector<float, 19>, ";
    const std::string key = is_clustered_ ? "s int STATIC, PRIMARY KEY (k, c)" : "PRIMARY KEY (k)";
    const std::vector<std::string> names{"cosine", "euclidean", "dot_product"};
    co_await scene_.run("CREATE TABLE k.t (" + columns + key +
                        ") WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'enabled': 'false'}");
    co_await scene_.run("CREATE INDEX ON k.t (e) USING 'sai' WITH OPTIONS = {'similarity_function': '" +
                        names[static_cast<size_t>(measure_)] + "'}");
  }

  // Most rows are new, so that lists of rows are long, but some are in several files.
  Task<void> write(int batches) {
    for (; batches > 0; --batches) {
      std::string batch = "BEGIN UNLOGGED BATCH ";
      for (int i = 0; i < 10; ++i) batch += scene_.below(12) == 0 && !rows_.empty() ? change() : insert();
      co_await scene_.run(batch + "APPLY BATCH");
    }
  }

  Task<void> expire() {
    co_await scene_.pass(seconds(kTtl + 1));
    std::erase_if(rows_, [](const auto& entry) { return entry.second.expires; });
  }

  Task<void> check() {
    const Pages all = co_await scene_.run("SELECT k, c FROM k.t");  // in which nothing can be absorbed
    order_.clear();
    for (size_t i = 0; i < all.numbers.size(); i += 2)
      if (rows_.contains({all.numbers[i], all.numbers[i + 1]})) order_.emplace_back(all.numbers[i], all.numbers[i + 1]);
    REQUIRE_EQ(order_.size(), rows_.size());
    if (!is_clustered_) {
      CHECK_EQ(all.numbers.size(), 2 * rows_.size());
      CHECK_EQ((co_await scene_.run("SELECT count(a) FROM k.t")).warning, all.warning);
      CHECK_EQ((co_await scene_.run("SELECT k FROM k.t WHERE a > 990 ALLOW FILTERING")).warning, all.warning);
    }
    for (int i = 0; i < 3; ++i) co_await check_filter();
    co_await check_aggregates();
    co_await check_nearest();
  }

 private:
  static constexpr int64_t kTtl = 20;
  using Key = std::pair<int64_t, int64_t>;
  struct Stored {
    int64_t a = 0;  // 0: null
    bool is_on = false, expires = false;
    Bytes vector;
  };

  // Few different elements, so that many vectors are equally near.
  std::string random_vector(Bytes& bytes) {
    std::string text;
    const int64_t spread = scene_.below(3) == 0 ? 1 : 9;
    for (int i = 0; i < 19; ++i) {
      const int64_t element = 1 + scene_.below(spread) - (i % 2 * (spread / 2));
      ByteWriter(bytes).big(std::bit_cast<uint32_t>(static_cast<float>(element)));
      text += (i == 0 ? "[" : ", ") + to_string(element);
    }
    return text + "]";
  }

  std::string using_clock() { return " USING TIMESTAMP " + to_string(++clock_); }
  std::string where(const Key& key) const {
    return " WHERE k = " + to_string(key.first) + (is_clustered_ ? " AND c = " + to_string(key.second) : "") + "; ";
  }
  Key some_key() { return std::next(rows_.begin(), scene_.below(std::ssize(rows_)))->first; }

  std::string insert() {
    if (!is_clustered_ || scene_.below(3) == 0) ++last_k_;
    const Key key =
        scene_.below(25) == 0 && !rows_.empty() ? some_key() : Key(last_k_, is_clustered_ ? 1 + scene_.below(9) : 0);
    Stored& row = rows_[key] = {
        scene_.below(30) == 0 ? 0 : 1 + scene_.below(1000), scene_.below(2) == 0, scene_.below(15) == 0, {}};
    const bool has_list = scene_.below(10) == 0 || lists_.contains(key);
    if (has_list) lists_.insert(key);
    return std::string("INSERT INTO k.t (k, c, a, d, x, e") + (has_list ? ", l" : "") + ") VALUES (" +
           to_string(key.first) + ", " + to_string(key.second) + ", " + (row.a == 0 ? "null" : to_string(row.a)) +
           ", 1." + to_string(scene_.below(1000)) + "e" + to_string(scene_.below(18)) +
           (row.is_on ? ", 'on', " : ", 'off', ") + random_vector(row.vector) + (has_list ? ", [1, 2])" : ")") +
           using_clock() + (row.expires ? " AND TTL " + to_string(kTtl) : "") + "; ";
  }

  std::string change() {
    const Key key = some_key();
    const std::string partition = " WHERE k = " + to_string(key.first);
    const auto erase_from = [&](int64_t c) {
      rows_.erase(rows_.lower_bound({key.first, c}), rows_.lower_bound({key.first + 1, 0}));
    };
    const int64_t kind = scene_.below(is_clustered_ ? 5 : 2);
    if (kind == 0 && !rows_[key].expires) {
      rows_[key].a = 1 + scene_.below(1000);
      return "UPDATE k.t" + using_clock() + " SET a = " + to_string(rows_[key].a) + where(key);
    }
    if (kind == 2) return "UPDATE k.t" + using_clock() + " SET s = 1" + partition + "; ";
    if (kind == 3 || kind == 4) {
      erase_from(kind == 3 ? key.second : 0);
      return "DELETE FROM k.t" + using_clock() + partition + (kind == 3 ? " AND c >= " + to_string(key.second) : "") +
             "; ";
    }
    rows_.erase(key);
    return "DELETE FROM k.t" + using_clock() + where(key);
  }

  Task<void> check_filter() {
    const int64_t least = scene_.below(2) == 0 ? 970 : scene_.below(1000);
    const int64_t limit = scene_.below(3) == 0 ? 1 + scene_.below(40) : 100000;
    const bool wants_on = scene_.below(2) == 0, wants_one_each = scene_.below(3) == 0;
    const int64_t parts = 1 + (3 * scene_.below(2));
    const auto page_size = static_cast<int32_t>(scene_.below(2) == 0 ? -1 : 5 + scene_.below(60));
    Numbers expected;
    for (const Key& key : order_) {
      const Stored& row = rows_.at(key);
      if (row.a <= least || (wants_on && !row.is_on) || (parts == 1 && std::ssize(expected) == 3 * limit)) continue;
      if (wants_one_each && !expected.empty() && expected[expected.size() - 3] == key.first) continue;
      expected.insert(expected.end(), {key.first, key.second, row.a});
    }
    const std::vector<std::string> tokens{
        " AND token(k) < -4000000000000000000", " AND token(k) >= -4000000000000000000 AND token(k) <= 0",
        " AND token(k) > 0 AND token(k) < 90000000000000000", " AND token(k) >= 90000000000000000"};
    Numbers found;
    std::string query;
    for (size_t part = 0; part < static_cast<size_t>(parts); ++part) {
      query = "SELECT k, c, a FROM k.t WHERE a > " + to_string(least) + (wants_on ? " AND x IN ('on', 'other')" : "") +
              (parts == 1 ? "" : tokens[part]) + (wants_one_each ? " PER PARTITION LIMIT 1" : "") +
              (parts == 1 ? " LIMIT " + to_string(limit) : "") + " ALLOW FILTERING";
      const Pages pages = co_await scene_.run(query, page_size);
      found.insert(found.end(), pages.numbers.begin(), pages.numbers.end());
    }
    CHECK_MESSAGE(found == expected, query, " in pages of ", page_size);
  }

  Task<void> check_aggregates() {
    Numbers expected{0, 0, 0, 0};
    for (const auto& [key, row] : rows_) {
      if (!row.is_on) continue;
      expected = {expected[0] + 1, expected[1] + (row.a != 0 ? 1 : 0), expected[2] + row.a,
                  std::max(expected[3], row.a)};
    }
    const std::string filter = " FROM k.t WHERE x = 'on' ALLOW FILTERING";
    CHECK((co_await scene_.run("SELECT count(*), count(a), sum(a), max(a)" + filter)).numbers == expected);
    if (is_clustered_) co_return;
    // The sum of doubles depends on their order. An aggregate of a cast needs each row.
    Numbers single = (co_await scene_.run("SELECT k, sum(d), avg(d), count(cast(k AS text)) FROM k.t")).numbers;
    single.pop_back();
    CHECK((co_await scene_.run("SELECT k, sum(d), avg(d) FROM k.t")).numbers == single);
  }

  Task<void> check_nearest() {
    Bytes to;
    const std::string vector = random_vector(to);
    const int64_t limit = 1 + scene_.below(20);
    std::multimap<double, Key> ranked;  // equal ones stay in their order
    for (const Key& key : order_) ranked.emplace(-cql::similarity(measure_, rows_.at(key).vector, to).value_or(0), key);
    Numbers expected;
    for (const auto& [farness, key] : ranked)
      if (std::ssize(expected) < 2 * limit) expected.insert(expected.end(), {key.first, key.second});
    const std::string query = "SELECT k, c FROM k.t ORDER BY e ANN OF " + vector + " LIMIT " + to_string(limit);
    CHECK_MESSAGE((co_await scene_.run(query)).numbers == expected, query);
  }

  SieveScene& scene_;
  const bool is_clustered_;
  const cql::Measure measure_;
  std::map<Key, Stored> rows_;
  std::set<Key> lists_;     // rows that have had one
  std::vector<Key> order_;  // of a scan
  int64_t clock_ = 0, last_k_ = 0;
};

void compare_scans(uint64_t seed, ClusterOptions options, int batches) {
  CAPTURE(seed);
  run_cluster(seed, options, [=](SimCluster& cluster) -> Task<void> {
    SieveScene scene(cluster, seed);
    co_await scene.start();
    ScannedTable table(scene, seed);
    co_await table.create();
    co_await scene.pass(seconds(1));
    for (int round = 0; round < 4; ++round) {
      co_await table.write(batches);
      if (round == 2) co_await table.expire();
      co_await table.check();
      co_await scene.flush(round == 3);
    }
    co_await table.check();
    if (cluster.size() == 1) CHECK_GT(scene.sieved_reads, 10);
  });
}

constexpr const char* kQueueTable =
    "CREATE TABLE k.t (k int, c int, v int, PRIMARY KEY (k, c)) WITH compression = {'enabled': false}";

Task<void> write_rows(SieveScene& scene, std::string before, std::string after, int64_t first, int64_t end) {
  while (first < end) {
    std::string batch = "BEGIN UNLOGGED BATCH ";
    for (const int64_t stop = std::min(end, first + 50); first < stop; ++first)
      batch += before + to_string(first) + after;
    co_await scene.run(batch + "APPLY BATCH");
  }
}

// A consumer of the queue in partition `k`, among writes that revive, hide or add rows behind it.
Task<void> consume(SieveScene& scene, int64_t k) {
  const std::string key = to_string(k), insert = "INSERT INTO k.t (k, c) VALUES (" + key + ", ",
                    remove = "DELETE FROM k.t WHERE k = " + key;
  std::set<int64_t> live;
  int64_t tail = 100;
  for (int step = 0; step < 400; ++step) {
    const int64_t kind = scene.below(100), head = live.empty() ? tail : *live.begin(), behind = 1 + scene.below(head);
    if (live.size() < 10) {
      co_await write_rows(scene, insert, "); ", tail, tail + 40);
      for (int i = 0; i < 40; ++i) live.insert(tail++);
    } else if (kind < 70) {
      const int64_t end = head + 1 + scene.below(6);
      co_await write_rows(scene, remove + " AND c = ", "; ", head, end);
      live.erase(live.begin(), live.lower_bound(end));
    } else if (kind < 78) {
      const int64_t first = scene.below(2) * behind, end = head + scene.below(3) - 1;
      co_await scene.run(remove + (first == 0 ? "" : " AND c >= " + to_string(first)) + " AND c <= " + to_string(end));
      if (first <= end) live.erase(live.lower_bound(first), live.upper_bound(end));
    } else if (kind < 82) {
      co_await scene.run(insert + to_string(behind) + ")");
      live.insert(behind);
    } else if (kind < 85) {
      co_await scene.run(remove + " AND c = " + to_string(behind));
      live.erase(behind);
    } else if (kind < 87) {
      co_await scene.run("DELETE FROM k.t USING TIMESTAMP 5 WHERE k = " + key + " AND c < " + to_string(head + 5));
    } else if (kind < 88) {
      co_await scene.run(remove);
      live.clear();
    } else if (kind < 92) {
      co_await scene.flush(kind == 88);
    }
    const int64_t end = scene.below(10) == 0 ? behind : tail;
    const std::string rest = " AND c < " + to_string(end) + " ORDER BY c LIMIT 1";
    const Pages found = co_await scene.run("SELECT c FROM k.t WHERE k = " + key + rest);
    CAPTURE(step);
    CHECK(found.numbers == (live.empty() || *live.begin() >= end ? Numbers{} : Numbers{*live.begin()}));
    // Sorted partitions are read without the shortcut.
    CHECK_EQ(found.warning, (co_await scene.run("SELECT c FROM k.t WHERE k IN (-1, " + key + ")" + rest)).warning);
  }
}

}  // namespace

TEST_CASE(
    "sim: filters, aggregates and the nearest vectors agree with a model across files, deletions, TTLs, pages and "
    "shards") {
  for (uint64_t seed = 0; seed < 8; ++seed)
    compare_scans(seed, {.machines = 1, .shards = seed < 4 ? 1U : 3U, .factor = 1}, 40);
}

TEST_CASE("sim: filters, aggregates and the nearest vectors agree with a model in a ring") {
  for (uint64_t seed = 0; seed < 2; ++seed) compare_scans(seed, {.shards = 2, .factor = 2}, 10);
}

TEST_CASE("sim: the head of a queue and its count of tombstones are those of a read that passes every deleted row") {
  for (uint64_t seed = 0; seed < 4; ++seed) {
    CAPTURE(seed);
    run_cluster(seed, {.machines = 1, .shards = 1 + (seed % 2), .factor = 1},
                [seed](SimCluster& cluster) -> Task<void> {
                  SieveScene scene(cluster, seed);
                  co_await scene.start();
                  co_await scene.run(kQueueTable);
                  for (int64_t k = 1; k <= 3; ++k) co_await consume(scene, k);
                });
  }
}

TEST_CASE("sim: reading the head of a queue does not read the blocks of deleted rows again") {
  run_cluster(1, {.machines = 1, .shards = 2, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
    SieveScene scene(cluster, 1);
    co_await scene.start();
    co_await scene.run(kQueueTable);
    for (int64_t k = 0; k < 4; ++k) {
      const std::string key = to_string(k),
                        remove = "DELETE FROM k.t WHERE k = " + key + (k % 2 == 0 ? " AND c = " : " AND c <= ");
      co_await write_rows(scene, "INSERT INTO k.t (k, c) VALUES (" + key + ", ", "); ", 0, 3010);
      co_await scene.flush();
      co_await write_rows(scene, remove, "; ", k % 2 == 0 ? 0 : 2999, 3000);
      std::vector<uint64_t> blocks;
      for (int64_t head = 3000; head < 3005; ++head) {
        const uint64_t before = scene.blocks_read();
        CHECK((co_await scene.run("SELECT c FROM k.t WHERE k = " + key + " LIMIT 1")).numbers == Numbers{head});
        blocks.push_back(scene.blocks_read() - before);
        co_await scene.run(remove + to_string(head));
      }
      CAPTURE(k);
      CHECK_GT(blocks.front(), 10);
      CHECK_LE(blocks.back(), 4);
    }
  });
}

TEST_CASE("sim: a row that is written into the deleted head of a queue while a read passes it is found") {
  run_cluster(1, {.machines = 1, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
    SieveScene scene(cluster, 1);
    co_await scene.start();
    co_await scene.run(kQueueTable);
    co_await write_rows(scene, "DELETE FROM k.t WHERE k = 1 AND c = ", "; ", 0, 100);
    const std::string head = "SELECT c FROM k.t WHERE k = 1 LIMIT 1";
    CHECK((co_await scene.run(head)).numbers.empty());
    const auto read_around_write = [&](Node& node) -> Task<Status> {
      const Bytes key("\0\0\0\1", 4);
      ReadRange range{.one_partition = true};
      append_partition_prefix(token_of(key), key, range.first_prefix);
      CO_TRY(const auto read,
             node.shards()[ShardId{0}].engine.read(node.catalog().schema()->table("k", "t")->id, range));
      uint32_t skipped = 0;
      ShortcutStream::of(read->stream())->skip_dead_head(skipped);
      co_await scene.run("INSERT INTO k.t (k, c) VALUES (1, 50)");
      Fragment fragment;
      while (read->stream().next(fragment) == Step::fragment) {
      }
      co_return Status{};
    };
    require_ok(co_await cluster.ask(0, read_around_write));
    CHECK((co_await scene.run(head)).numbers == Numbers{50});
  });
}

TEST_CASE("sim: entries and slices of a map that is stored as cells are those of the same map when frozen") {
  run_cluster(1, {.machines = 1, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
    SieveScene scene(cluster, 1);
    co_await scene.start();
    co_await scene.run("CREATE TABLE k.t (k int PRIMARY KEY, m map<decimal, int>, f frozen<map<decimal, int>>)");
    std::string all, kept, removed;
    for (int64_t key = -150; key < 150; ++key) {
      const std::string entry = to_string(2 * key) + ".0: " + to_string(key + 200);
      all += (all.empty() ? "" : ", ") + entry;
      if (key % 7 == 0) removed += (removed.empty() ? "" : ", ") + to_string(2 * key);
      if (key % 7 != 0) kept += (kept.empty() ? "" : ", ") + entry;
    }
    co_await scene.run("INSERT INTO k.t (k, m, f) VALUES (1, {" + all + "}, {" + kept + "})");
    co_await scene.flush();
    co_await scene.run("UPDATE k.t SET m = m - {" + removed + "} WHERE k = 1");
    for (int64_t key = -303; key < 303; key += 3) {
      const std::string one = "[" + to_string(key) + "]";
      const std::string slice = "[" + to_string(key) + ".00.." + to_string(key + scene.below(5) - 1) + "]";
      const Numbers found = (co_await scene.run("SELECT m" + one + ", f" + one + ", m" + slice + ", f" + slice +
                                                ", writetime(m" + one + ") FROM k.t WHERE k = 1"))
                                .numbers;
      CAPTURE(slice);
      CHECK_EQ(found[0], found[1]);
      CHECK_EQ(found[2], found[3]);
      CHECK_EQ(found[4] != 0, found[1] != 0);
      const std::string filter =
          "SELECT k FROM k.t WHERE m" + one + " = " + to_string((key / 2) + 200) + " ALLOW FILTERING";
      CHECK_EQ((co_await scene.run(filter)).numbers.size(), found[1] != 0 ? 1 : 0);
    }
  });
}

}  // namespace ringlet::sim
