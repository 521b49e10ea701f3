#include "core/ring/peer_health.h"

#include "core/ring/speculation.h"
#include "tests/unit/cluster/ring_help.h"

using namespace ringlet;

TEST_SUITE("peer_health") {
  TEST_CASE("a node is down once greetings too stay without an answer, until it answers") {
    const RingRef ring = ring_of({ring_node(1, "dc1", "r1", {10}), ring_node(2, "dc1", "r1", {20})});
    const NodeId node = ring->nodes()[1].id;
    PeerHealth health;
    health.left_unanswered(node);
    CHECK(health.is_silent(node));
    CHECK(health.alive(*ring).all());
    health.left_greeting_unanswered(node);
    CHECK_FALSE(health.is_down(node));
    health.left_greeting_unanswered(node);
    CHECK(health.is_down(node));
    CHECK_FALSE(health.alive(*ring).test(1));
    CHECK(health.alive(*ring).test(0));
    health.answered(node);
    CHECK_FALSE(health.is_silent(node));
    CHECK(health.alive(*ring).all());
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
