// A table's ranges are gone through by token, in parts of about kPartBytes, so that each is compared soon.
#include "core/membership/repairs.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/base/ring_limits.h"
#include "core/catalog/catalog.h"
#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/data/token_range.h"
#include "core/membership/former_replicas.h"
#include "core/replication/rules/replication_change.h"
#include "core/storage/gap.h"

namespace ringlet {
namespace {

constexpr Duration kLookEvery = seconds(60), kLookSoon = seconds(5);  // soon: writes under way have arrived
constexpr uint64_t kPartBytes = 4u << 20;
constexpr Duration kPauseMax = seconds(20);   // a part holds whole partitions, so it can take hours
constexpr Duration kStoreEvery = seconds(5);  // a kill or a power cut repeats so much of a repair, and a part
constexpr size_t kMarksPerStore = 256;        // with more tables, that time grows in proportion
constexpr size_t kStoresPerPass = 16;         // while all tables are repaired one after another
constexpr int64_t kClockStepSeconds = 3600;   // backwards; less than what hints may bring late is taken off every mark
static_assert(kClockStepSeconds < kHintSecondsMax);

bool is_shared_here(const Placement& placement, Token token, const Replicas& replicas) {
  const ReplicaNodes nodes = placement.replicas_of(token);
  // Replicas that are being filled may miss a deletion too.
  const size_t copies = nodes.owners.size() + (placement.future_factors() != nullptr ? nodes.joining.size() : 0);
  return copies > 1 && replicas.view().is_owner(placement, token);
}

}  // namespace

Repairs::Repairs(Env& env, LocalStore& local, Shards& shards, Replicas& replicas, RingMember& member)
    : env_(env),
      local_(local),
      shards_(shards),
      replicas_(replicas),
      member_(member),
      schedule_(env.clock, kLookEvery, [this] { return look(); }) {}

Task<Status> Repairs::open() {
  CO_TRY(const auto stored, co_await local_.setting("repair-marks"));
  if (stored) marks_ = decode_repair_marks(*stored);
  CO_TRY(const auto replications, co_await local_.setting("repair-replications"));
  if (replications) replications_ = decode_replications(*replications);
  CO_TRY(const auto unrepaired, co_await local_.setting("repair-unrepaired"));
  if (unrepaired) unrepaired_ = decode_replications(*unrepaired);
  if (std::ranges::any_of(replications_, [](const auto& known) { return known.second.size() > 1; })) look_soon();
  co_await tell_engines();
  if (std::ranges::any_of(marks_, [](const auto& known) { return known.second.began.raw != 0; })) look_soon();
  co_return Status{};
}

void Repairs::stop() {
  schedule_.stop();
  transfer_.stop();
  interrupted_.notify_all();
}

Task<void> Repairs::join() {
  co_await schedule_.join();
  if (unstored_ > 0) (void)co_await store_marks();
}

void Repairs::cancel() {
  cancelled_ = task_.has_value();
  for (const TableId& table : std::exchange(expected_, {}))
    if (const auto mark = marks_.find(table); mark != marks_.end()) mark->second.began = {};
  interrupted_.notify_all();
}

void Repairs::look_soon() { schedule_.run_by(env_.clock.now() + kLookSoon); }

void Repairs::want(const TableId& table) {
  marks_[table] = {};
  ++unstored_;
  spread_without_.erase(table);
  wanted_again_ |= task_ && task_->table == table;
  look_soon();
}

Task<Status> Repairs::want_all() {
  expected_.clear();
  for (auto& [table, mark] : marks_) {
    mark.again = mark.next.raw != INT64_MIN || (task_ && task_->table == table);
    if (!mark.again) mark = {.through = mark.through, .began = now()};
  }
  look_soon();
  return store();
}

Task<void> Repairs::expect(std::vector<TableRef> tables) {
  for (const TableRef& table : tables)
    if (const auto mark = marks_.find(table->id); mark != marks_.end() && mark->second.began.raw == 0) {
      mark->second.began = now();
      expected_.insert(table->id);
      ++unstored_;
    }
  // A client that repairs table by table calls this for each of them.
  if (tables.size() > 1 || is_store_due()) (void)co_await store_marks();
}

// Old writes may bring rows back whose deletions are forgotten. While a range moves, its deletions have yet to reach who takes it over.
Task<std::string> Repairs::find_old_writes() {
  const RingRef ring = replicas_.ring();
  if (member_.holds_old_writes(ring->version())) co_return member_.info.address;
  for (const RingNode& node : ring->nodes()) {
    if (node.is_moving()) co_return node.address;
    // A join that was interrupted has no tokens, but keeps the rows that it has fetched.
    if (replicas_.is_self(node) || (node.tokens.empty() && node.state != RingNode::State::joining)) continue;
    if (schedule_.is_stopping() || replicas_.health().is_silent(node.id)) co_return node.address;
    const auto known = co_await replicas_.detector().heartbeat(node.id);
    if (!known || known->ring != ring->version() || replicas_.health().may_hold_old_writes(node.id))
      co_return node.address;
  }
  co_return std::string();
}

Task<void> Repairs::ask_for_old_writes() {
  const Seconds asked = now();
  const std::string holder = co_await find_old_writes();
  if (holder.empty()) no_old_writes_at_ = asked;
  const bool warns = !holder.empty() && env_.clock.now() >= warn_of_old_writes_at_;
  if (warns)
    env_.log.warning(
        "ring",
        "no tombstones have been purged for a day because node " + holder +
            " is down, is joining or leaving, has a pending cleanup, or holds a logged batch that it cannot apply");
  if (holder.empty() || warns || warn_of_old_writes_at_ == kNever)
    warn_of_old_writes_at_ = env_.clock.now() + seconds(86400);
}

// If this fails, a start repeats some of the work.
Task<Status> Repairs::store_marks() {
  unstored_ = 0;
  store_at_ = kNever;
  return local_.set_setting("repair-marks", encode_repair_marks(marks_));
}

bool Repairs::is_store_due() const {
  return (unstored_ > 0 && unstored_ * kStoresPerPass >= marks_.size()) || env_.clock.now() >= store_at_;
}

// Storing the marks and telling the engines both take time in proportion to all tables, so several tables share them.
Task<void> Repairs::note_table_ended(bool is_done, bool is_last_expected) {
  const bool stores = is_store_due() || (unstored_ > 0 && schedule_.is_stopping());
  if (stores) (void)co_await store_marks();
  if (!stores && !is_last_expected) co_return;
  if (is_done) co_await ask_for_old_writes();
  co_await tell_engines();
}

// The marks first: after a power cut in between, a change of a replication is noticed once more.
Task<Status> Repairs::store() {
  CO_TRY_STATUS(co_await store_marks());
  CO_TRY_STATUS(co_await local_.set_setting("repair-unrepaired", encode_replications(unrepaired_)));
  co_return co_await local_.set_setting("repair-replications", encode_replications(replications_));
}

// Ends at the first error, since a replica that is away fails all tables alike.
Task<void> Repairs::look() {
  co_await ask_for_old_writes();
  co_await ask_former_replicas();
  co_await tell_engines();
  if (task_) co_return;
  co_await turn_.acquire();
  co_await hand_over_all();
  co_await spread_among_live();
  turn_.release();
  for (const TableId& id : due_tables()) {
    if (schedule_.is_stopping()) break;
    const TableRef table = replicas_.table(id);
    failed_.erase(id);
    if (!table || is_being_filled(*table) || co_await repair(table)) continue;
    failed_[id] = env_.clock.now();
    break;
  }
  if (unstored_ == 0) co_return;
  (void)co_await store_marks();
  co_await ask_for_old_writes();
  co_await tell_engines();
}

// The most overdue first, but those last that have failed.
std::vector<TableId> Repairs::due_tables() const {
  const Seconds today = now();
  std::multimap<std::pair<Instant, Seconds>, TableId> in_order;
  for (const auto& [table, mark] : marks_)
    if (mark.began.raw != 0 || mark.through.raw + kRepairSecondsMax <= today.raw)
      in_order.emplace(std::pair(failed_.contains(table) ? failed_.at(table) : Instant{}, mark.through), table);
  std::vector<TableId> due;
  for (const auto& [rank, table] : in_order) due.push_back(table);
  return due;
}

// True: there is something new to store.
bool Repairs::note_replications(const Schema& schema) {
  bool changed = std::erase_if(replications_, [&](const auto& known) { return !schema.keyspace(known.first); }) > 0;
  for (const auto& [name, keyspace] : schema.keyspaces) {
    auto& all = replications_[name];
    const ReplicationMap current = stable_replication(keyspace->replication);
    if (!all.empty() && all.back() == current) continue;
    // Replicas that were only added have been filled before they got here.
    const bool is_complete =
        all.size() == 1 && member_.catalog.format() >= kReplicationNotesFormat && keeps_replicas(all.back(), current);
    if (!all.empty()) {
      for (const auto& [table_name, table] : keyspace->tables) want(table->id);
      if (!is_complete && std::ranges::count(unrepaired_[name], all.back()) == 0)
        unrepaired_[name].push_back(all.back());
      handed_over_.erase(name);
      look_soon();
    }
    if (is_complete) all.clear();
    std::erase(all, current);
    all.push_back(current);
    changed = true;
  }
  on_hand_overs_changed_();
  return changed;
}

// A hand-over finds its ranges in the newest ring. If that no longer shows them, the node hands over all rows that it does not own.
Task<void> Repairs::ring_changed(RingRef before, RingRef after) {
  const auto everywhere = replication_on_all_nodes();
  const auto loses_ranges = [&](const auto& former) {
    return stops_owning(Placement(before, former), Placement(after, former), member_.info.host_id);
  };
  bool changed = false;
  for (auto& [keyspace, all] : replications_) {
    if (all.size() < 2) continue;
    look_soon();
    if (std::ranges::count(all, everywhere) > 0 || std::none_of(all.begin(), all.end() - 1, loses_ranges)) continue;
    all.insert(all.begin(), everywhere);
    changed = true;
  }
  if (changed) std::ignore = co_await store();  // a failure is made up for by the next store()
}

bool Repairs::is_repaired_here(const Keyspace& keyspace) const {
  return !has_to_hand_over(keyspace) && std::ranges::all_of(keyspace.tables, [this](const auto& table) {
    const auto mark = marks_.find(table.second->id);
    return mark == marks_.end() || mark->second.through.raw != 0;
  });
}

bool Repairs::has_unfinished() const {
  return std::ranges::any_of(marks_, [](const auto& known) { return known.second.began.raw != 0; });
}

bool Repairs::was_repaired(const TableId& table) const { return repaired_through(table).raw != 0; }

Seconds Repairs::repaired_through(const TableId& table) const {
  const auto mark = marks_.find(table);
  return mark == marks_.end() ? Seconds{0} : mark->second.through;
}

bool Repairs::has_repaired_replications() const {
  return std::ranges::all_of(unrepaired_, [this](const auto& known) {
    const KeyspaceRef keyspace = shards_[ShardId{0}].schema->keyspace(known.first);
    return !keyspace || is_repaired_here(*keyspace);
  });
}

// The peers that may still hold rows of the keyspace that its replicas lack.
std::vector<NodeId> Repairs::awaited_replicas(const Keyspace& keyspace) const {
  const auto former = unrepaired_.find(keyspace.name);
  if (former == unrepaired_.end() || keyspace.tables.empty()) return {};
  std::vector<NodeId> nodes =
      former_replicas(replicas_.ring(), former->second, stable_replication(keyspace.replication));
  const auto done = handed_over_.find(keyspace.name);
  std::erase_if(nodes, [&](const NodeId& node) {
    return node == member_.info.host_id || (done != handed_over_.end() && done->second.contains(node));
  });
  return nodes;
}

// A peer has handed its rows over if it has the schema and reports no old writes.
Task<void> Repairs::ask_former_replicas() {
  const SchemaRef schema = shards_[ShardId{0}].schema;
  for (const auto& [name, keyspace] : schema->keyspaces)
    for (const NodeId& node : awaited_replicas(*keyspace)) {
      if (schedule_.is_stopping() || replicas_.health().is_silent(node)) continue;
      const auto known = co_await replicas_.detector().heartbeat(node);
      const bool is_current = known && known->schema >= schema->version && shards_[ShardId{0}].schema == schema;
      if (is_current && !replicas_.health().may_hold_old_writes(node))
        handed_over_[name].insert(node);
      else
        look_soon();
    }
}

// Returns true if there is something new to store.
bool Repairs::drop_repaired_replications(const Schema& schema) {
  const size_t dropped = std::erase_if(unrepaired_, [&](const auto& known) {
    const KeyspaceRef keyspace = schema.keyspace(known.first);
    return !keyspace || (is_repaired_here(*keyspace) && awaited_replicas(*keyspace).empty());
  });
  std::erase_if(handed_over_, [this](const auto& known) { return !unrepaired_.contains(known.first); });
  return dropped > 0;
}

bool Repairs::has_to_hand_over(const Schema& schema) const {
  return std::ranges::any_of(schema.keyspaces, [this](const auto& known) { return has_to_hand_over(*known.second); });
}

bool Repairs::has_to_hand_over(const Keyspace& keyspace) const {
  const auto known = replications_.find(keyspace.name);
  return known != replications_.end() && known->second != std::vector{stable_replication(keyspace.replication)};
}

// REQUIRES: turn_ is held.
Task<void> Repairs::hand_over_all() {
  bool has_failed = false;
  for (const auto& [keyspace, all] : Replications(replications_)) {
    const Status sent = co_await hand_over(keyspace);
    if (sent || is_conflict(sent.error().code) || schedule_.is_stopping()) continue;
    has_failed = true;
    if (!std::exchange(has_warned_of_hand_over_, true))
      env_.log.warning("ring", "rows of " + keyspace +
                                   " have not reached their new replicas. This node keeps them, retries every minute, "
                                   "and cannot leave the ring until then: " +
                                   sent.error().detail);
  }
  has_warned_of_hand_over_ = has_failed;
}

// REQUIRES: turn_ is held.
Task<Status> Repairs::hand_over(std::string name) {
  const KeyspaceRef keyspace = shards_[ShardId{0}].schema->keyspace(name);
  if (!keyspace || !replications_.contains(name) || replications_[name].size() == 1) co_return Status{};
  const auto all = replications_[name];
  for (const auto& former : std::span(all).first(all.size() - 1))
    for (const auto& [table_name, table] : keyspace->tables)
      if (!is_data_set(table->id)) CO_TRY_STATUS(co_await transfer_.give_away(replicas_, table->id, &former));
  if (!replications_.contains(name) || replications_[name] != all) co_return Status{};  // it has changed again
  replications_[name] = {all.back()};
  on_hand_overs_changed_();
  co_return co_await store();
}

// Before format version 5, a new replica answers reads at once. Without this it would hide the rows of live nodes until a repair with every replica succeeds.
// REQUIRES: turn_ is held.
Task<void> Repairs::spread_among_live() {
  std::set<NodeId> down;
  for (const RingNode& node : replicas_.ring()->nodes())
    if (replicas_.health().is_down(node.id)) down.insert(node.id);
  if (down.empty()) spread_without_.clear();
  if (down.empty()) co_return;
  for (const TableId& id : due_tables()) {
    const TableRef table = replicas_.table(id);
    if (!table || std::exchange(spread_without_[id], down) == down) continue;
    RepairReport report;
    if (!co_await repair_in_turn(table, IfAway::go_on, report)) spread_without_.erase(id);
    if (!may_go_on()) break;
  }
}

bool Repairs::is_shared(const Table& table) const {
  const PlacementRef placement = replicas_.placement_of(table.id);
  return placement && std::ranges::any_of(placement->ranges(), [&](const Placement::Range& range) {
           return is_shared_here(*placement, range.last, replicas_);
         });
}

// Finds out which tables there are to repair, too. A repair made in a time to come was timed by a wrong clock: it says nothing of what is
// deleted until then.
Task<void> Repairs::tell_engines() {
  RepairMarks marks;
  const Seconds latest{now().raw + kClockStepSeconds};
  const SchemaRef schema = shards_[ShardId{0}].schema;
  bool has_news = note_replications(*schema);
  for (const auto& [name, keyspace] : schema->keyspaces) {
    std::optional<bool> are_shared;  // the tables of a keyspace have one placement
    for (const auto& [table_name, table] : keyspace->tables) {
      if (is_data_set(table->id) || is_change_log(table->id)) continue;
      if (!are_shared) are_shared = is_shared(*table);
      if (!*are_shared) break;
      RepairMark& mark = marks[table->id] = marks_[table->id];
      if (std::max(mark.through, mark.began) > latest) mark = {};
    }
  }
  marks_ = std::move(marks);
  table_bytes_.clear();
  has_news |= drop_repaired_replications(*schema);
  std::erase_if(failed_, [this](const auto& failed) { return !marks_.contains(failed.first); });
  auto repaired = std::make_shared<Engine::RepairedThrough>();
  if (no_old_writes_at_ > latest) no_old_writes_at_ = {};
  for (const auto& [table, mark] : marks_) {
    const bool waits = !PLANTED(old_writes_not_waited_for) && !PLANTED(repaired_without_all);
    const Seconds through = waits ? std::min(mark.through, no_old_writes_at_) : mark.through;
    repaired->emplace(table, Seconds{through.raw - kHintSecondsMax});
  }
  auto tell = [&repaired](Shard& shard) -> Task<void> {
    shard.engine.set_repaired(repaired);
    co_return;
  };
  co_await shards_.visit_all(tell);
  if (has_news) (void)co_await store();  // or the next start notices the same
}

bool Repairs::is_being_filled(const Table& table) const {
  const PlacementRef placement = replicas_.placement_of(table.id);
  return placement && placement->has_former_owners();
}

// Ends when the new replicas serve reads, or when a node that is down or full may keep them from it.
Task<Status> Repairs::wait_until_filled(TableRef table, IfAway if_away, RepairReport& report) {
  constexpr Duration kBetweenLooks = millis(100);
  if (!is_being_filled(*table)) co_return Status{};
  cancelled_ &= task_.has_value();
  while (is_being_filled(*table)) {
    CO_TRY_STATUS(may_go_on());
    for (const RingNode& node : replicas_.ring()->nodes()) {
      if (node.tokens.empty()) continue;
      if (replicas_.is_self(node) ? member_.space.full() : replicas_.health().is_full(node.id))
        co_return fail(Errc::no_space, "the new replicas of " + table->keyspace + " cannot get their rows while node " +
                                           node.address + " has a full disk: free some space there");
      if (replicas_.health().is_down(node.id)) report.away.insert(node.address);
    }
    if (!report.away.empty() && if_away == IfAway::go_on) co_return Status{};
    if (!report.away.empty())
      co_return fail(Errc::unavailable, "the new replicas of " + table->keyspace +
                                            " cannot get their rows while node " + *report.away.begin() +
                                            " is down: start or remove it");
    std::ignore = co_await interrupted_.wait_until(env_.clock.now() + kBetweenLooks);
  }
  co_await tell_engines();
  co_return Status{};
}

Task<Result<RepairReport>> Repairs::repair(TableRef table, IfAway if_away) {
  RepairReport report;
  CO_TRY_STATUS(co_await wait_until_filled(table, if_away, report));
  co_await turn_.acquire();
  Status done = co_await hand_over(table->keyspace);
  if (!done && done.error().code == Errc::unavailable && if_away == IfAway::go_on) {
    for (const RingNode& node : replicas_.ring()->nodes())
      if (!node.tokens.empty() && replicas_.health().is_silent(node.id)) report.away.insert(node.address);
    if (!report.away.empty()) done = {};
  }
  constexpr int kRingChangesMax = 4;  // each starts the table again
  for (int changes = 0; done && is_shared(*table); ++changes) {
    const PlacementRef placement = replicas_.placement_of(table->id);
    done = co_await repair_in_turn(table, if_away, report);
    if (done || done.error().code != Errc::stale_ring || if_away == IfAway::stop) break;
    if (changes < kRingChangesMax &&
        co_await replicas_.view().placement_after(placement, table->id, env_.clock.now() + seconds(2)))
      done = {};
    else
      done.error().detail =
          "the ring changed during the repair: run it again when `ringlet ring` shows no change in progress";
  }
  turn_.release();
  if (!done) co_return fail(done.error());
  co_return report;
}

Task<Status> Repairs::repair_in_turn(TableRef table, IfAway if_away, RepairReport& report) {
  if_away_ = if_away;
  task_ = StorageTask{.id = time_uuid(ticks_of(env_.clock.wall()), replicas_.new_id()),
                      .table = table->id,
                      .kind = "repair",
                      .began = env_.clock.now()};
  cancelled_ = wanted_again_ = false;
  const bool is_last_expected = expected_.erase(table->id) > 0 && expected_.empty();
  Status done = co_await run(table, report);
  task_.reset();
  shards_[ShardId{0}].engine.show_repair({});
  if (done || report.parts > 0) ++unstored_;
  co_await note_table_ended(done.has_value(), is_last_expected);
  co_return done;
}

void Repairs::show(Token next) {
  const double share = (static_cast<double>(next.raw) + 0x1p63) / 0x1p64;
  task_->bytes_done = static_cast<uint64_t>(share * static_cast<double>(task_->bytes_total));
  shards_[ShardId{0}].engine.show_repair(task_);
}

Task<Status> Repairs::run(TableRef table, RepairReport& report) {
  const PlacementRef placement = replicas_.placement_of(table->id);
  if (!placement) co_return fail(Errc::invalid, "the table was dropped or truncated");
  RepairMark mark = marks_[table->id];
  if (mark.next.raw == INT64_MIN || mark.ring != placement->ring().version())
    marks_[table->id] = mark = {mark.through, now(), Token{INT64_MIN}, placement->ring().version()};
  task_->bytes_total = co_await bytes_of(table->id);
  width_ = UINT64_MAX / (task_->bytes_total / kPartBytes + 1);
  for (const Placement::Range& range : placement->ranges()) {
    if (range.last < mark.next) continue;
    if (is_shared_here(*placement, range.last, replicas_)) {
      const Status done = co_await repair_up_to(range.last, placement, mark, report);
      if (!done && !PLANTED(repaired_without_all)) co_return done;
    }
    if (range.last.raw != INT64_MAX) mark.next = Token{range.last.raw + 1};
  }
  if (wanted_again_ || !report.away.empty()) co_return Status{};
  RepairMark& kept = marks_[table->id];
  if (kept.again) look_soon();
  kept = {.through = mark.began, .began = kept.again ? now() : Seconds{0}};
  co_return Status{};
}

Status Repairs::may_go_on() const {
  if (!schedule_.is_stopping() && !cancelled_) return {};
  return fail(Errc::cancelled, "the repair was stopped: the next repair resumes where it left off");
}

Task<Status> Repairs::repair_part(const PlacementRef& placement, Token first, Token last, RepairReport& report) {
  const std::function<Status()> check = [this] { return may_go_on(); };
  const std::span<const NodeIndex> owners = placement->replicas_of(last).owners;
  std::vector<NodeIndex> live(owners.begin(), owners.end());
  const auto is_left_out = [&](NodeIndex index) {
    const RingNode& node = placement->ring().node(index);
    if (if_away_ == IfAway::stop || !replicas_.health().is_silent(node.id)) return false;
    report.away.insert(node.address);
    return true;
  };
  if (!report.away.empty()) std::erase_if(live, is_left_out);
  const Instant healed_by = env_.clock.now() + seconds(60);
  while (live.size() > 1) {
    const auto part = co_await repair_range(replicas_, placement, {.owners = live}, task_->table,
                                            range_of_tokens(first, last), check);
    if (part) {
      report.differed += part->differed ? 1 : 0;
      report.writes += part->writes;
      break;
    }
    // A replica heals a corrupt file by itself, and a repair that somebody asked for waits for that.
    const bool is_healing = part.error().code == Errc::corrupt || is_gap_refusal(part.error());
    if (is_healing && if_away_ == IfAway::go_on && env_.clock.now() < healed_by) {
      (void)co_await interrupted_.wait_until(env_.clock.now() + seconds(1));
      CO_TRY_STATUS(may_go_on());
      continue;
    }
    if (std::erase_if(live, is_left_out) == 0) co_return fail(part.error());
  }
  report.incomplete += live.size() < owners.size() ? 1 : 0;
  co_return Status{};
}

Task<Status> Repairs::repair_up_to(Token last, const PlacementRef& placement, RepairMark& mark, RepairReport& report) {
  for (bool done = false; !done;) {
    CO_TRY_STATUS(may_go_on());
    const Token end = end_of_part(mark.next, last, width_);
    const Instant began = env_.clock.now();
    const auto stores = static_cast<int64_t>(marks_.size() / kMarksPerStore + 1);
    store_at_ = std::min(store_at_, began + Duration{kStoreEvery.nanos * stores});
    CO_TRY_STATUS(co_await repair_part(placement, mark.next, end, report));
    done = end == last;
    if (end.raw != INT64_MAX) mark.next = Token{end.raw + 1};
    if (!wanted_again_ && report.away.empty()) marks_[task_->table].next = mark.next;
    show(mark.next);
    ++report.parts;
    const Instant ended = env_.clock.now();
    if (ended >= store_at_) (void)co_await store_marks();
    if (may_go_on()) (void)co_await interrupted_.wait_until(ended + std::min(ended - began, kPauseMax));
  }
  co_return Status{};
}

Task<uint64_t> Repairs::bytes_of(TableId table) {
  if (table_bytes_.contains(table)) co_return table_bytes_[table];
  std::map<TableId, uint64_t> bytes;
  auto count = [&bytes](Shard& shard) -> Task<void> {
    for (const auto& [id, counts] : shard.engine.table_counts())
      bytes[id] += counts.sstable_bytes + counts.memtable_bytes;
    co_return;
  };
  co_await shards_.visit_all(count);
  table_bytes_ = std::move(bytes);
  co_return table_bytes_[table];
}

}  // namespace ringlet
