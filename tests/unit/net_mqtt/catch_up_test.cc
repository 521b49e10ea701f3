#include "net/mqtt/catch_up.h"

#include <doctest/doctest.h>

#include "net/mqtt/bridge_repeats.h"

namespace ringlet::mqtt {
namespace {

// For how many seconds a bridge counts as catching up if it sends `burst` messages after each pause.
int64_t seconds_of_catching_up(int burst, Duration pause) {
  CatchUp catch_up;
  Instant now{};
  catch_up.begin(now);
  for (bool is_on = true; is_on;) {
    now = now + pause;
    for (int i = 0; i < burst; ++i) is_on = catch_up.includes_next(i == 0 ? pause : Duration{}, now);
  }
  return (now - Instant{}).nanos / seconds(1).nanos;
}

TEST_SUITE("mqtt bridges") {
  TEST_CASE("a marked round has each topic once, and ends with a marker, a live message or a pause") {
    // A capital letter is a retained message, * and . are the markers, and _ a pause. The result has ^ below each possible repeat.
    const std::string_view script = "AA*ABAB*AcB*A_B*A.B";
    BridgeRepeats repeats;
    repeats.connect({.is_bridge = true, .marks_rounds = true}, {});
    std::string found;
    for (size_t i = 0; i < script.size(); ++i) {
      const Publish message{.qos = static_cast<uint8_t>(script[i] == '.' ? 2 : 1),
                            .topic = script[i] == '*' || script[i] == '.' ? kRoundMarkerTopic : script.substr(i, 1),
                            .is_retained = script[i] != 'c'};
      const Duration waited = i > 0 && script[i - 1] == '_' ? seconds(3) : Duration{};
      found += script[i] != '_' && repeats.may_repeat(message, waited, {}) ? '^' : ' ';
    }
    CHECK_EQ(found, "   ^^   ^   ^   ^  ");
  }

  TEST_CASE("live messages end the catching up within seconds, and a queue over a slow link does not") {
    CHECK_EQ(seconds_of_catching_up(1, millis(20)), 2);
    CHECK_EQ(seconds_of_catching_up(5, millis(500)), 2);
    CHECK_EQ(seconds_of_catching_up(40, seconds(10)), 10);
    CHECK_EQ(seconds_of_catching_up(20, millis(600)), 300);
    CHECK_FALSE(CatchUp().includes_next({}, {}));
  }
}

}  // namespace
}  // namespace ringlet::mqtt
