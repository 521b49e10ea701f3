// Reading blocks in the engine and the commit log. The model gets each block's mutations.
#include <doctest/doctest.h>

#include "core/data/keys.h"
#include "core/env/read_file.h"
#include "core/membership/version_gate.h"
#include "core/storage/log/log_replay.h"
#include "core/storage/log/reading_codec.h"
#include "tests/sim/block_generator.h"
#include "tests/sim/uplink_scene.h"

namespace ringlet::sim {
namespace {

struct BlockScene : LoneSite {
  using LoneSite::LoneSite;

  Node& node() { return site.node.node(); }

  Task<void> begin(std::string options = "") {
    co_await site.start();
    const std::vector<std::string> tables = {
        "CREATE TABLE k.t (series text, time timestamp, nanos int, tag text STATIC, v double, f float, note text, "
        "PRIMARY KEY (series, time, nanos))" +
        options};
    co_await site.cql.make(tables);
    table = node().catalog().schema()->table("k", "t");
    blocks.now = site.node.now();
    blocks.statics = {table->find("tag")->id};
    blocks.fields = {{table->find("v")->id, 8}, {table->find("f")->id, 4}, {table->find("note")->id, 0}};
    std::ranges::sort(blocks.fields, {}, &BlockGenerator::Field::column);
  }

  ReadingBlock next_block() {  // with the series of one shard
    blocks.base += 10;
    ReadingBlock all = blocks.block();
    all.table = table->id;
    std::vector<uint32_t> own;
    for (uint32_t i = 0; i < all.series.size(); ++i)
      if (node().shards().owner_of(all.series[i].token) == node().shards().owner_of(all.series[0].token))
        own.push_back(i);
    return select_series(all, own);
  }

  void remember(const ReadingBlock& block) {
    for (size_t i = 0; i < block.series.size(); ++i) model.apply(mutation_of(block, i));
  }

  Task<Status> write(ReadingBlock block) {
    const RequestContext context = site.node.context();
    Bytes encoded;
    if (roll(dice, 2) == 0) ReadingCodec().encode(block, encoded);
    auto apply = [&](Shard& shard) { return shard.engine.apply_block(block, context, encoded); };
    const Status written = co_await node().shards().run_on(node().shards().owner_of(block.series[0].token), apply);
    if (written) remember(block);
    co_return written;
  }

  // Sends each row by itself, in one group and in any order, with a deletion here and there. Returns how many writes that were.
  Task<size_t> write_rows(ReadingBlock block) {
    std::vector<Mutation> writes;
    for (size_t i = 0; i < block.series.size(); ++i) {
      Mutation one = mutation_of(block, i);
      for (const RowWrite& row : std::exchange(one.rows, {})) {
        one.rows = {row};
        one.partition_deletion = roll(dice, 50) == 0 ? Deletion{blocks.stamp(), blocks.now} : Deletion{};
        writes.push_back(one);
      }
    }
    std::ranges::shuffle(writes, dice);
    std::vector<AwaitedWrite> answers(writes.size());
    for (size_t i = 0; i < writes.size(); ++i) {
      require_ok(node().shards()[ShardId{0}].engine.enter(writes[i], answers[i]));
      model.apply(writes[i]);
    }
    for (AwaitedWrite& answer : answers) require_ok(co_await answer);
    co_return writes.size();
  }

  Task<void> flush_one_shard() {
    auto flush = [this](Shard& shard) { return shard.engine.flush(table->id); };
    require_ok(co_await node().shards().run_on(ShardId{static_cast<uint16_t>(roll(dice, site.shards))}, flush));
  }

  Task<bool> is_like_model(ReadRange range = {}) {
    const auto seen = co_await site.node.read(*table, range, blocks.now);
    co_return seen == model.read(table->id, range, blocks.now);
  }

  size_t logged_blocks() {
    size_t count = 0;
    const auto visit = [&count](const log_format::FoundRecord& record, uint64_t) {
      count += is_encoded_block(record.payload) ? 1 : 0;
      return Status{};
    };
    const auto names = site.world.disk.list("commitlog").value();
    for (const std::string& name : names)
      scan_log_segment(read_file_now(site.world.disk, "commitlog/" + name, 1u << 20).value(),
                       log_segment_of(name).value_or(SegmentId{}), {}, visit);
    return count;
  }

