// First what this node asks of all, then the restore that it leads, then its own part in one.
#include "core/snapshot/ring_snapshots.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "core/base/numbers.h"
#include "core/env/run_on.h"
#include "core/replication/rules/placement.h"
#include "core/snapshot/restore_until.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/snapshot/snapshot_turn.h"

namespace ringlet {
namespace {

constexpr const char* kSetting = "ring-restore";  // encode_ring_question(), while one commits
constexpr Duration kAnswerWithin = seconds(10), kTakeWithin = seconds(600), kBetweenQuestions = millis(300);
constexpr Duration kKeepWithin = seconds(4);          // a statement waits for it
constexpr Duration kDropFollowsWithin = seconds(60);  // of the snapshot that was taken for a column's drop
constexpr Duration kLeaderGone = seconds(2);          // then another restore may take the place of one that only copies
constexpr Duration kLeaderSilentMax = seconds(60);    // then a node gives up what it has copied
constexpr Duration kAwayPatience = seconds(20);  // a client waits so long for nodes that have gone while it restores

// All are in the order of their names.
void add(const SnapshotTable& table, std::vector<SnapshotTable>& all) {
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

void add(const SnapshotSummary& one, SnapshotSummary& all) {
  if (!one.damage.empty()) return;
  if (all.tables.empty() || one.taken_at < all.taken_at) all.taken_at = one.taken_at;
  all.shards = std::max(all.shards, one.shards);
  all.whole = all.whole && one.whole;
  all.backup_run = std::max(all.backup_run, one.backup_run);
  all.alone_bytes += one.alone_bytes;
  for (const SnapshotTable& table : one.tables) add(table, all.tables);
}

void add(const std::string& address, const RestoreReport& one, RestoreReport& all) {
  for (const SnapshotTable& table : one.tables) add(table, all.tables);
  if (all.kept.empty()) all.kept = one.kept;
  for (const std::string& missing : one.missing) all.missing.push_back(address + ": " + missing);
  for (const std::string& left : one.left_out)
    if (std::ranges::find(all.left_out, left) == all.left_out.end()) all.left_out.push_back(left);
  for (const std::string& note : one.notes)
    if (std::ranges::find(all.notes, note) == all.notes.end()) all.notes.push_back(note);
  if (one.through.raw != 0 && (all.through.raw == 0 || one.through < all.through)) all.through = one.through;
}

// Each replica has counted its own copy of a row. Rounding up keeps a row that only one of them has.
void count_hidden_rows_once(RestoreReport& report, const Schema& schema, uint64_t nodes) {
  for (SnapshotTable& table : report.tables) {
    const KeyspaceRef keyspace = schema.keyspace(table.keyspace);
    const uint64_t factor = keyspace ? ReplicationFactors::of(keyspace->replication).total : 1;
    const uint64_t copies = std::max<uint64_t>(std::min(factor, nodes), 1);
    table.hidden_rows = (table.hidden_rows + copies - 1) / copies;
  }
}

bool comes_back(const Error& error) {
  return is_conflict(error.code) || error.code == Errc::cancelled || error.code == Errc::timeout ||
         error.code == Errc::unavailable;
}

Error is_away(const std::string& address) {
  return {Errc::unavailable,
          "nothing was restored: node " + address +
              " is unreachable and may have rows that no other node has. Start it, or use --incomplete to restore "
              "without it; it then receives the other nodes' data when it is back",
          {}};
}

}  // namespace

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
  if (const auto tables = parts_.snapshots.tables_in(scope))
    for (const TableRef& table : *tables) parts_.is_kept(table->id, name);
  if (parts_.replicas() == nullptr) co_return;
  if (is_column_snapshot(name)) note_columns_kept(scope);
  (void)co_await ask_all(TakeSnapshot{name, scope, true}, kKeepWithin);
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
  if (!co_await parts_.snapshots.hold_anything(lost)) co_return lost;
  const std::vector<Heard> heard = co_await ask_all(ListSnapshots{}, kKeepWithin);
  std::map<TableId, const SnapshotSummary*> newest;
  std::set<std::string> of_peers;
  for (const Heard& one : heard) {
    const auto* snapshots = one.answer ? std::get_if<std::vector<SnapshotSummary>>(&*one.answer) : nullptr;
    if (snapshots == nullptr) continue;
    for (const SnapshotSummary& snapshot : *snapshots) {
      if (!is_auto_snapshot(snapshot.name) || is_column_snapshot(snapshot.name)) continue;
      if (one.node.id != parts_.info.host_id) of_peers.insert(snapshot.name);
      for (const SnapshotTable& table : snapshot.tables)
        if (auto& known = newest[table.id]; known == nullptr || known->taken_at < snapshot.taken_at) known = &snapshot;
    }
  }
  std::map<std::string, std::vector<TableRef>> by_snapshot;
  for (const TableRef& table : lost)
    if (const SnapshotSummary* snapshot = newest[table->id]) by_snapshot[snapshot->name].push_back(table);
  for (const auto& [name, tables] : by_snapshot) {
    LateWrites part{.name = name, .tables = tables, .schema = before, .may_extend = of_peers.contains(name)};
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

// --- a restore that this node leads ------------------------------------------------------------------------------------

Task<Status> RingSnapshots::begin() {
  CO_TRY(const auto stored, co_await parts_.local.setting(kSetting));
  if (!stored || stored->empty()) co_return Status{};
  auto question = decode_ring_question(*stored);
  auto* part = question ? std::get_if<RestorePart>(&*question) : nullptr;
  if (part == nullptr) co_return Status{};  // of another version of this program: the operator asks again
  led_ = std::make_shared<Led>(Led{std::move(part->request), {}});
  for (RingNode& node : co_await nodes()) led_->followers.push_back({std::move(node)});
  running_.spawn(commit_everywhere(led_));
  co_return Status{};
}

Task<Result<RestoredRing>> RingSnapshots::restore(RestoreRequest request) {
  if (parts_.replicas() == nullptr) {
    CO_TRY(RestoreReport report, co_await parts_.snapshots.restore(std::move(request)));
    co_return RestoredRing{std::move(report), {}};
  }
  CO_TRY_STATUS(check_snapshot_name(request.snapshot));
  CO_TRY_STATUS(check_until(request));
  if (request.until) CO_TRY_STATUS(require_format(parts_.catalog.format(), kUntilFormat, "restore --until in a ring"));
  if (led_ && !led_->ended) {
    if (is_at_work(*led_))
      co_return fail(Errc::busy,
                     "a restore (" + led_->request.snapshot + ") is in progress; try again when it has finished");
    led_->refused = true;  // it waits for nodes that are away: this one takes its place
  }
  const auto dice = parts_.env.rng.stream("ring-restore");
  request.of_ring = time_uuid(ticks_of(parts_.env.clock.wall()), dice->next());
  const auto led = led_ = std::make_shared<Led>(Led{std::move(request), {}});
  Status begun = co_await plan(*led);
  if (begun) begun = co_await copy_everywhere(*led);
  if (!begun) {
    led->ended = true;
    co_return fail(std::move(begun).error());
  }
  running_.spawn(commit_everywhere(led));
  for (Instant patience{}; !led->ended && !stopping_;) {
    const Instant now = parts_.env.clock.now();
    if (patience == Instant{} || is_at_work(*led)) patience = now + kAwayPatience;
    if (now >= patience) break;
    (void)co_await news_.wait_until(now + kBetweenQuestions);
  }
  co_return told(*led);
}

bool RingSnapshots::is_at_work(const Led& led) {
  return std::ranges::any_of(led.followers, [](const Follower& one) { return !one.state.done && !one.is_silent; });
}

// Is the restore worth something without this one's part? A node without the snapshot came later, or has lost its disk since.
bool RingSnapshots::does_without(const Led& led, const Follower& follower) {
  const Errc why = follower.problem->code;
  return why == Errc::not_found || (led.request.incomplete && (follower.is_silent || why == Errc::corrupt));
}

// Refuses at once what cannot come to a good end.
Task<Status> RingSnapshots::plan(Led& led) {
  RestoreRequest& request = led.request;
  CO_TRY(const auto known, co_await list());
  const auto found = std::ranges::find(known, request.snapshot, [](const SnapshotOfRing& one) { return one.all.name; });
  if (found == known.end()) co_return fail(Errc::not_found, "there is no snapshot " + request.snapshot);
  for (const SnapshotOnNode& node : found->nodes)
    if (node.state == SnapshotOnNode::State::silent && !request.incomplete) co_return fail(is_away(node.address));
  for (RingNode& node : co_await nodes()) led.followers.push_back({std::move(node)});
  if (!request.replace) co_return Status{};
  const std::string& table = request.as_table.empty() ? request.table : request.as_table;
  const Timestamp now = parts_.env.clock.wall();
  for (int count = 1; request.kept_as.empty(); ++count) {
    const std::string name = auto_snapshot_name("replaced", now, table.empty() ? request.snapshot : table, count);
    const auto is_taken = [&](const SnapshotOfRing& one) { return one.all.name == name; };
    if (std::ranges::none_of(known, is_taken)) request.kept_as = name;
  }
  co_return Status{};
}

// Until all have copied what they have, or one of them cannot: then nobody commits.
Task<Status> RingSnapshots::copy_everywhere(Led& led) {
  TaskGroup copying;
  for (Follower& follower : led.followers) copying.spawn(bring_to(Stage::copy, led, follower));
  co_await copying.join();
  Status done = stopping_ ? fail(Errc::cancelled, "the node is shutting down: nothing was restored") : Status{};
  bool any = false;
  for (const Follower& follower : led.followers) {
    any = any || !follower.problem;
    if (!follower.problem || !done || does_without(led, follower)) continue;
    done = follower.is_silent
               ? fail(is_away(follower.node.address))
               : fail(follower.problem->code, "node " + follower.node.address + ": " + follower.problem->detail);
  }
  if (done && !any) done = fail(*led.followers.front().problem);
  if (done)
    done = co_await parts_.local.set_setting(kSetting, encode_ring_question(RestorePart{Stage::commit, led.request}));
  if (!done) (void)co_await ask_all(RestorePart{Stage::give_up, led.request}, kAnswerWithin);
  co_return done;
}

Task<void> RingSnapshots::commit_everywhere(std::shared_ptr<Led> led) {
  TaskGroup committing;
  for (Follower& follower : led->followers) committing.spawn(bring_to(Stage::commit, *led, follower));
  co_await committing.join();
  if (!stopping_ && led_ == led) {
    (void)co_await parts_.local.set_setting(kSetting, {});  // where that fails, the next start asks all once more
    parts_.env.log.info("backup",
                        "the snapshot " + led->request.snapshot + " was restored on every node that has a part of it");
  }
  led->ended = true;
  news_.notify_all();
}

// Asks until the node has come so far, or says no. Who does not answer is waited for until it is back, or out of the ring, once all commit;
// before that not for long.
Task<void> RingSnapshots::bring_to(Stage stage, Led& led, Follower& follower) {
  const Instant began = parts_.env.clock.now();
  Instant heard = began;
  while (!stopping_ && !led.refused) {
    auto answer = co_await ask(follower.node, RestorePart{stage, led.request}, parts_.env.clock.now() + kAnswerWithin);
    const Instant now = parts_.env.clock.now();
    follower.is_silent = !answer;
    if (answer) heard = now;
    news_.notify_all();
    if (auto* state = answer ? std::get_if<PartState>(&*answer) : nullptr) {
      follower.state = std::move(*state);
      follower.problem.reset();
      if (follower.state.done || (stage == Stage::copy && follower.state.copied)) co_return;
    } else {
      auto* refused = answer ? std::get_if<Error>(&*answer) : &answer.error();
      follower.problem =
          refused != nullptr ? std::move(*refused) : Error{Errc::corrupt, "it sent an unexpected response", {}};
      const RingRef ring = co_await parts_.catalog.ring();
      const bool is_waited_for = stage == Stage::commit ? ring && ring->find(follower.node.id)
                                                        : now < (answer ? began : heard) + kAnswerWithin;
      if (!is_waited_for || !(follower.is_silent || comes_back(*follower.problem))) {
        led.refused = led.refused || (stage == Stage::copy && !does_without(led, follower));
        co_return;
      }
    }
    (void)co_await stopped_.wait_until(now + kBetweenQuestions);
  }
}

RestoredRing RingSnapshots::told(const Led& led) const {
  RestoredRing restored;
  for (const Follower& follower : led.followers) {
    const std::string& address = follower.node.address;
    if (follower.state.done)
      add(address, follower.state.report, restored.report);
    else if (!led.ended)
      restored.waits_for.push_back(address);
    else if (follower.problem && follower.problem->code != Errc::not_found)
      restored.report.missing.push_back(address + ": " + follower.problem->detail);
  }
  const auto nodes = std::ranges::count_if(led.followers, [](const Follower& one) { return one.state.done; });
  count_hidden_rows_once(restored.report, *parts_.catalog.schema(), static_cast<uint64_t>(nodes));
  return restored;
}

std::vector<RingSnapshots::Progress> RingSnapshots::progress() const {
  std::vector<Progress> all;
  if (!led_ || led_->ended) return all;
  for (const Follower& follower : led_->followers)
    all.push_back({follower.node.address, follower.is_silent ? "does not answer" : follower.state.step,
                   follower.state.done ? 1 : follower.state.per_mille / 1000.0});
  return all;
}

// --- this node's own part ----------------------------------------------------------------------------------------------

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
  for (const TableRef& table : *tables) parts_.is_kept(table->id, take.name);
  if (!co_await parts_.snapshots.hold_anything(*tables)) co_return PartState{.done = true};
  auto taken = co_await parts_.snapshots.take_as(take.name, take.scope);
  if (!taken) co_return std::move(taken).error();  // the node keeps it when the tables go
  if (is_column_snapshot(take.name)) note_columns_kept(take.scope);
  co_return PartState{.done = true};
}

RingAnswer RingSnapshots::take_part(RestorePart asked) {
  const Instant now = parts_.env.clock.now();
  const bool is_known = own_ && own_->asked.request.of_ring == asked.request.of_ring;
  if (!is_known) {
    if (own_ && time_uuid_ticks(*asked.request.of_ring) < time_uuid_ticks(*own_->asked.request.of_ring))
      return Error{Errc::invalid, "a later restore has superseded this one", {}};
    if (own_ && !own_->ended) {
      if (own_->asked.stage == Stage::copy && now >= own_->heard + kLeaderGone) own_->asked.stage = Stage::give_up;
      own_->news.notify_all();
      return Error{Errc::busy, "another restore is in progress there", {}};
    }
    if (asked.stage == Stage::give_up || stopping_) return Error{Errc::cancelled, "there is no restore to cancel", {}};
    own_ = std::make_unique<OwnPart>(std::move(asked), now);
    running_.spawn(restore_here());
    return own_->state;
  }
  own_->heard = now;
  own_->asked.stage = std::max(own_->asked.stage, asked.stage);
  own_->news.notify_all();
  if (own_->ended && own_->failed) {  // told once: who asks again wants it to begin again
    Error failed = *std::move(own_->failed);
    own_.reset();
    return failed;
  }
  if (const auto progress = parts_.snapshots.progress(); progress && !own_->ended) {
    own_->state.per_mille = static_cast<uint16_t>(progress->done() * 1000);
    own_->state.step = progress->step;
  }
  return own_->state;
}

Task<void> RingSnapshots::restore_here() {
  OwnPart& own = *own_;
  const Snapshots::BeforeCommit others = [this] { return wait_for_others(); };
  RestoreRequest request = own.asked.request;
  auto restored = co_await parts_.snapshots.restore(std::move(request), others);
  if (restored) {
    own.state.report = *std::move(restored);
    if (parts_.catalog.format() < kRestoreNotesFormat)  // older messages carry them with what was left out
      for (std::string& note : std::exchange(own.state.report.notes, {}))
        own.state.report.left_out.push_back(std::move(note));
    co_await hand_over(own.state.report);
    own.state.done = true;
  } else {
    own.failed = std::move(restored).error();
  }
  own.ended = true;
}

Task<Status> RingSnapshots::wait_for_others() {
  own_->state.copied = true;
  while (own_->asked.stage == Stage::copy) {
    const Instant end = own_->heard + kLeaderSilentMax;
    if (stopping_ || parts_.env.clock.now() >= end)
      co_return fail(Errc::cancelled, "nothing was restored: the node that coordinates the restore stopped responding");
    (void)co_await own_->news.wait_until(end);
  }
  if (own_->asked.stage == Stage::commit) co_return Status{};
  co_return fail(Errc::cancelled, "nothing was restored: the restore failed on another node");
}

// Rows whose owners are others than when the snapshot was taken. And a repair finds what other replicas lack.
Task<void> RingSnapshots::hand_over(RestoreReport& report) {
  Replicas* const replicas = parts_.replicas();
  for (const SnapshotTable& table : report.tables) {
    parts_.wants_repair(table.id);
    const Instant patience = parts_.env.clock.now() + kAwayPatience;
    Status given = fail(Errc::busy, "");
    while (replicas != nullptr && !given && comes_back(given.error()) && !stopping_ &&
           parts_.env.clock.now() < patience) {
      given = co_await (own_->asked.request.to_all_replicas ? transfer_.give_to_all_owners(*replicas, table.id)
                                                            : transfer_.give_away(*replicas, table.id));
      if (!given) (void)co_await stopped_.wait_until(parts_.env.clock.now() + kBetweenQuestions);
    }
    if (given) co_await parts_.was_handed_over(table.id);
    if (given || replicas == nullptr) continue;
    report.missing.push_back("rows of " + table.keyspace + "." + table.table +
                             " that now belong to other nodes: " + given.error().detail + "; restore it again");
  }
}

void RingSnapshots::stop() {
  stopping_ = true;
  transfer_.stop();
  stopped_.notify_all();
  news_.notify_all();
  if (own_) own_->news.notify_all();
}

}  // namespace ringlet
