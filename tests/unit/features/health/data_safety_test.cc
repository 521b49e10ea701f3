// Whether a ring's rows are safe, what the findings say about it, and which commands they advise.
#include "core/membership/data_safety.h"

#include <algorithm>

#include "core/features/health/verdict.h"
#include "core/membership/last_copies.h"
#include "core/replication/telemetry_placement.h"
#include "tests/unit/replication/ring_help.h"

using namespace ringlet;

namespace {

using State = RingNode::State;
using Names = std::vector<std::string>;

// Nodes 10.0.0.1 and up with equal shares of the tokens. An odd number of them vote, as in a real ring.
struct Site {
  explicit Site(int size) {
    for (int i = 0; i < size; ++i) {
      const auto token = static_cast<int64_t>(UINT64_MAX / static_cast<uint64_t>(size) * static_cast<uint64_t>(i));
      nodes.push_back(ring_node(i + 1, "dc1", "r1", {token}));
      if (i < size - (1 - size % 2)) voters.insert(nodes.back().id);
    }
    add("telemetry", simple(1), {"latest", "readings"});
  }

  void add(const std::string& name, std::map<std::string, std::string> replication, const Names& tables = {"t"}) {
    Keyspace keyspace{.name = name, .replication = std::move(replication), .durable_writes = name != "telemetry"};
    for (const std::string& table : tables)
      keyspace.tables[table] = std::make_shared<const Table>(
          Table{.keyspace = name, .name = table, .durable_writes = keyspace.durable_writes});
    schema.keyspaces[name] = std::make_shared<const Keyspace>(std::move(keyspace));
  }
  RingState state() const { return {ring_of(nodes), std::make_shared<const Schema>(schema), down, voters, unrepaired}; }

  void add_witness() {
    nodes.push_back(ring_node(9, "dc1", "r1", {}));
    nodes.back().state = State::witness;
    for (const RingNode& node : nodes) voters.insert(node.id);
  }

  Verdict verdict() const {
    HealthFacts facts;
    facts.ring = assess_safety(state());
    facts.witness = assess_witness(state());
    for (const DownNode& node : facts.ring.down) facts.silent_nodes.push_back(node.address);
    return judge(facts);
  }
  Names codes() const {
    Names all;
    for (const Finding& finding : verdict().findings) all.push_back(finding.code);
    return all;
  }
  std::string advice() const {
    std::string all;
    for (const Finding& finding : verdict().findings) all += finding.todo;
    return all;
  }
  std::string refusal(uint16_t node) const {
    const Status status = check_removal_is_lossless(state(), NodeIndex{node});
    return status ? "" : status.error().detail;
  }

  std::vector<RingNode> nodes;
  Schema schema;
  NodeSet down;
  std::set<NodeId> voters;
  Replications unrepaired;
};

}  // namespace

