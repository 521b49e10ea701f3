// SetupKind: one kind of rule, as setup files, routes and the command line see it. Its fields come from its declaration (rules/put.h), and
// kinds.cc lists the kinds.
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
#include "net/admin/route_spec.h"
#include "net/admin/rules/flag.h"

namespace ringlet {
class Node;
}

namespace ringlet::http {

struct SetupKind {
  using Names = std::vector<std::string>;  // of fields; "store.password" is a member of an object
  // What the route does with a rule whose key exists with other settings. The kinds differ, because releases did.
  enum class Repeat : uint8_t { is_rejected, is_ignored, is_merged, replaces };

  // The routes that add, change and remove a rule, with their fields and their words in the audit log.
  RouteSpec add_route(std::string_view help) const;
  RouteSpec change_route(std::string_view its_path, std::string_view help) const;
  RouteSpec key_route(std::string_view method, std::string_view its_path, std::string_view verb,
                      std::string_view help) const;
  RouteSpec remove_route(std::string_view help) const { return key_route("DELETE", path, "remove", help); }

  std::string_view section;               // a rule is a [[section]] of the file
  std::string_view noun;                  // "the uplink"
  std::string_view path;                  // of the route that adds one
  std::string_view prefix;                // of its catalog entries
  std::string_view example, key_example;  // bodies of that route, and of one that only names a rule
  FieldType listing;                      // the response to a change
  Repeat repeat = Repeat::is_rejected;

  // From the declaration. The names are those with the marks kKey, kAction, kOnlyInFile, kReferenced and kAddress.
  std::vector<Field> fields;
  std::vector<Flag> flags;
  Names key, actions, secrets, sensitive, addresses;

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
