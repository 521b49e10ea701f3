// Applies, encodes and decodes commands. A change that does not fit the schema that it is applied to is an error, and
// nothing of its command is applied.
#include "core/catalog/catalog_command.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/catalog/command_format.h"
#include "core/catalog/sites/site_role.h"
#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/data/keyspace_retention.h"
#include "core/data/replication_map.h"

namespace ringlet {
namespace {

constexpr uint8_t kCommandVersion = 3, kSchemaVersion = 1, kSnapshotVersion = 2, kSnapshotWithFormatVersion = 3;
constexpr uint8_t kSnapshotWithEntriesVersion = 4;
enum class Kind : uint8_t {
  put_keyspace = 1,
  drop_keyspace = 2,
  put_table = 3,
  drop_table = 4,
  put_type = 5,
  drop_type = 6,
  put_role = 7,
  drop_role = 8,
  set_permissions = 9,
  set_identity = 10,
  put_node = 11,
  drop_node = 12,
  raise_format = 13,
  set_entry = 14,
  put_keyspace_with_options = 15,
  put_site = 16,
  drop_site = 17,
  put_limited_role = 18
};

std::unexpected<Error> unfit(const std::string& what) {
  return fail(Errc::invalid, "cannot apply the schema change: " + what);
}

// The bytes have passed the checksum of the file or message that holds them, so another version is no corruption.
std::unexpected<Error> other_version(const std::string& what, uint8_t version, const char* supported) {
  if (version == 0) return fail(Errc::corrupt, "a " + what + " has no format version");
  return fail(Errc::invalid, "a " + what + " has format version " + std::to_string(version) + ", this program reads " +
                                 supported + ": use the release that wrote it");
}

// The one keyspace that a change concerns, copied to be changed.
Result<std::shared_ptr<Keyspace>> open_keyspace(Schema& schema, const std::string& name) {
  const auto it = schema.keyspaces.find(name);
  if (it == schema.keyspaces.end()) return unfit("there is no keyspace " + name);
  auto copy = std::make_shared<Keyspace>(*it->second);
  it->second = copy;
  return copy;
}

// The roles, copied once per command: until then the previous schema shares them.
std::shared_ptr<Access> open_access(Schema& schema) {
  if (schema.access.use_count() == 1) return std::const_pointer_cast<Access>(schema.access);
  auto copy = schema.access ? std::make_shared<Access>(*schema.access) : std::make_shared<Access>();
  schema.access = copy;
  return copy;
}

// Forgets what was granted on a resource and on all below it.
void drop_grants(Schema& schema, const std::string& resource) {
  if (!schema.access) return;
  std::erase_if(open_access(schema)->grants, [&resource](const auto& granted) {
    return granted.first == resource || granted.first.starts_with(resource + "/");
  });
}

Status apply_change(Schema& schema, const PutKeyspace& put) {
  auto& slot = schema.keyspaces[put.name];
  auto keyspace = slot ? std::make_shared<Keyspace>(*slot) : std::make_shared<Keyspace>();
  keyspace->name = put.name;
  keyspace->replication = put.replication;
  keyspace->durable_writes = put.durable_writes;
  keyspace->options = put.options;
  for (auto& [name, table] : keyspace->tables) {
    if (auto limited = with_keyspace_limits(*table, put.options)) {
      limited->version = schema.version;
      table = std::move(limited);
    }
    if (table->durable_writes == put.durable_writes) continue;
    auto changed = std::make_shared<Table>(*table);
    changed->durable_writes = put.durable_writes;
    table = std::move(changed);
  }
  slot = std::move(keyspace);
  return {};
}
Status apply_change(Schema& schema, const DropKeyspace& drop) {
  if (schema.keyspaces.erase(drop.name) == 0) return unfit("there is no keyspace " + drop.name);
  drop_grants(schema, keyspace_resource(drop.name));
  drop_grants(schema, functions_resource(drop.name));
  return {};
}

// Makes, changes or drops the change log of the table of that name, as the table now asks for. An ordinary table keeps its name.
void settle_change_log(const Schema& schema, Keyspace& keyspace, const std::string& name) {
  const auto find = [&keyspace](const std::string& wanted) {
    const auto found = keyspace.tables.find(wanted);
    return found == keyspace.tables.end() ? nullptr : found->second;
  };
  const std::string log_name = change_log_name(name);
  const TableRef base = find(name), log = find(log_name);
  if (log && !is_change_log(log->id)) return;
  if (base && base->options.cdc && check_change_log(*base, schema))
    keyspace.tables[log_name] = make_change_log(*base, log);
  else
    keyspace.tables.erase(log_name);
}

Status apply_change(Schema& schema, const PutTable& put) {
  if (is_change_log(put.table->id)) return {};  // follows its base table
  TRY(const auto keyspace, open_keyspace(schema, put.table->keyspace));
  auto table = with_keyspace_limits(*put.table, keyspace->options);
  if (!table) table = std::make_shared<Table>(*put.table);
  table->version = schema.version;
  table->durable_writes = keyspace->durable_writes;
  keyspace->tables[table->name] = std::move(table);
  settle_change_log(schema, *keyspace, put.table->name);
  return {};
}
Status apply_change(Schema& schema, const DropTable& drop) {
  TRY(const auto keyspace, open_keyspace(schema, drop.keyspace));
  if (keyspace->tables.erase(drop.name) == 0) return unfit("there is no table " + drop.keyspace + "." + drop.name);
  settle_change_log(schema, *keyspace, drop.name);
  drop_grants(schema, table_resource(drop.keyspace, drop.name));
  return {};
}
Status apply_change(Schema& schema, const PutType& put) {
  TRY(const auto keyspace, open_keyspace(schema, put.keyspace));
  keyspace->types[put.name] = put.type;
  return {};
}
Status apply_change(Schema& schema, const DropType& drop) {
  TRY(const auto keyspace, open_keyspace(schema, drop.keyspace));
  if (keyspace->types.erase(drop.name) == 0) return unfit("there is no type " + drop.keyspace + "." + drop.name);
  return {};
}

Status apply_change(Schema& schema, const PutRole& put) {
  const auto access = open_access(schema);
  const Role* before = access->find(put.role.name);
  const RoleId id = before != nullptr ? before->id : access->next_role;
  if (put.role.id != id) return unfit("role " + put.role.name + " has a different ID");
  if (before == nullptr) access->next_role = RoleId{id.raw + 1};
  access->roles[put.role.name] = put.role;
  return {};
}
Status apply_change(Schema& schema, const DropRole& drop) {
  const auto access = open_access(schema);
  const Role* role = access->find(drop.role);
  if (role == nullptr) return unfit("there is no role " + std::to_string(drop.role.raw));
  const std::string name = role->name;
  access->grants.erase(role_resource(name));
  access->roles.erase(name);
  for (auto& [other_name, other] : access->roles) other.member_of.erase(drop.role);
  for (auto& [resource, granted] : access->grants) granted.erase(drop.role);
  std::erase_if(access->grants, [](const auto& granted) { return granted.second.empty(); });
  std::erase_if(access->identities, [&drop](const auto& identity) { return identity.second == drop.role; });
  return {};
}
Status apply_change(Schema& schema, const SetPermissions& set) {
  const auto access = open_access(schema);
  if (access->find(set.role) == nullptr) return unfit("there is no role " + std::to_string(set.role.raw));
  auto& granted = access->grants[set.resource];
  if (set.permissions.empty())
    granted.erase(set.role);
  else
    granted[set.role] = set.permissions;
  if (granted.empty()) access->grants.erase(set.resource);
  return {};
}
Status apply_change(Schema& schema, const SetIdentity& set) {
  const auto access = open_access(schema);
  if (set.role == kNobody) {
    access->identities.erase(set.identity);
    return {};
  }
  if (access->find(set.role) == nullptr) return unfit("there is no role " + std::to_string(set.role.raw));
  access->identities[set.identity] = set.role;
  return {};
}
Status apply_change(Schema& schema, const PutSite& put) {
  if (!schema.access)
    return fail(Errc::invalid, "a hub needs passwords to keep its sites apart: create an administrator first");
  return set_site(*open_access(schema), put.site->name, put.site);
}
Status apply_change(Schema& schema, const DropSite& drop) {
  if (!find_site(schema, drop.name)) return unfit("there is no site " + drop.name);
  return set_site(*open_access(schema), drop.name, nullptr);
}

// The nodes are no part of the schema: see apply_to_ring().
Status apply_change(Schema&, const PutNode&) { return {}; }
Status apply_change(Schema&, const DropNode&) { return {}; }
Status apply_change(Schema&, const RaiseFormat&) { return {}; }
Status apply_change(Schema&, const SetEntry&) { return {}; }

Result<CatalogEntriesRef> apply_to_entries(CatalogEntriesRef entries, const CatalogCommand& command,
                                           FormatVersion format) {
  for (std::shared_ptr<CatalogEntries> changed; const CatalogChange& change : command.changes) {
    const auto* set = std::get_if<SetEntry>(&change);
    if (set == nullptr) continue;
    TRY_STATUS(require_format(format, kCatalogEntriesFormat, "a setting of the whole ring"));
    if (!changed) entries = changed = std::make_shared<CatalogEntries>(*entries);
    TRY_STATUS(set_entry(*changed, *set, format));
  }
  return entries;
}

Result<FormatVersion> apply_to_format(FormatVersion format, const CatalogCommand& command) {
  for (const CatalogChange& change : command.changes) {
    const auto* raise = std::get_if<RaiseFormat>(&change);
    if (raise == nullptr) continue;
    if (raise->version <= format) return unfit("format version " + to_string(format) + " is already active");
    format = raise->version;
  }
  return format;
}

// The first version is never written: its absence means it.
Result<FormatVersion> decode_raised_format(ByteReader& in) {
  const uint64_t number = in.unsigned_vint();
  if (in.bad() || number <= kFirstFormat.raw || number > kFormatVersionMax)
    return fail(Errc::corrupt, "the catalog has an invalid format version");
  return FormatVersion{static_cast<uint32_t>(number)};
}

// One node moves at a time; but dead ones go together, step by step.
bool move_together(const std::vector<RingNode>& nodes) {
  const auto moving = std::ranges::count_if(nodes, &RingNode::is_moving);
  const auto all_are = [&](RingNode::State state) {
    return std::ranges::all_of(nodes,
                               [state](const RingNode& node) { return !node.is_moving() || node.state == state; });
  };
  return moving <= 1 || all_are(RingNode::State::dead) || all_are(RingNode::State::left);
}

Result<RingRef> apply_to_ring(const RingRef& ring, const Schema& schema, const CatalogCommand& command) {
  std::vector<RingNode> nodes;
  if (ring) nodes.assign(ring->nodes().begin(), ring->nodes().end());
  // Replicas refuse requests under an older ring, so a new version makes every coordinator write to those that are being filled.
  bool changed = false;
  for (const CatalogChange& change : command.changes)
    if (const auto* put = std::get_if<PutKeyspace>(&change); put != nullptr && schema.keyspace(put->name))
      changed |= changes_filling(schema.keyspace(put->name)->replication, put->replication);
  for (const CatalogChange& change : command.changes) {
    const auto* put = std::get_if<PutNode>(&change);
    const auto* drop = std::get_if<DropNode>(&change);
    if (put == nullptr && drop == nullptr) continue;
    changed = true;
    const NodeId& id = put != nullptr ? put->node.id : drop->node;
    const size_t gone = std::erase_if(nodes, [&id](const RingNode& node) { return node.id == id; });
    if (put != nullptr)
      nodes.push_back(put->node);
    else if (gone == 0)
      return unfit("the ring has no node " + to_string(id));
  }
  if (!changed) return ring;
  if (!move_together(nodes)) return unfit("another node is joining or leaving the ring");
  if (nodes.empty()) return nullptr;
  std::ranges::sort(nodes, {}, &RingNode::id);
  return Ring::make(RingVersion{command.base.raw + 1}, std::move(nodes));
}

void encode_map(const std::map<std::string, std::string>& map, ByteWriter& out) {
  out.unsigned_vint(map.size());
  for (const auto& [key, value] : map) {
    out.sized_bytes(key);
    out.sized_bytes(value);
  }
}
std::map<std::string, std::string> decode_map(ByteReader& in) {
  std::map<std::string, std::string> map;
  for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n) {
    std::string key(in.sized_bytes());
    map[std::move(key)] = std::string(in.sized_bytes());
  }
  return map;
}

void encode_change(const CatalogChange& change, ByteWriter& out) {
  if (const auto* put = std::get_if<PutKeyspace>(&change)) {
    const bool has_options = put->options != KeyspaceOptions{};
    out.u8(static_cast<uint8_t>(has_options ? Kind::put_keyspace_with_options : Kind::put_keyspace));
    out.sized_bytes(put->name);
    encode_map(put->replication, out);
    out.u8(put->durable_writes ? 1 : 0);
    if (has_options) encode_keyspace_options(put->options, out);
  } else if (const auto* drop = std::get_if<DropKeyspace>(&change)) {
    out.u8(static_cast<uint8_t>(Kind::drop_keyspace));
    out.sized_bytes(drop->name);
  } else if (const auto* table = std::get_if<PutTable>(&change)) {
    out.u8(static_cast<uint8_t>(Kind::put_table));
    encode_table(*table->table, out);
  } else if (const auto* gone = std::get_if<DropTable>(&change)) {
    out.u8(static_cast<uint8_t>(Kind::drop_table));
    out.sized_bytes(gone->keyspace);
    out.sized_bytes(gone->name);
  } else if (const auto* type = std::get_if<PutType>(&change)) {
    out.u8(static_cast<uint8_t>(Kind::put_type));
    out.sized_bytes(type->keyspace);
    out.sized_bytes(type->name);
    encode_type(*type->type, out);
  } else if (const auto* lost = std::get_if<DropType>(&change)) {
    out.u8(static_cast<uint8_t>(Kind::drop_type));
    out.sized_bytes(lost->keyspace);
    out.sized_bytes(lost->name);
  } else if (const auto* role = std::get_if<PutRole>(&change)) {
    out.u8(static_cast<uint8_t>(role->role.only.is_set() ? Kind::put_limited_role : Kind::put_role));
    encode_role(role->role, out);
    if (role->role.only.is_set()) encode_limit(role->role.only, out);
  } else if (const auto* left = std::get_if<DropRole>(&change)) {
    out.u8(static_cast<uint8_t>(Kind::drop_role));
    out.unsigned_vint(left->role.raw);
  } else if (const auto* set = std::get_if<SetPermissions>(&change)) {
    out.u8(static_cast<uint8_t>(Kind::set_permissions));
    out.sized_bytes(set->resource);
    out.unsigned_vint(set->role.raw);
    out.unsigned_vint(set->permissions.bits);
  } else if (const auto* identity = std::get_if<SetIdentity>(&change)) {
    out.u8(static_cast<uint8_t>(Kind::set_identity));
    out.sized_bytes(identity->identity);
    out.unsigned_vint(identity->role.raw);
  } else if (const auto* node = std::get_if<PutNode>(&change)) {
    out.u8(static_cast<uint8_t>(Kind::put_node));
    encode_node(node->node, out);
  } else if (const auto* removed = std::get_if<DropNode>(&change)) {
    out.u8(static_cast<uint8_t>(Kind::drop_node));
    out.bytes(removed->node.bytes());
  } else if (const auto* raise = std::get_if<RaiseFormat>(&change)) {
    out.u8(static_cast<uint8_t>(Kind::raise_format));
    out.unsigned_vint(raise->version.raw);
  } else if (const auto* entry = std::get_if<SetEntry>(&change)) {
    out.u8(static_cast<uint8_t>(Kind::set_entry));
    out.sized_bytes(entry->name);
    out.u8(entry->value ? 1 : 0);
    if (entry->value) out.sized_bytes(*entry->value);
  } else if (const auto* site = std::get_if<PutSite>(&change)) {
    out.u8(static_cast<uint8_t>(Kind::put_site));
    encode_site_role(*site->site, out);
  } else if (const auto* former = std::get_if<DropSite>(&change)) {
    out.u8(static_cast<uint8_t>(Kind::drop_site));
    out.sized_bytes(former->name);
  }
}

Result<CatalogChange> decode_change(ByteReader& in) {
  switch (const auto kind = static_cast<Kind>(in.u8())) {
    case Kind::put_keyspace_with_options:
    case Kind::put_keyspace: {
      PutKeyspace put;
      put.name = in.sized_bytes();
      put.replication = decode_map(in);
      put.durable_writes = in.u8() != 0;
      if (kind == Kind::put_keyspace) return put;
      TRY(put.options, decode_keyspace_options(in));
      return put;
    }
    case Kind::drop_keyspace:
      return DropKeyspace{std::string(in.sized_bytes())};
    case Kind::put_table: {
      TRY(auto table, decode_table(in));
      return PutTable{std::move(table)};
    }
    case Kind::drop_table: {
      DropTable drop;
      drop.keyspace = in.sized_bytes();
      drop.name = in.sized_bytes();
      return drop;
    }
    case Kind::put_type: {
      PutType put;
      put.keyspace = in.sized_bytes();
      put.name = in.sized_bytes();
      TRY(put.type, decode_type(in));
      return put;
    }
    case Kind::drop_type: {
      DropType drop;
      drop.keyspace = in.sized_bytes();
      drop.name = in.sized_bytes();
      return drop;
    }
    case Kind::put_role:
      return PutRole{decode_role(in)};
    case Kind::put_limited_role: {
      PutRole put{decode_role(in)};
      TRY(put.role.only, decode_limit(in));
      return put;
    }
    case Kind::drop_role:
      return DropRole{decode_role_id(in)};
    case Kind::set_permissions: {
      SetPermissions set;
      set.resource = in.sized_bytes();
      set.role = decode_role_id(in);
      set.permissions = Permissions(static_cast<uint16_t>(in.unsigned_vint())) & kAllPermissions;
      return set;
    }
    case Kind::set_identity: {
      SetIdentity set;
      set.identity = in.sized_bytes();
      set.role = decode_role_id(in);
      return set;
    }
    case Kind::put_node: {
      TRY(RingNode node, decode_node(in));
      return PutNode{std::move(node)};
    }
    case Kind::drop_node: {
      const BytesView id = in.bytes(16);
      return DropNode{in.bad() ? NodeId{} : uuid_from_bytes(id)};
    }
    case Kind::raise_format: {
      TRY(const FormatVersion version, decode_raised_format(in));
      return RaiseFormat{version};
    }
    case Kind::put_site:
      return PutSite{decode_site_role(in)};
    case Kind::drop_site:
      return DropSite{std::string(in.sized_bytes())};
    case Kind::set_entry: {
      SetEntry set;
      set.name = in.sized_bytes();
      if (in.u8() != 0) set.value = Bytes(in.sized_bytes());
      return set;
    }
  }
  return fail(Errc::corrupt, "unknown kind of schema change");
}

// Drivers ask one another's nodes for the schema's uuid: roles and nodes are not what it tells of.
bool changes_schema(const CatalogChange& change) { return change.index() < CatalogChange(PutRole{}).index(); }

// Nor which data set a table has, and which ones wait beside it. Of a table that is dropped all sets go, and that it does tell.
bool exchanges_data_sets(const CatalogCommand& command) {
  bool any = false;
  for (const CatalogChange& change : command.changes) {
    const auto* put = std::get_if<PutTable>(&change);
    const auto* drop = std::get_if<DropTable>(&change);
    const bool aside = is_set_aside(put != nullptr ? put->table->name : drop != nullptr ? drop->name : "");
    if (!aside && put == nullptr) return false;
    any = any || aside;
  }
  return any;
}

}  // namespace