TEST_SUITE("data safety") {
  TEST_CASE("a corrupt table endangers no other table of its node") {
    Site site(3);
    site.add("once", simple(1), {"a", "b"});
    site.add("thrice", simple(3), {"a", "b"});
    const NodeSet first(1), second(2), both(3);
    CHECK_EQ(endangered_tables(site.state(), {}, {{"once.a", both}}), Names{"once.a"});
    CHECK_EQ(endangered_tables(site.state(), {}, {{"thrice.a", first}, {"thrice.b", second}}), Names{});
    CHECK_EQ(endangered_tables(site.state(), first, {{"thrice.a", second}}), Names{"once.a", "once.b", "thrice.a"});
  }

  TEST_CASE("removing a node that forms a quorum with another down node needs the loss to be accepted") {
    Site site(7);
    site.add("three", simple(3));
    site.down.set(0).set(3);
    CHECK_EQ(site.refusal(0), "");
    site.down.reset(3).set(1);
    CHECK(site.refusal(0).contains("down: 10.0.0.2."));
    site.nodes[0].state = State::dead;
    CHECK(site.refusal(1).contains("--accept-data-loss"));
  }

  TEST_CASE("a range without a live replica is unhealthy, names its tables and nodes, and is no fault of this node") {
    Site site(4);
    site.add("one", simple(1), {"a", "b"});
    site.add("three", simple(3));
    site.down.set(2);
    const Verdict verdict = site.verdict();
    CHECK_EQ(site.codes(), Names{"data_unavailable", "nodes_silent", "single_replica"});
    CHECK_FALSE(verdict.healthy());
    CHECK(verdict.findings[0].means.contains("25 % of the partitions of one.a, one.b are stored only on 10.0.0.3,"));
    CHECK_EQ(verdict.checks.back().text, "none up for some rows");
    CHECK_EQ(verdict.local_fault(), nullptr);
    CHECK_EQ(verdict.against_writes(), nullptr);
  }

  TEST_CASE("a local fault is found behind a fault of the ring") {
    HealthFacts facts;
    facts.ring.unavailable = {{"k.t"}, {"10.0.0.2"}, 0.5};
    facts.log_holes = {"segment 3"};
    const Verdict verdict = judge(facts);
    REQUIRE_NE(verdict.local_fault(), nullptr);
    CHECK_EQ(verdict.local_fault()->code, "log_holes");
  }

  TEST_CASE("two down nodes strand rows with two replicas only if they share a range") {
    Site site(5);
    site.add("two", simple(2));
    site.down.set(0).set(2);
    CHECK(site.verdict().healthy());
    CHECK_EQ(site.verdict().checks.back().text, "at least 1 up for every row");
    site.down = NodeSet().set(0).set(1);
    CHECK_EQ(assess_safety(site.state()).unavailable.nodes, Names{"10.0.0.1", "10.0.0.2"});
    CHECK(site.refusal(0).contains("other nodes that are down"));
    site.nodes[0].state = State::dead;
    CHECK(site.refusal(1).contains("two.t"));
  }

  TEST_CASE("telemetry and keyspaces without tables do not count, but a roll-up of telemetry does") {
    Site site(3);
    site.add("empty", simple(1), {});
    CHECK_EQ(site.codes(), Names{});
    site.down.set(2);
    CHECK_EQ(site.codes(), Names{"nodes_silent"});
    CHECK_EQ(site.refusal(2), "");
    site.add("telemetry", simple(1), {"latest", "readings", "readings_60s"});
    CHECK_EQ(assess_safety(site.state()).unavailable.tables, Names{"telemetry.readings_60s"});
  }

  TEST_CASE("one replica in a ring of several is a warning with a statement that fits the ring") {
    Site site(2);
    site.add("Plant", simple(1));
    CHECK_EQ(site.codes(), (Names{"single_replica", "ring_of_two"}));
    CHECK(site.verdict().healthy());
    CHECK(site.advice().starts_with(
        "Run `ALTER KEYSPACE \"Plant\" WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}`"));
    site.nodes[1].state = State::joining;
    CHECK_EQ(site.codes(), Names{});

    Site five(5);
    five.nodes[4].data_center = "it's";
    five.add("k", by_center({{"dc1", "1"}}));
    CHECK(five.advice().contains("{'class': 'NetworkTopologyStrategy', 'dc1': 3}`"));
    five.add("k", by_center({{"it's", "3"}}));  // three are requested, but that data centre has one node
    CHECK(five.advice().contains("'dc1': 3, 'it''s': 1}`"));
  }

  TEST_CASE("a raised replication factor protects nothing until it is repaired") {
    Site site(3);
    site.add("k", simple(3));
    site.down.set(2);
    CHECK_EQ(site.refusal(2), "");
    site.unrepaired["k"] = {simple(1)};
    CHECK_EQ(site.codes(), Names{"data_unavailable", "nodes_silent"});
    CHECK(site.refusal(2).contains("k.t"));
    CHECK_EQ(site.verdict().findings[0].title, "Some rows may have no live replica.");
    CHECK(site.verdict().findings[0].means.contains("replication of k.t was changed"));
    site.add("single", simple(1));
    CHECK_EQ(site.verdict().findings[0].title, "Some rows have no live replica.");
  }

  TEST_CASE("a node that is being replaced is not a replica, and a joining node has nothing to lose") {
    Site site(3);
    site.add("k", simple(2));
    site.nodes[1].state = State::replacing;
    site.down.set(2);
    CHECK_EQ(assess_safety(site.state()).unavailable.tables, Names{"k.t"});
    site.add("k", simple(1));
    site.nodes[1].state = State::normal;
    site.nodes[2].state = State::joining;
    CHECK(site.verdict().healthy());
    CHECK_EQ(site.refusal(2), "");
  }

  TEST_CASE("advice names only the commands that can work") {
    Site site(5);
    site.add("k", simple(3));
    site.down.set(4);
    CHECK(site.advice().contains(
        "`ringlet invite --replace 10.0.0.5` or remove it with `ringlet decommission 10.0.0.5`"));

    SUBCASE("a replacement would wait for the second down node") {
      site.down.set(3);
      CHECK_FALSE(site.advice().contains("--replace"));
      CHECK(site.advice().contains("`ringlet decommission 10.0.0.4`"));
    }
    SUBCASE("a removal that loses rows needs its flag") {
      site.add("one", simple(1));
      CHECK(site.advice().contains("`ringlet decommission 10.0.0.5 --accept-data-loss`"));
      CHECK_FALSE(site.advice().contains("10.0.0.5`"));
      CHECK(site.advice().contains("Wait until every node of the ring is up. Run `ALTER"));
    }
    SUBCASE("an unfinished replacement can only be replaced") {
      site.nodes[4].state = State::replacing;
      CHECK(site.advice().contains("--replace"));
      CHECK_FALSE(site.advice().contains("decommission"));
    }
    SUBCASE("another node is being replaced, or this one is being removed") {
      for (const auto& [node, state] : {std::pair(0u, State::replacing), std::pair(4u, State::dead)}) {
        Site changing = site;
        changing.nodes[node].state = state;
        CHECK_FALSE(changing.advice().contains("--replace"));
        CHECK_FALSE(changing.advice().contains("decommission"));
      }
    }
  }

  TEST_CASE("a keyspace with three replicas is reported as soon as the ring has a witness") {
    Site site(2);
    site.add("two", simple(2));
    site.add("three", simple(3));
    CHECK_EQ(site.codes(), Names{"ring_of_two"});
    site.add_witness();
    CHECK_EQ(site.codes(), Names{"witness_unused"});
    CHECK(site.verdict().findings[0].means.contains("factor of three is above 2"));
  }

  TEST_CASE("a takeover that waits for a change of replication names the keyspace") {
    Site site(2);
    site.add_witness();
    site.add("other", simple(2));
    site.unrepaired["other"] = {simple(1)};
    CHECK_EQ(site.codes(), Names{});
    site.down.set(2);
    CHECK_EQ(site.codes(), Names{"nodes_silent"});
    site.down = NodeSet().set(1);
    CHECK_EQ(site.codes(), Names{"data_unavailable", "takeover_blocked", "nodes_silent"});
    CHECK(site.verdict().findings[1].means.contains("replication of other was changed"));
  }

  TEST_CASE("without a majority the finding names the voters, and no membership command is advised") {
    Site site(2);
    site.add("k", simple(2));
    site.down.set(1);
    CHECK_EQ(site.codes(), Names{"nodes_silent"});
    site.down = NodeSet().set(0);
    CHECK_EQ(site.codes(), Names{"majority_lost", "nodes_silent"});
    CHECK_FALSE(site.verdict().healthy());
    CHECK_EQ(site.verdict().local_fault(), nullptr);
    CHECK(site.verdict().findings[0].means.starts_with("Its only voting node is down: 10.0.0.1."));
    site.add("k", simple(1));
    CHECK(site.refusal(0).contains("no majority"));
    for (const std::string& text : {site.advice(), site.refusal(0)}) {
      CHECK_FALSE(text.contains("decommission"));
      CHECK_FALSE(text.contains("invite"));
    }
  }

  TEST_CASE("a long list of tables is cut, with the number of the rest") {
    CHECK(name_list(Names(27, "k.t")).ends_with("k.t and 7 more"));
  }

  TEST_CASE("the telemetry ranges of a down node pass to a live one, and no other range or table moves") {
    Site site(3);
    site.add("k", simple(1), {"latest"});
    const Placement usual(ring_of(site.nodes), simple(1));
    const Table& latest = *site.schema.keyspaces["telemetry"]->tables.at("latest");
    const NodeSet alive = NodeSet().set().reset(1);
    CHECK_EQ(telemetry_placement(latest, usual, NodeSet().set()), nullptr);
    CHECK_EQ(telemetry_placement(*site.schema.keyspaces["k"]->tables.at("latest"), usual, alive), nullptr);
    const PlacementRef moved = telemetry_placement(latest, usual, alive);
    REQUIRE(moved);
    for (const Placement::Range& range : usual.ranges()) {
      const std::vector<int> before = numbers(usual.replicas_of(range).owners);
      const std::vector<int> after = numbers(moved->replicas_of(range.last).owners);
      REQUIRE_EQ(after.size(), 1);
      CHECK_EQ(after == before, before[0] != 1);
    }
  }
}
