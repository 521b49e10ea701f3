// Recognizes the two tables in which nodes record their own host metrics (core/features/health/telemetry.h). They are not user data: health and
// decommission ignore them, and they stay available while a node is down. Any other table in their keyspace, such as a roll-up, is the user's.
#pragma once

#include "core/data/schema.h"

namespace ringlet {

inline bool is_telemetry_table(const Table& table) {
  return !table.durable_writes && table.keyspace == "telemetry" && (table.name == "latest" || table.name == "readings");
}

}  // namespace ringlet
