#include "core/catalog/schema_difference.h"

#include <doctest/doctest.h>

#include "core/catalog/catalog_command.h"
#include "tests/sim/data_model.h"

namespace ringlet {
namespace {

TableRef table_named(uint8_t number, const char* name) {
  Table table = sim::model_table(number, "ks", true);
  table.name = name;
  return std::make_shared<const Table>(std::move(table));
}

SchemaRef changed(const Schema& schema, std::vector<CatalogChange> changes) {
  auto next = apply(schema, {schema.version, std::move(changes)});
  REQUIRE(next);
  return *next;
}

TEST_SUITE("schema_difference") {
  TEST_CASE("only what a change touched differs") {
    const SchemaRef one = changed(Schema{}, {PutKeyspace{"ks", {}, true}, PutKeyspace{"other", {}, true},
                                             PutTable{table_named(1, "a")}, PutTable{table_named(2, "b")}});
    const SchemaRef two =
        changed(*one, {PutTable{table_named(2, "b")}, PutTable{table_named(3, "c")}, DropTable{"ks", "a"}});
    const SchemaDifference difference = schema_difference(*one, *two);
    REQUIRE_EQ(difference.made.size(), 1);
    CHECK_EQ(difference.made[0]->name, "c");
    REQUIRE_EQ(difference.changed.size(), 1);
    CHECK_EQ(difference.changed[0], two->table("ks", "b"));
    REQUIRE_EQ(difference.dropped.size(), 1);
    CHECK((difference.dropped[0] == one->table("ks", "a")->id));
  }

  TEST_CASE("a table dropped and made again under its name is another one") {
    const SchemaRef one = changed(Schema{}, {PutKeyspace{"ks", {}, true}, PutTable{table_named(1, "a")}});
    const SchemaRef two = changed(*one, {PutTable{table_named(2, "a")}});
    const SchemaDifference difference = schema_difference(*one, *two);
    CHECK_EQ(difference.made.size(), 1);
    CHECK(difference.changed.empty());
    CHECK_EQ(difference.dropped.size(), 1);
  }

  TEST_CASE("a dropped keyspace drops its tables, and one whose durable_writes changed changes them") {
    const SchemaRef one = changed(Schema{}, {PutKeyspace{"ks", {}, true}, PutTable{table_named(1, "a")}});
    const SchemaRef two = changed(*one, {PutKeyspace{"ks", {}, false}});
    CHECK_EQ(schema_difference(*one, *two).changed.size(), 1);
    CHECK_EQ(schema_difference(*one, *changed(*two, {DropKeyspace{"ks"}})).dropped.size(), 1);
  }
}

}  // namespace
}  // namespace ringlet
