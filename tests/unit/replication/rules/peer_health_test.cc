#include "core/replication/rules/peer_health.h"

#include "core/replication/rules/speculation.h"
#include "tests/unit/replication/ring_help.h"

using namespace ringlet;

TEST_SUITE("peer_health") {
  TEST_CASE("a node is down once greetings too stay without an answer, until it answers") {
    const RingRef ring = ring_of({ring_node(1, "dc1", "r1", {10}), ring_node(2, "dc1", "r1", {20})});
    const NodeId node = ring->nodes()[1].id;
    PeerHealth health;
    health.record_timeout(node);
    CHECK(health.is_silent(node));
    CHECK(health.alive(*ring).all());
    health.record_missed_heartbeat(node);
    CHECK_FALSE(health.is_down(node));
    health.record_missed_heartbeat(node);
    CHECK(health.is_down(node));
    CHECK_FALSE(health.alive(*ring).test(1));
    CHECK(health.alive(*ring).test(0));
    health.record_reply(node);
    CHECK_FALSE(health.is_silent(node));
    CHECK(health.alive(*ring).all());
  }

  TEST_CASE("a missed heartbeat withdraws a peer's assurances but keeps its other figures") {
    const NodeId node = ring_node(2, "dc1", "r1", {20}).id;
    PeerHealth health;
    CHECK(health.may_hold_old_writes(node));
    health.record_heartbeat(
        node, PeerReport{.clock_ahead_s = 7, .is_full = true, .serves_clients = true, .holds_old_writes = false});
    CHECK((health.serves_clients(node) == true));
    CHECK_FALSE(health.may_hold_old_writes(node));
    health.record_missed_heartbeat(node, true);
    CHECK(health.is_stranger(node));
    health.record_reply(node);
    CHECK_FALSE(health.is_stranger(node));
    CHECK_FALSE(health.serves_clients(node).has_value());
    CHECK(health.may_hold_old_writes(node));
    CHECK(health.is_full(node));
    CHECK_EQ(health.clock_ahead_s(node), 7);
    health.record_heartbeat(node, PeerReport{});
    CHECK_FALSE(health.is_full(node));
  }
}

TEST_SUITE("speculation") {
  TEST_CASE("a table says for how long a slow replica is waited for") {
    const Speculation fresh;
    CHECK_FALSE(fresh.patience("NEVER").has_value());
    CHECK((fresh.patience("ALWAYS") == Duration{0}));
    CHECK((fresh.patience("20ms") == millis(20)));
    CHECK((fresh.patience("MIN(99p,20ms)") == millis(20)));
    CHECK((fresh.patience("MAX(99p,20ms)") == fresh.patience("99p")));
  }

  TEST_CASE("a table that names a lower percentile waits less") {
    Speculation speculation;
    for (int i = 0; i < 20'000; ++i) speculation.answered_in(i % 30 == 0 ? millis(30) : millis(2));
    CHECK((*speculation.patience("90p") < millis(4)));
    CHECK((*speculation.patience("99.9p") > millis(10)));
  }

  TEST_CASE("the percentile rests where one answer in a hundred is slower") {
    Speculation speculation;
    for (int i = 0; i < 20'000; ++i) speculation.answered_in(i % 50 == 0 ? millis(30) : millis(2));
    CHECK((*speculation.patience("99p") > millis(10)));
    for (int i = 0; i < 20'000; ++i) speculation.answered_in(i % 1000 == 0 ? millis(30) : millis(2));
    CHECK((*speculation.patience("99p") < millis(4)));
  }
}
