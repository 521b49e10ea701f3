// What CQL costs on its way through a node, without sockets and without waiting for the medium: a prepared INSERT, a SELECT of one
// row by its key and by an index, and each row of a page of 5,000. For each, the processor time and the heap allocations of the
// shard's thread; the time is that of the quickest of ten rounds, since whatever else a machine does makes the others slower.
//
// The node is a whole one with a fresh directory, --log-mode periodic and one shard; all rows are in memory.
//
// `language origins` measures what the check of a hub's origins adds to queries of one site. It gives the shard its origins directly.
#include <array>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <limits>

#include "core/features/features.h"
#include "core/node/node.h"
#include "core/node/node_options.h"
#include "core/query/origins.h"
#include "core/query/processor.h"
#include "tests/unit/os_world.h"

static thread_local uint64_t allocations = 0;

void* operator new(size_t bytes) {
  ++allocations;
  void* const memory = std::malloc(bytes);
  if (memory == nullptr) std::abort();
  return memory;
}
void operator delete(void* memory) noexcept { std::free(memory); }
void operator delete(void* memory, size_t) noexcept { std::free(memory); }

using namespace ringlet;

namespace {

constexpr uint32_t kRounds = 10, kRequests = 10000, kRows = kRounds * kRequests;
constexpr uint32_t kPageRows = 5000;  // as many as each sensor has
constexpr uint32_t kWritesTogether = 32;
constexpr uint32_t kSites = 1000, kSiteRows = 100, kSiteRequests = 1000;

template <class T>
T need(Result<T> result) {
  if (result) return *std::move(result);
  std::fprintf(stderr, "language: %s\n", result.error().detail.c_str());
  std::exit(1);
}

double thread_micros() {
  timespec used{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return static_cast<double>(used.tv_sec) * 1e6 + static_cast<double>(used.tv_nsec) / 1e3;
}

class Writes final : public DirectWaiter {
  void fetched(std::optional<BytesView>) override { MUST(false); }  // there is one shard

 public:
  void written(const Status& status) override {
    MUST(status.has_value());
    if (--under_way == 0) ended.notify_all();
  }
  uint32_t under_way = 0;
  Event ended;
};

struct Number {
  std::array<char, 4> bytes{};
  void set(uint32_t to) { store_big(bytes.data(), to); }
  BoundValue bound() const { return {BoundValue::Kind::bytes, BytesView(bytes.data(), bytes.size())}; }
};

OriginsRef sites_in_state(const TableId& table, Origin::State state) {
  const uint32_t scope = table_scope("bench", "hub");
  std::vector<Origin> sites;
  sites.reserve(kSites);
  for (uint32_t site = 0; site < kSites; ++site)
    sites.push_back({.sites = {"site" + std::to_string(site)}, .scopes = {scope}, .state = state, .through_ms = 1});
  Origins origins;
  origins.tables[table].parts.push_back({std::make_shared<const OriginList>(std::move(sites)), scope});
  return std::make_shared<const Origins>(std::move(origins));
}

class Bench {
 public:
  explicit Bench(Node& node) : processor_(node.processor(ShardId{0})), context_{node.env().clock} {}

  Task<void> run() {
    co_await make_tables();
    const BoundValue value{BoundValue::Kind::bytes, BytesView("\x40\x35\0\0\0\0\0\1", 8)};
    const BoundValue note{BoundValue::Kind::bytes, "as measured at the inlet"};
    const std::vector<BoundValue> row{sensor_.bound(), at_.bound(), serial_.bound(), value, note};
    const std::string columns = " (sensor, at, serial, value, note) VALUES (?, ?, ?, ?, ?)";
    std::printf("%-34s %12s %12s\n", "", "microseconds", "allocations");
    co_await measure("INSERT", "INSERT INTO bench.plain" + columns, row, 0);
    co_await measure("INSERT, one column indexed", "INSERT INTO bench.indexed" + columns, row, 0);
    co_await measure("SELECT of a row by its key", "SELECT * FROM bench.plain WHERE sensor = ? AND at = ?",
                     {sensor_.bound(), at_.bound()}, 1);
    co_await measure("SELECT of a row by an index", "SELECT * FROM bench.indexed WHERE serial = ?", {serial_.bound()},
                     1);
    co_await measure("each row of a page of 5,000", "SELECT * FROM bench.plain WHERE sensor = ?", {sensor_.bound()},
                     kPageRows);
  }

  Task<void> run_origins(const Catalog& catalog) {
    co_await make_tables();
    co_await ask(
        "CREATE TABLE bench.hub (site text, id int, time timestamp, v double, PRIMARY KEY ((site, id), time))");
    for (uint32_t row = 0; row < kSiteRows; ++row)
      co_await ask("INSERT INTO bench.hub (site, id, time, v) VALUES ('site500', 1, " + std::to_string(row) + ", 1)");
    const TableId table = catalog.schema()->table("bench", "hub")->id;
    const std::pair<std::string, OriginsRef> cases[] = {
        {"no origins", nullptr},
        {"healthy sites", sites_in_state(table, Origin::State::current)},
        {"overdue sites", sites_in_state(table, Origin::State::overdue)}};
    const std::string series = " FROM bench.hub WHERE site = 'site500' AND id = 1";
    requests_ = kSiteRequests;
    std::printf("%-34s %12s %12s\n", "", "microseconds", "allocations");
    for (const auto& [name, origins] : cases) {
      origins_in(processor_) = origins;
      co_await measure(("one row, " + name).c_str(), "SELECT v" + series + " AND time = 50", {}, 1);
      co_await measure(("sum of 100 rows, " + name).c_str(), "SELECT sum(v)" + series, {}, 1);
      MUST(origins_in(processor_) == origins);
    }
  }

 private:
  Task<void> ask(std::string statement) {
    need(co_await processor_.query(statement, QueryOptions{}, client_, context_));
  }

  Task<void> make_tables() {
    const std::string columns = " (sensor int, at int, serial int, value double, note text, PRIMARY KEY (sensor, at))";
    for (const std::string& statement :
         {std::string("CREATE KEYSPACE bench WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"),
          "CREATE TABLE bench.plain" + columns, "CREATE TABLE bench.indexed" + columns,
          std::string("CREATE INDEX ON bench.indexed (serial)")})
      co_await ask(statement);
  }

  // `rows`: how many each answer has; 0: the statement writes.
  Task<void> measure(const char* name, std::string statement, std::vector<BoundValue> values, uint32_t rows) {
    const QueryResult prepared = need(co_await processor_.prepare(statement, std::nullopt, client_, context_));
    id_ = std::get<PreparedResult>(prepared.body).id;
    options_.values = std::move(values);
    options_.page_size = kPageRows;
    const uint32_t requests = rows == kPageRows ? kRows / kPageRows : requests_;
    const double things = static_cast<double>(requests) * std::max(rows, 1u);
    double quickest = std::numeric_limits<double>::max();
    const uint64_t allocated = allocations;
    for (uint32_t round = 0; round < kRounds; ++round) {
      const double begun = thread_micros();
      for (uint32_t n = 0; n < requests; ++n) {
        const uint32_t number = round * requests + n;
        choose(rows == 0 ? number : static_cast<uint32_t>(uint64_t{number} * 7919 % kRows));
        co_await execute(rows);
      }
      while (writes_.under_way > 0) co_await writes_.ended.wait();
      quickest = std::min(quickest, thread_micros() - begun);
    }
    std::printf("%-34s %12.3f %12.3f\n", name, quickest / things,
                static_cast<double>(allocations - allocated) / (things * kRounds));
  }

  void choose(uint32_t row) {
    sensor_.set(row / kPageRows);
    at_.set(row % kPageRows);
    serial_.set(row);
  }

  // As a connection does it: the short way where the processor takes it, else the long one.
  Task<void> execute(uint32_t rows) {
    while (writes_.under_way == kWritesTogether) co_await writes_.ended.wait();
    ++writes_.under_way;
    auto how = processor_.execute_directly(id_, options_, client_, writes_, answer_);
    if (how == QueryProcessor::Direct::entered) co_return;
    --writes_.under_way;
    if (how == QueryProcessor::Direct::blocked)
      answer_ = std::get<RowsResult>(need(co_await processor_.continue_read(writes_, client_, context_)).body);
    if (how == QueryProcessor::Direct::declined) {
      QueryResult result = need(co_await processor_.execute(id_, options_, client_, context_));
      if (rows == 0) co_return;
      answer_ = std::get<RowsResult>(std::move(result.body));
    }
    MUST(answer_.row_count == rows);
  }

  QueryProcessor& processor_;
  const RequestContext context_;
  ClientState client_;
  Number sensor_, at_, serial_;
  Bytes id_;
  QueryOptions options_;
  RowsResult answer_;
  Writes writes_;
  uint32_t requests_ = kRequests;
};

Task<void> run(Env& env, bool of_origins) {
  NodeOptions options;
  options.memory_bytes = size_t{1} << 30;
  options.log.mode = LogMode::periodic;
  const std::unique_ptr<Node> node = need(co_await start_node(env, std::move(options)));
  Bench bench(*node);
  co_await (of_origins ? bench.run_origins(node->catalog()) : bench.run());
  MUST((co_await node->stop(env.clock.now() + seconds(60))).has_value());
}

}  // namespace

int main(int argc, char** argv) {
  OsWorld world;
  world.run(run(world.env(), argc > 1 && std::string_view(argv[1]) == "origins"));
  return 0;
}
