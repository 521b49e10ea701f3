// The leader's log on every member. A member has one message with entries under way at a time; heartbeats tell it how far the log is
// committed, and repeat what was lost.
#include <algorithm>

#include "core/base/must.h"
#include "core/catalog/raft/raft.h"

namespace ringlet::raft {
namespace {

constexpr int kResendHeartbeats = 4;  // without an answer: entries and snapshots are sent again
constexpr int kMoreForSnapshots = 8;  // times as long for these

}  // namespace

// --- leader ------------------------------------------------------------------------------------------------------------

void Raft::lead() {
  MUST(ballot_.vote == self_);
  const Canvassing* election = std::get_if<Canvassing>(&role_);
  MUST(election != nullptr && !election->trial && is_majority(election->granted));
  role_ = Leading{};
  ticks_ = 0;
  append(Nothing{});
}

void Raft::lead_on() {
  Leading& leading = std::get<Leading>(role_);
  if (ticks_ >= kElectionTicks) {
    std::set<NodeId> heard{self_};
    for (auto& [id, peer] : leading.peers)
      if (std::exchange(peer.heard, false)) heard.insert(id);
    if (!is_majority(heard)) return follow(ballot_.term, std::nullopt);
    ticks_ = 0;
    leading.heir.reset();  // it had its time
  }
  if (ticks_ % kHeartbeatTicks != 0) return;
  for (auto& [id, peer] : leading.peers) {
    if (peer.waiting && --peer.heartbeats_left <= 0) peer.waiting = false;
    if (!peer.waiting && peer.next <= log_.last().index)
      send_entries(id, peer);
    else
      send_heartbeat(id, peer);
  }
}

void Raft::append(std::variant<Nothing, Bytes, Members> content) {
  output_.append.push_back({next(log_.last().index), ballot_.term, std::move(content)});
  log_.append(output_.append.back());
  meet_members();
  for (auto& [id, peer] : std::get<Leading>(role_).peers)
    if (!peer.waiting) send_entries(id, peer);
  commit_what_a_majority_has();
}

void Raft::send_entries(const NodeId& to, Peer& peer) {
  MUST(peer.match < peer.next && peer.next <= next(log_.last().index));
  const LogIndex before{peer.next.raw - 1};
  const auto term = log_.term_at(before);
  peer.waiting = true;
  peer.heartbeats_left = kResendHeartbeats * (term ? 1 : kMoreForSnapshots);
  if (term)
    send(to, {ballot_.term, Append{{before, *term}, committed_, log_.some_after(before)}});
  else
    send(to, {ballot_.term, Snapshot{}});  // of the state machine as it is at the end of this step
}

// Starts from where the logs are known to agree, so that the answer tells nothing but that the member is there.
void Raft::send_heartbeat(const NodeId& to, const Peer& peer) {
  MUST(peer.match <= log_.last().index);
  const auto term = log_.term_at(peer.match);
  const Position agreed = term ? Position{peer.match, *term} : Position{};
  send(to, {ballot_.term, Append{agreed, committed_, {}}});
}

// Entries of earlier terms are committed with one of this term only: until then another leader could still replace them.
void Raft::commit_what_a_majority_has() {
  Leading& leading = std::get<Leading>(role_);
  std::vector<LogIndex> matches;
  for (const NodeId& voter : members().voters)
    matches.push_back(voter == self_ ? log_.last().index : leading.peers.at(voter).match);
  MUST(!matches.empty());
  std::ranges::sort(matches, std::greater());
  MUST(matches.front() <= log_.last().index);
  const LogIndex reached = matches[matches.size() / 2];
  if (reached <= committed_ || log_.term_at(reached) != ballot_.term) return;
  committed_ = reached;
  for (const auto& [id, peer] : leading.peers) send_heartbeat(id, peer);
  const bool removed = !members().voters.contains(self_) && log_.members_since() <= committed_;
  if (removed) follow(ballot_.term, std::nullopt);
}

void Raft::take(const NodeId& from, const Appended& appended) {
  Leading* leading = std::get_if<Leading>(&role_);
  if (leading == nullptr || !leading->peers.contains(from)) return;
  Peer& peer = leading->peers.at(from);
  peer.heard = true;
  if (appended.accepted) {
    if (appended.index <= peer.match || appended.index > log_.last().index) return;
    peer.match = appended.index;
    peer.next = next(appended.index);
  } else if (appended.index == peer.match && appended.last < peer.match) {
    // The member lacks what it has acknowledged: it was started from an older copy. Or the answer is late, and something is sent twice.
    peer.match = {};
    peer.next = next(appended.last);
  } else {
    const bool is_answer_to_last = next(appended.index) == peer.next && appended.index > peer.match;
    if (!is_answer_to_last) return;
    peer.next = next(std::max(peer.match, std::min(appended.last, LogIndex{appended.index.raw - 1})));
  }
  peer.waiting = false;
  if (peer.next <= log_.last().index)
    send_entries(from, peer);
  else if (peer.match <= committed_)
    send_heartbeat(from, peer);  // was committed before this member had it
  if (leading->heir == from && peer.match == log_.last().index) send(from, {ballot_.term, TakeOver{}});
  commit_what_a_majority_has();
}

// --- follower ----------------------------------------------------------------------------------------------------------

void Raft::take(const NodeId& from, const Append& append) {
  if (leads()) return;  // nobody else leads in this term
  follow(ballot_.term, from);
  leader_committed_ = std::max(leader_committed_, append.committed);
  const LogIndex before = append.before.index;
  if (before < committed_) return send(from, {ballot_.term, Appended{true, committed_, {}}});
  if (!log_.holds(append.before)) {
    const auto term = log_.term_at(before);
    const LogIndex last = term ? std::max(committed_, log_.before_term(*term)) : log_.last().index;
    return send(from, {ballot_.term, Appended{false, before, last}});
  }
  for (const Entry& entry : append.entries) {
    if (log_.term_at(entry.index) == entry.term) continue;
    MUST(entry.index > committed_);  // a committed entry is never replaced
    if (entry.index <= log_.last().index) log_.drop_after(LogIndex{entry.index.raw - 1});
    log_.append(entry);
    output_.append.push_back(entry);
  }
  const LogIndex agreed{before.raw + append.entries.size()};
  MUST(committed_ <= agreed && agreed <= log_.last().index);
  committed_ = std::max(committed_, std::min(append.committed, agreed));
  send(from, {ballot_.term, Appended{true, agreed, {}}});
}

void Raft::take(const NodeId& from, const Snapshot& snapshot) {
  if (leads()) return;
  follow(ballot_.term, from);
  const Position at = snapshot.through.at;
  if (at.index > committed_) {
    committed_ = at.index;
    if (!log_.holds(at)) {
      log_ = Log(snapshot.through, {});
      output_.install = snapshot.state;
    }
  }
  send(from, {ballot_.term, Appended{true, committed_, {}}});
}

void Raft::take(const NodeId&, const TakeOver&) {
  if (!leads() && may_lead()) campaign(false, true);
}

}  // namespace ringlet::raft
