// Nothing of a poll is stored. The durable steps are the founding command, the admission, and the mark of an abandoned ring.
#include "core/membership/formation.h"

#include <algorithm>

#include "core/catalog/member_names.h"
#include "core/env/run_on.h"
#include "core/membership/member_poll.h"
#include "core/membership/peers.h"
#include "core/membership/readmission.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/ring_keys.h"
#include "core/membership/version_gate.h"
#include "core/replication/replicas.h"
#include "core/replication/rules/ring_plan.h"

namespace ringlet {
namespace {

constexpr Duration kQuickPollPause = millis(500), kSlowPollPause = seconds(3), kQuickPollsFor = seconds(30);
constexpr Duration kEntryTimeout = seconds(20), kRivalPollPause = seconds(15);
constexpr Duration kFormedCheckPause = millis(100), kReasonLogPause = seconds(3);

}  // namespace

Formation::Formation(const Membership::Parts& parts, Membership& membership)
    : parts_(parts),
      membership_(membership),
      rival_watch_(parts.env.clock, kRivalPollPause, [this] { return find_rivals(); }) {}

void Formation::stop() {
  rival_watch_.stop();
  is_stopped_ = true;
  stopped_.notify_all();
}

Task<Status> Formation::pause(Duration time) {
  if (!is_stopped_) std::ignore = co_await stopped_.wait_until(parts_.env.clock.now() + time);
  co_return is_stopped_ ? fail(Errc::cancelled, "the node is shutting down") : Status{};
}

void Formation::wait_because(std::string reason) {
  if (reason != reason_ && on_wait_) on_wait_(reason);
  reason_ = std::move(reason);
  if (reason_ == logged_reason_ || parts_.env.clock.now() < log_from_) return;
  logged_reason_ = reason_;
  log_from_ = parts_.env.clock.now() + kReasonLogPause;
  parts_.env.log.warning("ring", "waiting for the ring: " + reason_);
}

// --- reports ---------------------------------------------------------------------------------------------------------

// Never suspends, because the catalog belongs to this executor.
Task<MemberReport> Formation::own_report() {
  using State = MemberReport::State;
  const RingRef ring = co_await parts_.catalog.ring();
  const NodeInfo& info = parts_.info;
  State state = State::formed;
  if (is_entering_ || (has_set_aside_ && membership_.entry().has_to_ask()))
    state = State::entering;
  else if (membership_.entry().has_to_ask())
    state = State::empty;
  else if (membership_.is_forming() &&
           (!ring || !missing_members(*ring, *parts_.catalog.entries(), parts_.members.names).empty()))
    state = State::forming;
  const HeldKeys& keys = state < State::forming ? own_keys_ : membership_.keys().held();
  co_return MemberReport{.name = peer_address(info.advertised_name, info.peer_port),
                         .node = info.host_id,
                         .state = state,
                         .is_witness = info.is_witness,
                         .format = parts_.catalog.format(),
                         .list = list_digest(parts_.members.names),
                         .key = keys.node_key,
                         .authority = keys.current.fingerprint};
}

Task<Bytes> Formation::answer(PeerRequest request) {
  if (parts_.members.names.empty()) co_return co_await membership_.invitations().answer(std::move(request));
  if (const std::optional<Bytes> nonce = decode_summary_request(request.bytes, parts_.members.secret)) {
    const auto summarize = [this] { return own_summary(); };
    const RingSummary summary = co_await run_on(*parts_.env.shards.front(), summarize);
    co_return encode_ring_summary(summary, parts_.members.secret, *nonce);
  }
  const std::optional<Bytes> nonce = decode_report_request(request.bytes);
  if (!nonce) co_return co_await membership_.invitations().answer(std::move(request));
  const auto describe = [this] { return own_report(); };
  const MemberReport report = co_await run_on(*parts_.env.shards.front(), describe);
  co_return encode_member_report(report, parts_.members.secret, *nonce);
}

Task<MemberPoll> Formation::poll(GuestNet& net, const std::vector<std::string>& names) {
  const MemberPoller poller{parts_.env, net, parts_.members.secret, is_stopped_};
  co_return co_await poller.poll(names, co_await own_report());
}

// --- an empty node ---------------------------------------------------------------------------------------------------

// The node needs a certificate to respond, so it creates a CA. The founder's becomes the ring's, and an admission replaces the others.
Task<Status> Formation::enter(PeerPort& port) {
  using Kind = FormationStep::Kind;
  if (std::ranges::count(parts_.members.names, peer_address(parts_.info.advertised_name, parts_.info.peer_port)) == 0)
    co_return fail(Errc::config, "--members does not list this empty node: add it, or correct --advertise-name");
  const auto look = [this] { return parts_.env.disk.exists(kSetAsideFolder); };
  CO_TRY(has_set_aside_, co_await run_on(parts_.env.local, look));
  CO_TRY_STATUS(co_await port.store_node_key());
  CO_TRY(own_keys_, co_await port.issue_certificate(parts_.info.host_id, true));
  membership_.invitations().speak_for(own_keys_.current);
  CO_TRY_STATUS(membership_.listen(port));
  const Instant slow_from = parts_.env.clock.now() + kQuickPollsFor;
  for (MemberPoll previous;;) {
    MemberPoll members = co_await poll(port.guest_net(), parts_.members.names);
    CO_TRY_STATUS(co_await pause(Duration{}));
    const MemberReport own = co_await own_report();
    FormationStep step = has_set_aside_ ? plan_readmission(members) : plan_formation(own, members, previous);
    if (has_set_aside_ && step.kind == Kind::wait)
      step.reason += std::string(". Its former directory is in the folder ") + kSetAsideFolder +
                     "; to begin a new ring, move that out of the data directory and restart";
    is_entering_ = step.kind == Kind::found || step.kind == Kind::join;
    if (step.kind == Kind::wait) wait_because(std::move(step.reason));
    if (step.kind == Kind::found) CO_TRY_STATUS(co_await found(port, members));
    if (step.kind == Kind::join) CO_TRY_STATUS(co_await join(port, step.through));
    if (!membership_.entry().has_to_ask()) break;
    is_entering_ = false;
    previous = std::move(members);
    if (step.kind != Kind::confirm)
      CO_TRY_STATUS(co_await pause(parts_.env.clock.now() < slow_from ? kQuickPollPause : kSlowPollPause));
  }
  CO_TRY_STATUS(co_await membership_.open_peer_port(port));
  is_entering_ = false;
  co_return Status{};
}

// The others cannot join a founder whose clock is wrong, so it takes their time if it can.
Task<Status> Formation::found(PeerPort& port, const MemberPoll& members) {
  for (const PolledMember& member : members) co_await take_time_from(port, member);
  const RingKeeper& keeper = membership_.ring_keeper();
  CatalogCommand first{parts_.catalog.schema()->version,
                       {RaiseFormat{parts_.versions.supported()}, PutNode{keeper.own_entry()},
                        member_entry(parts_.info.host_id, keeper.own_listing()), SetEntry{kFormingEntry, Bytes()}}};
  CO_TRY_STATUS(co_await membership_.found_ring(std::move(first)));
  parts_.env.log.info("ring", "all members are empty, so this node has founded their ring");
  co_return Status{};
}

// A rejection is no error. Every member is asked, because only one may know that an operator has approved a replacement.
Task<Status> Formation::join(PeerPort& port, const MemberPoll& members) {
  std::string reason;
  for (const PolledMember& member : members) {
    CO_TRY_STATUS(co_await pause(Duration{}));
    auto admission = co_await ask_member(port, member);
    if (admission) co_return co_await membership_.accept_admission(port, member.name, *std::move(admission));
    if (reason.empty()) reason = member.name + " does not admit this node: " + admission.error().detail;
  }
  wait_because(std::move(reason));
  co_return Status{};
}

Task<Result<Admission>> Formation::ask_member(PeerPort& port, const PolledMember& member) {
  if (member.report->state == MemberReport::State::formed)
    CO_TRY_STATUS(require_format(member.report->format, kMemberNamesFormat, "joining with --members"));
  co_await take_time_from(port, member);
  const Clock& clock = parts_.env.clock;
  AskEntry entry{.node = membership_.own_node(),
                 .wall = clock.wall(),
                 .format = parts_.versions.supported(),
                 .key = own_keys_.node_key,
                 .name = parts_.info.advertised_name};
  entry.secret = join_proof(parts_.members.secret, member.report->key, entry);
  CO_TRY(const Bytes bytes,
         co_await port.guest_net().ask_key_holder(member.address, member.report->key, encode_question(entry),
                                                  clock.now() + kEntryTimeout));
  CO_TRY(AdmissionAnswer answer, decode_answer(bytes));
  if (auto* admission = std::get_if<Admission>(&answer)) co_return std::move(*admission);
  if (auto* rejection = std::get_if<Error>(&answer)) co_return fail(std::move(*rejection));
  co_return fail(Errc::corrupt, "the node sent an unexpected response");
}

// --- a node that had data before it had the list ---------------------------------------------------------------------

Task<Status> Formation::watch_for_rivals(PeerPort& port) {
  if (parts_.members.names.empty() || std::exchange(net_, &port.guest_net()) != nullptr) co_return Status{};
  co_await load_listed_since();
  while (membership_.is_alone()) {
    co_await find_rivals();
    if (split_.rivals.empty()) break;
    wait_because("this standalone node has data, and so has " + name_list(split_.rivals) +
                 ". Only one can begin the ring. Save the other's rows with `ringlet serve --export-only`, start it "
                 "with another --data, and import them");
    CO_TRY_STATUS(co_await pause(kSlowPollPause));
  }
  if (is_stopped_) co_return Status{};
  rival_watch_.start(PeriodicTask::FirstRun::after_pause);
  membership_.ring_keeper().on_stranger([this] { rival_watch_.wake(); });
  co_return Status{};
}

// --- a member of a ring that is forming ------------------------------------------------------------------------------

Task<Status> Formation::wait_until_formed(PeerPort& port) {
  const Clock& clock = parts_.env.clock;
  Instant poll_at = clock.now() + kSlowPollPause;
  while (membership_.is_forming() && !parts_.coordinators.front()->replicas()->member().was_let_go) {
    co_await try_to_finish();
    CO_TRY_STATUS(co_await pause(kFormedCheckPause));
    if (clock.now() < poll_at || !membership_.is_forming()) continue;
    CO_TRY_STATUS(co_await check_not_abandoned(port.guest_net()));
    poll_at = clock.now() + kSlowPollPause;
  }
  co_return Status{};
}

// The leader ends the forming only when every member has stored the complete ring. None of them can abandon it after that.
Task<void> Formation::try_to_finish() {
  Catalog& catalog = parts_.catalog;
  const NodeId& self = parts_.info.host_id;
  const bool leads = catalog.leads() || catalog.members().voters == std::set{self};
  if (catalog.entries()->contains(kFormingEntry) && !co_await parts_.create_administrator()) co_return;
  const SchemaVersion base = catalog.schema()->version;
  const RingRef ring = co_await catalog.ring();
  if (!ring) {
    if (on_wait_)
      on_wait_("this node was admitted. If this lasts, check that the other members can reach " +
               peer_address(parts_.info.address, parts_.info.peer_port));
    co_return;
  }
  if (!membership_.is_forming()) co_return;
  const std::vector<std::string> missing = missing_members(*ring, *catalog.entries(), parts_.members.names);
  wait_because(missing.empty()
                   ? "all members have joined, and must be up together once"
                   : "these members have not joined yet: " + name_list(missing) + ". If this lasts, see their logs");
  if (!leads || !missing.empty() || next_members(*ring, catalog.members(), self, NodeSet().set())) co_return;
  for (const RingNode& node : ring->nodes()) {
    if (node.id == self) continue;
    const auto known = co_await parts_.coordinators.front()->replicas()->detector().heartbeat(node.id);
    if (!known || known->schema < base) co_return;
  }
  CatalogCommand finish{base, {SetEntry{kFormingEntry, std::nullopt}}};
  if (co_await catalog.propose(std::move(finish)))
    parts_.env.log.info("ring", "all members have joined: the ring has formed");
}

Task<Status> Formation::check_not_abandoned(GuestNet& net) {
  if (parts_.members.names.empty()) co_return Status{};
  const MemberPoll members = co_await poll(net, parts_.members.names);
  std::set<NodeId> voters = parts_.catalog.members().voters;
  if (voters.empty())  // the catalog has not arrived
    for (const RingNode& node : parts_.coordinators.front()->replicas()->ring()->nodes())
      if (node.state == RingNode::State::normal) voters.insert(node.id);
  const MemberReport own = co_await own_report();
  if (!must_abandon(own, members, voters)) co_return Status{};
  const std::string why =
      "the ring lost its voters' disks before it had formed, so this node starts again as an empty one";
  parts_.catalog.freeze(why);
  CO_TRY_STATUS(co_await parts_.local.set_setting(kAbandonedSetting, "yes"));
  parts_.env.log.warning("ring", why);
  co_return fail(Errc::stale_ring, why);
}

}  // namespace ringlet
