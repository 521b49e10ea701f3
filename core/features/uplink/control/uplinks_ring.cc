// Answers the other nodes' questions about an uplink, and asks them for what concerns the whole ring: reports, rejected rows and streaming.
#include <algorithm>

#include "core/base/numbers.h"
#include "core/data/logged_mutation.h"
#include "core/env/run_on.h"
#include "core/features/uplink/messages.h"
#include "core/features/uplink/uplinks_shard.h"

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

// --- this node's answers ------------------------------------------------------------------------------------------------

Task<Bytes> Uplinks::answer(PeerRequest request) {
  auto question = decode_uplink_question(request.bytes);
  // A node that cannot answer will not send either, and may hold anything.
  UplinkAnswer unknown{.status = {.is_failing = true,
                                  .is_copying = true,
                                  .spilled = {1, Timestamp{INT64_MIN}, Timestamp{INT64_MAX}},
                                  .floor = Timestamp{INT64_MIN}}};
  // The asker may have just changed the uplink, and waits until this node runs it with the new settings.
  if (question && question->kind == Kind::retry && !is_stopping_) std::ignore = co_await follow_catalog();
  const RunningRef uplink = question && !is_stopping_ ? find(question->uplink) : nullptr;
  if (!uplink) co_return encode_uplink_answer(unknown);
  const auto answered = co_await answer_here(uplink, *std::move(question), request.from);
  co_return encode_uplink_answer(answered ? *answered : unknown);
}

Task<Result<UplinkAnswer>> Uplinks::answer_here(RunningRef uplink, UplinkQuestion question, NodeId asker) {
  UplinkAnswer answer{.is_known = true};
  if (question.kind == Kind::settled) {
    const OfShard::One* const first = of_shards_.front()->find(*uplink);
    const uint64_t resend_id = first != nullptr ? first->backlog->resend_id() : 0;
    for (uint64_t& hash : question.receipts.hashes) hash = receipt_for(self_, hash ^ resend_id);
    co_await uplink->shared->receipts.add(std::move(question.receipts.hashes), question.receipts.bounds);
    co_return answer;
  }
  const bool awaits_copy = is_copy_due(*uplink);
  bool has_table = false;
  Status done;
  ShardVisit ask = [&](Shard& shard) -> Task<void> {
    const OfShard::One* const one = of_shards_[shard.id.raw]->find(*uplink);
    if (one == nullptr) co_return;  // it is being removed
    const std::shared_ptr<UplinkBacklog> backlog = one->backlog;
    UplinkSender* const sender = one->sender.get();
    if (question.kind == Kind::receipts) {
      for (const UplinkBacklog::TableLane& of : backlog->tables()) {
        if (of->wanted.name() != question.table) continue;
        has_table = true;
        answer.status.add(sender != nullptr ? sender->duty_status(*of) : backlog->duty_status(*of));
        answer.status.is_failing |= sender == nullptr;
      }
    } else if (question.kind == Kind::report) {
      UplinkReport report = backlog->report();
      report.is_checked = report.is_checked && sender != nullptr && !awaits_copy;
      if (sender != nullptr) sender->add_to(report);
      answer.report.add(report);
    } else if (question.kind == Kind::noted) {
      backlog->forget_losses();
      if (done) done = co_await backlog->store();
    } else if (sender != nullptr) {
      if (question.kind == Kind::refused) answer.text += sender->failing_rows();
      if (question.kind == Kind::skip) sender->skip_failing_rows();
      if (question.kind == Kind::retry) sender->retry_now();
    }
  };
  if (question.kind == Kind::noted) co_await applying_.acquire();  // a removal must not be followed by a store
  co_await shards_.visit_all(ask);
  if (question.kind == Kind::noted) applying_.release();
  CO_TRY_STATUS(done);

  const std::string& store = uplink->shared->store;
  if (question.kind == Kind::receipts) {
    answer.status.is_copying |= awaits_copy;
    if (awaits_copy || !has_table) answer.status.floor = Timestamp{INT64_MIN};
    answer.found = co_await uplink->shared->receipts.find(std::move(question.receipts), asker);
  } else if (question.kind == Kind::refused) {
    const auto read = [&] { return read_refused(env_.disk, store); };
    CO_TRY(const Bytes rows, co_await run_on(env_.background, read));
    answer.text.insert(0, rows);
  } else if (question.kind == Kind::noted) {
    const auto remove_rows = [&] { return remove_refused(env_.disk, store); };
    CO_TRY_STATUS(co_await run_on(env_.background, remove_rows));
  }
  co_return answer;
}

