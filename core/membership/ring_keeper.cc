// One look a second, and one more after each step. Each change is proposed against the version of the catalog that it was decided on, so
// that of two who decide at a time one has to look again.
#include "core/membership/ring_keeper.h"

#include <algorithm>
#include <set>

#include "core/base/ring_limits.h"
#include "core/env/run_on.h"
#include "core/membership/change_blockers.h"
#include "core/membership/rebalance.h"
#include "core/membership/stalled_replacement.h"
#include "core/peer/admission.h"
#include "core/replication/rules/current_copies.h"
#include "core/replication/rules/replication_change.h"
#include "core/replication/rules/ring_plan.h"

namespace ringlet {
namespace {

using State = RingNode::State;
constexpr Duration kLookEvery = seconds(1), kLookSoon = millis(100);  // soon: where a change of votes is on its way

std::string how_to_replace(const std::string& address) {
  return "`ringlet invite --replace " + address +
         "` on a node of the ring prints a token with which a node with an empty --data can replace it";
}

std::string news_of(const CatalogChange& change, const Ring& ring, const PeerHealth& health) {
  if (const auto* drop = std::get_if<DropNode>(&change))
    return "node " + ring.node(*ring.find(drop->node)).address + " has left the ring";
  const RingNode& node = std::get<PutNode>(change).node;
  return "node " + node.address +
         (node.state == State::normal ? " has joined the ring"
          : !node.tokens.empty()      ? " was assigned its tokens and is joining the ring"
          : health.is_full(node.id)
              ? " has a full disk, so writes no longer wait for it: it resumes its join when it has free space"
              : " is unreachable: it resumes its join when it is back");
}

}  // namespace

RingNode RingKeeper::own_entry() const {
  return {info_.host_id,     info_.address, info_.peer_port, info_.cql_port,
          info_.data_center, info_.rack,    info_.tokens,    State::normal};
}

const RingNode* RingKeeper::find_node(const Ring& ring, const std::string& which) const {
  const auto is_meant = [&](const RingNode& node) { return node.address == which || to_string(node.id) == which; };
  const auto found = std::ranges::find_if(ring.nodes(), is_meant);
  return found == ring.nodes().end() ? find_named(ring, *catalog_.entries(), which) : &*found;
}

std::string RingKeeper::note_refused(const RingNode& guest) {
  const RingNode* there = ring_ ? find_node(*ring_, guest.address) : nullptr;
  if (there == nullptr || there->id == guest.id || there->peer_port != guest.peer_port) return {};
  if (!replicas_->health().is_down(there->id)) return "; a node of the ring is already running at " + guest.address;
  note_lost(*there);
  return "; a node of the ring was at " + guest.address +
         " and is down: if this is that node, its data directory is lost or not mounted. " +
         how_to_replace(guest.address);
}

// Told once, until it answers.
void RingKeeper::note_lost(const RingNode& node) {
  if (std::exchange(sights_[node.id].has_lost_data, true)) return;
  if (on_stranger_) on_stranger_();
  if (!secret_.empty())  // that node may have the real data, which only a poll of the member list shows
    return env_.log.error("ring", "a different node is running in the place of node " + node.address +
                                      ": `ringlet status` says what to do");
  env_.log.error("ring", "node " + node.address +
                             " appears to have lost its data: a different node is running at its address. " +
                             how_to_replace(node.address));
}

void RingKeeper::tell(RingEvent::What what, const RingNode& node) {
  if (node.id != info_.host_id) listener_({what, node.address, node.cql_port});
}

static bool has_place(const RingRef& ring, const NodeId& id) {
  const auto at = ring->find(id);
  return at && ring->node(*at).state != State::joining && !ring->node(*at).tokens.empty();
}

// Drivers know nodes by their addresses: one that has another one has left, and come. Who left is told first, since its address may be that
// of who came.
void RingKeeper::tell_of_changes(const RingRef& before) {
  const auto is_new = [](const RingNode& node, const RingRef& other) {
    if (!has_place(other, node.id)) return true;
    const RingNode& there = other->node(*other->find(node.id));
    return there.address != node.address || there.cql_port != node.cql_port;
  };
  for (const RingNode& node : before->nodes())
    if (has_place(before, node.id) && is_new(node, ring_)) tell(RingEvent::What::left, node);
  for (const RingNode& node : ring_->nodes()) {
    if (has_place(ring_, node.id) && !is_new(node, before) &&
        before->node(*before->find(node.id)).tokens != node.tokens)
      listener_({RingEvent::What::moved, node.address, node.cql_port});
    if (!has_place(ring_, node.id) || !is_new(node, before)) continue;
    if (has_place(before, node.id))
      env_.log.info("ring", "node " + to_string(node.id) + " has moved to " + node.address);
    told_[node.id] = Told::nothing;
  }
}

void RingKeeper::tell_of_service(const RingNode& node, bool serves) {
  Told& told = told_[node.id];
  if (serves == (told == Told::up)) return;
  if (told == Told::nothing) tell(RingEvent::What::came, node);
  told = serves ? Told::up : Told::down;
  tell(serves ? RingEvent::What::up : RingEvent::What::down, node);
}

void RingKeeper::set_serves_clients(bool serves) {
  serves_clients_ = serves;
  if (replicas_ != nullptr) replicas_->member().serves_clients = serves && !has_stepped_aside_;
}

void RingKeeper::step_aside(bool is_aside) {
  has_stepped_aside_ = is_aside;
  set_serves_clients(serves_clients_);
}

void RingKeeper::ring_changed(RingRef ring, Replicas& replicas) {
  const RingRef before = std::exchange(ring_, std::move(ring));
  if (before) {
    tell_of_changes(before);
    const auto was = before->find(info_.host_id), is = ring_->find(info_.host_id);
    if (!bringing_ && is && !ring_->node(*is).is_moving()) transfer_.forget_progress();
    if (was && is && before->node(*was).is_moving() && ring_->node(*is).state == State::joining &&
        ring_->node(*is).tokens.empty())
      env_.log.warning("ring",
                       "the ring continues without this node because it was unreachable or has a full disk: it "
                       "resumes its join as soon as it can");
    const auto is_arriving = [](State state) { return state == State::joining || state == State::joined; };
    if (was && is && is_arriving(before->node(*was).state) && ring_->node(*is).state == State::normal)
      env_.log.info("ring", "this node has joined the ring");
    if (was && is && before->node(*was).state == State::leaving && ring_->node(*is).state == State::normal)
      env_.log.warning("ring",
                       "the decommission of this node was cancelled because a dead node must be removed first: run "
                       "`ringlet decommission` again afterwards");
  }
  if (replicas_ == nullptr) {
    replicas_ = &replicas;
    replicas.member().serves_clients = serves_clients_;
    task_.start(PeriodicTask::FirstRun::after_pause);
  }
  show_disks();
  task_.wake();
}

void RingKeeper::stop() {
  task_.stop();
  transfer_.stop();
}

Task<void> RingKeeper::join() {
  co_await task_.join();
  co_await running_.join();
  if (names_) co_await names_->join();
}

Task<void> RingKeeper::run() {
  const RingRef ring = ring_;
  replicas_->member().thousandths = has_to_bring(*ring) ? static_cast<uint16_t>(transfer_.done() * 1000) : 0;
  if (!was_let_go()) co_await greet_all(*ring);
  const Duration pause = was_let_go() ? kLookEvery : co_await lead(ring);
  if (!bringing_ && !task_.is_stopping() && !was_let_go() && has_to_bring(*ring) && !waits_for_votes(*ring))
    running_.spawn(bring(ring));
  if (auto moved = find_moved(*ring); moved && !placing_ && !task_.is_stopping() && !was_let_go())
    running_.spawn(tell_place(ring, *std::move(moved)));
  if (!placing_ && !task_.is_stopping() && !was_let_go() && replicas_->member().generations.has_to_fetch())
    running_.spawn(replace_self(ring));
  if (!placing_ && !task_.is_stopping() && !was_let_go() && listed_at_ != catalog_.schema()->version)
    running_.spawn(list_own_name());
  task_.run_by(env_.clock.now() + pause);
}

Task<void> RingKeeper::greet_all(const Ring& ring) {
  TaskGroup greeted;
  for (const RingNode& node : ring.nodes())
    if (node.id != info_.host_id) greeted.spawn(greet(node.id));
  co_await greeted.join();
  if (info_.guardrails.bounds(Guardrail::data_disk_usage_percentage) && disk_usage_.is_old(env_.clock.now())) {
    co_await disk_usage_.look(env_);
    replicas_->member().own_disk = disk_level(info_.guardrails, disk_usage_.percent());
  }
  show_disks();
  record_absences();
  search_by_name(ring);
  look_elsewhere(ring);
}

// To all shards. Call it after greetings, and whenever the ring has changed.
void RingKeeper::show_disks() {
  RingMember& member = replicas_->member();
  size_t index = 0;
  for (const RingNode& node : ring_->nodes())
    member.disks[index++] = node.id == info_.host_id ? member.own_disk.load() : replicas_->health().disk(node.id);
}

// Where the ring cannot do that now: at the next look.
Task<void> RingKeeper::replace_self(RingRef ring) {
  const auto at = ring->find(info_.host_id);
  if (info_.is_witness && catalog_.is_current()) replicas_->member().generations.is_fetching();  // it has no rows
  if (!at || ring->node(*at).state != State::normal) co_return;
  // A replacement that waits for a down node would block that node's removal. The partner of a pair can be removed meanwhile.
  RingState state = state_of(ring, {});
  for (size_t i = 0; i < ring->nodes().size(); ++i)
    if (replicas_->health().is_silent(ring->nodes()[i].id)) state.down.set(i);
  if (partner_of(*ring, info_.host_id) == nullptr && !check_change_can_finish(state, ring->node(*at), State::replacing))
    co_return;
  placing_ = true;
  RingNode own = ring->node(*at);
  own.state = State::replacing;
  own.move = {};
  CatalogCommand command{catalog_.schema()->version, {PutNode{std::move(own)}}};
  const bool is_newest = co_await catalog_.ring() == ring;
  if (is_newest && make_way(*ring, ring->node(*at), command) && co_await catalog_.propose(std::move(command))) {
    env_.log.warning("ring",
                     "this node was started from an older copy of its data directory: it is fetching the missing data "
                     "from the other nodes");
    if (is_only_current_copy(*ring, info_.host_id))
      env_.log.error("ring",
                     "this node had the only current copy, so the writes that it acknowledged alone since its "
                     "directory was copied are lost. "
                     "If you still have the newer directory, save its rows with `ringlet serve --export-only`");
    replicas_->member().generations.is_fetching();
    replicas_->member().owes_repair = true;
    if (on_fetching_) on_fetching_();
  }
  placing_ = false;
}

// --- who answers -----------------------------------------------------------------------------------------------------

Task<void> RingKeeper::greet(NodeId node) {
  FailureDetector& detector = replicas_->detector();
  const bool is_changing = std::ranges::any_of(ring_->nodes(), &RingNode::is_moving);
  const std::string address = replicas_->member().places.address_of(node);
  const bool has_replied =
      (co_await (is_changing ? detector.heartbeat(node) : detector.current_heartbeat(node))).has_value();
  const PeerHealth& health = replicas_->health();
  const bool answers = !health.is_down(node);
  if (!answers) returned_.erase(node);
  if (has_replied && returned_.insert(node).second && on_return_) running_.spawn(on_return_(node));
  // A node that is cut off must not keep its drivers from peers that they may still reach.
  if (const std::optional<bool> serves = answers ? health.serves_clients(node) : replicas_->member().is_cut_off.load();
      serves.has_value() && has_place(ring_, node))
    tell_of_service(ring_->node(*ring_->find(node)), *serves);
  if (const auto at = ring_->find(node); at && health.is_stranger(node) && is_expected_at(ring_->node(*at), address)) {
    if (!answers) note_lost(ring_->node(*at));
    co_await tell_stranger(node, address);
  }
  Sight& sight = sights_[node];
  sight.clock_ahead_s = health.clock_ahead_s(node);
  sight.is_full = health.is_full(node);
  // A node that has all of its data says 0, perhaps before this one has heard of its next step.
  const auto at = ring_->find(node);
  sight.progress = at && ring_->node(*at).is_moving() ? std::max(sight.progress, health.thousandths(node) / 1000.0) : 0;
  if (answers) sight.has_lost_data = false;
  if (std::exchange(sight.answers, answers) != answers) {
    sight.since = env_.clock.wall();
    sight.changed_at = env_.clock.now();
  }
  // A witness is in the ring before it listens, and votes only afterwards.
  const bool is_voting_witness = at && ring_->node(*at).is_witness() && catalog_.members().voters.contains(node);
  if (!has_place(ring_, node) && !is_voting_witness) co_return;
  if (std::exchange(sight.is_logged_as_down, !answers) == !answers) co_return;
  const RingNode& entry = ring_->node(*ring_->find(node));
  const std::string what = "node " + entry.address + (answers ? " is up again" : " is down");
  env_.log.write(answers ? LogLevel::info : LogLevel::warning, "ring", what);
}

RingKeeper::Sight RingKeeper::sight_of(const NodeId& node) const {
  const auto found = sights_.find(node);
  Sight sight = found == sights_.end() ? Sight{} : found->second;
  if (replicas_ != nullptr) sight.pace = replicas_->health().pace(node);
  // Requests may have found out since the last look.
  if (sight.answers && replicas_ != nullptr && replicas_->health().is_down(node)) {
    sight.answers = false;
    sight.changed_at = env_.clock.now();
  }
  return sight;
}

RingState RingKeeper::state_of(RingRef ring, Replications unrepaired) const {
  NodeSet down;
  for (size_t i = 0; i < ring->nodes().size(); ++i) down[i] = !sight_of(ring->nodes()[i].id).answers;
  return {std::move(ring), catalog_.schema(), down, catalog_.members().voters, std::move(unrepaired)};
}

// One answer in vain keeps a node from moving, two end its move.
NodeSet RingKeeper::who_answers(const Ring& ring) const {
  NodeSet answering;
  for (size_t i = 0; i < ring.nodes().size(); ++i) {
    const RingNode& node = ring.nodes()[i];
    answering[i] = !(node.is_moving() ? replicas_->health().is_down(node.id) : replicas_->health().is_silent(node.id));
  }
  return answering;
}

// After a start every peer counts as up, so only a response ends an absence.
void RingKeeper::record_absences() {
  const raft::Members& members = catalog_.members();
  if (members.learners.empty() || task_.is_stopping()) return;
  std::map<NodeId, bool> is_down;
  for (const NodeId& voter : members.voters)
    if (const bool down = replicas_->health().is_down(voter); down || returned_.contains(voter)) is_down[voter] = down;
  running_.spawn(absence_.record(std::move(is_down)));
}

NodeSet RingKeeper::long_dead(const Ring& ring) const {
  constexpr Duration kLongDeadAfter = seconds(300);  // longer than a reboot
  NodeSet dead;
  for (size_t i = 0; i < ring.nodes().size(); ++i)
    if (const auto sight = sights_.find(ring.nodes()[i].id); sight != sights_.end())
      dead[i] = !sight->second.answers &&
                std::max(env_.clock.now() - sight->second.changed_at, absence_.of(sight->first)) >= kLongDeadAfter;
  return dead;
}

// A replacement tells by itself that it has its place. By then the lost node's vote must have passed on, or the next loss ends the majority.
bool RingKeeper::waits_for_votes(const Ring& ring) const {
  const auto own = ring.find(info_.host_id);
  return own && ring.node(*own).state == State::replacing &&
         next_members(ring, catalog_.members(), info_.host_id, who_answers(ring));
}

Task<Duration> RingKeeper::lead(RingRef ring) {
  const raft::Members& members = catalog_.members();
  const bool is_only_voter = members.voters == std::set<NodeId>{info_.host_id};
  if (!catalog_.leads() && !is_only_voter) co_return kLookEvery;
  NodeSet answering = who_answers(*ring);
  auto next_vote = next_members(*ring, members, info_.host_id, answering);
  if (!next_vote) next_vote = without_dead_vote(*ring, members, answering, long_dead(*ring));
  const bool votes_are_settled = !next_vote;
  const Duration pause = votes_are_settled ? kLookEvery : kLookSoon;
  // A leader that has left lets its successor remove its vote. Otherwise a power cut could leave that change only in its own log, and it
  // would not start again.
  if (next_vote && ring->has_left(info_.host_id) && !next_vote->voters.contains(info_.host_id)) {
    for (const NodeId& heir : next_vote->voters)
      if (const auto at = ring->find(heir); at && answering[at->raw] && co_await catalog_.hand_over(heir)) break;
    co_return pause;
  }
  if (next_vote) (void)co_await catalog_.change_members(*std::move(next_vote));  // or at the next look
  for (size_t i = 0; i < ring->nodes().size(); ++i)
    if (replicas_->health().is_full(ring->nodes()[i].id)) answering.reset(i);
  const SchemaVersion base = catalog_.schema()->version;
  const bool is_newest = co_await catalog_.ring() == ring;
  if (auto factors = shown_factor_changes(*catalog_.schema(), ring); is_newest && !factors.empty())
    co_return co_await catalog_.propose({base, std::move(factors)}) ? Duration{} : pause;
  NodeSet usable = usable_for_rebalance(*ring, replicas_->health());
  if (const auto own = ring->find(info_.host_id); own && replicas_->member().space.full()) usable.reset(own->raw);
  if (CatalogCommand forget{base, forget_given_up(*ring, *catalog_.entries())}; is_newest && !forget.changes.empty()) {
    std::ignore = co_await catalog_.propose(std::move(forget));  // or at the next look
    co_return pause;
  }
  if (is_newest && co_await step_rebalance(env_, catalog_, ring, base, usable)) co_return Duration{};
  const auto is_settled = [](const RingNode& node) { return node.state == State::normal || node.is_witness(); };
  if (!is_newest || std::ranges::all_of(ring->nodes(), is_settled)) co_return pause;
  const auto choose = [&] { return next_place(*ring, answering); };
  auto next = co_await run_on(env_.asked, choose);  // tokens take some thought
  if (!next) co_return pause;
  const auto* placed = std::get_if<PutNode>(&*next);
  const bool comes_to_rest = placed == nullptr || placed->node.state == State::normal;
  if (comes_to_rest && !votes_are_settled) co_return pause;
  if (placed == nullptr && !is_released(*ring, catalog_.members(), std::get<DropNode>(*next).node)) co_return pause;
  if (placed == nullptr && !co_await has_heard(std::get<DropNode>(*next).node, *ring)) co_return pause;
  env_.log.info("ring", news_of(*next, *ring, replicas_->health()));
  const auto done = co_await catalog_.propose({base, {*std::move(next)}});
  co_return done || done.error().code == Errc::schema_conflict ? Duration{} : pause;
}

// True as well for who does not answer.
Task<bool> RingKeeper::has_heard(NodeId node, const Ring& ring) {
  if (node == info_.host_id) co_return true;
  const auto known = co_await replicas_->detector().heartbeat(node);
  co_return !known || known->ring >= ring.version();
}

// Whose data is on its way: who moves brings it; for a dead node, whoever leads.
bool RingKeeper::has_to_bring(const Ring& ring) const {
  const auto moving = std::ranges::find_if(ring.nodes(), &RingNode::is_moving);
  if (moving == ring.nodes().end()) return false;
  if (moving->moves_tokens()) return moving->id == info_.host_id && moving->move.phase == TokenMove::Phase::streaming;
  if (moving->id != info_.host_id) return moving->state == State::dead && catalog_.leads();
  if (moving->state == State::leaving) return !must_stay_();
  return moving->state == State::joining || moving->state == State::replacing;
}

Task<void> RingKeeper::bring(RingRef ring) {
  bringing_ = true;
  RingNode moving = *std::ranges::find_if(ring->nodes(), &RingNode::is_moving);
  const SchemaRef schema = catalog_.schema();
  Status brought = fail(Errc::stale_ring, "the ring has changed");
  if (co_await catalog_.ring() == ring) brought = co_await transfer_.bring_all(*replicas_, local_, ring, schema);
  if (brought && moving.moves_tokens()) {
    moving.tokens.swap(moving.move.other);
    moving.move.phase = TokenMove::Phase::switched;
    const auto done = co_await catalog_.propose({schema->version, {PutNode{moving}}});
    if (!done) brought = fail(done.error());
  } else if (brought) {
    moving.state = moving.state == State::joining     ? State::joined
                   : moving.state == State::replacing ? State::normal
                                                      : State::left;
    CatalogCommand command{schema->version, {}};
    for (RingNode node : ring->nodes()) {
      if (!node.is_moving()) continue;
      node.state = moving.state;
      command.changes.emplace_back(PutNode{std::move(node)});
    }
    const auto done = co_await catalog_.propose(std::move(command));
    if (!done) brought = fail(done.error());
  }
  if (brought && transfer_.has_lost())
    env_.log.warning(
        "ring", "rows whose only replica was on " +
                    (moving.state == State::normal ? "the node that this one replaces" : "node " + moving.address) +
                    " are lost");
  if (brought && moving.state == State::normal && !moving.moves_tokens())
    env_.log.info("ring", "this node has finished streaming the data of the node that it replaces");
  const bool is_full = replicas_->member().space.full();  // health reports that
  if (!brought && !is_conflict(brought.error().code) && !task_.is_stopping() && !is_full) {
    const bool may_be_stuck = moving.state == State::replacing && is_another_down(*ring, moving.id) &&
                              partner_of(*ring, moving.id) == nullptr;
    env_.log.warning("ring",
                     "streaming data to its new replicas failed and will be retried: " + brought.error().detail +
                         (may_be_stuck ? ". If another node is permanently down, follow `ringlet status`" : ""));
  }
  bringing_ = false;
  if (const auto own = ring_->find(info_.host_id); own && ring_->node(*own).state == State::normal && brought)
    transfer_.forget_progress();
  if (brought) task_.wake();
}

// Another node that joins waits: it may need what only this one had, and begins again once that is settled. A leave cannot end while a node
// is dead that is to take over, and so is called off.
Status RingKeeper::make_way(const Ring& ring, const RingNode& changing, CatalogCommand& command) const {
  const bool is_dead = changing.state == State::dead;
  for (RingNode other : ring.nodes()) {
    if (other.move.phase == TokenMove::Phase::switched)
      return fail(Errc::busy, "node " + other.address + " is switching to its new tokens: try again in a moment");
    if (other.id == changing.id || !other.is_moving() || (is_dead && other.state == State::dead)) continue;
    if (other.moves_tokens())
      other.move = {};
    else if (other.state == State::joining)
      other.tokens.clear();
    else if (is_dead && other.state == State::leaving)
      other.state = State::normal;
    else if (other.state == State::dead)
      return fail(Errc::invalid,
                  "node " + other.address +
                      " is being removed: wait until `ringlet ring` shows that it has finished. If node " +
                      changing.address + " is also dead, remove it too");
    else if (other.state == State::replacing && is_dead && replicas_->health().is_down(other.id))
      return fail(Errc::invalid, "node " + other.address +
                                     " is down and has not finished streaming its data: start it, or remove it first");
    else if (other.state == State::replacing)
      return fail(Errc::invalid, "node " + other.address +
                                     " is streaming its data: wait until `ringlet ring` shows that it has finished");
    else
      return fail(Errc::invalid, "node " + other.address +
                                     " is joining or leaving: wait until `ringlet ring` shows that it has finished");
    command.changes.emplace_back(PutNode{std::move(other)});
  }
  return {};
}

bool RingKeeper::is_another_down(const Ring& ring, const NodeId& beside) const {
  return std::ranges::any_of(ring.nodes(), [&](const RingNode& node) {
    return node.id != beside && node.state == State::normal && replicas_->health().is_down(node.id);
  });
}

Task<Status> RingKeeper::let_go(std::string which, bool accept_data_loss, Replications unrepaired) {
  const Instant patience = env_.clock.now() + seconds(kCatalogSecondsMax);
  while (true) {
    const SchemaVersion base = catalog_.schema()->version;
    const RingRef ring = co_await catalog_.ring();
    if (!ring || replicas_ == nullptr)
      co_return fail(Errc::invalid, "this node is standalone: there is no ring to leave");
    const RingNode* found = find_node(*ring, which.empty() ? to_string(info_.host_id) : which);
    if (found == nullptr) co_return fail(Errc::invalid, "the ring has no node " + which);
    // The partner cannot finish streaming without this node, so it goes on with the rows that it has.
    if (const RingNode* partner = partner_of(*ring, found->id);
        partner != nullptr && partner->state == State::replacing && replicas_->health().is_down(found->id)) {
      if (!accept_data_loss)
        co_return fail(
            Errc::invalid,
            "node " + partner->address + " has not finished streaming the rows of node " + found->address +
                ". Start that node if you can. To continue with the rows that are here, add --accept-data-loss");
      RingNode survivor = *partner;
      survivor.state = State::normal;
      CO_TRY_STATUS(co_await catalog_.propose({base, {PutNode{std::move(survivor)}}}));
      continue;
    }
    const auto has_its_place = [](const RingNode& node) { return node.state == State::normal; };
    if (has_its_place(*found) && std::ranges::count_if(ring->nodes(), has_its_place) == 1)
      co_return fail(Errc::invalid, "cannot remove the last node that owns data: no other node could take it over");
    if (found->state == State::left) co_return Status{};  // the command was repeated
    if (found->id != info_.host_id && !found->is_witness() && !replicas_->health().is_down(found->id))
      co_return fail(Errc::invalid, "node " + found->address +
                                        " is up: decommission it through that node, with --host " + found->address);
    CO_TRY_STATUS(check_stalls_nothing(state_of(ring, unrepaired), found->id));
    const bool is_self = found->id == info_.host_id;
    const bool cannot_fetch = found->state == State::replacing && !is_self && is_another_down(*ring, found->id);
    if (found->state == State::replacing && !cannot_fetch)
      co_return fail(Errc::invalid,
                     "node " + found->address +
                         " has not finished streaming its data. Wait until it has; if it does not come back, " +
                         how_to_replace(found->address));
    if (found->state == State::joined) {  // it gets its vote now, and its place then
      if (task_.is_stopping() || env_.clock.now() >= patience)
        co_return fail(Errc::busy, "node " + found->address + " is being assigned its tokens: try again in a moment");
      (void)co_await task_.sleep_until(env_.clock.now() + kLookSoon);
      continue;
    }
    const bool died_moving = cannot_fetch || (!is_self && found->state == State::leaving);
    const bool is_joining = found->state == State::joining || found->is_witness();  // nothing is read from it
    if (!has_its_place(*found) && !died_moving && !is_joining) co_return Status{};  // it is on its way
    if (const RingNode* lagging = lagging_node(*ring); lagging != nullptr && is_self && !is_joining)
      co_return fail(Errc::invalid, "node " + lagging->address +
                                        " has missed writes: wait until `ringlet ring` shows that it has caught up");
    if (is_self && !is_joining)
      CO_TRY_STATUS(check_enough_stay(*ring, *catalog_.schema(), *found, replicas_->health()));
    const NodeIndex index{static_cast<uint16_t>(found - ring->nodes().data())};
    if (!is_self && !accept_data_loss) CO_TRY_STATUS(check_removal_is_lossless(state_of(ring, unrepaired), index));
    if (is_only_current_copy(*ring, found->id)) {
      MUST(accept_data_loss);
      CO_TRY_STATUS(co_await accept_loss_of(to_string(found->id)));
      continue;
    }
    RingNode leaving = *found;
    leaving.move = {};
    leaving.state = is_joining ? State::left : is_self ? State::leaving : State::dead;
    if (is_joining) leaving.tokens.clear();
    CatalogCommand command{base, {PutNode{leaving}}};
    if (!is_self && replicas_->health().is_silent(found->id)) retire_secrets_of({*found}, *catalog_.entries(), command);
    if (!is_joining) CO_TRY_STATUS(make_way(*ring, leaving, command));
    if (leaving.state == State::leaving)
      CO_TRY_STATUS(check_change_can_finish(state_of(ring, {}), *found, State::leaving));
    const auto done = co_await catalog_.propose(std::move(command));
    if (done) co_return Status{};
    if (done.error().code != Errc::schema_conflict) co_return fail(done.error());
  }
}

}  // namespace ringlet
