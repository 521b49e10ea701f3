#include "core/features/ingest/batch.h"

#include <doctest/doctest.h>

#include <set>

#include "core/data/keys.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/mqtt/message_source.h"
#include "core/features/ingest/schema/conversion.h"
#include "tests/unit/features/ingest/ingest_kit.h"

namespace ringlet::ingest {
namespace {

// Runs a source as Ingest does, and keeps the last value of each double cell by "series/time/column".
struct BatchRun {
  static constexpr Timestamp kNow{1'000'000};

  void store(PointSource& source, size_t batch_bytes) {
    while (source.bytes_left() > 0) {
      batch.begin({schema, &anybody, nullptr, &refusals, &arrivals, batch_bytes, false, SIZE_MAX,
                   uses_blocks ? &series : nullptr});
      source.fill(batch);
      const std::vector<TableNeeds> all_needs = batch.needs();
      for (const TableNeeds& needs : all_needs) {
        statements.push_back(SchemaPlanner{*schema, anybody, 64u << 20, 1}.create_or_alter(needs).value());
        schema = with_statement(*schema, statements.back());
      }
      if (!all_needs.empty()) continue;
      for (const BatchCollisions::Lookup& lookup : batch.collisions().lookups())
        batch.collisions().separate(lookup, {}, origins);
      if (uses_blocks)
        for (const ReadingBlock& block : batch.blocks().take(kNow, Seconds{0}, history)) apply_block(block);
      for (Mutation mutation; batch.mutations().next(kNow, Seconds{0}, mutation, history); ++mutations)
        apply_mutation(mutation);
      for (const Rejection& one : batch.rejections()) written.insert(std::to_string(one.source) + one.error.detail);
      source.commit(batch);
      ++batches;
    }
  }
  void store(std::string_view lines, size_t batch_bytes = kBatchBytesMax) {
    LineSource source(keyspace, unit_ns, 0);
    source.feed(lines, true);
    store(source, batch_bytes);
    rejected += source.rejected();
  }
  void apply_block(const ReadingBlock& block) {
    REQUIRE(block.is_within_limits());
    ++blocks;
    Mutation mutation;
    for (BlockMutations parts(block); parts.next(mutation);) apply_mutation(mutation);
  }
  void apply_mutation(const Mutation& mutation) {
    Bytes encoded;
    ByteWriter out(encoded);
    encode_mutation(mutation, out);
    REQUIRE(decode_mutation(encoded));  // checks the order of rows and cells
    sizes.push_back(mutation.bytes());
    const TableRef table = schema->table(mutation.table);
    const std::string partition =
        table->keyspace + table->name + std::to_string(mutation.token.raw) + mutation.partition_key;
    written.insert(partition + mutation.static_row);
    for (const RowWrite& write : mutation.rows) {
      written.insert(partition + write.position + write.row);
      const auto time =
          static_cast<int64_t>(ByteReader(split_position(*table, write.position, {})->front()).big<uint64_t>());
      RowReader row(write.row);
      for (CellView cell; row.next(cell);)
        cells[mutation.partition_key + "/" + std::to_string(time) + "/" + table->find(cell.column)->name] =
            std::bit_cast<double>(ByteReader(cell.value).big<uint64_t>());
    }
  }

