// Catalog commands: changes of schema, roles and topology as deterministic data. Whoever plans a statement computes the complete outcome (ids,
// options, changed tables of a changed type) against one schema version; applying it makes no choices, so every node that
// applies the same commands has the same schema, byte for byte.
#pragma once

#include <variant>
#include <vector>

#include "core/catalog/access.h"
#include "core/catalog/catalog_entries.h"
#include "core/catalog/format_version.h"
#include "core/catalog/ring.h"
#include "core/data/schema.h"

namespace ringlet {

inline constexpr FormatVersion kKeyspaceOptionsFormat{3};

struct PutKeyspace {  // made or changed; tables and types stay
  std::string name;
  std::map<std::string, std::string> replication;
  bool durable_writes = true;
  KeyspaceOptions options = {};
};
struct DropKeyspace {  // with everything in it
  std::string name;
};
struct PutTable {  // made, or changed under the same id
  TableRef table;
};
struct DropTable {
  std::string keyspace, name;
};
struct PutType {
  std::string keyspace, name;
  TypeRef type;  // not frozen at the outermost layer
};
struct DropType {
  std::string keyspace, name;
};
// The first role switches passwords on. What is dropped, whether table, keyspace or role, takes the grants on it along.
struct PutRole {  // made, with the id Access::next_role, or changed
  Role role;
};
struct DropRole {  // with its memberships, grants and identities
  RoleId role;
};
struct SetPermissions {  // instead of what the role had on this very resource
  std::string resource;
  RoleId role;
  Permissions permissions;
};
struct SetIdentity {  // of a certificate
  std::string identity;
  RoleId role;  // kNobody: the identity is forgotten
};
// From PutRole on nothing changes what drivers take for the schema. While a node with tokens joins or leaves, no other does;
// only dead nodes go together.
struct PutNode {  // new, or changed
  RingNode node;
};
struct DropNode {
  NodeId node;
};
struct RaiseFormat {  // proposed only once every node has given up the way back (core/membership/version_gate.h)
  FormatVersion version;
};
struct PutSite {  // new, or changed; needs kSiteRolesFormat and an administrator
  SiteRoleRef site;
};
struct DropSite {
  std::string name;
};
using CatalogChange =
    std::variant<PutKeyspace, DropKeyspace, PutTable, DropTable, PutType, DropType, PutRole, DropRole, SetPermissions,
                 SetIdentity, PutNode, DropNode, RaiseFormat, SetEntry, PutSite, DropSite>;

struct CatalogCommand {
  SchemaVersion base;                  // planned against this version; applies to no other
  std::vector<CatalogChange> changes;  // all or none
};

// What the commands have led to: the schema with the roles, and the nodes beside it.
struct CatalogState {
  SchemaRef schema = std::make_shared<Schema>();
  RingRef ring = nullptr;               // null: there is one node, which is alone
  FormatVersion format = kFirstFormat;  // the active one
  CatalogEntriesRef entries = std::make_shared<CatalogEntries>();
};

// The next schema, version base + 1. Errc::schema_conflict where `schema` is not at `base` (plan again); Errc::invalid where a change
// does not fit (a bug of the planner, or a damaged log). PutTable: the table's `version` becomes the new one.
Result<CatalogState> apply(const CatalogState& state, const CatalogCommand& command);
Result<SchemaRef> apply(const Schema& schema, const CatalogCommand& command);  // what concerns the nodes is passed over

// Command, version 3: u8 version, vint base, vint changes, each u8 kind and its fields; tables and types in the encodings
// of core/data, roles in that of access.h, nodes in that of ring.h. Schema snapshot, version 1: u8 version, vint version, uuid, vint keyspaces, each with its
// tables; no roles, since copies of it leave the node. Catalog snapshot, version 2: u8 version, then vint length and bytes of the schema
// snapshot, of access, which is empty where passwords are off, and of the ring, empty where a node is alone. Version 3, from format version 2 on, appends
// that version as a vint. Version 4, written only if there are entries, appends them to version 3 (catalog_entries.h).
void encode_command(const CatalogCommand& command, ByteWriter& out);
Result<CatalogCommand> decode_command(BytesView bytes);
void encode_schema(const Schema& schema, ByteWriter& out);
Result<SchemaRef> decode_schema(BytesView bytes);
void encode_catalog_snapshot(const CatalogState& state, ByteWriter& out);
Result<CatalogState> decode_catalog_snapshot(BytesView bytes);

}  // namespace ringlet
