// SetupKind: how a setup file describes one kind of rule. Each kind is defined beside its routes, from the same declaration, reader and
// JSON, and kinds.cc lists them.
//
// Always holds
//   - `list`, `put`, `remove`, `discards` and `review` are pure, so that a whole file is checked before anything changes
//   - putting a listed rule gives a rule that is listed the same, also on another node
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/env/task.h"
#include "core/features/setup/draft.h"
#include "net/admin/field.h"

namespace ringlet {
class Node;
}

namespace ringlet::http {

struct SetupKind {
  using Names = std::vector<std::string_view>;  // of fields; "store.password" is a member of an object

  std::string_view section;   // a rule is a [[section]] of the file
  std::string_view path;      // of the route that adds one
  std::string_view prefix;    // of its catalog entries
  std::vector<Field> fields;  // of that route
  Names key;                  // identify a rule
  Names actions;              // are no settings, such as `replace`, so a file cannot have them
  Names secrets;              // are always references to files
  Names sensitive;  // may be written out, but are exported as references. A URL that only names a server is exported
  Names addresses;  // say where the secrets go. A stored secret is not reused if one of them changes

  // An array of the stored rules with all their settings, secrets included. Undeclared, null and empty members are not exported.
  // The optional member `id` distinguishes a rule from an earlier one with the same key.
  JsonBody (*list)(const CatalogState&) = nullptr;
  // Adds or replaces the rule of a checked body, with all checks of the route. Omitted fields take their defaults. A replaced rule keeps
  // its ID, its backlog, and its pause or muting.
  Status (*put)(setup::Draft&, const JsonBody& body) = nullptr;
  Status (*remove)(setup::Draft&, const JsonBody& listed) = nullptr;
  // Optional. Whether a change between two listed rules can discard what waits to be sent. `after` is null for a removal.
  bool (*discards)(const JsonBody& before, const JsonBody& after) = nullptr;
  // Optional. What the route does outside the catalog, after a put has been committed. An error becomes a note.
  Task<Status> (*follow_up)(Node&, const JsonBody& body) = nullptr;
  // Optional. The same before a changed rule is committed. Errc::config rejects the file.
  Task<Status> (*probe)(Node&, const JsonBody& body) = nullptr;
  // Optional. Checks an added or changed rule against the result of the whole file, and returns notes on it.
  Result<std::vector<std::string>> (*review)(const CatalogState& before, const CatalogState& after,
                                             const JsonBody& body) = nullptr;
  bool keeps_copies = false;  // `discards` is about stored copies instead of a backlog
};

SetupKind mqtt_rule_kind();
SetupKind mqtt_source_kind();
SetupKind rollup_kind();
SetupKind uplink_kind();
SetupKind alert_destination_kind();
SetupKind alert_rule_kind();
SetupKind overview_kind();
SetupKind backup_schedule_kind();

const std::vector<SetupKind>& setup_kinds();  // a rule may refer to rules of earlier kinds

}  // namespace ringlet::http