Result<SchemaRef> apply(const Schema& schema, const CatalogCommand& command) {
  if (schema.version != command.base) return fail(Errc::schema_conflict, "the schema was changed concurrently");
  auto next = std::make_shared<Schema>(schema);
  next->version = SchemaVersion{schema.version.raw + 1};
  for (const CatalogChange& change : command.changes)
    TRY_STATUS(std::visit([&](const auto& c) { return apply_change(*next, c); }, change));
  if (!command.changes.empty() && std::ranges::none_of(command.changes, changes_schema)) return next;
  if (exchanges_data_sets(command)) return next;
  Bytes history(schema.version_uuid.bytes());
  ByteWriter out(history);
  encode_command(command, out);
  next->version_uuid = name_uuid(history);
  return next;
}

Result<CatalogState> apply(const CatalogState& state, const CatalogCommand& command) {
  CatalogState next;
  TRY(next.schema, apply(*state.schema, command));
  TRY(next.ring, apply_to_ring(state.ring, *state.schema, command));
  TRY(next.format, apply_to_format(state.format, command));
  TRY_STATUS(check_command_format(command, next.format));
  TRY(next.entries, apply_to_entries(state.entries, command, next.format));
  return next;
}

void encode_command(const CatalogCommand& command, ByteWriter& out) {
  out.u8(kCommandVersion);
  out.unsigned_vint(command.base.raw);
  out.unsigned_vint(command.changes.size());
  for (const CatalogChange& change : command.changes) encode_change(change, out);
}