const char* Uplinks::Line::state() const {
  const char* const state = report.state(settings->paused);
  return settings->every_seconds > 0 && report.is_checked && std::string_view(state) == "sending" ? "collecting"
                                                                                                  : state;
}

Task<Result<std::vector<Uplinks::Line>>> Uplinks::report() {
  std::vector<Line> lines;
  const UplinkQuestion question{.kind = Kind::report};
  for (const RunningRef& uplink : std::vector(all_)) {
    CO_TRY(UplinkAnswer answer, co_await answer_here(uplink, question, self_));
    lines.push_back({uplink->settings, std::move(answer.report)});
  }
  co_return lines;
}

Task<Result<std::vector<UplinkOfNode>>> Uplinks::for_views() {
  const auto ask = [&] { return report(); };
  CO_TRY(const auto lines, co_await run_on(*env_.shards.front(), ask));
  std::vector<UplinkOfNode> all;
  for (const Line& line : lines) {
    const UplinkReport& of = line.report;
    std::map<std::string, std::string> tables;
    for (const UplinkTable& table : line.settings->tables) tables[table.name()] = table.name_there();
    all.push_back({line.settings->name, line.state(), of.trouble, of.host_id, std::move(tables), of.waiting_rows,
                   of.waiting_bytes, of.oldest, of.sent_rows, of.refused_rows, of.losses.rows});
  }
  co_return all;
}

// Streaming hands over the rows that the tables still hold. The backlog's files may hold more, such as rows that retention has removed.
Task<Status> Uplinks::check_can_leave(std::string which) {
  const auto own = ring_ ? ring_->find(self_) : std::nullopt;
  if (!which.empty() && which != to_string(self_) && !(own && ring_->node(*own).address == which)) co_return Status{};
  CO_TRY(const std::vector<Line> lines, co_await report());
  for (const Line& line : lines) {
    const UplinkReport& of = line.report;
    if (const uint64_t missing = of.losses.rows + of.refused_rows; missing > 0)
      co_return fail(Errc::invalid, "the uplink " + line.settings->name + " did not deliver " +
                                        counted(missing, "row") +
                                        " of this node, and the record of that would leave with it: read `ringlet "
                                        "uplink` and run `ringlet uplink noted " +
                                        line.settings->name + "`, or add --accept-data-loss");
    if (of.waiting_rows == 0 || (of.waiting_files == 0 && of.trouble.empty() && !line.settings->paused)) continue;
    co_return fail(Errc::invalid, "the uplink " + line.settings->name + " has " + counted(of.waiting_rows, "row") +
                                      " waiting on this node, and some may never be sent if it leaves: wait until "
                                      "`ringlet uplink` shows no backlog, or add --accept-data-loss");
  }
  co_return Status{};
}

// --- questions to all nodes ---------------------------------------------------------------------------------------------

std::vector<RingNode> Uplinks::peers_of(const Running& uplink) const {
  std::vector<RingNode> peers;
  if (ring_ && uplink.settings->id != 0)
    for (const RingNode& node : ring_->nodes())
      if (node.id != self_ && may_have_backlog(node)) peers.push_back(node);
  return peers;
}

