// Matches the snapshot's tables with today's schema, and says why one does not suit.
#include "core/snapshot/restore_plan.h"

#include <algorithm>
#include <set>

#include "core/base/checksum.h"
#include "core/data/data_set.h"
#include "core/data/keyspace_retention.h"
#include "core/query/ddl/schema_plan.h"
#include "core/query/system/system_tables.h"

namespace ringlet {
namespace {

std::string full_name(const Table& table) { return table.keyspace + "." + table.name; }

std::unexpected<Error> unlike(const Table& to, const std::string& what) {
  return fail(Errc::invalid,
              full_name(to) + " differs from the snapshot's table: " + what +
                  ". Restore under another name with --as, or drop the table first so that the restore recreates it");
}

Status check_keys(const char* what, const std::vector<Column>& from, const std::vector<Column>& in, const Table& to) {
  const auto same = [](const Column& a, const Column& b) {
    return a.descending == b.descending && same_type(*a.type, *b.type);
  };
  if (std::ranges::equal(from, in, same)) return {};
  return unlike(to, std::string("its ") + what + " is different");
}

Status check_cells(const std::vector<Column>& columns, const Table& to) {
  for (const Column& column : columns) {
    const Column* there = to.find(column.id);
    if (there == nullptr || there->name != column.name || there->kind != column.kind)
      return unlike(to, "column '" + column.name + "' is missing or different");
    if (!same_type(*there->type, *column.type)) return unlike(to, "column '" + column.name + "' has a different type");
  }
  return {};
}

Status check_same_keys(const Table& from, const Table& to) {
  if (from.is_counter != to.is_counter) return unlike(to, "only one of them is a counter table");
  TRY_STATUS(check_keys("partition key", from.partition_key, to.partition_key, to));
  return check_keys("clustering", from.clustering, to.clustering, to);
}

// Checks that the files of `from` can be read as `to`. For the same table, though altered since, the keys are enough:
// its column numbers keep their columns, and it knows which were dropped.
Status check_same_columns(const Table& from, const Table& to, bool is_same = false) {
  TRY_STATUS(check_same_keys(from, to));
  if (from.id == to.id || is_same) return {};
  TRY_STATUS(check_cells(from.statics, to));
  TRY_STATUS(check_cells(from.regulars, to));
  for (const DroppedColumn& gone : from.dropped) {  // its files may still hold cells of it
    const Column* there = to.find(gone.id);
    if ((there != nullptr && there->name != gone.name) || to.dropped_at(gone.id) < gone.dropped_at)
      return unlike(to, "column '" + gone.name + "' was dropped from the snapshot's table");
  }
  return {};
}

// Whether adding and dropping columns can have turned `earlier` into `later`. A column's ID is never used for another name.
bool descends_from(const Table& later, const Table& earlier) {
  const auto is_kept_or_dropped = [&](const Column& column) {
    const Column* kept = later.find(column.id);
    if (kept == nullptr) return later.dropped_at(column.id) > earlier.dropped_at(column.id);
    return kept->name == column.name && kept->kind == column.kind && same_type(*kept->type, *column.type);
  };
  const auto is_known = [&](const DroppedColumn& gone) { return later.dropped_at(gone.id) >= gone.dropped_at; };
  return later.next_column_id >= earlier.next_column_id && std::ranges::all_of(earlier.statics, is_kept_or_dropped) &&
         std::ranges::all_of(earlier.regulars, is_kept_or_dropped) && std::ranges::all_of(earlier.dropped, is_known);
}

// The nodes of a ring may have saved different versions of a table, because it was being altered or one of them was behind. The first
// node creates the table from its own version, and a node with a later one brings the columns up to date.
Status follow_latest_columns(const Table& from, const Table& made, std::vector<CatalogChange>& changes) {
  TRY_STATUS(check_same_keys(from, made));
  if (descends_from(made, from)) return {};
  if (!descends_from(from, made)) return check_same_columns(from, made);
  auto table = std::make_shared<Table>(made);
  table->statics = from.statics;
  table->regulars = from.regulars;
  table->dropped = from.dropped;
  table->next_column_id = from.next_column_id;
  std::erase_if(table->indexes, [&from](const TableIndex& index) { return from.find(index.column) == nullptr; });
  changes.push_back(PutTable{std::move(table)});
  return {};
}

bool is_recreated(const Table& from, const Table& there, const DroppedTables& dropped) {
  return dropped.contains(from.id) && there.id != from.id && full_name(there) == full_name(from) &&
         !is_data_set(there.id);
}

// Set if the files can be read as `to` only with other column IDs.
std::optional<ColumnNumbers> renumbering(const Table& from, const Table& to) {
  if (check_same_columns(from, to)) return std::nullopt;
  ColumnNumbers numbers = column_numbers(from, to);
  if (numbers.size() < from.statics.size() + from.regulars.size()) return std::nullopt;
  return numbers;
}

bool has_index(const Schema& schema, const std::string& keyspace, const std::string& name) {
  const KeyspaceRef there = schema.keyspace(keyspace);
  return there && std::ranges::any_of(there->tables, [&name](const auto& table) {
           return std::ranges::find(table.second->indexes, name, &TableIndex::name) != table.second->indexes.end();
         });
}

// An index whose name another one has by now is left out. A copy under another name shares no max_bytes, so that it pushes no rows
// out of the other tables.
Result<TableRef> new_table(const Table& from, const std::string& keyspace, const std::string& name,
                           const Schema& schema, const Keyspace& saved, TableId id) {
  if (keyspace != from.keyspace && names_user_type(from))
    return fail(
        Errc::invalid,
        full_name(from) + " has columns of user types, which belong to its keyspace: restore it into that keyspace");
  auto table = std::make_shared<Table>(from);
  table->id = id;
  table->keyspace = keyspace;
  table->name = name;
  std::erase_if(table->indexes, [&](const TableIndex& index) { return has_index(schema, keyspace, index.name); });
  const KeyspaceRef there = schema.keyspace(keyspace);
  auto limited = with_keyspace_limits(*table, there ? there->options : saved.options);
  if (name == from.name) return limited ? limited : table;
  if (follows_keyspace(*table)) set_own_retention(table->options);
  return table;
}

TableId id_in_ring(const Uuid& restore, const std::string& keyspace, const std::string& name) {
  return time_uuid(time_uuid_ticks(restore), hash64(keyspace + "." + name, hash64(restore.bytes())));
}

// Under another id, as after TRUNCATE in a ring: whatever is on its way to the old one finds no table any more.
RestoreTarget emptied(RestoreTarget target, const TableRef& there, const TableId& id) {
  auto table = std::make_shared<Table>(*target.to);
  table->id = id;
  target.to = std::move(table);
  target.is_new = true;
  target.instead_of = there;
  return target;
}

Result<RestoreTarget> target_of(const TableRef& from, const Keyspace& saved, const RestoreRequest& request,
                                const Schema& schema, const std::function<TableId()>& new_id,
                                const DroppedTables& dropped) {
  const std::string& keyspace = request.as_keyspace.empty() ? from->keyspace : request.as_keyspace;
  const std::string& name = request.as_table.empty() ? from->name : request.as_table;
  if (is_system_keyspace(keyspace)) return fail(Errc::invalid, "cannot restore into the system keyspace " + keyspace);
  TRY_STATUS(check_keyspace_name(keyspace));
  TRY_STATUS(check_table_name(keyspace, name));
  RestoreTarget target{.from = from};
  const TableId id = request.of_ring ? id_in_ring(*request.of_ring, keyspace, name) : new_id();
  if (const TableRef there = schema.table(keyspace, name)) {
    if (is_data_set(there->id))
      return fail(Errc::invalid,
                  full_name(*there) + " holds a data set, which is read-only: restore under another name with --as");
    const bool is_made = there->id == id;  // by another node, or before this one had to begin again
    target.undoes_drop = is_recreated(*from, *there, dropped);
    if (target.undoes_drop) target.renumbered = renumbering(*from, *there);
    TRY_STATUS(check_same_columns(*from, *there, is_made || target.renumbered));
    target.to = target.undoes_drop ? with_saved_options(*there, *from) : nullptr;
    if (!target.to) target.to = there;
    target.is_new = is_made && !target.undoes_drop && !check_same_columns(*from, *there);
    if (request.of_ring && request.replace && !is_made) return emptied(std::move(target), there, id);
  } else {
    TRY(target.to, new_table(*from, keyspace, name, schema, saved, id));
    target.is_new = true;
  }
  return target;
}

// The keyspace and its types, where the new table's keyspace lacks them.
Status add_surroundings(const Keyspace& from, const Table& table, const Schema& schema, std::set<std::string>& done,
                        std::vector<CatalogChange>& changes) {
  if (!done.insert(table.keyspace).second) return {};
  const KeyspaceRef there = schema.keyspace(table.keyspace);
  KeyspaceOptions options = from.options;
  if (table.keyspace != from.name) options.database.clear();
  if (!there) changes.push_back(PutKeyspace{table.keyspace, from.replication, from.durable_writes, std::move(options)});
  if (table.keyspace != from.name) return {};
  for (const auto& [name, type] : from.types) {
    const auto known = there ? there->types.find(name) : from.types.end();
    if (!there || known == there->types.end())
      changes.push_back(PutType{table.keyspace, name, type});
    else if (!same_type(*known->second, *type))
      return fail(Errc::invalid, "the type " + table.keyspace + "." + name +
                                     " has changed since the snapshot, so the missing tables cannot be recreated");
  }
  return {};
}

bool is_skipped(const Table& from, const RestoreRequest& request, const Schema& schema) {
  if (!request.table.empty() || (!request.keyspace.empty() && from.keyspace != request.keyspace)) return false;
  const TableRef there = table_in_place_of(from, request, schema);
  return there && is_data_set(there->id);
}

}  // namespace

bool is_requested(const Table& table, const RestoreRequest& request) {
  return (request.keyspace.empty() || table.keyspace == request.keyspace) &&
         (request.table.empty() || table.name == request.table);
}

TableRef table_in_place_of(const Table& from, const RestoreRequest& request, const Schema& schema) {
  return schema.table(request.as_keyspace.empty() ? from.keyspace : request.as_keyspace,
                      request.as_table.empty() ? from.name : request.as_table);
}

std::vector<std::string> skipped_tables(const SnapshotManifest& snapshot, const RestoreRequest& request,
                                        const Schema& schema) {
  std::vector<std::string> reasons;
  for (const auto& [name, keyspace] : snapshot.schema->keyspaces)
    for (const auto& [table_name, table] : keyspace->tables)
      if (is_skipped(*table, request, schema))
        reasons.push_back(
            full_name(*table) +
            " holds a read-only data set and was left unchanged; --as restores its saved rows under another name");
  return reasons;
}

CatalogCommand restore_columns(const SnapshotManifest& snapshot, const RestoreRequest& request, const Schema& schema,
                               const DroppedTables& dropped) {
  CatalogCommand command{schema.version, {}};
  for (const auto& [name, keyspace] : snapshot.schema->keyspaces)
    for (const auto& [table_name, from] : keyspace->tables) {
      const TableRef there = is_requested(*from, request) ? table_in_place_of(*from, request, schema) : nullptr;
      if (!there || !is_recreated(*from, *there, dropped) || !check_same_keys(*from, *there)) continue;
      const TableRef wider = with_saved_columns(*there, *from);
      if (wider && (check_same_columns(*from, *wider) || renumbering(*from, *wider)))
        command.changes.push_back(PutTable{wider});
    }
  return command;
}

Result<std::vector<RestoreTarget>> plan_restore(const SnapshotManifest& snapshot, const RestoreRequest& request,
                                                const Schema& schema, const std::function<TableId()>& new_id,
                                                const DroppedTables& dropped) {
  if (!request.as_table.empty() && request.table.empty())
    return fail(Errc::invalid,
                "only a single table can be restored under another name: specify which table of the snapshot");
  std::vector<RestoreTarget> targets;
  for (const auto& [name, keyspace] : snapshot.schema->keyspaces) {
    for (const auto& [table_name, table] : keyspace->tables) {
      if (!is_requested(*table, request) || is_skipped(*table, request, schema)) continue;
      TRY(RestoreTarget target, target_of(table, *keyspace, request, schema, new_id, dropped));
      for (const SnapshotFile& file : snapshot.files)
        if (file.table == table->id) target.files.push_back(file);
      targets.push_back(std::move(target));
    }
  }
  if (!targets.empty() || request.keyspace.empty()) return targets;
  if (const auto skipped = skipped_tables(snapshot, request, schema); !skipped.empty())
    return fail(Errc::invalid, skipped.front());
  return fail(Errc::not_found, "the snapshot " + request.snapshot + (request.backups ? " with its backups" : "") +
                                   " does not contain " + request.keyspace +
                                   (request.table.empty() ? "" : "." + request.table));
}

Result<CatalogCommand> restore_schema(const SnapshotManifest& snapshot, const std::vector<RestoreTarget>& targets,
                                      const Schema& schema) {
  CatalogCommand command;
  command.base = schema.version;
  std::set<std::string> keyspaces;
  for (const RestoreTarget& target : targets) {
    const TableRef there = schema.table(target.to->keyspace, target.to->name);
    if (there && there->id == target.to->id && target.is_new && !target.instead_of) {
      TRY_STATUS(follow_latest_columns(*target.from, *there, command.changes));
      continue;
    }
    if (there && there->id == target.to->id) {
      TRY_STATUS(check_same_columns(*target.from, *there, target.instead_of || target.renumbered));
      if (const TableRef changed = target.undoes_drop ? with_saved_options(*there, *target.from) : nullptr)
        command.changes.push_back(PutTable{changed});
      continue;
    }
    if (there && target.instead_of && there->id == target.instead_of->id) {
      if (there->version != target.instead_of->version)
        return fail(Errc::invalid, full_name(*there) + " was altered during the restore: nothing was restored");
      command.changes.push_back(PutTable{target.to});
      continue;
    }
    if (!target.is_new)
      return fail(Errc::invalid, full_name(*target.to) + " was dropped during the restore: nothing was restored");
    if (there)
      return fail(Errc::invalid, full_name(*target.to) + " was created during the restore: nothing was restored");
    const KeyspaceRef from = snapshot.schema->keyspace(target.from->keyspace);
    TRY_STATUS(add_surroundings(*from, *target.to, schema, keyspaces, command.changes));
    command.changes.push_back(PutTable{target.to});
  }
  return command;
}

}  // namespace ringlet