Result<CatalogCommand> decode_command(BytesView bytes) {
  ByteReader in(bytes);
  if (const uint8_t version = in.u8(); version != kCommandVersion)
    return other_version("schema command", version, "version 3");
  CatalogCommand command;
  command.base = SchemaVersion{in.unsigned_vint()};
  for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n) {
    TRY(auto change, decode_change(in));
    command.changes.push_back(std::move(change));
  }
  if (in.bad() || !in.done()) return fail(Errc::corrupt, "the schema command has the wrong length");
  return command;
}

void encode_schema(const Schema& schema, ByteWriter& out) {
  out.u8(kSchemaVersion);
  out.unsigned_vint(schema.version.raw);
  out.bytes(schema.version_uuid.bytes());
  out.unsigned_vint(schema.keyspaces.size());
  for (const auto& [name, keyspace] : schema.keyspaces) {
    encode_keyspace(*keyspace, out);
    out.unsigned_vint(keyspace->tables.size());
    for (const auto& [table_name, table] : keyspace->tables) encode_table(*table, out);
  }
}

Result<SchemaRef> decode_schema(BytesView bytes) {
  ByteReader in(bytes);
  if (const uint8_t version = in.u8(); version != kSchemaVersion)
    return other_version("schema snapshot", version, "version 1");
  auto schema = std::make_shared<Schema>();
  schema->version = SchemaVersion{in.unsigned_vint()};
  const BytesView uuid = in.bytes(16);
  if (in.bad()) return fail(Errc::corrupt, "the schema snapshot is truncated");
  schema->version_uuid = uuid_from_bytes(uuid);
  for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n) {
    TRY(const auto shell, decode_keyspace(in));
    auto keyspace = std::make_shared<Keyspace>(*shell);
    for (uint64_t tables = in.unsigned_vint(); tables > 0 && !in.bad(); --tables) {
      TRY(auto table, decode_table(in));
      keyspace->tables[table->name] = std::move(table);
    }
    schema->keyspaces[keyspace->name] = std::move(keyspace);
  }
  if (in.bad() || !in.done()) return fail(Errc::corrupt, "the schema snapshot has the wrong length");
  return schema;
}

