// Classes are recognised with or without their package.
#include "core/query/ddl/scylla_options.h"

namespace ringlet {
namespace {

using Map = StatementProperties::Map;

void warn_no_effect(const char* name, std::vector<std::string>& warnings) {
  warnings.push_back(std::string("Property '") + name + "' has no effect here");
}

bool replace_class(Map& options, const char* theirs, const char* ours, std::vector<std::string>& warnings) {
  for (auto& [key, name] : options) {
    if ((key != "class" && key != "sstable_compression") || name.substr(name.rfind('.') + 1) != theirs) continue;
    name = ours;
    warnings.push_back(std::string(theirs) + " is specific to ScyllaDB: the table uses " + ours);
    return true;
  }
  return false;
}

}  // namespace

void translate_scylla_compaction(Map& compaction, std::vector<std::string>& warnings) {
  constexpr const char* kSizeTiered = "SizeTieredCompactionStrategy";
  const auto ignore = [&](const char* name) {
    if (compaction.erase(name) != 0) warn_no_effect(name, warnings);
  };
  if (replace_class(compaction, "IncrementalCompactionStrategy", kSizeTiered, warnings)) ignore("sstable_size_in_mb");
  replace_class(compaction, "InMemoryCompactionStrategy", kSizeTiered, warnings);
  if (replace_class(compaction, "NullCompactionStrategy", kSizeTiered, warnings)) compaction["enabled"] = "false";
  for (const char* name :
       {"space_amplification_goal", "min_sstable_age", "cold_reads_to_omit", "enable_optimized_twcs_queries"})
    ignore(name);
}

void translate_scylla_compression(Map& compression, std::vector<std::string>& warnings) {
  replace_class(compression, "LZ4WithDictsCompressor", "LZ4Compressor", warnings);
  replace_class(compression, "ZstdWithDictsCompressor", "ZstdCompressor", warnings);
}

// Not scylla_encryption_options: a table that was to be encrypted is refused, never stored in the clear.
void ignore_scylla_properties(StatementProperties& properties, std::vector<std::string>& warnings) {
  for (const char* name : {"dclocal_read_repair_chance", "read_repair_chance", "paxos_grace_seconds", "tablets",
                           "synchronous_updates", "per_partition_rate_limit", "large_data_guardrails_enabled"})
    if (properties.ignore(name)) warn_no_effect(name, warnings);
}

}  // namespace ringlet
