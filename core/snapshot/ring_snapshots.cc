// What this node asks of all nodes, and what it answers. Restores are in ring_restore.cc.
#include "core/snapshot/ring_snapshots.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "core/base/numbers.h"
#include "core/env/run_on.h"
#include "core/replication/rules/placement.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/snapshot/snapshot_turn.h"

namespace ringlet {
namespace {

constexpr Duration kTakeWithin = seconds(600);
constexpr Duration kKeepWithin = seconds(4);          // a statement waits for it
constexpr Duration kDropFollowsWithin = seconds(60);  // of the snapshot that was taken for a column's drop
void add(const SnapshotSummary& one, SnapshotSummary& all) {
  if (!one.damage.empty()) return;
  if (all.tables.empty() || one.taken_at < all.taken_at) all.taken_at = one.taken_at;
  all.shards = std::max(all.shards, one.shards);
  all.whole = all.whole && one.whole;
  all.backup_run = std::max(all.backup_run, one.backup_run);
  all.alone_bytes += one.alone_bytes;
  for (const SnapshotTable& table : one.tables) add_snapshot_table(table, all.tables);
}

}  // namespace

void add_snapshot_table(const SnapshotTable& table, std::vector<SnapshotTable>& all) {
  const auto name = [](const SnapshotTable& one) {
    return std::pair<std::string_view, std::string_view>(one.keyspace, one.table);
  };
  const auto found = std::ranges::lower_bound(all, name(table), {}, name);
  if (found == all.end() || name(*found) != name(table)) return void(all.insert(found, table));
  found->files += table.files;
  found->bytes += table.bytes;
  found->damaged_files += table.damaged_files;
  found->hidden_rows += table.hidden_rows;
}

std::vector<SnapshotOfRing> snapshots_of_ring(const SnapshotsByNode& by_node) {
  std::map<std::string, SnapshotOfRing> found;
  for (const auto& [address, snapshots] : by_node)
    if (snapshots)
      for (const SnapshotSummary& one : *snapshots)
        found.try_emplace(one.name, SnapshotOfRing{{.name = one.name, .whole = true}, {}});
  std::vector<SnapshotOfRing> all;
  for (auto& [name, snapshot] : found) {
    for (const auto& [address, snapshots] : by_node) {
      SnapshotOnNode& here = snapshot.nodes.emplace_back(SnapshotOnNode{.address = address});
      if (!snapshots) {
        here.state = SnapshotOnNode::State::silent;
        here.why = snapshots.error().detail;
        continue;
      }
      const auto at = std::ranges::find(*snapshots, name, &SnapshotSummary::name);
      if (at == snapshots->end()) {
        here.state = SnapshotOnNode::State::missing;
        continue;
      }
      if (!at->damage.empty()) here = {address, SnapshotOnNode::State::damaged, at->damage};
      add(*at, snapshot.all);
      snapshot.parts.push_back(*at);
    }
    const auto is_whole = [](const SnapshotOnNode& node) { return node.state == SnapshotOnNode::State::whole; };
    if (std::ranges::none_of(snapshot.nodes, is_whole)) {
      const auto damaged = std::ranges::find(snapshot.nodes, SnapshotOnNode::State::damaged, &SnapshotOnNode::state);
      if (damaged != snapshot.nodes.end()) snapshot.all.damage = damaged->why;
    }
    snapshot.all.whole = snapshot.all.whole && std::ranges::all_of(snapshot.nodes, is_whole);
    all.push_back(std::move(snapshot));
  }
  return all;
}

// --- what all are asked ----------------------------------------------------------------------------------------------

// Those that hold anything, or will.
Task<std::vector<RingNode>> RingSnapshots::nodes() {
  const RingRef ring = co_await parts_.catalog.ring();
  std::vector<RingNode> all;
  if (ring)
    for (const RingNode& node : ring->nodes())
      if (!node.tokens.empty()) all.push_back(node);
  if (!ring || !ring->find(parts_.info.host_id))
    all = {RingNode{.id = parts_.info.host_id, .address = parts_.info.address}};
  co_return all;
}

Task<std::vector<RingSnapshots::Heard>> RingSnapshots::ask_all(RingQuestion question, Duration patience) {
  std::vector<Heard> heard;
  for (RingNode& node : co_await nodes()) heard.push_back({std::move(node)});
  const Instant deadline = parts_.env.clock.now() + patience;
  TaskGroup asked;
  for (Heard& one : heard) asked.spawn(ask_one(question, deadline, one));
  co_await asked.join();
  co_return heard;
}

Task<void> RingSnapshots::ask_one(const RingQuestion& question, Instant deadline, Heard& heard) {
  heard.answer = co_await ask(heard.node, question, deadline);
}

Task<Result<RingAnswer>> RingSnapshots::ask(const RingNode& node, const RingQuestion& question, Instant deadline) {
  if (node.id == parts_.info.host_id) {
    RingQuestion own = question;
    co_return co_await carry_out(std::move(own));
  }
  const Replicas* replicas = parts_.replicas();
  if (replicas != nullptr && replicas->health().is_down(node.id))
    co_return fail(Errc::unavailable, "it is unreachable");
  if (replicas != nullptr && replicas->health().pace(node.id).is_hung() &&
      !std::holds_alternative<RestorePart>(question))
    co_return fail(Errc::unavailable, "its disk hangs");
  CO_TRY(const Bytes answer,
         co_await parts_.env.net.call(node.id, Traffic::bulk, encode_ring_question(question), deadline));
  co_return decode_ring_answer(answer);
}

Task<Result<std::vector<SnapshotOfRing>>> RingSnapshots::list() {
  SnapshotsByNode by_node;
  for (Heard& one : co_await ask_all(ListSnapshots{}, kAnswerWithin)) {
    Result<std::vector<SnapshotSummary>> found = fail(Errc::io, "");
    if (!one.answer)
      found = fail(std::move(one.answer).error());
    else if (auto* snapshots = std::get_if<std::vector<SnapshotSummary>>(&*one.answer))
      found = std::move(*snapshots);
    else if (auto* refused = std::get_if<Error>(&*one.answer))
      found = fail(std::move(*refused));
    if (!found && one.node.id == parts_.info.host_id) co_return fail(std::move(found).error());
    by_node.emplace_back(one.node.address, std::move(found));
  }
  co_return snapshots_of_ring(by_node);
}

Task<Result<SnapshotOfRing>> RingSnapshots::take(std::string name, TableScope scope) {
  CO_TRY_STATUS(check_snapshot_name(name));
  if (parts_.replicas() != nullptr) {
    CO_TRY(const auto known, co_await list());
    const auto there = std::ranges::find(known, name, [](const SnapshotOfRing& one) { return one.all.name; });
    if (there != known.end())
      co_return fail(Errc::exists, "the snapshot " + name + " already exists: delete it, or choose another name");
  }
  SnapshotOfRing taken{{.name = name, .whole = true}, {}};
  std::optional<Error> refused;
  bool any = false;
  for (Heard& one : co_await ask_all(TakeSnapshot{name, scope}, kTakeWithin)) {
    SnapshotOnNode& here = taken.nodes.emplace_back(SnapshotOnNode{.address = one.node.address});
    auto* snapshots = one.answer ? std::get_if<std::vector<SnapshotSummary>>(&*one.answer) : nullptr;
    if (snapshots != nullptr && snapshots->size() == 1) {
      any = true;
      add(snapshots->front(), taken.all);
      taken.parts.push_back(snapshots->front());
      continue;
    }
    auto* why = one.answer ? std::get_if<Error>(&*one.answer) : &one.answer.error();
    here.state = one.answer ? SnapshotOnNode::State::missing : SnapshotOnNode::State::silent;
    here.why = why == nullptr ? "it sent an unexpected response" : why->detail;
    if (why != nullptr && (!refused || one.node.id == parts_.info.host_id)) refused = std::move(*why);
    taken.all.whole = false;
  }
  if (!any) co_return fail(refused ? *std::move(refused) : Error{Errc::io, "no node could take the snapshot", {}});
  co_return taken;
}

Task<void> RingSnapshots::keep_everywhere(std::string name, TableScope scope) {
  if (const auto tables = parts_.snapshots.tables_in(scope); tables && !is_closed_snapshot(name))
    for (const TableRef& table : *tables) parts_.is_kept(table->id, name);
  if (parts_.replicas() == nullptr) co_return;
  if (is_column_snapshot(name)) note_columns_kept(scope);
  (void)co_await ask_all(TakeSnapshot{name, scope, true}, kKeepWithin);
}

Task<LossEstimate> RingSnapshots::estimate_loss(TableScope scope, RetentionLimits limits) {
  const bool can_ask = parts_.replicas() != nullptr && parts_.catalog.format() >= kLossEstimateFormat;
  if (!can_ask || !limits.any())
    if (const LossEstimate own = co_await parts_.snapshots.estimate_loss(scope, limits); own.has_data || !can_ask)
      co_return own;
  const std::vector<Heard> heard = co_await ask_all(EstimateLoss{scope, limits}, kKeepWithin);
  LossEstimate all;
  uint64_t answers = 0;
  for (const Heard& one : heard) {
    const auto* loss = one.answer ? std::get_if<LossEstimate>(&*one.answer) : nullptr;
    if (loss == nullptr) continue;
    all = {all.has_data || loss->has_data, all.rows + loss->rows, all.of_rows + loss->of_rows};
    ++answers;
  }
  const KeyspaceRef keyspace = parts_.catalog.schema()->keyspace(scope.keyspace);
  if (!keyspace || answers == 0) co_return all;
  const uint64_t nodes = heard.size(),
                 copies = std::clamp<uint64_t>(ReplicationFactors::of(keyspace->replication).total, 1, nodes);
  for (uint64_t* rows : {&all.rows, &all.of_rows}) *rows = (*rows * nodes + answers * copies - 1) / (answers * copies);
  co_return all;
}

void RingSnapshots::note_columns_kept(const TableScope& scope) {
  const Instant now = parts_.env.clock.now();
  std::erase_if(columns_kept_, [now](const auto& kept) { return kept.second.second + kDropFollowsWithin < now; });
  if (const TableRef table = parts_.catalog.schema()->table(scope.keyspace, scope.table))
    columns_kept_[table->id] = {table->version, now};
}

// A table can lose columns many times, so the snapshot that was taken nearest to the drop counts.
Task<bool> RingSnapshots::keep_columns_as_others(TableRef table, SchemaRef before, Timestamp dropped_at) {
  if (const auto kept = columns_kept_.extract(table->id);
      kept && kept.mapped().first == table->version &&
      parts_.env.clock.now() <= kept.mapped().second + kDropFollowsWithin)
    co_return true;
  const std::vector<TableRef> tables{table};
  if (!co_await parts_.snapshots.hold_anything(tables)) co_return false;
  std::string name;
  double nearest_us = kDropFollowsWithin.nanos / 1e3;
  for (const Heard& one : co_await ask_all(ListSnapshots{}, kKeepWithin)) {
    const auto* snapshots = one.answer ? std::get_if<std::vector<SnapshotSummary>>(&*one.answer) : nullptr;
    if (snapshots == nullptr) continue;
    for (const SnapshotSummary& snapshot : *snapshots) {
      const double apart_us =
          std::abs(static_cast<double>(snapshot.taken_at.raw) - static_cast<double>(dropped_at.raw));
      if (!is_column_snapshot(snapshot.name) || apart_us >= nearest_us ||
          std::ranges::count(snapshot.tables, table->id, &SnapshotTable::id) == 0)
        continue;
      nearest_us = apart_us;
      name = snapshot.name;
    }
  }
  if (name.empty()) co_return false;
  LateWrites part{.name = name, .tables = tables, .schema = std::move(before), .may_extend = false};
  const Status added = co_await SnapshotTurn::complete(parts_.snapshots, std::move(part));
  co_return added || added.error().code == Errc::exists;
}

// A table's id is lost once. Of several snapshots that have it the newest counts: the statements of the others have failed.
// A snapshot that only this node has is not extended, because it may be that of an earlier TRUNCATE under the same id.
Task<std::vector<TableRef>> RingSnapshots::keep_as_others(std::vector<TableRef> lost, SchemaRef before) {
  if (lost.empty()) co_return lost;
  const std::vector<Heard> heard = co_await ask_all(ListSnapshots{}, kKeepWithin);
  std::map<TableId, const SnapshotSummary*> newest;
  std::set<std::string> of_peers;
  for (const Heard& one : heard) {
    const auto* snapshots = one.answer ? std::get_if<std::vector<SnapshotSummary>>(&*one.answer) : nullptr;
    if (snapshots == nullptr) continue;
    for (const SnapshotSummary& snapshot : *snapshots) {
      if (!is_auto_snapshot(snapshot.name) || is_column_snapshot(snapshot.name) || is_closed_snapshot(snapshot.name))
        continue;
      if (one.node.id != parts_.info.host_id) of_peers.insert(snapshot.name);
      for (const SnapshotTable& table : snapshot.tables)
        if (auto& known = newest[table.id]; known == nullptr || known->taken_at < snapshot.taken_at) known = &snapshot;
    }
  }
  std::map<std::string, std::vector<TableRef>> by_snapshot;
  for (const TableRef& table : lost)
    if (const SnapshotSummary* snapshot = newest[table->id]) by_snapshot[snapshot->name].push_back(table);
  for (const auto& [name, tables] : by_snapshot) {
    LateWrites part{
        .name = name, .tables = tables, .schema = before, .may_extend = of_peers.contains(name), .may_be_empty = true};
    if (co_await SnapshotTurn::complete(parts_.snapshots, std::move(part)))
      for (const TableRef& table : tables) std::erase(lost, table);
  }
  co_return lost;
}

Task<Result<std::vector<std::string>>> RingSnapshots::remove(std::string name) {
  std::vector<std::string> silent;
  std::optional<Error> refused;
  bool any = false;
  for (Heard& one : co_await ask_all(DeleteSnapshot{name}, kTakeWithin)) {
    auto* why = one.answer ? std::get_if<Error>(&*one.answer) : nullptr;
    any = any || (one.answer && why == nullptr);
    if (!one.answer) silent.push_back(one.node.address);
    if (why != nullptr && (!refused || refused->code == Errc::not_found)) refused = std::move(*why);
  }
  if (refused && (!any || refused->code != Errc::not_found)) co_return fail(*std::move(refused));
  co_return silent;
}

Task<Bytes> RingSnapshots::answer(PeerRequest request) {
  auto question = decode_ring_question(request.bytes);
  if (!question) co_return encode_ring_answer(std::move(question).error());
  const auto work = [&] { return carry_out(*std::move(question)); };
  const RingAnswer answer = co_await run_on(home_, work);
  co_return encode_ring_answer(answer);
}

Task<RingAnswer> RingSnapshots::carry_out(RingQuestion question) {
  if (auto* take = std::get_if<TakeSnapshot>(&question)) co_return co_await take_here(std::move(*take));
  if (auto* part = std::get_if<RestorePart>(&question)) co_return take_part(std::move(*part));
  if (auto* loss = std::get_if<EstimateLoss>(&question))
    co_return co_await parts_.snapshots.estimate_loss(std::move(loss->scope), loss->limits);
  if (auto* gone = std::get_if<DeleteSnapshot>(&question)) {
    Status removed = co_await parts_.snapshots.remove(std::move(gone->name));
    if (!removed) co_return std::move(removed).error();
    co_return PartState{.done = true};
  }
  auto found = co_await parts_.snapshots.list();
  if (!found) co_return std::move(found).error();
  co_return *std::move(found);
}

Task<RingAnswer> RingSnapshots::take_here(TakeSnapshot take) {
  if (!take.before_loss) {
    auto taken = co_await parts_.snapshots.take(std::move(take.name), std::move(take.scope));
    if (!taken) co_return std::move(taken).error();
    co_return std::vector{*std::move(taken)};
  }
  const auto tables = parts_.snapshots.tables_in(take.scope);
  if (!tables) co_return tables.error();
  if (!is_closed_snapshot(take.name))
    for (const TableRef& table : *tables) parts_.is_kept(table->id, take.name);
  if (take.name == kWaivedSnapshot) co_return PartState{.done = true};
  auto taken = co_await parts_.snapshots.take_as(take.name, take.scope);
  if (!taken) co_return std::move(taken).error();  // the node keeps it when the tables go
  if (is_column_snapshot(take.name)) note_columns_kept(take.scope);
  co_return PartState{.done = true};
}

void RingSnapshots::stop() {
  stopping_ = true;
  transfer_.stop();
  stopped_.notify_all();
  news_.notify_all();
  if (own_) own_->news.notify_all();
}

}  // namespace ringlet