void encode_catalog_snapshot(const CatalogState& state, ByteWriter& out) {
  const bool has_format = state.format > kFirstFormat;
  const bool has_entries = !state.entries->empty();
  MUST(has_format || !has_entries);
  out.u8(has_entries ? kSnapshotWithEntriesVersion : has_format ? kSnapshotWithFormatVersion : kSnapshotVersion);
  Bytes part;
  ByteWriter part_out(part);
  encode_schema(*state.schema, part_out);
  out.sized_bytes(part);
  part.clear();
  if (state.schema->access) encode_access(*state.schema->access, part_out);
  out.sized_bytes(part);
  part.clear();
  if (state.ring) state.ring->encode(part_out);
  out.sized_bytes(part);
  if (has_format) out.unsigned_vint(state.format.raw);
  if (has_entries) encode_entries(*state.entries, out);
}

Result<CatalogState> decode_catalog_snapshot(BytesView bytes) {
  ByteReader in(bytes);
  const uint8_t version = in.u8();
  if (version < kSnapshotVersion || version > kSnapshotWithEntriesVersion)
    return other_version("catalog snapshot", version, "versions 2 to 4");
  const BytesView schema_bytes = in.sized_bytes(), access_bytes = in.sized_bytes(), ring_bytes = in.sized_bytes();
  CatalogState state;
  if (version >= kSnapshotWithFormatVersion) {
    TRY(state.format, decode_raised_format(in));
  }
  if (version == kSnapshotWithEntriesVersion) {
    TRY(state.entries, decode_entries(in));
  }
  if (in.bad() || !in.done()) return fail(Errc::corrupt, "the catalog snapshot has the wrong length");
  TRY(state.schema, decode_schema(schema_bytes));
  if (!access_bytes.empty()) {
    auto with_access = std::make_shared<Schema>(*state.schema);
    TRY(with_access->access, decode_access(access_bytes));
    state.schema = std::move(with_access);
  }
  if (!ring_bytes.empty()) {
    TRY(state.ring, Ring::decode(ring_bytes));
  }
  return state;
}

}  // namespace ringlet
