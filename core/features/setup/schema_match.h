// Makes a draft's schema match one statement of a setup file, and finds what a new schema can lose. Pure.
//
// Always holds
//   - no keyspace, table, column, type or index is dropped or redefined
//   - CREATE states all options, so an omitted one returns to its default. The exceptions are `cdc`, which roll-ups set, and `influxdb`
//   - ALTER ... WITH changes only the options that it names
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/features/setup/draft.h"
#include "core/features/setup/schema_text.h"

namespace ringlet::setup {

inline constexpr std::string_view kShorterRetention = "shorter-retention", kLowerReplication = "lower-replication",
                                  kDiscardBacklog = "discard-backlog";

struct Subject {
  std::string keyspace, name;  // no name: the keyspace itself
  std::string table;           // that it is or belongs to
  bool is_altered = false;
  std::string full_name() const { return name.empty() ? keyspace : keyspace + "." + name; }
};
Result<Subject> subject_of(const Definition& definition);  // fails if the statement does not belong in its section

struct Match {
  bool is_new = false;
  std::vector<std::string> differences, warnings;
};
Result<Match> match_definition(Draft& draft, const Definition& definition);

// A node cannot know that a table is empty in the whole ring, so every table of `before` counts as having rows.
struct Risk {
  std::string_view consent;
  std::string keyspace, table;  // no table: the keyspace
  std::string what;             // "shorten the retention of k.t"
};
std::vector<Risk> risks_between(const Schema& before, const Schema& after);

}  // namespace ringlet::setup
