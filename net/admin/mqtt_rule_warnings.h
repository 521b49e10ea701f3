// What an administrator should know about an MQTT rule that was just added, changed or removed, or about a removed source. Pure.
//
// The route and the setup file give the same warnings. A rule that takes no other table's topics, and whose table has the name that was
// written, gets none.
#pragma once

#include <string>
#include <vector>

#include "core/catalog/catalog_command.h"
#include "core/features/ingest/mqtt/mqtt_rule.h"

namespace ringlet::http {

// Like "the alert low", "the tile roof" and "the roll-up k.t_3600s", including the readers of roll-ups. Without a table, of the whole keyspace.
std::vector<std::string> readers_of_table(const CatalogState& state, const std::string& keyspace,
                                          const std::string& table);

// `wanted` is the request, and `after` has its rule.
std::vector<std::string> mqtt_rule_warnings(const CatalogState& before, const CatalogState& after,
                                            const ingest::RuleChange& wanted);
// About the rules and sources that `before` has and `after` lacks.
std::vector<std::string> mqtt_removal_warnings(const CatalogState& before, const CatalogState& after);

}  // namespace ringlet::http
