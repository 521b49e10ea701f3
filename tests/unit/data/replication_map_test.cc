// The notes in a replication map, as the catalog stores them and as clients see them.
#include "core/data/replication_map.h"

#include <doctest/doctest.h>

namespace ringlet {

TEST_SUITE("replication_map") {
  TEST_CASE("the stored notes of a replication do not change, and clients see none of them") {
    const std::string simple = "org.apache.cassandra.locator.SimpleStrategy";
    const ReplicationMap former{{"class", "NetworkTopologyStrategy"}, {"north", "1"}};
    const ReplicationMap stored{{"class", simple},
                                {"replication_factor", "2"},
                                {"ringlet:follows", "yes"},
                                {"ringlet:former:class", "=NetworkTopologyStrategy"},
                                {"ringlet:former:north", "=1"}};
    CHECK(with_former(following_replication(2), former) == stored);
    CHECK((follows_nodes(stored) && is_filling(stored)));
    CHECK(serving_replication(stored) == former);
    CHECK(without_former(stored) == following_replication(2));
    CHECK((shown_replication(stored) == ReplicationMap{{"class", simple}, {"replication_factor", "2"}}));
    CHECK((declared_replication(stored) == ReplicationMap{{"class", simple}, {"replication_factor", "auto"}}));
    CHECK(stable_replication(following_replication(1)) == stable_replication(following_replication(7)));
  }
}

}  // namespace ringlet
