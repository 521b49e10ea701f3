// A set that waits or is kept is a table of its own, under a name that no statement can say (core/data/data_set.h).
#include "core/features/dataset/data_set_plan.h"

#include <algorithm>
#include <utility>

#include "core/data/data_set.h"

namespace ringlet {
namespace {

std::string full_name(const std::string& keyspace, const std::string& table) { return keyspace + "." + table; }

Result<TableRef> table_in_use(const Schema& schema, const std::string& keyspace, const std::string& name) {
  const TableRef table = schema.table(keyspace, name);
  if (table && !is_system_keyspace(keyspace)) return table;
  return fail(Errc::not_found,
              "there is no table " + full_name(keyspace, name) +
                  ": create it first, with the CREATE TABLE statement that the data set was built with");
}

// The first column that one of them has and the other has not, or has otherwise; empty: there is none.
std::string difference(const Table& a, const Table& b) {
  const auto left = a.star(), right = b.star();
  const auto same = [](const Column* x, const Column* y) {
    return x->name == y->name && x->kind == y->kind && x->position == y->position && x->descending == y->descending &&
           same_type(*x->type, *y->type);
  };
  const auto [x, y] = std::ranges::mismatch(left, right, same);
  if (x == left.end() && y == right.end()) return "";
  return x == left.end() ? (*y)->name : (*x)->name;
}

Status check_columns(const Table& set, const Table& table) {
  const std::string column = difference(table, set);
  if (column.empty() && set.is_compact == table.is_compact) return {};
  return invalid(
      "the data set does not match " + full_name(table.keyspace, std::string(name_in_use(table.name))) +
      (column.empty() ? "" : ": column '" + column + "' is missing in one of them, or differs in type, kind or order"));
}

uint64_t version_of(const RingRef& ring) { return ring ? ring->version().raw : 0; }

bool holds_data(const RingNode& node) { return !node.tokens.empty() && node.state != RingNode::State::left; }

std::shared_ptr<Table> with_note(const Table& table, const DataSetNote& note) {
  auto noted = std::make_shared<Table>(table);
  noted->options.extensions[std::string(kNoteExtension)] = encode_note(note);
  return noted;
}

// As it lies beside the one in use: only columns and note matter.
std::shared_ptr<Table> set_aside(const Table& table, const DataSetNote& note) {
  Table aside = table;
  aside.name = name_aside(name_in_use(table.name), table.id);
  aside.indexes.clear();
  aside.options = {};
  aside.options.allow_auto_snapshot = aside.options.incremental_backups = false;
  return with_note(aside, note);
}

}  // namespace

std::vector<TableRef> sets_beside(const Schema& schema, const std::string& keyspace, const std::string& table) {
  std::vector<TableRef> sets;
  if (const KeyspaceRef in = schema.keyspace(keyspace)) {
    const std::string begin = table + kSetMark;
    for (auto at = in->tables.lower_bound(begin); at != in->tables.end() && at->first.starts_with(begin); ++at)
      sets.push_back(at->second);
  }
  return sets;
}

bool is_behind(const Table& table, const RingRef& ring, const NodeId& node) {
  const auto note = is_data_set(table.id) ? note_of(table) : std::nullopt;
  if (!note) return false;
  return is_waiting(table) ? note->ring != version_of(ring) || !note->ready.contains(node)
                           : note->left_out.contains(node);
}

std::vector<std::string> nodes_behind(const Table& table, const RingRef& ring, const NodeId& self) {
  std::vector<std::string> behind;
  if (!ring && is_behind(table, ring, self)) behind.emplace_back("this node");
  if (!ring) return behind;
  for (const RingNode& node : ring->nodes())
    if (holds_data(node) && is_behind(table, ring, node.id)) behind.push_back(node.address);
  return behind;
}

Result<std::set<NodeId>> nodes_to_leave_out(const Schema& schema, const Table& set, const RingRef& ring,
                                            const NodeId& self, const std::vector<std::string>& without) {
  std::set<NodeId> left_out;
  if (!is_waiting(set)) return left_out;
  const std::string loading = "the data set " + set_name(set.id) + " is still loading: ";
  for (const std::string& address : nodes_behind(set, ring, self))
    if (!ring || std::ranges::count(without, address) == 0)
      return fail(Errc::busy, loading + address + " does not have all of it yet; see ringlet dataset list" +
                                  (ring ? ", or switch --without " + address : ""));
  if (!ring) return left_out;
  for (const RingNode& node : ring->nodes())
    if (holds_data(node) && is_behind(set, ring, node.id)) left_out.insert(node.id);
  const Placement placement(ring, schema.keyspace(set.keyspace)->replication);
  const auto is_left_out = [&](NodeIndex node) { return left_out.contains(ring->node(node).id); };
  for (const Placement::Range& range : placement.ranges())
    if (const auto owners = placement.replicas_of(range).owners;
        !owners.empty() && std::ranges::all_of(owners, is_left_out))
      return fail(Errc::busy, loading + "no node has the rows that belong on " + ring->node(owners.front()).address);
  return left_out;
}

std::vector<DataSetFile> files_for(const NodeId& node, const DataSetManifest& manifest, const RingRef& ring,
                                   const std::map<std::string, std::string>& replication) {
  if (!ring) return manifest.files;
  const Placement placement(ring, replication);
  std::vector<bool> mine(size_t{1} << manifest.bits);
  const auto is_it = [&](NodeIndex index) { return ring->node(index).id == node; };
  Token first{INT64_MIN};
  for (const Placement::Range& range : placement.ranges()) {
    const ReplicaNodes nodes = placement.replicas_of(range);
    if (std::ranges::any_of(nodes.owners, is_it) || std::ranges::any_of(nodes.joining, is_it))
      std::fill(mine.begin() + bucket_of(first, manifest.bits), mine.begin() + bucket_of(range.last, manifest.bits) + 1,
                true);
    if (range.last.raw != INT64_MAX) first = Token{range.last.raw + 1};
  }
  std::vector<DataSetFile> files = manifest.files;
  std::erase_if(files, [&](const DataSetFile& file) { return !mine[file.bucket]; });
  return files;
}

Result<CatalogCommand> plan_load(const Schema& schema, const DataSetWish& wish, const DataSetManifest& manifest) {
  TRY(const TableRef table, table_in_use(schema, wish.keyspace, wish.table));
  if (table->is_counter)
    return invalid(full_name(wish.keyspace, wish.table) +
                   " is a counter table, which cannot hold a read-only data set");
  TRY_STATUS(check_columns(*manifest.table, *table));
  const TableId id = data_set_id(wish.sha256);
  CatalogCommand command{schema.version, {}};
  if (table->id == id) return command;
  const auto sets = sets_beside(schema, wish.keyspace, wish.table);
  if (const auto known = std::ranges::find(sets, id, &Table::id); known != sets.end()) {
    auto note = note_of(**known);
    if (note && note->stage == DataSetNote::Stage::waiting && note->source == wish.source) return command;
    if (note && note->stage == DataSetNote::Stage::waiting) {  // the same bytes from elsewhere: what is fetched stays
      note->source = wish.source;
      note->bytes_per_second = wish.bytes_per_second;
      command.changes.push_back(PutTable{with_note(**known, *note)});
      return command;
    }
    return invalid("the data set " + set_name(id) + " already exists: switch to it, or remove it first");
  }
  if (sets.size() + 1 >= kDataSetsMax)
    return invalid(full_name(wish.keyspace, wish.table) + " has " + std::to_string(sets.size()) +
                   " data sets besides the one in use: remove one first");
  Table set = *manifest.table;
  set.id = id;
  set.keyspace = wish.keyspace;
  set.name = wish.table;
  command.changes.push_back(PutTable{
      set_aside(set, {.source = wish.source, .sha256 = wish.sha256, .bytes_per_second = wish.bytes_per_second})});
  return command;
}

CatalogCommand plan_ready(const Schema& schema, const TableId& set, const NodeId& node, const RingRef& ring) {
  CatalogCommand command{schema.version, {}};
  const TableRef table = schema.table(set);
  auto note = table ? note_of(*table) : std::nullopt;
  if (!note) return command;
  const uint64_t version = version_of(ring);
  if (!is_waiting(*table)) {  // a part by a ring from before the switch may be too little
    if (version < note->ring || note->left_out.erase(node) == 0) return command;
  } else {
    if (std::exchange(note->ring, version) != version) note->ready.clear();  // what they had then is another part now
    if (!note->ready.insert(node).second) return command;
  }
  command.changes.push_back(PutTable{with_note(*table, *note)});
  return command;
}

Result<TableRef> set_to_use(const Schema& schema, const std::string& keyspace, const std::string& table,
                            const std::string& set) {
  TRY(const TableRef now, table_in_use(schema, keyspace, table));
  TableRef found;
  for (const TableRef& one : sets_beside(schema, keyspace, table)) {
    const auto note = note_of(*one);
    const bool is_it =
        set.empty() ? note && note->stage == DataSetNote::Stage::waiting : set_name(one->id).starts_with(set);
    if (!is_it) continue;
    if (found) return invalid("several data sets of " + full_name(keyspace, table) + " match: specify one");
    found = one;
  }
  if (found) return found;
  if (!set.empty() && set_name(now->id).starts_with(set)) return now;
  return fail(Errc::not_found, set.empty() ? "no data set is waiting to be used for " + full_name(keyspace, table)
                                           : full_name(keyspace, table) + " has no data set " + set);
}

Result<TableRef> set_to_go_back_to(const Schema& schema, const std::string& keyspace, const std::string& table) {
  TRY_STATUS(table_in_use(schema, keyspace, table));
  for (const TableRef& one : sets_beside(schema, keyspace, table))
    if (const auto note = note_of(*one); note && note->stage == DataSetNote::Stage::kept) return one;
  return fail(Errc::not_found, "there is no previous data set of " + full_name(keyspace, table) + " to go back to");
}

Result<CatalogCommand> plan_switch(const Schema& schema, const Table& next, DataSetNote::Stage stage,
                                   const std::set<NodeId>& left_out) {
  const std::string name(name_in_use(next.name));
  TRY(const TableRef now, table_in_use(schema, next.keyspace, name));
  CatalogCommand command{schema.version, {}};
  if (now->id == next.id) return command;
  TRY_STATUS(check_columns(next, *now));
  auto in_use = std::make_shared<Table>(next);
  in_use->name = name;
  in_use->indexes = now->indexes;
  in_use->options = now->options;
  in_use->options.extensions.erase(std::string(kNoteExtension));
  if (auto note = note_of(next); note && !note->sha256.empty()) {
    note->left_out.insert(left_out.begin(), left_out.end());
    in_use = with_note(*in_use, *note);
  }
  DataSetNote before = note_of(*now).value_or(DataSetNote{});
  before.stage = stage;
  command.changes.push_back(PutTable{std::move(in_use)});
  command.changes.push_back(PutTable{set_aside(*now, before)});
  for (const TableRef& other : sets_beside(schema, next.keyspace, name)) {
    const auto note = note_of(*other);
    const bool is_over = other->id == next.id || (note && note->stage == DataSetNote::Stage::kept);
    if (is_over) command.changes.push_back(DropTable{other->keyspace, other->name});
  }
  return command;
}

Result<CatalogCommand> plan_remove(const Schema& schema, const std::string& keyspace, const std::string& table,
                                   const std::string& set) {
  if (set.empty()) return invalid("specify which data set of " + full_name(keyspace, table) + " to remove");
  TRY(const TableRef found, set_to_use(schema, keyspace, table, set));
  if (!is_set_aside(found->name)) return invalid("the data set " + set + " is in use: switch to another one first");
  return CatalogCommand{schema.version, {DropTable{keyspace, found->name}}};
}

}  // namespace ringlet
