// The descriptor of InfluxQL, which runs inside requests and has no service.
#pragma once

#include "core/features/influxql/databases.h"
#include "core/features/spec/feature_spec.h"

namespace ringlet {

FeatureSpec influxql_spec();

namespace influxql {

// The role's continuous query on that database was refused. Health warns of that while the database has a retention.
Task<void> note_continuous_query(Node& node, const Identity& who, std::string database);
// Points were stored in the database's default policy under this name. Health notes it for a day if nobody has created it.
void note_written_policy(Node& node, const std::string& database, const std::string& policy);

}  // namespace influxql

}  // namespace ringlet
