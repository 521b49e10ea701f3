// Role IDs belong to one ring, so roles are matched by name and get new IDs.
#include "core/features/backup/restore_mapping.h"

#include <algorithm>
#include <charconv>

#include "core/base/must.h"
#include "core/base/numbers.h"
#include "core/base/utf8.h"
#include "core/catalog/logins/revocations.h"
#include "core/catalog/sites/site_role.h"
#include "core/data/keyspace_retention.h"
#include "core/data/own_telemetry.h"
#include "core/replication/rules/placement.h"
#include "core/snapshot/expired_rows.h"

namespace ringlet {
namespace {

constexpr const char* kSavedRingEntry = "ring/nodes";  // Ring::encode()

std::vector<RingNode> data_nodes(const Ring& ring) {
  std::vector<RingNode> nodes(ring.nodes().begin(), ring.nodes().end());
  std::erase_if(nodes, [](const RingNode& node) { return node.tokens.empty(); });
  return nodes;
}

// In the order of the parts. Empty unless each data node of the saved ring has one.
std::vector<RingNode> part_writers(const BackupManifest& backup) {
  const auto entry = backup.entries.find(kSavedRingEntry);
  const RingRef saved = entry == backup.entries.end() ? nullptr : Ring::decode(entry->second).value_or(nullptr);
  if (!saved) return {};
  std::vector<RingNode> rest = data_nodes(*saved), writers;
  for (const NodeId& id : backup.head.nodes) {
    const auto writer = std::ranges::find(rest, id, &RingNode::id);
    if (writer == rest.end() || writer->is_moving()) return {};
    writers.push_back(std::move(*writer));
    rest.erase(writer);
  }
  return rest.empty() ? writers : std::vector<RingNode>{};
}

constexpr int kLikenessMax = 4;
int likeness(const RingNode& a, const RingNode& b) {
  if (a.id == b.id) return kLikenessMax;
  if (a.tokens == b.tokens) return 3;
  if (a.data_center != b.data_center) return 0;
  return a.rack == b.rack ? 2 : 1;
}

// A grant on something that does not exist would apply to whatever gets that name later.
bool resource_exists(std::string_view resource, const Schema& schema, const Access& backup) {
  const size_t slash = resource.find('/');
  if (slash == std::string_view::npos) return true;
  const std::string_view root = resource.substr(0, slash), rest = resource.substr(slash + 1);
  if (root == kAllRoles) return backup.find(rest) != nullptr;
  const std::string_view keyspace = rest.substr(0, rest.find('/'));
  if (root != kAllKeyspaces || is_system_keyspace(keyspace)) return true;
  if (keyspace == rest || resource == all_tables_resource(keyspace)) return schema.keyspace(keyspace) != nullptr;
  return schema.table(keyspace, rest.substr(keyspace.size() + 1)) != nullptr;
}

// Why a role that this ring lacks cannot be restored without losing a limit. Null: it can.
const char* limit_obstacle(const Role& role, const Access& backup, const Access& now, const Revocations& revoked,
                           FormatVersion active) {
  for (const RoleId id : backup.held_by(role.id)) {
    const Role& held = *backup.find(id);
    const Role* existing = now.find(held.name);
    const TagLimit limit = backup.limit_of(id);
    if (limit.is_set() && active < kTagLimitFormat)
      return "it is limited to tag values: run `ringlet ring finalize`, and restore again";
    if (existing != nullptr && !now.limit_of(existing->id).is_within(limit))
      return "its limit comes from a role that this ring has without that limit: add it again with `ringlet role add "
             "--only`";
    if (existing == nullptr && !held.only.is_set() &&
        std::ranges::count(revoked, fact_of({"limited", held.name}), &Revocation::fact) > 0)
      return "this ring has given it a limit that the backup lacks: add it again with `ringlet role add --only`";
  }
  return nullptr;
}

// The backup's roles without those that would open with less of a limit than they had.
Access without_lost_limits(const Access& backup, const Schema& schema, const CatalogEntries& entries,
                           FormatVersion active, std::vector<std::string>& notes) {
  constexpr size_t kNamedMax = 10;
  const Access none;
  const Access& now = schema.access ? *schema.access : none;
  const Revocations revoked = revocations_in(entries).value_or(Revocations{});
  Access kept = backup;
  size_t skipped = 0;
  for (const auto& [name, role] : backup.roles) {
    if (now.find(name) != nullptr) {  // it stays as it is, and this limit only decides about its tokens
      kept.roles[name].only = backup.limit_of(role.id);
      continue;
    }
    const char* const why = limit_obstacle(role, backup, now, revoked, active);
    if (why == nullptr) continue;
    kept.roles.erase(name);
    if (++skipped <= kNamedMax) notes.push_back("the role " + printable(name) + " was not restored, because " + why);
  }
  if (skipped > kNamedMax) notes.push_back("likewise for " + counted(skipped - kNamedMax, "more role"));
  return kept;
}

// Returns the new ID of each role that gets its tokens back, by its ID in the backup: those that it creates, or all in a take-over.
std::map<RoleId, RoleId> plan_roles(const Access& backup, const Schema& schema, bool takes_over,
                                    std::vector<CatalogChange>& changes, std::vector<std::string>& notes) {
  const Access none;
  const Access& now = schema.access ? *schema.access : none;
  std::map<RoleId, RoleId> ids;  // from the backup's to this ring's
  std::set<RoleId> created;
  RoleId next = now.next_role;
  for (const auto& [name, role] : backup.roles) {
    const Role* existing = now.find(name);
    ids[role.id] = existing != nullptr ? existing->id : RoleId{next.raw++};
    if (existing == nullptr) created.insert(role.id);
  }
  for (const auto& [name, role] : backup.roles) {
    if (!created.contains(role.id)) continue;
    Role copy = role;
    copy.id = ids[role.id];
    copy.login_since = SchemaVersion{schema.version.raw + 1};
    copy.member_of.clear();
    for (const RoleId parent : role.member_of)
      if (ids.contains(parent)) copy.member_of.insert(ids[parent]);
    changes.emplace_back(PutRole{std::move(copy)});
  }
  for (const auto& [resource, granted] : backup.grants)
    for (const auto& [role, permissions] : granted)
      if (created.contains(role) && resource_exists(resource, schema, backup))
        changes.emplace_back(SetPermissions{resource, ids[role], permissions});
  for (const auto& [identity, role] : backup.identities)
    if (created.contains(role) && !now.identities.contains(identity))
      changes.emplace_back(SetIdentity{identity, ids[role]});
  if (!created.empty())
    notes.push_back("restored " + counted(created.size(), "role") + " with passwords and grants" +
                    (schema.access ? "" : "; a login is required from now on"));
  if (const size_t kept = backup.roles.size() - created.size(); kept > 0)
    notes.push_back("left " + counted(kept, "existing role") + " unchanged, including passwords and grants");
  std::erase_if(ids, [&](const auto& id) {
    return !created.contains(id.first) &&
           (!takes_over || !now.limit_of(id.second).is_within(backup.limit_of(id.first)));
  });
  return ids;
}

// A site that this ring knows stays as it is, so a restore does not undo its revocation.
void plan_sites(const Access& backup, const Schema& schema, FormatVersion active, std::vector<CatalogChange>& changes,
                std::vector<std::string>& notes) {
  if (backup.sites.empty()) return;
  if (const Status gate = require_format(active, kSiteRolesFormat, "a site"); !gate)
    return notes.push_back("no sites were restored, because " + gate.error().detail);
  const size_t before = changes.size();
  for (const SiteRoleRef& site : backup.sites)
    if (!find_site(schema, site->name)) changes.emplace_back(PutSite{site});
  if (changes.size() > before) notes.push_back("restored " + counted(changes.size() - before, "site"));
}

}  // namespace

std::vector<NodeId> assign_parts(const std::vector<NodeId>& parts, const std::vector<NodeId>& ring) {
  MUST(!ring.empty());
  std::map<NodeId, size_t> load;
  for (const NodeId& node : ring) load[node] = static_cast<size_t>(std::ranges::count(parts, node));
  std::vector<NodeId> assigned;
  for (const NodeId& part : parts) {
    auto chosen = load.find(part);
    if (chosen == load.end()) {
      chosen = std::ranges::min_element(load, {}, [](const auto& node) { return node.second; });
      ++chosen->second;
    }
    assigned.push_back(chosen->first);
  }
  return assigned;
}

void save_ring(const Ring& ring, BackupManifest& backup) {
  ByteWriter out(backup.entries[kSavedRingEntry]);
  ring.encode(out);
}

std::vector<NodeId> match_nodes(const BackupManifest& backup, const Ring& ring) {
  const std::vector<RingNode> writers = part_writers(backup);
  std::vector<RingNode> unmatched = data_nodes(ring);
  if (writers.size() != unmatched.size()) return {};
  std::vector<NodeId> matched(writers.size());
  std::vector<bool> is_matched(writers.size());
  for (int wanted = kLikenessMax; wanted >= 0; --wanted)
    for (size_t part = 0; part < writers.size(); ++part) {
      const auto node =
          std::ranges::find_if(unmatched, [&](const RingNode& one) { return likeness(writers[part], one) >= wanted; });
      if (is_matched[part] || node == unmatched.end()) continue;
      matched[part] = node->id;
      is_matched[part] = true;
      unmatched.erase(node);
    }
  MUST(unmatched.empty());
  return matched;
}

std::optional<std::vector<RingNode>> token_changes(const BackupManifest& backup, const std::vector<NodeId>& nodes,
                                                   const Ring& ring) {
  const std::vector<RingNode> writers = part_writers(backup);
  if (writers.size() != nodes.size() || data_nodes(ring).size() != nodes.size()) return std::nullopt;
  std::vector<RingNode> changed;
  for (size_t part = 0; part < nodes.size(); ++part) {
    const auto index = ring.find(nodes[part]);
    if (!index || ring.node(*index).tokens.empty() || ring.node(*index).is_moving()) return std::nullopt;
    if (ring.node(*index).tokens != writers[part].tokens)
      changed.emplace_back(ring.node(*index)).tokens = writers[part].tokens;
  }
  return changed;
}

bool has_user_tables(const Schema& schema) {
  for (const auto& [keyspace_name, keyspace] : schema.keyspaces)
    for (const auto& [name, table] : keyspace->tables)
      if (!is_telemetry_table(*table)) return true;
  return false;
}

void merge_schema(Schema& merged, const Schema& part) {
  for (const auto& [name, keyspace] : part.keyspaces) {
    KeyspaceRef& slot = merged.keyspaces[name];
    auto both = std::make_shared<Keyspace>(slot ? *slot : *keyspace);
    for (const auto& [table_name, table] : keyspace->tables) {
      TableRef& known = both->tables[table_name];
      if (known && known->version >= table->version) continue;
      known = table;
      for (const auto& [type_name, type] : keyspace->types) both->types[type_name] = type;
    }
    slot = std::move(both);
  }
}

std::vector<std::string> limit_replication(Schema& schema, size_t nodes) {
  std::vector<std::string> changed;
  for (auto& [name, keyspace] : schema.keyspaces) {
    auto limited = std::make_shared<Keyspace>(*keyspace);
    for (auto& [option, value] : limited->replication) {
      size_t factor = 0;
      if (std::from_chars(value.data(), value.data() + value.size(), factor).ec == std::errc{} && factor > nodes)
        value = std::to_string(nodes);
    }
    if (limited->replication != keyspace->replication) changed.push_back(name);
    keyspace = std::move(limited);
  }
  return changed;
}

SnapshotGaps gaps_of_backup(const BackupHead& head, const std::vector<SnapshotManifest>& parts,
                            const RestoreRequest& request) {
  // Earlier releases recorded no token ranges, but they did record that every node took part.
  const auto is_older = [](const SnapshotManifest& part) { return part.origin.empty(); };
  if (head.missing_nodes == 0 && parts.size() == head.nodes.size() && std::ranges::any_of(parts, is_older)) return {};
  std::vector<SnapshotSummary> summaries;
  summaries.reserve(parts.size());
  for (const SnapshotManifest& part : parts) summaries.push_back(summary_of(head.name, part));
  return gaps_of(summaries, {request.keyspace, request.table});
}

std::vector<std::string> rows_over_limits(const BackupHead& head, const std::vector<SnapshotManifest>& parts,
                                          const RestoreRequest& request, const Schema& schema, size_t nodes) {
  Schema saved;
  std::map<TableId, uint64_t> bytes;
  for (const SnapshotManifest& part : parts) {
    merge_schema(saved, *part.schema);
    for (const SnapshotFile& file : part.files) bytes[file.table] += file.bytes;
  }
  const auto copies = [](const Keyspace& keyspace, uint64_t ring) {
    return std::clamp<uint64_t>(ReplicationFactors::of(keyspace.replication).total, 1, ring);
  };
  const uint64_t nodes_before = head.nodes.size() + std::min<uint64_t>(head.missing_nodes, kRingNodesMax);
  std::vector<std::string> lost;
  for (const auto& [name, before] : saved.keyspaces) {
    const KeyspaceRef there = schema.keyspace(request.as_keyspace.empty() ? name : request.as_keyspace);
    const Keyspace& after = there ? *there : *before;
    uint64_t shared_bytes = 0;
    std::optional<std::string> shared_rows;
    for (const auto& [table_name, table] : before->tables) {
      if (!is_requested(*table, request)) continue;
      TableRef to = table_in_place_of(*table, request, schema);
      if (!to && (request.as_table.empty() || request.as_table == table_name))
        to = with_keyspace_limits(*table, after.options);
      if (!to) to = table;
      const bool is_shared = retention_limits(to->options).is_shared;
      if (is_shared) shared_bytes += bytes[table->id];
      const uint64_t per_node = (is_shared ? shared_bytes : bytes[table->id]) / parts.size();
      const uint64_t per_node_after =
          per_node * nodes_before * copies(after, nodes) / (copies(*before, nodes_before) * nodes);
      auto rows = rows_over_limit(*table, *to, per_node, per_node_after);
      if (rows && is_shared)
        shared_rows = std::move(rows);
      else if (rows)
        lost.push_back(*std::move(rows));
    }
    if (shared_rows) lost.push_back(*std::move(shared_rows));
  }
  return lost;
}

CatalogCommand plan_settings_restore(EntryKinds kinds, const BackupManifest& backup, const BackupJob& job,
                                     const Schema& schema, const CatalogEntries& entries, FormatVersion active,
                                     std::vector<std::string>& notes) {
  CatalogCommand command{schema.version, {}};
  const bool is_full = backup.head.whole && job.request.keyspace.empty();
  std::map<RoleId, RoleId> new_roles;
  if (is_full && job.with_roles && backup.access) {
    new_roles = plan_roles(without_lost_limits(*backup.access, schema, entries, active, notes), schema, job.takes_over,
                           command.changes, notes);
    plan_sites(*backup.access, schema, active, command.changes, notes);
  } else {
    const char* why = !is_full          ? "only a full restore of a full backup has them"
                      : !job.with_roles ? "--without-roles was given"
                                        : "the backup has none";
    notes.push_back(std::string("no roles or grants were restored, because ") + why +
                    (schema.access ? "" : "; this ring has no roles and asks for no password on loopback"));
  }
  for (const EntryKind& kind : kinds)
    if (is_full && kind.restore != nullptr && (job.with_uplinks || !kind.sends_rows))
      kind.restore({backup.entries, entries, active, new_roles, command.changes, notes, job.takes_over});
  return command;
}

}  // namespace ringlet
