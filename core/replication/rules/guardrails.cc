// The words: %w is what has too much, %n how much that is, %b the bound. Clients and their tests know these sentences.
#include "core/replication/rules/guardrails.h"

#include "core/replication/rules/disk_level.h"

namespace ringlet {
namespace {

struct Words {
  const char *name, *warning, *refusal;
  const char* told_as = name;
};

constexpr Words kWords[kGuardrails] = {
    {"keyspaces", "Creating keyspace %w, current number of keyspaces %n exceeds warning threshold of %b.",
     "Cannot have more than %b keyspaces, aborting the creation of keyspace %w"},
    {"tables", "Creating table %w, current number of tables %n exceeds warning threshold of %b.",
     "Cannot have more than %b tables, aborting the creation of table %w"},
    {"columns_per_table", "The table %w has %n columns, this exceeds the warning threshold of %b.",
     "Tables cannot have more than %b columns, but %n provided for table %w"},
    {"secondary_indexes_per_table",
     "Creating secondary index %w, current number of indexes %n exceeds warning threshold of %b.",
     "Tables cannot have more than %b secondary indexes, aborting the creation of secondary index %w"},
    {"fields_per_udt", "The user type %w has %n columns, this exceeds the warning threshold of %b.",
     "User types cannot have more than %b columns, but %n provided for user type %w."},
    {"column_value_size", "Value of column '%w' has size %n, this exceeds the warning threshold of %b.",
     "Value of column '%w' has size %n, this exceeds the failure threshold of %b."},
    {"items_per_collection", "Detected collection %w with %n items, this exceeds the warning threshold of %b.",
     "Detected collection %w with %n items, this exceeds the failure threshold of %b."},
    {"collection_size", "Detected collection %w of size %n, this exceeds the warning threshold of %b.",
     "Detected collection %w of size %n, this exceeds the failure threshold of %b."},
    {"page_size", "Query for table %w with page size %n exceeds warning threshold of %b.",
     "Aborting query for table %w, page size %n exceeds fail threshold of %b."},
    {"partition_keys_in_select",
     "Query with partition keys in IN clause on table %w, with number of partition keys %n exceeds warning threshold "
     "of %b.",
     "Aborting query with partition keys in IN clause on table %w, number of partition keys %n exceeds fail threshold "
     "of %b."},
    {"in_select_cartesian_product",
     "The cartesian product of the IN restrictions on %w produces %n values, this exceeds warning threshold of %b.",
     "Aborting query because the cartesian product of the IN restrictions on %w produces %n values, this exceeds fail "
     "threshold of %b."},
    {"data_disk_usage_percentage", "Replica disk usage exceeds warning threshold",
     "Write request failed because disk usage exceeds failure threshold", "replica_disk_usage"},
    {"partition_size",
     "Partition %w has size %n, this exceeds the warning threshold of %b. Too large partitions can cause performance "
     "problems.",
     "Partition %w has size %n, this exceeds the failure threshold of %b. Too large partitions can cause performance "
     "problems."},
    {"partition_tombstones",
     "Partition %w has %n tombstones, this exceeds the warning threshold of %b. Partitions with too many tombstones "
     "can cause performance problems.",
     "Partition %w has %n tombstones, this exceeds the failure threshold of %b. Partitions with too many tombstones "
     "can cause performance problems."},
};

std::string sentence(const Words& words, const char* pattern, std::string_view what, uint64_t number, uint64_t bound) {
  std::string text = std::string("Guardrail ") + words.told_as + " violated: ";
  for (const char* at = pattern; *at != '\0'; ++at) {
    if (*at != '%') {
      text += *at;
      continue;
    }
    ++at;
    text += *at == 'w' ? std::string(what) : std::to_string(*at == 'n' ? number : bound);
  }
  return text;
}

}  // namespace

const char* name_of(Guardrail which) { return kWords[static_cast<size_t>(which)].name; }

Status Guardrails::set(Guardrail which, Bounds bounds) {
  for (const uint64_t bound : {bounds.warn, bounds.fail})
    if (which == Guardrail::data_disk_usage_percentage && bound != kNoBound && bound > 100)
      return fail(Errc::config, std::string(name_of(which)) + " must be at most 100, not " + std::to_string(bound));
  if (bounds.warn != kNoBound && bounds.warn > bounds.fail)
    return fail(Errc::config, std::string(name_of(which)) + "_warn_threshold is " + std::to_string(bounds.warn) +
                                  ", but must not exceed " + name_of(which) + "_fail_threshold, which is " +
                                  std::to_string(bounds.fail));
  bounds_[static_cast<size_t>(which)] = bounds;
  any_bound_ = any_bound_ || bounds.warn != kNoBound || bounds.fail != kNoBound;
  return {};
}

Status Guardrails::check(Guardrail which, uint64_t number, std::string_view what,
                         std::vector<std::string>& warnings) const {
  const Bounds& bounds = of(which);
  const Words& words = kWords[static_cast<size_t>(which)];
  if (number > bounds.fail) return fail(Errc::invalid, sentence(words, words.refusal, what, number, bounds.fail));
  if (number > bounds.warn) warnings.push_back(sentence(words, words.warning, what, number, bounds.warn));
  return {};
}

DiskLevel disk_level(const Guardrails& guardrails, uint64_t percent_used) {
  const Guardrails::Bounds& bounds = guardrails.of(Guardrail::data_disk_usage_percentage);
  return percent_used > bounds.fail ? DiskLevel::fail : percent_used > bounds.warn ? DiskLevel::warn : DiskLevel::fine;
}

Status check_disk_level(DiskLevel level, std::vector<std::string>& warnings) {
  const Words& words = kWords[static_cast<size_t>(Guardrail::data_disk_usage_percentage)];
  if (level == DiskLevel::fail) return fail(Errc::invalid, sentence(words, words.refusal, "", 0, 0));
  if (level == DiskLevel::warn) warnings.push_back(sentence(words, words.warning, "", 0, 0));
  return {};
}

}  // namespace ringlet
