// Every consistency level against the numbers of Cassandra 5.
#include "core/replication/rules/quorum.h"

#include "tests/sim/payloads.h"
#include "tests/unit/replication/ring_help.h"

using namespace ringlet;
using Verdict = Quorum::Verdict;

namespace {

// Three nodes in dc1 (0, 1, 2), three in dc2 (3, 4, 5).
RingRef two_centers() {
  return ring_of({ring_node(1, "dc1", "r1", {10}), ring_node(2, "dc1", "r2", {20}), ring_node(3, "dc1", "r3", {30}),
                  ring_node(4, "dc2", "r1", {40}), ring_node(5, "dc2", "r2", {50}), ring_node(6, "dc2", "r3", {60})});
}

Quorum write_at(Consistency level, const Placement& placement, const char* own = "dc1") {
  return Quorum::of_write(level, placement, placement.replicas_of(Token{5}), own);
}

NodeIndex node(int index) { return NodeIndex{static_cast<uint16_t>(index)}; }

NodeSet nodes(std::initializer_list<int> indexes) {
  NodeSet set;
  for (const int index : indexes) set.set(static_cast<size_t>(index));
  return set;
}

}  // namespace

TEST_SUITE("quorum") {
  TEST_CASE("each level asks for as many answers as Cassandra's") {
    const Placement both(two_centers(), by_center({{"dc1", "3"}, {"dc2", "2"}}));
    const Placement simple_four(two_centers(), simple(4));
    struct Case {
      Consistency level;
      uint32_t by_center, simple;
    };
    for (const Case& c :
         {Case{Consistency::any, 1, 1}, Case{Consistency::one, 1, 1}, Case{Consistency::two, 2, 2},
          Case{Consistency::three, 3, 3}, Case{Consistency::quorum, 3, 3}, Case{Consistency::all, 5, 4},
          Case{Consistency::local_quorum, 2, 3}, Case{Consistency::each_quorum, 4, 3}, Case{Consistency::serial, 3, 3},
          Case{Consistency::local_serial, 2, 3}, Case{Consistency::local_one, 1, 1}}) {
      CAPTURE(to_string(c.level));
      CHECK_EQ(write_at(c.level, both).required(), c.by_center);
      CHECK_EQ(write_at(c.level, simple_four).required(), c.simple);
    }
  }

  TEST_CASE("a quorum is done with enough answers and impossible with too many failures") {
    const Placement placement(two_centers(), by_center({{"dc1", "3"}}));
    Quorum quorum = write_at(Consistency::quorum, placement);
    CHECK_EQ(quorum.answered(node(0)), Verdict::wait);
    CHECK_EQ(quorum.answered(node(0)), Verdict::wait);  // the same answer twice is one
    CHECK_EQ(quorum.failed(node(1)), Verdict::wait);
    CHECK_EQ(quorum.received(), 1);
    CHECK_EQ(quorum.answered(node(2)), Verdict::done);
    CHECK_EQ(quorum.received(), 2);

    Quorum lost = write_at(Consistency::quorum, placement);
    CHECK_EQ(lost.failed(node(0)), Verdict::wait);
    CHECK_EQ(lost.hinted(node(2)), Verdict::impossible);  // a hint is no answer
  }

  TEST_CASE("a timeout names who was asked and has not answered, and nobody who has refused") {
    const Placement placement(two_centers(), by_center({{"dc1", "3"}}));
    Quorum quorum = write_at(Consistency::quorum, placement);
    const auto named = [&] { return late_nodes(quorum.timed_out(placement.ring(), "too few", "full").error()); };
    const auto address = [&](int number) { return placement.ring().node(node(number)).address; };
    CHECK_EQ(named(), "");
    for (const int asked : {0, 1, 2}) quorum.asked(node(asked));
    quorum.answered(node(0));
    CHECK_EQ(named(), address(1) + ", " + address(2));
    quorum.failed(node(1), Errc::no_space);
    quorum.failed(node(2));
    CHECK_EQ(named(), address(2));
    CHECK_EQ(late_nodes({Errc::timeout, "the deadline passed", {}}), "");
  }

  TEST_CASE("a timeout also names the replica that refused, beside the one that did not respond") {
    const Placement placement(two_centers(), by_center({{"dc1", "3"}}));
    const auto message = [&](Errc refusal) {
      Quorum quorum = write_at(Consistency::quorum, placement);
      quorum.answered(node(0));
      quorum.failed(node(1), Errc::unavailable);
      quorum.failed(node(2), refusal);
      return quorum.timed_out(placement.ring(), "too few", "unreachable").error().detail;
    };
    const auto address = [&](int number) { return placement.ring().node(node(number)).address; };
    const std::string late = "too few: no response in time from " + address(1);
    CHECK_EQ(message(Errc::no_space),
             late + "; full disk, corrupt file or storage error on " + address(2) + " (run `ringlet status` there)");
    CHECK_EQ(message(Errc::overloaded), late + "; refused by " + address(2));
    CHECK_EQ(message(Errc::timeout), late + ", " + address(2));
  }

  TEST_CASE("replicas whose disks fail are named where they alone are why the level cannot be met") {
    const Placement placement(two_centers(), by_center({{"dc1", "3"}}));
    const auto broken = [&](Consistency level, Errc second, Errc third) {
      Quorum quorum = write_at(level, placement);
      quorum.answered(node(0));
      quorum.failed(node(1), second);
      quorum.failed(node(2), third);
      return payload_of<Timeout>(quorum.timed_out(placement.ring(), "too few", "full").error()).broken_replicas;
    };
    const auto address = [&](int number) { return placement.ring().node(node(number)).address; };
    CHECK_EQ(broken(Consistency::quorum, Errc::no_space, Errc::corrupt), std::vector{address(1), address(2)});
    CHECK(broken(Consistency::quorum, Errc::no_space, Errc::timeout).empty());
    CHECK(broken(Consistency::quorum, Errc::overloaded, Errc::stale_ring).empty());
    CHECK_EQ(broken(Consistency::all, Errc::no_space, Errc::timeout), std::vector{address(1)});
  }

  TEST_CASE("local levels count answers of the own data centre alone") {
    const Placement both(two_centers(), by_center({{"dc1", "3"}, {"dc2", "3"}}));
    Quorum quorum = write_at(Consistency::local_quorum, both, "dc2");
    CHECK_EQ(quorum.answered(node(0)), Verdict::wait);
    CHECK_EQ(quorum.answered(node(1)), Verdict::wait);
    CHECK_EQ(quorum.answered(node(3)), Verdict::wait);
    CHECK_EQ(quorum.received(), 1);
    CHECK_EQ(quorum.answered(node(4)), Verdict::done);
  }

  TEST_CASE("a read at EACH_QUORUM asks enough of every data centre first, near ones before far ones") {
    const Placement both(two_centers(), by_center({{"dc1", "3"}, {"dc2", "3"}}));
    const auto asked_at = [&](Consistency level) {
      std::vector<NodeIndex> order = {node(1), node(0), node(2), node(5), node(3), node(4)};
      Quorum::of_read(level, both, both.replicas_of(Token{5}), "dc1").put_needed_first(order);
      return order;
    };
    CHECK(asked_at(Consistency::quorum) ==
          std::vector<NodeIndex>{node(1), node(0), node(2), node(5), node(3), node(4)});
    CHECK(asked_at(Consistency::each_quorum) ==
          std::vector<NodeIndex>{node(1), node(0), node(5), node(3), node(2), node(4)});
  }

  TEST_CASE("EACH_QUORUM waits for a quorum in every data centre") {
    const Placement both(two_centers(), by_center({{"dc1", "3"}, {"dc2", "3"}}));
    Quorum quorum = write_at(Consistency::each_quorum, both);
    for (const int index : {0, 1, 2}) CHECK_EQ(quorum.answered(node(index)), Verdict::wait);
    CHECK_EQ(quorum.received(), 2);  // what one has too much helps no other
    CHECK_EQ(quorum.answered(node(3)), Verdict::wait);
    CHECK_EQ(quorum.failed(node(4)), Verdict::wait);
    CHECK_EQ(quorum.failed(node(5)), Verdict::impossible);
  }

  TEST_CASE("ANY is content with a hint, and begins with every replica down") {
    const Placement placement(two_centers(), simple(1));
    Quorum quorum = write_at(Consistency::any, placement);
    CHECK(quorum.check_alive({}));
    CHECK_EQ(quorum.hinted(node(0)), Verdict::done);
  }

  TEST_CASE("too few live replicas are Unavailable, with Cassandra's words and numbers and the nodes that are down") {
    const Placement both(two_centers(), by_center({{"dc1", "3"}, {"dc2", "3"}}));
    CHECK(write_at(Consistency::quorum, both).check_alive(nodes({0, 1, 3, 4})));
    const Status quorum = write_at(Consistency::quorum, both).check_alive(nodes({0, 1, 3}));
    REQUIRE_FALSE(quorum);
    CHECK_EQ(quorum.error().code, Errc::unavailable);
    CHECK_EQ(quorum.error().detail,
             "Cannot achieve consistency level QUORUM: replicas 10.0.0.3, 10.0.0.5, 10.0.0.6 are down");
    CHECK(has_payload(quorum.error(), Unavailable{Consistency::quorum, 4, 3}));
    const Status each = write_at(Consistency::each_quorum, both).check_alive(nodes({0, 1, 2, 3}));
    REQUIRE_FALSE(each);
    CHECK_EQ(each.error().detail,
             "Cannot achieve consistency level EACH_QUORUM in DC dc2: replicas 10.0.0.5, 10.0.0.6 are down");
    CHECK(has_payload(each.error(), Unavailable{Consistency::each_quorum, 2, 1}));
    const Status elsewhere = write_at(Consistency::local_one, both, "dc9").check_alive(nodes({0, 1, 2, 3, 4, 5}));
    REQUIRE_FALSE(elsewhere);
    CHECK(has_payload(elsewhere.error(), Unavailable{Consistency::local_one, 1, 0}));
  }

  TEST_CASE("a write needs one answer more for each node that takes over, a read none") {
    const Placement placement(
        ring_of({ring_node(1, "dc1", "r1", {10}), ring_node(2, "dc1", "r1", {20}), ring_node(3, "dc1", "r1", {30}),
                 ring_node(4, "dc1", "r1", {7}, RingNode::State::joining)}),
        simple(3));
    const ReplicaNodes replicas = placement.replicas_of(Token{5});
    CHECK_EQ(Quorum::of_write(Consistency::quorum, placement, replicas, "dc1").required(), 3);
    CHECK_EQ(Quorum::of_write(Consistency::any, placement, replicas, "dc1").required(), 1);
    Quorum read = Quorum::of_read(Consistency::quorum, placement, replicas, "dc1");
    CHECK_EQ(read.required(), 2);
    CHECK_EQ(read.answered(node(3)), Verdict::wait);  // not an owner yet
    CHECK_EQ(read.answered(node(0)), Verdict::wait);
    CHECK_EQ(read.answered(node(1)), Verdict::done);
  }

  TEST_CASE("who replaces a node counts for writes as that one did, and agrees to no conditional write") {
    const Placement placement(ring_of({ring_node(1, "dc1", "r1", {10}), ring_node(2, "dc1", "r1", {20}),
                                       ring_node(3, "dc1", "r1", {30}, RingNode::State::replacing)}),
                              simple(3));
    const ReplicaNodes replicas = placement.replicas_of(Token{5});
    Quorum write = Quorum::of_write(Consistency::quorum, placement, replicas, "dc1");
    CHECK_EQ(write.answered(node(0)), Verdict::wait);
    CHECK_EQ(write.answered(node(2)), Verdict::done);
    const Quorum agree = Quorum::of_acceptors(Consistency::serial, placement, replicas, "dc1");
    CHECK_EQ(agree.required(), 2);
    CHECK_FALSE(agree.counts(node(2)));
  }
}
