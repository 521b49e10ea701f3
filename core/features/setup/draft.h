// Draft: a copy of the catalog on which changes are tried, and the one command that makes them all. Pure.
//
// Always holds
//   - a change that fails leaves the draft as it was
//   - a statement passes the same planner and checks as one from an administrator
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/catalog/catalog_command.h"
#include "core/catalog/entry_limits.h"

namespace ringlet {
struct SchemaPlanning;
}

namespace ringlet {
struct Origins;
}

namespace ringlet::setup {

// What plans need to know besides the catalog.
struct Surroundings {
  const SchemaPlanning& planning;  // the data centers, and the source of new IDs
  Timestamp now;
  uint64_t disk_bytes = UINT64_MAX;
  std::shared_ptr<const Origins> origins = {};
  std::map<TableId, Timestamp> horizons = {};  // of retention
  size_t memory_bytes = kAnyMemory;
};

class Draft {
 public:
  Draft(CatalogState state, const Surroundings& surroundings)  // the second outlives the draft
      : state_(std::move(state)), surroundings_(&surroundings) {}

  // These references are valid until the next change.
  const CatalogState& state() const { return state_; }
  const Schema& schema() const { return *state_.schema; }
  const CatalogEntries& entries() const { return *state_.entries; }

  FormatVersion format() const { return state_.format; }
  EntryRoom room() const { return {state_.format, surroundings_->memory_bytes}; }
  const Surroundings& surroundings() const { return *surroundings_; }
  Timestamp now() const { return surroundings_->now; }
  uint64_t new_id() const;  // random, and never 0
  size_t data_nodes() const;

  Status change(CatalogChange one);
  Status change_all(std::vector<CatalogChange> all);
  Status set(Result<SetEntry> planned);        // passes an error on
  Status execute(std::string_view statement);  // of the schema

  const std::vector<CatalogChange>& changes() const { return changes_; }
  const std::vector<std::string>& warnings() const { return warnings_; }  // of its statements

 private:
  CatalogState state_;
  const Surroundings* surroundings_;
  std::vector<CatalogChange> changes_;
  std::vector<std::string> warnings_;
};

}  // namespace ringlet::setup
