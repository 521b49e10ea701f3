// DiskLevel: which of its own bounds of the guardrail data_disk_usage_percentage a node's disk is beyond. As in Cassandra each node judges
// its own disk and tells its peers, and a write is judged by the fullest replica of its partition.
#pragma once

#include "core/replication/rules/guardrails.h"

namespace ringlet {

enum class DiskLevel : uint8_t { fine = 0, warn = 1, fail = 2 };  // frozen: greetings carry the number

DiskLevel disk_level(const Guardrails& guardrails, uint64_t percent_used);
Status check_disk_level(DiskLevel level, std::vector<std::string>& warnings);  // as Guardrails::check()

}  // namespace ringlet