  BlockGenerator blocks{dice};
  TableRef table;
  DataModel model;
};

Task<void> blocks_through_power_cuts(BlockScene& scene) {
  Site& site = scene.site;
  site.node.set_log_segment_bytes(8u << 10);
  co_await scene.begin(" WITH caching = {'rows_per_partition': 'ALL'}");
  scene.blocks.series_rows_max = roll(scene.dice, 3) == 0 ? 40 : 8;
  ReadRange cached{.one_partition = true};
  append_partition_prefix(token_of("sensor=s1"), "sensor=s1", cached.first_prefix);
  for (int life = 0; life < 8; ++life) {
    if (roll(scene.dice, 2) == 0) co_await scene.flush_one_shard();
    if (roll(scene.dice, 6) == 0) {
      require_ok(co_await site.node.truncate(*scene.table));
      scene.model.truncate(scene.table->id);
    }
    for (uint64_t left = roll(scene.dice, 16); left > 0; --left) {
      require_ok(co_await scene.write(scene.next_block()));
      CHECK(co_await scene.is_like_model(cached));
    }
    co_await site.cql.must("ALTER TABLE k.t ADD c" + std::to_string(life) + " int");
    site.world.disk.plan({.nth = 1 + roll(scene.dice, 4)});
    ReadingBlock unsure = scene.next_block();
    while (co_await scene.write(unsure)) unsure = scene.next_block();
    site.shards = 1 + roll(scene.dice, 2);
    co_await site.lose_power(roll(scene.dice, 5));
    if (co_await scene.is_like_model()) continue;
    scene.remember(unsure);  // all of it, or nothing
    CHECK(co_await scene.is_like_model());
  }
  co_await site.stop();
}

Task<void> blocks_wait_for_the_gate(BlockScene& scene) {
  Site& site = scene.site;
  site.node.options().versions.supported = FormatVersion{2};
  co_await scene.begin();
  co_await site.stop();
  site.node.options().versions.supported = kNewestFormat;
  co_await site.start();
  require_ok(co_await scene.write(scene.next_block()));
  CHECK_EQ(scene.logged_blocks(), 0);
  CHECK(co_await scene.node().version_gate().finalize());
  co_await site.sleep(seconds(1));
  require_ok(co_await scene.write(scene.next_block()));
  CHECK_EQ(scene.logged_blocks(), 1);
  co_await site.lose_power(0);
  CHECK(co_await scene.is_like_model());
  co_await site.cql.must("ALTER KEYSPACE k WITH durable_writes = false");
  const uint64_t records = scene.node().log().counts().records;
  require_ok(co_await scene.write(scene.next_block()));
  CHECK_EQ(scene.node().log().counts().records, records);
  CHECK(co_await scene.is_like_model());
  co_await site.cql.must("DROP TABLE k.t");
  CHECK_FALSE(co_await scene.write(scene.next_block()));
  co_await site.stop();
}

Task<void> single_rows_become_blocks(BlockScene& scene) {
  Site& site = scene.site;
  site.shards = 1;
  site.node.options().versions.supported = FormatVersion{2};
  co_await scene.begin();
  co_await site.stop();
  site.node.options().versions.supported = kNewestFormat;
  co_await site.start();
  scene.blocks.series_rows_max = 60;
  for (const bool is_finalized : {false, true}) {
    if (is_finalized) CHECK(co_await scene.node().version_gate().finalize());
    co_await site.sleep(seconds(1));
    const Engine& engine = scene.node().shards()[ShardId{0}].engine;
    const uint64_t before = engine.counts().writes;
    size_t writes = 0;
    while (writes < 1000) writes += co_await scene.write_rows(scene.next_block());
    CHECK_EQ(engine.counts().writes - before, writes);
    CHECK_EQ(scene.logged_blocks() > 0, is_finalized);
    CHECK(co_await scene.is_like_model());
    co_await site.lose_power(0);
    CHECK(co_await scene.is_like_model());
  }
  for (size_t writes = 0; writes < 300;) writes += co_await scene.write_rows(scene.next_block());
  require_ok(co_await site.node.truncate(*scene.table));  // it waits for each write that has begun
  co_await site.stop();
}

Task<void> blocks_reach_a_change_log(BlockScene& scene) {
  Site& site = scene.site;
  site.shards = 1;
  co_await scene.begin();
  const ReadingBlock before = scene.next_block(), after = scene.next_block();
  require_ok(co_await scene.write(before));
  co_await site.cql.must("ALTER TABLE k.t WITH cdc = true");
  require_ok(co_await scene.write(after));
  co_await site.lose_power(0);
  const auto counts = co_await site.numbers(R"(SELECT count(time), count("cdc$end_of_batch") FROM k.t_cdc_log)");
  CHECK_EQ(counts[0], before.rows() + after.rows());
  CHECK_EQ(counts[1], 1 + after.series.size());
  co_await site.stop();
}

// The blocks take a few bytes each in the log, and more than the memtables' budget together.
Task<void> blocks_replay_in_little_memory(BlockScene& scene) {
  Site& site = scene.site;
  site.shards = 1;
  site.node.options().memory_bytes = 256u << 20;
  co_await scene.begin();
  constexpr uint32_t kBlocks = 24, kSeries = 1000;
  for (uint32_t first = 0; first < kBlocks * kSeries; first += kSeries) {
    ReadingBlock block{.table = scene.table->id, .tail_bytes = 5};
    for (uint32_t i = first; i < first + kSeries; ++i) {
      const std::string key = Bytes(100, 'k') + std::to_string(i);
      block.add_series(token_of(key), key, "\x02", {}, 1);
    }
    block.times.resize(kSeries);
    block.tails.resize(kSeries, 0x02'8000'0000);
    require_ok(co_await scene.write(std::move(block)));
  }
  CHECK_EQ(site.node.sstables(*scene.table), 0);
  site.node.options().memory_bytes = 56u << 20;
  site.shards = 2;
  co_await site.lose_power(0);
  CHECK_GT(site.node.sstables(*scene.table), 0);
  co_await site.lose_power(0);
  CHECK_EQ((co_await site.numbers("SELECT count(*) FROM k.t"))[0], kBlocks * kSeries);
  co_await site.stop();
}

// The records grow from a tenth of a page to most of one.
Task<void> blocks_write_one_page_each(BlockScene& scene) {
  scene.site.shards = 1;
  co_await scene.begin();
  constexpr uint32_t kBlocks = 40;
  const uint64_t before = scene.node().log().counts().page_bytes_written;
  for (uint32_t i = 0; i < kBlocks; ++i) {
    ReadingBlock block{.table = scene.table->id, .tail_bytes = 5, .fields = {{scene.table->find("v")->id}}};
    const std::string key = std::to_string(i);
    block.add_series(token_of(key), key, "\x02", {}, 400);
    for (uint64_t row = 0; row < 400; ++row) {
      block.times.push_back(row);
      block.fields[0].words.push_back(scene.dice() >> (kBlocks - i) * 7 / 5);
    }
    block.tails.resize(block.rows(), 0x02'8000'0000);
    if (i == kBlocks / 2) scene.site.world.disk.plan({FaultKind::io_error, DiskOp::sync, 1, false, "commitlog/"});
    require_ok(co_await scene.write(std::move(block)));
  }
  CHECK_LE((scene.node().log().counts().page_bytes_written - before) / 4096, kBlocks + 4);
  co_await scene.site.lose_power(0);
  CHECK(co_await scene.is_like_model());
  co_await scene.site.stop();
}

Task<void> uplink_sends_the_rest_of_a_block(uplink::Scene& scene) {
  Site& site = scene.gateway;
  site.node.options().memory_bytes = 512u << 20;  // so that the uplink needs no flush, which would leave it a file
  site.shards = 1;
  co_await scene.begin();
  const TableRef table = site.node.node().catalog().schema()->table("k", "t");
  const Bytes zero(4, '\0'), position = make_position(*table, {zero, zero});
  ReadingBlock block{.table = table->id, .at = site.world.clock.wall()};
  for (int32_t p = 0; p < 2000; ++p) {
    Bytes key;
    ByteWriter(key).big(p);
    block.add_series(token_of(key), key, BytesView(position).substr(0, 2), {}, 1);
    block.times.push_back(load_big<uint64_t>(&position[2]));
  }
  block.tails.resize(block.rows());
  const RequestContext context = site.node.context();
  require_ok(co_await site.node.node().shards()[ShardId{0}].engine.apply_block(block, context));
  while ((co_await scene.uplink()).report.sent_rows < 300) co_await site.sleep(millis(1));
  scene.weather.is_down = true;
  require_ok(co_await scene.uplinks().store());
  co_await site.lose_power(0);
  CHECK_LT((co_await uplink::content_of(scene.target)).size(), block.rows());
  scene.weather = {};
  co_await scene.dial();
  CHECK(co_await scene.gets_through());
  CHECK_EQ((co_await uplink::content_of(scene.target)).size(), block.rows());
  co_await scene.end();
}

void run_blocks(size_t seed_count, Task<void> (*scenario)(BlockScene&)) {
  for (const uint64_t seed : seeds(seed_count)) {
    BlockScene scene(seed);
    scene.site.world.run(scenario(scene));
  }
}

}  // namespace

TEST_CASE("sim: a block equals its mutations through power cuts, flushes and other numbers of shards") {
  run_blocks(10, blocks_through_power_cuts);
}
TEST_CASE("sim: blocks are logged only from format version 3 on, and only with durable writes") {
  run_blocks(1, blocks_wait_for_the_gate);
}
TEST_CASE("sim: single rows that arrive together are logged as blocks from format version 3 on") {
  run_blocks(4, single_rows_become_blocks);
}
TEST_CASE("sim: after a power cut, an uplink sends the rest of a block") {
  uplink::play(1, uplink_sends_the_rest_of_a_block);
}
TEST_CASE("sim: a synced block writes one page if it fits into one") { run_blocks(1, blocks_write_one_page_each); }
TEST_CASE("sim: a change log has each row of a block") { run_blocks(2, blocks_reach_a_change_log); }
TEST_CASE("sim: blocks are replayed in less memory than they were written with") {
  run_blocks(1, blocks_replay_in_little_memory);
}

}  // namespace ringlet::sim
