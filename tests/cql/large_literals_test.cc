// Collection literals of the size that object mappers send as text.
#include <doctest/doctest.h>

#include "tests/cql/with_node.h"

namespace ringlet::cqltest {

TEST_CASE("a map literal can have 65,535 entries, with negative numbers too") {
  SceneOptions options;
  options.setup = {"CREATE TABLE m (k int PRIMARY KEY, m map<int, int>)"};
  with_node(options, [](NodeScene& scene) -> Task<void> {
    std::string entries = "-1: -1";
    for (int i = 2; i <= 65535; ++i) entries += ", -" + std::to_string(i) + ": -1";
    (void)co_await scene.rows("INSERT INTO m (k, m) VALUES (1, {" + entries + "})");
    CHECK((co_await scene.rows("SELECT collection_count(m) FROM m")) == std::vector<Row>{{"65535"}});
  });
}

}  // namespace ringlet::cqltest
