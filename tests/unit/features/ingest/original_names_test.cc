#include "core/data/original_names.h"

#include <doctest/doctest.h>

#include "core/features/ingest/schema/layout.h"

namespace ringlet::ingest {

TEST_SUITE("original names") {
  TEST_CASE("the names have their golden bytes, are never replaced, and do not pass to a renamed copy") {
    Table table = *with_original_names(*standard_table("k", "m"), {"-", "%"});
    CHECK_EQ(to_hex(table.options.extensions.at("ringlet.names")), "01016b016d012d0125");
    CHECK_EQ(original_names(table).measurement, "%");
    CHECK(!with_original_names(table, {"a-", "a%"}));
    table.name = "copy";
    CHECK_EQ(original_names(table).measurement, "");
    CHECK_EQ(original_names(table).database, "-");
  }
}

}  // namespace ringlet::ingest
