// What a site remembers of its hub's setup: what it states, and during its trial the way back. Pure.
//
// Always holds for going back
//   - no table, column, row or backlog is removed, and no revoked access returns
//   - a shorter retention or TTL takes effect only when the trial has passed
//   - a rule that a person has changed since stays as it is
//   - it cannot fail as a whole: what cannot go back stays, and is named
//
// The catalog entries "fleet/stated" and "fleet/way-back", version 1, from format version 5 on: as the field functions list them
// (core/base/fields.h). Backups leave them out.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/fields.h"
#include "net/admin/setup/setup_plan.h"

namespace ringlet::http {

inline constexpr FormatVersion kWayBackFormat{5};
inline constexpr const char *kStatedEntry = "fleet/stated", *kWayBackEntry = "fleet/way-back";

struct StatedSetup {
  std::map<std::string, uint64_t> hashes;  // of the settings of rules and tables, by title
  std::set<Fact> access;
  // Filters of MQTT rules. An outgoing one (see setup::Change) stays while its successors are awaited, because they have stored nothing.
  std::set<std::string> outgoing = {}, awaited = {};
};
void fields_of(Fields& f, StatedSetup& stated);

struct WayBack {
  struct Rule {
    std::string settings;      // JSON, with its secrets; empty: it did not exist
    Bytes entry;               // of an MQTT rule, or of a removed source, whose client ID is the way to its queue
    bool was_created = false;  // by a hub's setup
    uint64_t hash = 0;         // as the setup has left it; 0: it has removed it
  };
  std::map<std::string, Rule> rules;          // by title
  std::map<std::string, std::string> schema;  // by title: the ALTER statement that restores the options
  std::set<Fact> added_access;
  std::set<std::string> lost_access;  // in words
  std::vector<std::string> deferred;  // the ALTER statements that wait for the end of the trial
  StatedSetup stated;                 // by the previous setup
};
void fields_of(Fields& f, WayBack& way);

// Adds these entries and setup::kTrialEntry to the plan of a hub's setup. The way back of a running trial is extended.
Status plan_hub_records(const SetupOrder& order, const CatalogState& before, const setup::Surroundings& surroundings,
                        SetupPlan& plan);
// The plan's notes are the titles of what stays. `queued_sources` may have messages waiting at their brokers.
Result<SetupPlan> plan_going_back(const CatalogState& state, const setup::Surroundings& surroundings,
                                  const std::set<std::string>& queued_sources, const std::vector<SetEntry>& entries);
Result<SetupPlan> plan_passing(const CatalogState& state, const setup::Surroundings& surroundings);
// The awaited rules with the filters `working` have stored readings.
Result<SetupPlan> plan_retiring(const CatalogState& state, const setup::Surroundings& surroundings,
                                const std::set<std::string>& working);

StatedSetup stated_in(const CatalogEntries& entries);
std::vector<std::string> differences_from_stated(const CatalogState& state);

}  // namespace ringlet::http
