// What an operator does to a ring in a storm. A command that fails is given again, as a person would.
#include "core/membership/rebalance.h"
#include "core/membership/repairs.h"
#include "core/membership/ring_keeper.h"
#include "tests/sim/figures.h"
#include "tests/sim/ring_scene.h"
#include "tests/sim/storm.h"

namespace ringlet::sim {
namespace {

constexpr size_t kMembersMin = 3, kMembersMax = 7;

// Calls `again` each half second until every member says that the ring has so many nodes, all in their places. Faults may hold that up
// for ever; once they are over it may take two minutes.
Task<void> until_settled(Storm& storm, size_t nodes, std::function<Task<Status>()> again = {}) {
  for (int calm_looks = 0; !co_await is_settled(storm.cluster, nodes); calm_looks += storm.ending) {
    if (calm_looks > 240) require_ok(fail(Errc::timeout, "a change of the ring comes to no end"));
    if (again) (void)co_await again();
    co_await storm.sleep(millis(500));
  }
}

Task<void> take_away(Storm& storm, size_t machine) {
  while (!storm.held.insert(machine).second) co_await storm.sleep(millis(50));
  std::erase(storm.members, machine);
  co_await storm.cluster.crash(machine);
}

Task<void> join(Storm& storm, size_t machine) {
  co_await storm.cluster.join(machine);
  storm.members.push_back(machine);
  co_await until_settled(storm, storm.members.size());
}

Task<void> leave(Storm& storm, size_t machine) {
  const auto ask = [&] { return storm.cluster.let_go(machine, ""); };
  co_await until_settled(storm, storm.members.size() - 1, ask);
  co_await take_away(storm, machine);
}

Task<void> remove_dead(Storm& storm, size_t machine) {
  co_await take_away(storm, machine);
  const auto ask = [&] { return storm.cluster.let_go(storm.any_member(), storm.cluster.world(machine).net.address()); };
  co_await until_settled(storm, storm.members.size(), ask);
}

Task<void> replace(Storm& storm, size_t machine) {
  co_await take_away(storm, machine);
  co_await storm.cluster.replace(machine);
  storm.members.push_back(machine);
  storm.held.erase(machine);
  co_await until_settled(storm, storm.members.size());
}

// It does not wait for the end, so the next change of the members may interrupt a move.
Task<void> rebalance(Storm& storm, size_t machine) {
  while (!storm.ending && !co_await storm.cluster.ask(machine, upset_and_rebalance)) co_await storm.sleep(millis(500));
}

Task<Status> flush_and_compact(Node& node, bool compacts) {
  const SchemaRef schema = node.catalog().schema();
  if (!schema->keyspace("k")) co_return Status{};
  for (const auto& [name, table] : schema->keyspace("k")->tables) {
    auto flush = [&](Shard& shard) { return shard.engine.flush(table->id); };
    auto compact = [&](Shard& shard) { return shard.engine.compact(table->id); };
    CO_TRY_STATUS(co_await node.shards().run_on_all(flush));
    if (compacts) CO_TRY_STATUS(co_await node.shards().run_on_all(compact));
  }
  co_return Status{};
}

}  // namespace

Task<Status> repair_everything(Node& node) {
  const SchemaRef schema = node.catalog().schema();
  if (node.repairs() == nullptr || !schema->keyspace("k"))
    co_return fail(Errc::unavailable, "the node is in no ring yet");
  for (const auto& [name, table] : schema->keyspace("k")->tables) CO_TRY_STATUS(co_await node.repairs()->repair(table));
  co_return Status{};
}

Task<Status> request_rebalance(Node& node) {
  const RingRef ring = co_await node.catalog().ring();
  co_return co_await start_rebalance(node.catalog(), node.ring_keeper().state_of(ring, {}));
}

Task<Status> check_rebalanced(Node& node) {
  const RingRef ring = co_await node.catalog().ring();
  if (is_rebalance_wanted(node.catalog()) || ring->token_mover() != nullptr)
    co_return fail(Errc::busy, "a rebalance is running");
  co_return Status{};
}

Task<Status> upset_and_rebalance(Node& node) {
  const SchemaVersion base = node.catalog().schema()->version;
  const RingRef ring = co_await node.catalog().ring();
  const auto index = ring ? ring->find(node.info().host_id) : std::nullopt;
  if (!index || ring->node(*index).is_moving()) co_return fail(Errc::busy, "the node is moving");
  RingNode own = ring->node(*index);
  own.move = {TokenMove::Phase::streaming, own.tokens};
  for (size_t i = 1; i < own.tokens.size() / 2; ++i)
    own.move.other[i].raw = own.tokens.front().raw ^ static_cast<int64_t>(i);
  CO_TRY_STATUS(co_await node.catalog().propose({base, {SetEntry{kRebalanceEntry, Bytes()}, PutNode{own}}}));
  co_return Status{};
}

Task<void> change_members(Storm& storm) {
  struct Change {
    std::string name;
    Task<void> (*make)(Storm&, size_t);
    size_t machine;
  };
  for (size_t spare = storm.members.size(); !storm.ending; co_await storm.sleep_up_to(seconds(8))) {
    const size_t member = storm.members[1 + roll(storm.dice, storm.members.size() - 1)];
    std::vector<Change> possible{{"replaced", replace, member}};
    if (storm.members.size() < kMembersMax && spare < storm.cluster.size())
      possible.insert(possible.end(), 2, {"joined", join, spare});
    if (storm.members.size() > kMembersMin)
      possible.insert(possible.end(),
                      {{"left", leave, member}, {"removed", remove_dead, member}, {"rebalanced", rebalance, member}});
    const Change change = possible[roll(storm.dice, possible.size())];
    spare += change.machine == spare;
    storm.tell("OPERATOR: to be " + change.name + ": node " + std::to_string(change.machine));
    co_await change.make(storm, change.machine);
    storm.tell("OPERATOR: the ring is settled");
    add_figure("nodes " + change.name);
  }
}

Task<void> change_schema(Storm& storm) {
  static constexpr const char* kChanges[] = {
      "ALTER TABLE k.rows ADD IF NOT EXISTS extra int",
      "ALTER TABLE k.rows DROP IF EXISTS extra",
      "ALTER TABLE k.conditions ADD IF NOT EXISTS extra text",
      "ALTER TABLE k.conditions DROP IF EXISTS extra",
      "ALTER TABLE k.rows WITH caching = {'rows_per_partition': 'ALL'}",
      "ALTER TABLE k.batches WITH compaction = {'class': 'LeveledCompactionStrategy'}",
      "CREATE INDEX IF NOT EXISTS by_value ON k.rows (v)",
      "DROP INDEX IF EXISTS k.by_value",
      "CREATE TABLE IF NOT EXISTS k.other (k int PRIMARY KEY, v int)",
      "TRUNCATE k.other",
      "DROP TABLE IF EXISTS k.other",
  };
  for (; !storm.ending; co_await storm.sleep_up_to(seconds(10))) {
    const std::string change = kChanges[roll(storm.dice, std::size(kChanges))];
    storm.tell("OPERATOR: " + change);
    const auto done = co_await storm.cluster.query(storm.any_member(), change);
    add_figure("schema changes in rings", done.has_value());
  }
}

Task<void> keep_house(Storm& storm) {
  for (; !storm.ending; co_await storm.sleep_up_to(seconds(10))) {
    const uint64_t what = roll(storm.dice, 4);
    const auto work = [what](Node& node) {
      return what == 0 ? repair_everything(node) : flush_and_compact(node, what == 1);
    };
    (void)co_await storm.cluster.ask(storm.any_member(), work);
  }
}

}  // namespace ringlet::sim