  SchemaRef schema = schema_of({});
  const Identity anybody;
  SchemaRefusals refusals;
  ArrivalTimes arrivals;
  RecentOrigins origins;
  SeriesCache series{2048};
  std::string keyspace = "k";
  int64_t unit_ns = kNanosPerMilli;
  std::optional<History> history;
  bool uses_blocks = true;  // and the series cache
  Batch batch;
  std::multiset<std::string> written;  // the bytes of all rows, and the rejections
  std::map<std::string, double> cells;
  std::vector<std::string> statements;
  std::vector<size_t> sizes;
  uint64_t batches = 0, rejected = 0, blocks = 0, mutations = 0;
};

std::string random_line(SeededRng& rng) {
  const auto any = [&rng](std::initializer_list<const char*> texts) {
    return std::string(texts.begin()[rng.below(texts.size())]);
  };
  std::string line = any({"m", "m", "coarse", "down", "kinds", "tagged"});
  line += ",d=" + std::to_string(rng.below(8));
  line += any({"", "", "", ",e=x", ",e=y\\ z", ",e=x,e=y"});
  for (uint64_t i = 0, fields = 1 + rng.below(3); i < fields; ++i) {
    line += i == 0 ? " " : ",";
    line += rng.below(30) == 0 ? any({"i=2.5", "v=\"x\"", "b=2.5", "d=\"1\"", "e=\"x\"", "nanos=3i"})
                               : any({"v=1.5", "v=-2i", "i=-7i", "i=8", "b=t", "s=\"\"", "s=\"text\""});
  }
  if (rng.below(60) == 0) line += ",s=\"" + std::string(kReadingValueBytesMax + 1, 'x') + '"';
  return line + any({"", " -1000001", " -1", " 0", " 999999", " 1000000", " 5000000", " 9000000000000000000"}) + "\n";
}

TEST_SUITE("ingest batches") {
  TEST_CASE("random lines give the cells of a model in which the later value wins, however small the batches are") {
    for (const size_t batch_bytes : {size_t{1}, size_t{6000}, kBatchBytesMax}) {
      SeededRng rng(batch_bytes);
      std::map<std::string, double> model;
      std::string lines;
      for (int number = 0; number < 400; ++number) {
        const std::string a = "a=" + std::to_string(rng.below(3)), b = "b=" + std::to_string(rng.below(2));
        const std::string time = std::to_string(static_cast<int>(rng.below(20)) - 10);
        lines += rng.below(2) == 0 ? "m," + a + "," + b : "m," + b + "," + a;
        for (uint64_t i = 0, fields = 1 + rng.below(4); i < fields; ++i) {
          const std::string name = "f" + std::to_string(rng.below(6));
          const uint64_t value = rng.below(1000);
          lines += (i == 0 ? " " : ",") + name + "=" + std::to_string(value);
          model[a + "," + b + "/" + time + "/" + name] = static_cast<double>(value);
        }
        lines += " " + time + "\n";
      }
      BatchRun run;
      run.store(lines, batch_bytes);
      CHECK(run.cells == model);
      CHECK_EQ(run.batches == 1, batch_bytes == kBatchBytesMax);
    }
  }
  TEST_CASE("the series cache and blocks change no row and no rejection, whatever the table's key") {
    BatchRun fast, slow;
    fast.schema = slow.schema = schema_of(
        {"CREATE TABLE k.coarse (d int, ts timestamp, v float, i smallint, PRIMARY KEY (d, ts)) WITH "
         "default_time_to_live = 9",
         "CREATE TABLE k.down (series text, time timestamp, nanos int, i int, PRIMARY KEY (series, time, nanos)) "
         "WITH CLUSTERING ORDER BY (time DESC, nanos DESC)",
         "CREATE TABLE k.kinds (d text, day date, e text, time timestamp, v decimal, PRIMARY KEY ((d, day), e, time))",
         "CREATE TABLE k.tagged (d text, time timestamp, nanos int, e text STATIC, PRIMARY KEY (d, time, nanos))"});
    slow.uses_blocks = false;
    fast.unit_ns = slow.unit_ns = 1;
    SeededRng rng(1);
    for (int round = 0; round < 30; ++round) {
      std::string lines;
      for (int number = 0; number < 100; ++number) lines += random_line(rng);
      fast.history = slow.history = round % 3 == 0 ? std::optional(History{round}) : std::nullopt;
      fast.store(lines);
      slow.store(lines);
      REQUIRE(std::exchange(fast.written, {}) == std::exchange(slow.written, {}));
    }
    CHECK_LT(fast.mutations, slow.mutations / 4);
  }
  TEST_CASE("a request is one block for each table, unless that would exceed a limit or be mostly empty") {
    BatchRun run;
    std::string many_series, many_rows, long_texts, sparse;
    for (size_t i = 0; i <= kReadingRowsMax; ++i) {
      const std::string number = std::to_string(i);
      if (i < 1000) many_series += "m,s=" + number + " v=1 1\nn,s=" + number + " v=1 1\n";
      if (i < 1500) long_texts += "m t=\"" + std::string(kReadingValueBytesMax, 'x') + "\" " + number + "\n";
      if (i < 50) sparse += "wide,s=" + number + " f" + number + "=1 1\n";
      many_rows += "m v=1 " + number + "\n";
    }
    for (const std::string& lines : {many_series, many_rows, long_texts}) {
      run.store(lines);
      CHECK_EQ(std::exchange(run.blocks, 0), 2);
    }
    CHECK_EQ(run.cells.size(), 1000 + 1500 + kReadingRowsMax + 1);
    run.store(sparse);
    CHECK_EQ(run.mutations, 50);
  }
  TEST_CASE("a series that was seen before follows a change of its table, its keyspace or its rule") {
    BatchRun run;
    run.store("m,s=a v=1 1");
    run.schema = schema_of({"CREATE TABLE k.m (s text, time timestamp, v double, PRIMARY KEY (s, time))",
                            "CREATE KEYSPACE o WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
                            "CREATE TABLE o.m (series text, time timestamp, nanos int, s text STATIC, v double, "
                            "PRIMARY KEY (series, time, nanos))"});
    run.store("m,s=a v=2 2");
    run.keyspace = "o";
    run.store("m,s=a v=3 3");
    for (const char* filter : {"{s}/+", "+/{s}"}) {
      Message message{"b/c", "m v=4 4"};
      const MqttRule rule{.filter = filter, .keyspace = "k", .time_unit_ns = kNanosPerMilli};
      MessageSource source({&message, 1}, {&rule, 1});
      run.store(source, kBatchBytesMax);
    }
    CHECK(run.cells ==
          std::map<std::string, double>{{"s=a/1/v", 1}, {"a/2/v", 2}, {"s=a/3/v", 3}, {"b/4/v", 4}, {"c/4/v", 4}});
  }
  TEST_CASE("a series is one mutation, unless that would be large") {
    BatchRun run;
    run.uses_blocks = false;
    run.store("m,s=a v=1 2\nm,s=b v=1 1\nm,s=a v=1 1");
    CHECK_EQ(run.sizes.size(), 2);
    std::string lines;
    for (int time = 0; time < 5000; ++time) lines += "m,s=c v=1 " + std::to_string(time) + "\n";
    run.store(lines);
    CHECK_EQ(run.cells.size(), 5003);
    CHECK_LT(std::ranges::max(run.sizes), kLargeRequestBytes);
  }
  TEST_CASE("one statement creates a table, one adds all new columns, and a rejected line adds none") {
    BatchRun run;
    run.store("m,t=1 v=1 1\nm v=2,w=2 2");
    run.store("m x\"=1 3\nm,u=1 v=1 4\nm y=1,v=\"x\" 5");
    const std::vector<std::string> expected = {
        R"(CREATE TABLE IF NOT EXISTS k.m (series text, time timestamp, nanos int, t text STATIC, )"
        R"(v double, w double, PRIMARY KEY ((series), time, nanos)) )"
        R"(WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'min_threshold': 8})",
        R"(ALTER TABLE k.m ADD IF NOT EXISTS ("x""" double, u text STATIC))"};
    CHECK_EQ(run.statements, expected);
    CHECK_EQ(run.rejected, 1);
  }
  TEST_CASE("a line adds no column if it lacks a key, or conflicts with a column that its own request adds") {
    BatchRun run;
    run.schema = schema_of({"CREATE TABLE k.own (d text, time timestamp, v double, PRIMARY KEY (d, time))"});
    run.store("own extra=1 1\nm v=1 1\nm,tag=a extra=1,v=\"x\" 2\nn v=1,v=\"x\" 3");
    CHECK_EQ(run.rejected, 3);
    CHECK_EQ(run.schema->table("k", "own")->star().size(), 3);
    CHECK_EQ(run.schema->table("k", "m")->star().size(), 4);
    CHECK(!run.schema->table("k", "n"));
  }
  TEST_CASE("a number fits a numeric column that another kind of number created, if that can hold it") {
    BatchRun run;
    run.store("m v=1.5 1\nn count=1i 1");
    run.store("m v=2i 2\nm v=3u 3\nn count=4 2\nn count=5.0 3\nn count=6u 4");
    CHECK_EQ(run.rejected, 0);
    CHECK_EQ(run.cells.at("-/2/v"), 2);
    CHECK_EQ(std::bit_cast<int64_t>(run.cells.at("-/3/count")), 5);
    run.store("m v=9007199254740993i 4\nn count=true 5\nn count=18446744073709551615u 6");
    for (const char* sibling : {"-/4/v::bigint", "-/5/count::boolean", "-/6/count::varint"})
      CHECK(run.cells.contains(sibling));
  }
  TEST_CASE("a fraction in an integer field adds a sibling column, which then gets every number") {
    BatchRun run;
    run.store("m v=1i 1");
    run.store("m v=2.5 2\nm v=3.5 3\nm v=3i 3\nm v=9007199254740993i 4\nn u=1u 5\nn u=0.5 6");
    CHECK_EQ(run.rejected, 0);
    CHECK_EQ(run.cells.at("-/2/v::float"), 2.5);
    CHECK_FALSE(run.cells.contains("-/2/v"));
    CHECK_EQ(run.cells.at("-/3/v::float"), 3);
    CHECK_EQ(std::bit_cast<int64_t>(run.cells.at("-/4/v")), 9007199254740993);
    CHECK_EQ(run.cells.at("-/6/u::float"), 0.5);
    run.store("m v=true 7\nm v=\"1.5\" 8\nm v=18446744073709551615u 9");
    CHECK_EQ(run.rejected, 1);
    CHECK_EQ(run.cells.at("-/7/v::float"), 1);
    CHECK_EQ(run.cells.at("-/9/v::float"), 0x1p64);
  }
  TEST_CASE("a fraction is a type conflict if the sibling may not be added, or its name is taken") {
    BatchRun run;
    run.store("m v=1i 1\nn v=1i,v::float=true 1");
    run.refusals.emplace("k.m", Error(Errc::unauthorized, "no"));
    run.store("m v=1.5 2\nn v=1.5 2");
    REQUIRE_EQ(run.rejected, 2);
    CHECK(run.batch.rejections().front().error.code == Errc::invalid);
    CHECK(run.batch.rejections().front().error.detail.contains("add the double column 'v::float'"));
  }
  TEST_CASE("numbers are written as blocks and without a read, whatever other types their field has had") {
    BatchRun run;
    run.store("m a=\"unavailable\",b=true,c=1 1\nm a=1,b=1,c=true 2");
    run.mutations = 0;
    run.store("m a=1.5,b=2.5,c=3.5 3");
    CHECK_FALSE(run.batch.needs_reads());
    CHECK_EQ(run.mutations, 0);
    CHECK_EQ(run.cells.at("-/3/a::float") + run.cells.at("-/3/b::float") + run.cells.at("-/3/c"), 7.5);
  }
  TEST_CASE("the fast path for short decimals gives the same bits as the full conversion") {
    const Column column{.name = "v", .type = native_type(TypeKind::double_), .kind = ColumnKind::regular};
    SeededRng rng(1);
    int taken = 0;
    for (int i = 0; i < 20'000; ++i) {
      std::string text(static_cast<size_t>(rng.below(18)), ' ');
      for (char& c : text) c = "0123456789001234567899..-e"[rng.below(26)];
      const std::optional<double> fast = short_decimal({.text = text});
      if (!fast) continue;
      ++taken;
      REQUIRE_EQ(std::bit_cast<uint64_t>(*fast), load_big<uint64_t>(convert({.text = text}, column).value().data()));
    }
    CHECK_GT(taken, 5000);
  }
  TEST_CASE("a refused change of the schema rejects only the lines that need it") {
    BatchRun run;
    run.store("m v=1 1");
    run.refusals.emplace("k.m", Error(Errc::unauthorized, "no"));
    run.store("m v=2,w=2 2\nm v=3 3\nm,t=1 v=4 4\nm,t=1 v=5 5");
    CHECK(run.cells == std::map<std::string, double>{{"-/1/v", 1}, {"-/3/v", 3}});
    CHECK_EQ(run.rejected, 3);
  }
  TEST_CASE("writes create columns only as far as the node's memory allows") {
    const SchemaRef schema = schema_of({});
    const Identity anybody;
    const TableNeeds needs{standard_table("k", "m"), true, {{"a"}, {"b"}, {"c"}}};
    CHECK(SchemaPlanner{*schema, anybody, 3 * kMemoryBytesPerColumn, 1}.create_or_alter(needs));
    CHECK_FALSE(SchemaPlanner{*schema, anybody, 2 * kMemoryBytesPerColumn, 1}.create_or_alter(needs));
  }
  TEST_CASE("a message of many lines continues in the next batch, and keeps its first rejection") {
    std::vector<Message> messages(2, {"t", "m v=1 1\nm v=x 2\nm v=3 3\nm v=y 4"});
    messages[1].payload = "m v=5 5";
    const MqttRule rules[] = {{.filter = "t", .keyspace = "k", .time_unit_ns = kNanosPerMilli}};
    MessageSource source(messages, rules);
    BatchRun run;
    run.store(source, 1);
    CHECK(run.cells == std::map<std::string, double>{{"-/1/v", 1}, {"-/3/v", 3}, {"-/5/v", 5}});
    CHECK(messages[0].rejection.value().detail.contains("'x'"));
    CHECK_FALSE(messages[1].rejection);
  }
  TEST_CASE("an array of objects continues in the next batch, and a bad object costs no other") {
    std::vector<Message> messages(
        1, {"t/a", R"([{"time": 1, "v": 1}, 7, {"time": 2, "v": 2, "w": "x"}, {"time": 3, "w": 3}])"});
    const MqttRule rules[] = {
        {.filter = "t/{d}", .keyspace = "k", .table = "t", .column = "v", .time_unit_ns = kNanosPerMilli}};
    MessageSource source(messages, rules);
    BatchRun run;
    run.schema = schema_of({"CREATE TABLE k.t (d text, time timestamp, v double, w double, PRIMARY KEY (d, time))"});
    run.store(source, 1);
    CHECK(run.cells == std::map<std::string, double>{{"a/1/v", 1}, {"a/2/v", 2}, {"a/3/w", 3}});
    CHECK_EQ(run.batches, 4);
    CHECK(messages[0].rejection.value().detail.contains("not a JSON object"));
    CHECK_EQ(messages[0].skipped_members, 1);
  }
  TEST_CASE("a member whose column may not be added is skipped, and the rest of its message is stored") {
    std::vector<Message> messages{{"t/a", R"({"time": 1, "v": 1, "new": 2})"}, {"t/a", R"({"time": 2, "new": 2})"}};
    const MqttRule rules[] = {{.filter = "t/{d}",
                               .keyspace = "k",
                               .table = "t",
                               .unknown = UnknownNames::add,
                               .time_unit_ns = kNanosPerMilli}};
    MessageSource source(messages, rules);
    BatchRun run;
    run.schema = schema_of({"CREATE TABLE k.t (d text, time timestamp, v double, PRIMARY KEY (d, time))"});
    run.refusals.emplace("k.t", Error(Errc::unauthorized, "no"));
    run.store(source, kBatchBytesMax);
    CHECK(run.cells == std::map<std::string, double>{{"a/1/v", 1}});
    CHECK((!messages[0].rejection && messages[0].skip_reason.contains("cannot add the column 'new'")));
    CHECK(messages[1].rejection.value().code == Errc::unauthorized);
  }
  TEST_CASE("arrivals get different times, which follow a clock that is set back") {
    ArrivalTimes times;
    CHECK_EQ(times.next(Timestamp{5'000'100}), 5'000'000'000);
    CHECK_EQ(times.next(Timestamp{5'000'200}), 5'000'200'000);
    CHECK_EQ(times.in_free_millisecond(1, 5'000'000'000), 5'000'000'000);
    CHECK_EQ(times.in_free_millisecond(1, 5'000'200'000), 5'001'000'000);
    CHECK_EQ(times.in_free_millisecond(2, 5'000'200'000), 5'000'000'000);
    CHECK_EQ(times.in_free_millisecond(1, times.next(Timestamp{1'000'000})), 1'000'000'000);
  }
}

}  // namespace
}  // namespace ringlet::ingest
