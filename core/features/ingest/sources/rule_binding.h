// Whether the sources that MQTT rules are bound to exist, and whether a rule stores their names where its table needs them. Pure.
//
// A rule keeps the name of a source that is removed, so it takes that source's messages again if the source comes back.
#pragma once

#include <string>
#include <vector>

#include "core/features/ingest/mqtt/mqtt_rule.h"

namespace ringlet::ingest {

struct MqttSource;

// The name under which `entries` continues the session of a source that it lacks. Empty: there is none, or the source is still there.
std::string new_name_of(const CatalogEntries& entries, const MqttSource& source);
std::vector<std::string> missing_sources(const CatalogEntries& entries, const MqttRule& rule);
// Errc::invalid if the rule names a source that `after` lacks, unless the rule with its filter in `before` names it too.
Status check_binding(const CatalogEntries& before, const CatalogEntries& after, const MqttRule& rule);
// Errc::invalid if a rule in `before` stores the source's name in a key column of `table`, and this rule would leave that column
// empty. `table` is the rule's, or null. A stored rule that already does without the column passes.
Status check_fills_source_column(const CatalogEntries& before, const MqttRule& rule, const TableRef& table);
// The key columns of `table` that neither the topic, the source's name nor --key fills, so that each payload must have them.
std::vector<std::string> keys_left_to_payload(const MqttRule& rule, const TableRef& table);

}  // namespace ringlet::ingest
