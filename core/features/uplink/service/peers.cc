// A question goes to all nodes that may have a backlog.
#include "core/features/uplink/service/peers.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "core/data/logged_mutation.h"
#include "core/env/run_on.h"

namespace ringlet {
namespace {

using Kind = UplinkQuestion::Kind;

std::vector<NodeId> ids_of(const std::vector<RingNode>& nodes) {
  std::vector<NodeId> ids;
  ids.reserve(nodes.size());
  for (const RingNode& node : nodes) ids.push_back(node.id);
  return ids;
}

// Each row waits on several nodes. Where they differ, the one that is furthest behind counts.
UplinkReport total_of(const std::vector<Uplinks::NodeLine>& nodes) {
  UplinkReport total;
  uint64_t most = 0;
  for (const Uplinks::NodeLine& node : nodes) {
    if (!node.report) continue;
    UplinkReport one = *node.report;
    if (!one.trouble.empty() && &node != &nodes.front()) one.trouble += " (on node " + node.address + ")";
    most = std::max(most, one.waiting_rows);
    total.add(one);
  }
  const uint64_t rows = std::max(most, (total.waiting_thousandths + 500) / 1000);
  if (total.waiting_rows > 0)
    total.waiting_bytes = static_cast<uint64_t>(static_cast<double>(total.waiting_bytes) * static_cast<double>(rows) /
                                                static_cast<double>(total.waiting_rows));
  total.waiting_rows = rows;
  return total;
}

}  // namespace

Task<Result<UplinkAnswer>> UplinkPeers::answer_here(RunningUplinkRef uplink, UplinkQuestion question, NodeId asker) {
  std::optional<UplinkLock> held;
  if (question.kind == Kind::noted) held = co_await registry_.lock();  // no checkpoint may follow a removal
  co_return co_await uplink->answer(std::move(question), asker, copier_.is_copy_due(*uplink));
}

Task<Bytes> UplinkPeers::answer(PeerRequest request) {
  auto question = decode_uplink_question(request.bytes);
  // A node that cannot answer will not send either, and may hold anything.
  UplinkAnswer unknown{.status = {.is_failing = true,
                                  .is_copying = true,
                                  .spilled = {1, Timestamp{INT64_MIN}, Timestamp{INT64_MAX}},
                                  .floor = Timestamp{INT64_MIN}}};
  // The asker may have just changed the uplink, and waits until this node runs it with the new settings.
  if (question && question->kind == Kind::retry && !node_.is_stopping)
    std::ignore = co_await registry_.follow_catalog();
  const RunningUplinkRef uplink = question && !node_.is_stopping ? registry_.find(question->uplink) : nullptr;
  if (!uplink) co_return encode_uplink_answer(unknown);
  const auto answered = co_await answer_here(uplink, *std::move(question), request.from);
  co_return encode_uplink_answer(answered ? *answered : unknown);
}

std::vector<RingNode> UplinkPeers::peers_of(const RunningUplink& uplink) const {
  std::vector<RingNode> peers;
  if (node_.ring && uplink.settings->id != 0)
    for (const RingNode& node : node_.ring->nodes())
      if (node.id != node_.self && may_have_backlog(node)) peers.push_back(node);
  return peers;
}

// Returns the texts of the answers. Nodes that do not respond are left out.
Task<Result<Bytes>> UplinkPeers::ask_all(std::string name, Kind kind) {
  CO_TRY(const RunningUplinkRef uplink, registry_.find(name));
  const UplinkQuestion question{kind, uplink->settings->id};
  CO_TRY(UplinkAnswer own, co_await answer_here(uplink, question, node_.self));
  const auto answers =
      co_await ask_about_uplink(node_.env, ids_of(peers_of(*uplink)), encode_uplink_question(question));
  for (const std::optional<UplinkAnswer>& answer : answers)
    if (answer) own.text += answer->text;
  co_return std::move(own.text);
}

Task<Status> UplinkPeers::tell_all(std::string name, Kind kind) {
  CO_TRY_STATUS(co_await ask_all(std::move(name), kind));
  co_return Status{};
}

Task<Result<std::vector<Uplinks::Line>>> UplinkPeers::report() {
  std::vector<Line> lines;
  const UplinkQuestion question{.kind = Kind::report};
  for (const RunningUplinkRef& uplink : std::vector(registry_.all())) {
    CO_TRY(UplinkAnswer answer, co_await answer_here(uplink, question, node_.self));
    lines.push_back({uplink->settings, std::move(answer.report)});
  }
  co_return lines;
}

Task<Result<std::vector<Uplinks::Line>>> UplinkPeers::ring_report() {
  CO_TRY(std::vector<Line> lines, co_await report());
  std::set<NodeId> silent;  // each is waited for once
  for (Line& line : lines) {
    const RunningUplinkRef uplink = registry_.find(line.settings->id);
    const std::vector<RingNode> peers = uplink ? peers_of(*uplink) : std::vector<RingNode>{};
    if (peers.empty()) continue;
    const auto own = node_.ring->find(node_.self);
    line.nodes.push_back({own ? node_.ring->node(*own).address : "", line.report});
    std::vector<NodeId> asked = ids_of(peers);
    std::erase_if(asked, [&silent](const NodeId& node) { return silent.contains(node); });
    const auto answers =
        co_await ask_about_uplink(node_.env, asked, encode_uplink_question({Kind::report, line.settings->id}));
    auto answer = answers.begin();
    for (const RingNode& peer : peers) {
      line.nodes.push_back({peer.address, std::nullopt});
      if (silent.contains(peer.id)) continue;
      const std::optional<UplinkAnswer>& heard = *answer++;
      if (!heard) silent.insert(peer.id);
      if (heard && heard->is_known) line.nodes.back().report = heard->report;
    }
    line.report = total_of(line.nodes);
  }
  co_return lines;
}

// The rows were read before the nodes are asked. A replica that had one to send has it in its backlog until it is settled, so a row that is
// older than everything in the backlogs of its replicas was settled, or was never meant for the target. Any other row is sent by its new
// replica, too. A node that is only receiving the range does not count, because the rows streamed so far are in its backlog. It keeps the
// receipts itself, since this node may be about to leave.
Task<void> UplinkPeers::before_copy(NodeId to, const std::vector<Mutation>& mutations) {
  const auto vouch = [&]() -> Task<void> {
    const TableRef table = node_.catalog.schema()->table(mutations.front().table);
    const KeyspaceRef keyspace = table ? node_.catalog.schema()->keyspace(table->keyspace) : nullptr;
    RingView& ring = node_.feeds.front()->here.ring;
    for (const RunningUplinkRef& uplink : std::vector(registry_.all())) {
      const UplinkSettingsRef settings = uplink->settings;
      if (!keyspace || !ring.ring() || settings->id == 0) continue;
      UplinkQuestion question{.uplink = settings->id, .table = table->keyspace + "." + table->name};
      if (!forwarding_of(*settings, question.table)) continue;
      const PlacementRef placement = ring.placement(keyspace->replication);
      const auto own = co_await answer_here(uplink, question, node_.self);
      if (!own || !placement) continue;
      const std::vector<NodeId> peers = ids_of(peers_of(*uplink));
      const auto answers = co_await ask_about_uplink(node_.env, peers, encode_uplink_question(question));
      std::map<NodeId, Timestamp> floors{{node_.self, own->status.floor}};
      for (size_t n = 0; n < peers.size(); ++n)
        if (const std::optional<UplinkAnswer>& answer = answers[n]) floors[peers[n]] = answer->status.floor;
      const auto floor_of = [&](Token token) {
        Timestamp floor{INT64_MAX};
        for (const NodeIndex owner : placement->replicas_of(token).owners) {
          const auto known = floors.find(placement->ring().node(owner).id);
          floor = std::min(floor, known == floors.end() ? Timestamp{INT64_MIN} : known->second);
        }
        return floor;
      };
      question.kind = Kind::settled;
      for (const Mutation& mutation : mutations) {
        if (mutation.table != table->id) continue;
        const Timestamp floor = floor_of(mutation.token);
        Bytes body;
        ByteWriter out(body);
        encode_mutation_body(mutation, out);
        MutationChanges changes(body);
        while (const std::optional<RowChange> change = changes.next()) {
          const Timestamp newest = times_of(*change).newest;
          if (newest >= floor) continue;
          question.receipts.hashes.push_back(hash_of(*change, table->id, 0));
          question.receipts.bounds.add(change->token, newest);
        }
      }
      if (question.receipts.hashes.empty()) continue;
      if (to == node_.self) {
        std::ignore = co_await answer_here(uplink, std::move(question), node_.self);
      } else {
        std::vector<NodeId> receiver(1, to);
        std::ignore = co_await ask_about_uplink(node_.env, std::move(receiver), encode_uplink_question(question));
      }
    }
  };
  if (!mutations.empty()) co_await run_on(*node_.env.shards.front(), vouch);
}

}  // namespace ringlet
