#include "core/node/schema_events.h"

#include <doctest/doctest.h>

#include "core/catalog/catalog_command.h"
#include "tests/sim/data_model.h"

using namespace ringlet;

namespace {

SchemaRef after(const Schema& schema, std::vector<CatalogChange> changes) {
  return apply(schema, {schema.version, std::move(changes)}).value();
}

std::vector<std::string> told(const Schema& before, const Schema& after) {
  std::vector<std::string> lines;
  for (const SchemaChange& event : schema_events(before, after))
    lines.push_back(event.change + " " + event.target + " " + event.keyspace + "." + event.name);
  return lines;
}

}  // namespace

TEST_SUITE("schema_events") {
  TEST_CASE("drivers of other nodes are told of what came, changed and went, and no more") {
    using Lines = std::vector<std::string>;
    const PutKeyspace ks{"ks", {{"class", "S"}}, true}, other{"ks", {{"class", "N"}}, true};
    const Table table = sim::model_table(1, "ks", true);
    Table wider = table;
    wider.options.gc_grace_seconds += 1;
    const auto put = [](const Table& one) { return PutTable{std::make_shared<const Table>(one)}; };
    const SchemaRef none = std::make_shared<Schema>(), made = after(*none, {ks}),
                    with_table = after(*made, {put(table)});
    CHECK_EQ(told(*none, *made), Lines{"CREATED KEYSPACE ks."});
    CHECK_EQ(told(*made, *with_table), Lines{"CREATED TABLE ks." + table.name});
    CHECK_EQ(told(*with_table, *after(*with_table, {put(wider)})), Lines{"UPDATED TABLE ks." + table.name});
    CHECK_EQ(told(*with_table, *after(*with_table, {other})), Lines{"UPDATED KEYSPACE ks."});
    CHECK_EQ(told(*with_table, *made), Lines{"DROPPED TABLE ks." + table.name});
    CHECK_EQ(told(*with_table, *none), Lines{"DROPPED KEYSPACE ks."});
    CHECK(told(*made, *made).empty());
  }
}
