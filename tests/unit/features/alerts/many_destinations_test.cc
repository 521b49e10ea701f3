// What keeps a thousand destinations within a node's memory.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "core/features/alerts/delivery_places.h"
#include "core/features/alerts/ledger.h"

namespace ringlet::alerts {
namespace {

TEST_SUITE("alerts") {
  TEST_CASE("a server that hangs with many destinations leaves places for the others") {
    DeliveryPlaces places;
    size_t running = 0;
    for (; places.has_place_for("https://127.0.0.1/" + std::to_string(running)); ++running)
      places.take("https://127.0.0.1/" + std::to_string(running));
    CHECK_EQ(running, kDestinationsLeast);
    for (; places.has_place_for("smtp://localhost:" + std::to_string(running)); ++running)
      places.take("smtp://localhost:" + std::to_string(running));
    CHECK_EQ(running, kDeliveriesMax);
    places.give_back("https://127.0.0.1/0");
    CHECK_FALSE(places.has_place_for("https://127.0.0.1?again"));
    CHECK(places.has_place_for("https://localhost/"));
  }

  TEST_CASE("a flood for many destinations is bounded in all, and costs a quiet destination nothing") {
    Rule flood{.name = "flood", .id = 1};
    const Rule quiet{.name = "quiet", .to = {"0"}, .id = 2};
    std::vector<Destination> destinations(21);
    for (size_t i = 0; i < destinations.size(); ++i) {
      destinations[i].name = std::to_string(i);
      destinations[i].id = 100 + i;
      if (i > 0) flood.to.push_back(destinations[i].name);
    }
    Ledger ledger(1);
    ledger.configure({flood, quiet}, destinations);
    ledger.record(quiet, {.series = "s=a"}, 1, 1, 1);
    for (size_t i = 0; i < kWaitingMax; ++i) ledger.record(flood, {.series = "s=" + std::to_string(i)}, 2, 2, 2);
    size_t waiting = 0, dropped = 0;
    for (const Destination& destination : destinations) {
      waiting += ledger.queue(destination.id).waiting.size();
      dropped += ledger.queue(destination.id).total().dropped;
    }
    CHECK_EQ(waiting, kWaitingShared + (kWaitingLeast * (destinations.size() + 1)));
    CHECK_EQ(waiting + dropped, 1 + (flood.to.size() * kWaitingMax));
    CHECK_EQ(ledger.queue(100).waiting.size(), 1);
  }
}

}  // namespace
}  // namespace ringlet::alerts