// Returns the texts of the answers. Nodes that do not respond are left out.
Task<Result<Bytes>> Uplinks::ask_all(std::string name, UplinkQuestion question) {
  CO_TRY(const RunningRef uplink, find(name));
  question.uplink = uplink->settings->id;
  CO_TRY(UplinkAnswer own, co_await answer_here(uplink, question, self_));
  const auto answers = co_await ask_about_uplink(env_, ids_of(peers_of(*uplink)), encode_uplink_question(question));
  for (const std::optional<UplinkAnswer>& answer : answers)
    if (answer) own.text += answer->text;
  co_return std::move(own.text);
}

Task<Status> Uplinks::forget_losses(std::string name) {
  CO_TRY_STATUS(co_await ask_all(std::move(name), {.kind = Kind::noted}));
  co_return Status{};
}

Task<Status> Uplinks::skip(std::string name) {
  CO_TRY_STATUS(co_await ask_all(std::move(name), {.kind = Kind::skip}));
  co_return Status{};
}

Task<Status> Uplinks::retry(std::string name) {
  CO_TRY_STATUS(co_await ask_all(std::move(name), {.kind = Kind::retry}));
  co_return Status{};
}

Task<Result<Bytes>> Uplinks::refused(std::string name) { return ask_all(std::move(name), {.kind = Kind::refused}); }

Task<Result<std::vector<Uplinks::Line>>> Uplinks::ring_report() {
  CO_TRY(std::vector<Line> lines, co_await report());
  std::set<NodeId> silent;  // each is waited for once
  for (Line& line : lines) {
    const RunningRef uplink = find(line.settings->id);
    const std::vector<RingNode> peers = uplink ? peers_of(*uplink) : std::vector<RingNode>{};
    if (peers.empty()) continue;
    const auto own = ring_->find(self_);
    line.nodes.push_back({own ? ring_->node(*own).address : "", line.report});
    std::vector<NodeId> asked = ids_of(peers);
    std::erase_if(asked, [&silent](const NodeId& node) { return silent.contains(node); });
    const auto answers =
        co_await ask_about_uplink(env_, asked, encode_uplink_question({Kind::report, line.settings->id}));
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

// --- streaming and repair -----------------------------------------------------------------------------------------------

// The rows were read before the nodes are asked. A replica that had one to send has it in its backlog until it is settled, so a row that is
// older than everything in the backlogs of its replicas was settled, or was never meant for the target. Any other row is sent by its new
// replica, too. A node that is only receiving the range does not count, because the rows streamed so far are in its backlog. It keeps the
// receipts itself, since this node may be about to leave.
Task<void> Uplinks::before_copy(NodeId to, const std::vector<Mutation>& mutations) {
  const auto vouch = [&]() -> Task<void> {
    const TableRef table = catalog_.schema()->table(mutations.front().table);
    const KeyspaceRef keyspace = table ? catalog_.schema()->keyspace(table->keyspace) : nullptr;
    RingView& ring = of_shards_.front()->here.ring;
    for (const RunningRef& uplink : std::vector(all_)) {
      const SettingsRef settings = uplink->settings;
      if (!keyspace || !ring.ring() || settings->id == 0) continue;
      UplinkQuestion question{.uplink = settings->id, .table = table->keyspace + "." + table->name};
      if (!forwarding_of(*settings, question.table)) continue;
      const PlacementRef placement = ring.placement(keyspace->replication);
      const auto own = co_await answer_here(uplink, question, self_);
      if (!own || !placement) continue;
      const std::vector<NodeId> peers = ids_of(peers_of(*uplink));
      const auto answers = co_await ask_about_uplink(env_, peers, encode_uplink_question(question));
      std::map<NodeId, Timestamp> floors{{self_, own->status.floor}};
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
      if (to == self_) {
        std::ignore = co_await answer_here(uplink, std::move(question), self_);
      } else {
        std::vector<NodeId> receiver(1, to);
        std::ignore = co_await ask_about_uplink(env_, std::move(receiver), encode_uplink_question(question));
      }
    }
  };
  if (!mutations.empty()) co_await run_on(*env_.shards.front(), vouch);
}

}  // namespace ringlet
