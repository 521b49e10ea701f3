#include "core/replication/repair/hints.h"

#include <doctest/doctest.h>

#include "tests/sim/node_driver.h"
#include "tests/sim/sim_world.h"

namespace ringlet {
namespace {

using sim::require_ok;

Mutation write_of(const std::string& key) {
  Mutation mutation;
  mutation.table = uuid_from_bytes("0123456789abcdef");
  mutation.partition_key = key;
  mutation.partition_deletion = {Timestamp{5}, Seconds{6}};
  return mutation;
}

NodeId node_of(uint8_t number) {
  NodeId id;
  id.raw[0] = number;
  return id;
}

std::string keys_of(const std::vector<Hint>& hints) {
  std::string keys;
  for (const Hint& hint : hints) keys += hint.mutation.partition_key + " ";
  return keys;
}

Bytes some_file() {
  Bytes file = encode_record_log_header({"RINGHINT", 1}), mutation;
  ByteWriter out(mutation);
  encode_mutation(write_of("k"), out);
  for (const uint64_t when : {7, 8}) encode_logged_record({1, when, mutation}, file.size(), file);
  return file;
}

Task<void> keep(Hints& hints, NodeId node, std::string key) {
  const Mutation mutation = write_of(key);
  CHECK((co_await hints.keep(node, mutation, Hints::Until::on_medium)).has_value());
}

}  // namespace

TEST_SUITE("hints") {
  TEST_CASE("the bytes of version 1 are frozen, and a damaged end leaves what stands before it") {
    const Bytes file = some_file();
    CHECK_EQ(to_hex(file),
             "52494e4748494e5401000000f8591604"
             "364fa1d9478e7b0719000000010000000700000000000000013031323334353637383961626364656600016b010a0c0000"
             "8db6d0d06d77ca1c19000000010000000800000000000000013031323334353637383961626364656600016b010a0c0000");
    const HintFile whole = decode_hints(file);
    REQUIRE_EQ(whole.hints.size(), 2);
    CHECK_EQ(whole.hints[1].kept, Timestamp{8});
    CHECK_FALSE(whole.damaged);
    CHECK_EQ(decode_hints(BytesView(file).substr(0, file.size() - 1)).hints.size(), 1);
    Bytes flipped = file;
    flipped[kRecordLogHeaderBytes + 30] ^= 1;
    CHECK(decode_hints(flipped).damaged);
  }

  TEST_CASE("a record of kind 2 is a table and a block") {
    Bytes file = some_file();
    for (const char* payload : {"0123456789abcdefblock", "0123456789abcdef"})
      encode_logged_record({2, 9, payload}, file.size(), file);
    const HintFile found = decode_hints(file);
    REQUIRE_EQ(found.hints.size(), 3);
    CHECK(found.hints[2].mutation.table == write_of("k").table);
    CHECK_EQ(found.hints[2].block, "block");
    CHECK(found.damaged);
  }

  TEST_CASE("hints are there after a power cut, in their order, until they are forgotten") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      require_ok(world.disk.make_directory("hints"));
      require_ok(world.disk.sync_directory(""));
      Hints before(world.env);
      require_ok(co_await before.open());
      for (const char* key : {"a", "b"}) co_await keep(before, node_of(1), key);
      co_await keep(before, node_of(2), "other");
      CHECK_EQ(keys_of(co_await before.oldest(node_of(1))), "a b ");
      co_await keep(before, node_of(1), "c");  // to another file, as the first is being given out
      world.disk.crash();
      co_await before.stop();
      world.restart(0);

      Hints after(world.env);
      require_ok(co_await after.open());
      CHECK_EQ((co_await after.missed_by()).size(), 2);
      CHECK_EQ(keys_of(co_await after.oldest(node_of(1))), "a b ");
      co_await after.forget_oldest(node_of(1));
      CHECK_EQ(keys_of(co_await after.oldest(node_of(1))), "c ");
      co_await after.forget_oldest(node_of(1));
      CHECK_EQ((co_await after.missed_by()).size(), 1);
      CHECK_EQ(after.forgotten(), 0);
      co_await after.stop();
    });
  }

  TEST_CASE("delivered hints do not return after a power cut") {
    for (uint64_t seed = 1; seed <= 8; ++seed)
      sim::run_sim(seed, [](sim::SimWorld& world) -> Task<void> {
        require_ok(world.disk.make_directory("hints"));
        require_ok(world.disk.sync_directory(""));
        Hints before(world.env);
        co_await keep(before, node_of(1), "a");
        CHECK_EQ(keys_of(co_await before.oldest(node_of(1))), "a ");
        co_await before.forget_oldest(node_of(1));
        world.disk.crash();
        co_await before.stop();
        world.restart(0);

        Hints after(world.env);
        require_ok(co_await after.open());
        CHECK((co_await after.missed_by()).empty());
        co_await after.stop();
      });
  }

  TEST_CASE("what comes within a second shares one sync") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      require_ok(world.disk.make_directory("hints"));
      Hints hints(world.env);
      co_await keep(hints, node_of(1), "first");  // makes the file
      const uint64_t synced = world.disk.operations(sim::DiskOp::sync);
      TaskGroup many;
      for (int i = 0; i < 50; ++i) many.spawn(keep(hints, node_of(1), std::to_string(i)));
      co_await many.join();
      CHECK_EQ(world.disk.operations(sim::DiskOp::sync), synced + 1);
      co_await hints.stop();
    });
  }
}

}  // namespace ringlet
