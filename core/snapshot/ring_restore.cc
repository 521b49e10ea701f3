// The two phases of a restore in a ring: first as its coordinator sees them, then this node's own part.
#include <algorithm>
#include <utility>

#include "core/data/token_range.h"
#include "core/replication/repair/range_repair.h"
#include "core/replication/rules/placement.h"
#include "core/snapshot/restore_until.h"
#include "core/snapshot/ring_snapshots.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/snapshot/snapshot_gaps.h"
#include "core/snapshot/snapshot_turn.h"

namespace ringlet {
namespace {

constexpr const char* kSetting = "ring-restore";  // encode_ring_question(), while one commits
constexpr Duration kBetweenQuestions = millis(300);
constexpr Duration kLeaderGone = seconds(2);        // then another restore may take the place of one that only copies
constexpr Duration kLeaderSilentMax = seconds(60);  // then a node gives up what it has copied
constexpr Duration kAwayPatience = seconds(20);     // a client waits so long for nodes that have gone while it restores
constexpr const char* kLoweringStep = "retention";
constexpr Duration kLoweringPatience = seconds(600);

void add(const std::string& address, const RestoreReport& one, RestoreReport& all) {
  for (const SnapshotTable& table : one.tables) add_snapshot_table(table, all.tables);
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

// Makes the live replicas of each range hold the same rows. `next` is the first token that is not done, so a repetition continues there.
Task<Status> equalize_live_replicas(Replicas& replicas, TableId table, Token& next,
                                    const std::function<Status()>& may_go_on) {
  const PlacementRef placement = replicas.placement_of(table);
  if (!placement) co_return Status{};
  for (const Placement::Range& range : placement->ranges()) {
    if (range.last < next) continue;
    std::vector<NodeIndex> live;
    for (const NodeIndex owner : placement->replicas_of(range).owners)
      if (const RingNode& node = placement->ring().node(owner);
          replicas.is_self(node) || !replicas.health().is_down(node.id))
        live.push_back(owner);
    if (live.size() > 1)
      CO_TRY_STATUS(co_await repair_range(replicas, placement, {.owners = live}, table,
                                          range_of_tokens(next, range.last), may_go_on));
    if (range.last.raw != INT64_MAX) next = Token{range.last.raw + 1};
  }
  co_return Status{};
}

// The node would discard restored rows that other nodes send to it now.
bool awaits_horizon_reset(const Shard& shard, const RestoreRequest& request) {
  if (request.replace || shard.horizons.keeper == nullptr) return false;
  for (const auto& [name, keyspace] : shard.schema->keyspaces)
    for (const auto& [table_name, table] : keyspace->tables)
      if (shard.horizons.awaits_reset(*table) &&
          (request.as_table.empty() ? is_requested(*table, request) : request.as_table == table_name))
        return true;
  return false;
}

using CorruptParts = std::map<std::string, std::string>;  // the error of each node, by its address

// Such a node restores nothing, like one without a part. With --incomplete it salvages its files instead.
CorruptParts corrupt_parts(const auto& led) {
  CorruptParts corrupt;
  for (const auto& follower : led.followers)
    if (!led.request.incomplete && !follower.is_silent && follower.problem && follower.problem->code == Errc::corrupt)
      corrupt[follower.node.address] = follower.problem->detail;
  return corrupt;
}

// Fails with the first node's error unless the other parts cover the corrupt ones.
Task<Status> check_covered(RingSnapshots& snapshots, Catalog& catalog, const RestoreRequest& request,
                           const CorruptParts& corrupt) {
  using State = SnapshotOnNode::State;
  if (corrupt.empty()) co_return Status{};
  CO_TRY(const auto listed, co_await snapshots.list());
  const RingRef later = request.backups ? co_await catalog.ring() : nullptr;
  for (const SnapshotOfRing& snapshot : listed) {
    if (snapshot.all.name != request.snapshot || is_transfer_snapshot(request.snapshot)) continue;
    std::set<size_t> indexes;
    size_t next_part = 0;
    for (const SnapshotOnNode& node : snapshot.nodes) {
      if (node.state == State::silent) co_return fail(is_away(node.address));
      if (node.state == State::missing) continue;
      if (corrupt.contains(node.address)) indexes.insert(next_part);
      ++next_part;
    }
    if (is_covered_without(snapshot.parts, indexes, {request.keyspace, request.table}, later)) co_return Status{};
  }
  co_return fail(Errc::corrupt, "node " + corrupt.begin()->first + ": " + corrupt.begin()->second);
}

void note_covered(const CorruptParts& corrupt, RestoreReport& report) {
  for (const auto& [address, error] : corrupt) {
    std::erase(report.missing, address + ": " + error);
    report.notes.push_back("the part of node " + address + " is corrupt (" +
                           error.substr(0, error.find(". Nothing was restored")) +
                           "), so its rows were restored from the other replicas. Writes below QUORUM that had reached "
                           "only that node were not; --incomplete also restores what is readable there");
  }
}

RestoredRing with_gaps(RestoredRing restored, const SnapshotGaps& gaps) {
  restored.gaps = gaps.missing;
  restored.report.notes.insert(restored.report.notes.end(), gaps.doubts.begin(), gaps.doubts.end());
  return restored;
}

}  // namespace

// --- a restore that this node leads ------------------------------------------------------------------------------------

Task<Status> RingSnapshots::begin() {
  CO_TRY(const auto stored, co_await parts_.local.setting(kSetting));
  if (!stored || stored->empty()) co_return Status{};
  auto question = decode_ring_question(*stored);
  auto* part = question ? std::get_if<RestorePart>(&*question) : nullptr;
  if (part == nullptr) co_return Status{};  // of another version of this program: the operator asks again
  led_ = std::make_shared<Led>(std::move(part->request));
  led_->is_decided = true;
  co_await add_followers(*led_);
  running_.spawn(commit_everywhere(led_));
  co_return Status{};
}

Task<void> RingSnapshots::add_followers(Led& led) {
  for (RingNode& node : co_await nodes()) led.followers.push_back({std::move(node)});
}

Task<Result<RestoredRing>> RingSnapshots::restore_alone(Led& led) {
  RestoreControl control{.before_commit = [this, &led] { return decide(led); }, .is_cancelled = &led.cancel_flag()};
  if (led.owner) control.job = led.owner->job;
  auto report = co_await SnapshotTurn::restore(parts_.snapshots, led.request, std::move(control));
  led.ended = true;
  if (!report) co_return fail(std::move(report).error());
  co_return with_gaps({*std::move(report)}, led.gaps);
}

// A downloaded backup has parts of other nodes, and core/features/backup checks those.
Task<Result<SnapshotGaps>> RingSnapshots::check_coverage(const RestoreRequest& request, const SnapshotOfRing* known) {
  if (is_transfer_snapshot(request.snapshot)) co_return SnapshotGaps{};
  std::vector<SnapshotOfRing> listed;
  if (known == nullptr) {
    CO_TRY(listed, co_await list());
    for (const SnapshotOfRing& one : listed)
      if (one.all.name == request.snapshot) known = &one;
  }
  if (known == nullptr) co_return fail(Errc::not_found, "there is no snapshot " + request.snapshot);
  const RingRef ring = co_await parts_.catalog.ring();
  SnapshotGaps gaps = gaps_of(known->parts, {request.keyspace, request.table}, request.backups ? ring : nullptr);
  // A node that is restarting has not lost its part, so that error is one after which the restore is repeated.
  if (const auto silent = std::ranges::find(known->nodes, SnapshotOnNode::State::silent, &SnapshotOnNode::state);
      silent != known->nodes.end() && !request.incomplete && !gaps.missing.empty())
    co_return fail(is_away(silent->address));
  CO_TRY_STATUS(check_may_replace("the snapshot " + request.snapshot, request, gaps));
  co_return gaps;
}

// Coverage is checked again here, because a part cannot be deleted once its node is copying it.
Task<Status> RingSnapshots::decide(Led& led) {
  CO_TRY(led.gaps, co_await check_coverage(led.request));
  if (led.cancel_flag()) co_return fail(Errc::cancelled, "nothing was restored: the restore was cancelled");
  if (led.owner) CO_TRY_STATUS(co_await led.owner->decide(led.request));
  led.is_decided = true;
  co_return Status{};
}

Task<Result<RestoredRing>> RingSnapshots::restore(RestoreRequest request, std::optional<RestoreOwner> owner) {
  const bool is_alone = parts_.replicas() == nullptr;
  if (is_alone) request.of_ring.reset();
  const bool is_continued = request.of_ring.has_value();
  std::shared_ptr<Led> led = led_;
  // begin() may have continued the same restore already.
  if (!led || !request.of_ring || led->request.of_ring != request.of_ring || !led->is_decided) {
    if (led && !led->ended) {
      if (!led->is_decided || is_alone || is_at_work(*led))
        co_return fail(Errc::busy,
                       "a restore (" + led->request.snapshot + ") is in progress; try again when it has finished");
      led->refused = true;  // it waits for nodes that are away: this one takes its place
    }
    led = led_ = std::make_shared<Led>(std::move(request));
    led->owner = std::move(owner);
    if (is_alone) co_return co_await restore_alone(*led);
    if (Status begun = co_await copy_everywhere(*led); !begun) {
      led->ended = true;
      led->is_decided = false;
      co_return fail(std::move(begun).error());
    }
    running_.spawn(commit_everywhere(led));
  }
  if (is_continued) {  // the decision is made, but the report still has to name the gaps
    RestoreRequest decided = led->request;
    decided.accepts_loss = true;
    led->gaps = (co_await check_coverage(decided)).value_or(SnapshotGaps{});
  }
  for (Instant patience{}; !led->ended && !stopping_;) {
    const Instant now = parts_.env.clock.now();
    if (patience == Instant{} || is_at_work(*led)) patience = now + kAwayPatience;
    if (now >= patience) break;
    (void)co_await news_.wait_until(now + kBetweenQuestions);
  }
  RestoredRing restored = told(*led);
  // They are judged again, because a node that restarted after the decision has read its files again.
  if (const CorruptParts corrupt = corrupt_parts(*led);
      co_await check_covered(*this, parts_.catalog, led->request, corrupt))
    note_covered(corrupt, restored.report);
  co_await fill_replicas(restored.report);
  co_return with_gaps(std::move(restored), led->gaps);
}

// A replica that joined after the snapshot, or lacks its part, has none of the rows yet.
Task<void> RingSnapshots::fill_replicas(RestoreReport& report) {
  const std::function<Status()> may_go_on = [this] {
    return stopping_ ? fail(Errc::cancelled, "the node is shutting down") : Status{};
  };
  for (const SnapshotTable& table : report.tables) {
    if (table.files == 0) continue;
    Token next{INT64_MIN};
    Status done;
    for (Instant patience = kNever; parts_.replicas() != nullptr;) {
      const Token began = next;
      done = co_await equalize_live_replicas(*parts_.replicas(), table.id, next, may_go_on);
      const Instant now = parts_.env.clock.now();
      if (patience == kNever || next != began) patience = now + kAwayPatience;
      if (done || stopping_ || now >= patience) break;
      (void)co_await stopped_.wait_until(now + kBetweenQuestions);
    }
    if (!done)
      report.missing.push_back("rows of " + table.keyspace + "." + table.table +
                               " on some replicas, until `ringlet repair` succeeds: " + done.error().detail);
  }
}

bool RingSnapshots::is_at_work(const Led& led) {
  return std::ranges::any_of(led.followers, [](const Follower& one) {
    return !one.state.done && !one.is_silent && (!one.problem || comes_back(*one.problem));
  });
}

// A node without the snapshot came later, or has lost its disk since. check_coverage() decides whether rows are missing then, and
// check_covered() does so for a corrupt part.
bool RingSnapshots::does_without(const Led& led, const Follower& follower) {
  const Errc why = follower.problem->code;
  return why == Errc::not_found || (follower.is_silent ? led.request.incomplete : why == Errc::corrupt);
}

Task<Status> RingSnapshots::check_restore(RestoreRequest& request) {
  CO_TRY_STATUS(check_snapshot_name(request.snapshot));
  CO_TRY_STATUS(check_until(request));
  if (parts_.replicas() == nullptr) co_return Status{};
  if (request.until) CO_TRY_STATUS(require_format(parts_.catalog.format(), kUntilFormat, "restore --until in a ring"));
  CO_TRY(const auto known, co_await list());
  const auto found = std::ranges::find(known, request.snapshot, [](const SnapshotOfRing& one) { return one.all.name; });
  if (found == known.end()) co_return fail(Errc::not_found, "there is no snapshot " + request.snapshot);
  for (const SnapshotOnNode& node : found->nodes)
    if (node.state == SnapshotOnNode::State::silent && !request.incomplete) co_return fail(is_away(node.address));
  CO_TRY_STATUS(co_await check_coverage(request, &*found));
  request.kept_as.clear();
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
  if (led.request.of_ring) {  // its owner has decided to commit, and a node that has lost its copies makes them again
    co_await add_followers(led);
    CO_TRY_STATUS(
        co_await parts_.local.set_setting(kSetting, encode_ring_question(RestorePart{Stage::commit, led.request})));
    led.is_decided = true;
    co_return Status{};
  }
  CO_TRY_STATUS(co_await check_restore(led.request));
  auto ticks =
      ticks_of(parts_.env.clock.wall());  // nodes order restores by their IDs, and the clock may have gone back
  if (own_) ticks = std::max(ticks, time_uuid_ticks(*own_->asked.request.of_ring) + 1);
  led.request.of_ring = time_uuid(ticks, parts_.env.rng.stream("ring-restore")->next());
  co_await add_followers(led);
  const SchemaVersion before = parts_.catalog.schema()->version;
  TaskGroup copying;
  for (Follower& follower : led.followers) copying.spawn(bring_to(Stage::copy, led, follower));
  co_await copying.join();
  // One node may have reset a horizon after another had responded. Nodes without a part have to carry that out too.
  for (Follower& follower : led.followers)
    if (parts_.catalog.schema()->version != before && !follower.is_silent)
      copying.spawn(bring_to(Stage::copy, led, follower));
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
  const CorruptParts corrupt = corrupt_parts(led);
  if (done) done = co_await check_covered(*this, parts_.catalog, led.request, corrupt);
  if (done && !any) done = fail(*led.followers.front().problem);
  if (done) done = co_await decide(led);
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
  Instant heard = began, lowering_since = began;
  while (!stopping_ && !led.refused && (stage == Stage::commit || !led.cancel_flag())) {
    auto answer = co_await ask(follower.node, RestorePart{stage, led.request}, parts_.env.clock.now() + kAnswerWithin);
    const Instant now = parts_.env.clock.now();
    follower.is_silent = !answer;
    if (answer) heard = now;
    news_.notify_all();
    if (auto* state = answer ? std::get_if<PartState>(&*answer) : nullptr) {
      follower.state = std::move(*state);
      follower.problem.reset();
      if (follower.state.done || (stage == Stage::copy && follower.state.copied)) co_return;
      if (follower.state.step != kLoweringStep) lowering_since = now;
      if (now >= lowering_since + kLoweringPatience) {
        follower.problem =
            Error{Errc::io,
                  "nothing was restored: the retention horizon could not be lowered. `ringlet log` has the cause",
                  {}};
        led.refused = true;
      }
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
    else if (follower.problem && (follower.problem->code != Errc::not_found || follower.state.copied))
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
                   follower.state.done ? 1 : follower.state.per_mille / 1000.0, follower.node.id});
  return all;
}

std::optional<RingSnapshots::Unowned> RingSnapshots::unowned_restore() const {
  if (led_ && !led_->ended && (!led_->is_decided || led_->followers.empty() || is_at_work(*led_)))
    return led_->owner ? std::nullopt : std::optional(Unowned{led_->request.snapshot, true, led_->is_decided});
  if (!is_restoring() || own_->is_given_up) return std::nullopt;
  return Unowned{own_->asked.request.snapshot, false, is_committing()};
}

void RingSnapshots::cancel_unowned_restore() {
  MUST(led_ && !led_->owner && !led_->is_decided);
  led_->is_cancelled = true;
}

// --- this node's own part ----------------------------------------------------------------------------------------------

RingAnswer RingSnapshots::take_part(RestorePart asked) {
  const Instant now = parts_.env.clock.now();
  const bool is_known = own_ && own_->asked.request.of_ring == asked.request.of_ring;
  if (is_known) own_->heard = now;
  if (const Replicas* replicas = parts_.replicas(); replicas != nullptr && asked.stage == Stage::copy &&
                                                    awaits_horizon_reset(replicas->context().shard(), asked.request))
    return PartState{.step = kLoweringStep};
  if (!is_known) {
    // Only a commit is ever resumed. A request to copy is a new restore, whatever its coordinator's clock reads.
    const bool is_new = !own_ || (own_->ended && asked.stage == Stage::copy);
    if (!is_new && time_uuid_ticks(*asked.request.of_ring) < time_uuid_ticks(*own_->asked.request.of_ring))
      return Error{Errc::invalid, "a later restore has superseded this one", {}};
    if (own_ && !own_->ended) {
      if (now >= own_->heard + kLeaderGone) give_up_part();
      return Error{Errc::busy, "another restore is in progress there", {}};
    }
    if (asked.stage == Stage::give_up || stopping_) return Error{Errc::cancelled, "there is no restore to cancel", {}};
    own_ = std::make_unique<OwnPart>(std::move(asked), now);
    running_.spawn(restore_here());
    return own_->state;
  }
  if (asked.stage == Stage::give_up) give_up_part();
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

void RingSnapshots::give_up_part() {
  if (!is_restoring() || own_->asked.stage != Stage::copy) return;
  own_->asked.stage = Stage::give_up;
  own_->is_given_up = true;
  own_->news.notify_all();
}

Task<void> RingSnapshots::restore_here() {
  OwnPart& own = *own_;
  RestoreControl control{.before_commit = [this] { return wait_for_others(); },
                         .is_cancelled = &own.is_given_up,
                         .job = own.asked.request.of_ring,
                         .is_decided = own.asked.stage == Stage::commit};
  RestoreRequest request = own.asked.request;
  auto restored = co_await SnapshotTurn::restore(parts_.snapshots, std::move(request), std::move(control));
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

}  // namespace ringlet
