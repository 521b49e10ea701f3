// Keyspaces and tables whose names differ only in case. Pure.
//
// CQL folds a name without quotes to lower case, and an MQTT rule takes it as it is written. So the same spelling can mean two tables.
//
// Always holds: a rule that has passed with_existing_names() creates no such twin.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "core/features/ingest/mqtt/mqtt_rule.h"

namespace ringlet::ingest {

// Gives the rule the spelling of the existing table, or else of the existing keyspace. An exact match wins.
// Errc::invalid if several names match and none does exactly.
Result<MqttRule> with_existing_names(const Schema& schema, MqttRule rule);

std::string cql_name_of_target(const MqttRule& rule);  // with quotes where CQL needs them

struct TwinName {
  std::string filter;
  std::string filled, twin;     // as CQL writes them
  bool hides_readings = false;  // CQL without quotes reads the twin
};
std::vector<TwinName> twin_names(const Schema& schema, std::span<const MqttRule> rules);

}  // namespace ringlet::ingest
