// A set that waits or is kept is a table of its own, under a name that no statement can say (core/data/data_set.h).
#include "core/node/data_set_plan.h"

#include <algorithm>

#include "core/data/data_set.h"

namespace ringlet {
namespace {

constexpr uint8_t kNoteVersion = 1;

std::unexpected<Error> invalid(std::string detail) { return fail(Errc::invalid, std::move(detail)); }

std::string full_name(const std::string& keyspace, const std::string& table) { return keyspace + "." + table; }

Result<TableRef> table_in_use(const Schema& schema, const std::string& keyspace, const std::string& name) {
  const TableRef table = schema.table(keyspace, name);
  if (table && !is_system_keyspace(keyspace)) return table;
  return fail(Errc::not_found, "there is no table " + full_name(keyspace, name) +
                                   ": make it first, with the CREATE TABLE that the data set was built with");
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
  return invalid("the data set does not fit " + full_name(table.keyspace, std::string(name_in_use(table.name))) +
                 (column.empty() ? "" : ": column '" + column + "' is missing in one of them, or another one"));
}

uint64_t version_of(const RingRef& ring) { return ring ? ring->version().raw : 0; }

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

Bytes encode_note(const DataSetNote& note) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kNoteVersion);
  out.u8(static_cast<uint8_t>(note.stage));
  out.sized_bytes(note.source);
  out.sized_bytes(note.sha256);
  out.unsigned_vint(note.bytes_per_second);
  out.unsigned_vint(note.ring);
  out.unsigned_vint(note.ready.size());
  for (const NodeId& node : note.ready) out.bytes(node.bytes());
  return bytes;
}

std::optional<DataSetNote> note_of(const Table& table) {
  const auto found = table.options.extensions.find(std::string(kNoteExtension));
  if (found == table.options.extensions.end()) return std::nullopt;
  ByteReader in(found->second);
  if (in.u8() != kNoteVersion) return std::nullopt;
  DataSetNote note;
  const uint8_t stage = in.u8();
  note.stage = static_cast<DataSetNote::Stage>(stage);
  note.source = in.sized_bytes();
  note.sha256 = in.sized_bytes();
  note.bytes_per_second = in.unsigned_vint();
  note.ring = in.unsigned_vint();
  for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n)
    if (const BytesView id = in.bytes(16); !in.bad()) note.ready.insert(uuid_from_bytes(id));
  if (in.bad() || !in.done() || stage > static_cast<uint8_t>(DataSetNote::Stage::refused)) return std::nullopt;
  return note;
}

std::vector<TableRef> sets_beside(const Schema& schema, const std::string& keyspace, const std::string& table) {
  std::vector<TableRef> sets;
  if (const KeyspaceRef in = schema.keyspace(keyspace)) {
    const std::string begin = table + kSetMark;
    for (auto at = in->tables.lower_bound(begin); at != in->tables.end() && at->first.starts_with(begin); ++at)
      sets.push_back(at->second);
  }
  return sets;
}

bool is_waiting(const Table& table) {
  const auto note = is_set_aside(table.name) && is_data_set(table.id) ? note_of(table) : std::nullopt;
  return note && note->stage == DataSetNote::Stage::waiting;
}

std::vector<std::string> nodes_behind(const DataSetNote& note, const RingRef& ring, const NodeId& self) {
  const auto has_all = [&](const NodeId& node) { return note.ring == version_of(ring) && note.ready.contains(node); };
  std::vector<std::string> behind;
  if (!ring && !has_all(self)) behind.emplace_back("this node");
  if (!ring) return behind;
  for (const RingNode& node : ring->nodes())
    if (!node.tokens.empty() && node.state != RingNode::State::left && !has_all(node.id))
      behind.push_back(node.address);
  return behind;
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
  if (table->is_counter) return invalid(full_name(wish.keyspace, wish.table) + " counts: a data set is only read");
  TRY_STATUS(check_columns(*manifest.table, *table));
  const TableId id = data_set_id(wish.sha256);
  CatalogCommand command{schema.version, {}};
  if (table->id == id) return invalid("the data set " + set_name(id) + " is in use already");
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
    return invalid("the data set " + set_name(id) + " is there already: switch to it, or remove it first");
  }
  if (sets.size() + 1 >= kDataSetsMax)
    return invalid(full_name(wish.keyspace, wish.table) + " has " + std::to_string(sets.size()) +
                   " sets beside the one in use: remove one first");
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
  if (const uint64_t version = version_of(ring);
      note && note->ring != version) {  // what they had then is another part now
    note->ring = version;
    note->ready.clear();
  }
  if (note && note->ready.insert(node).second) command.changes.push_back(PutTable{with_note(*table, *note)});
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
    if (found) return invalid("several data sets of " + full_name(keyspace, table) + " could be meant: name one");
    found = one;
  }
  if (found) return found;
  if (!set.empty() && set_name(now->id).starts_with(set)) return now;
  return fail(Errc::not_found, set.empty() ? "no data set waits beside " + full_name(keyspace, table)
                                           : full_name(keyspace, table) + " has no data set " + set);
}

Result<TableRef> set_to_go_back_to(const Schema& schema, const std::string& keyspace, const std::string& table) {
  TRY_STATUS(table_in_use(schema, keyspace, table));
  for (const TableRef& one : sets_beside(schema, keyspace, table))
    if (const auto note = note_of(*one); note && note->stage == DataSetNote::Stage::kept) return one;
  return fail(Errc::not_found, "nothing is kept that " + full_name(keyspace, table) + " could go back to");
}

Result<CatalogCommand> plan_switch(const Schema& schema, const Table& next, DataSetNote::Stage stage) {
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
  if (const auto note = note_of(next); note && !note->sha256.empty()) in_use = with_note(*in_use, *note);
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
  if (set.empty()) return invalid("which data set of " + full_name(keyspace, table) + "? Name it");
  TRY(const TableRef found, set_to_use(schema, keyspace, table, set));
  if (!is_set_aside(found->name)) return invalid("the data set " + set + " is in use: switch to another one first");
  return CatalogCommand{schema.version, {DropTable{keyspace, found->name}}};
}

}  // namespace ringlet
