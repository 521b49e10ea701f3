// Whoever has the batch waits kBatchHeldSeconds for its end, and then takes it for left (left_batches.h). Written twice it does no harm:
// its timestamps are given.
#include "core/replication/replicated_batch.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/base/ring_limits.h"
#include "core/storage/log/batch_record.h"

namespace ringlet {
namespace {

// Other racks first, as a rack fails as a whole. Where all others are silent they are asked all the same: parts of the batch will be sent to
// them, and must not arrive without it. None: all others are down.
std::vector<NodeIndex> choose_holders(const Replicas& replicas, const Ring& ring) {
  std::vector<NodeIndex> others;
  for (uint16_t index = 0; index < ring.nodes().size(); ++index) {
    const RingNode& node = ring.node(NodeIndex{index});
    if (node.is_witness() || node.copy == RingNode::Copy::stale) continue;
    if (!replicas.is_self(node) && !replicas.health().is_down(node.id)) others.push_back(NodeIndex{index});
  }
  const auto is_silent = [&](NodeIndex index) { return replicas.health().is_silent(ring.node(index).id); };
  if (!std::ranges::all_of(others, is_silent)) std::erase_if(others, is_silent);
  std::vector<NodeIndex> chosen;
  for (const bool same_rack : {false, true})
    for (const NodeIndex index : replicas.in_order(ring, others))
      if ((ring.node(index).rack == replicas.member().info.rack) == same_rack && chosen.size() < kBatchHolders)
        chosen.push_back(index);
  return chosen;
}

// Belongs to its tasks, since the slowest may outlive the request.
struct Round {
  RingRef ring;
  Bytes record;
  Instant deadline;
  size_t answered = 0, confirmed = 0;
  std::string problem = "no response in time";
  Event told{};
};

Task<void> tell(Replicas& replicas, std::shared_ptr<Round> round, NodeIndex node) {
  Bytes request = encode_batch_message(replicas.view().known(), round->record);
  const Status told =
      co_await replicas.peers().call<Done>(round->ring->node(node), std::move(request), round->deadline);
  ++round->answered;
  if (told) ++round->confirmed;
  if (!told) round->problem = told.error().detail;
  round->told.notify_all();
}

std::shared_ptr<Round> tell_all(Replicas& replicas, const BatchHolders& holders, Bytes record, Instant deadline) {
  auto round = std::make_shared<Round>(holders.ring, std::move(record),
                                       std::min(deadline, replicas.now() + seconds(kPeerSecondsMax)));
  for (const NodeIndex node : holders.asked) replicas.behind().spawn(tell(replicas, round, node));
  return round;
}

}  // namespace

Task<Result<BatchHolders>> leave_batch_with_others(Replicas& replicas, Bytes record, const RequestContext& context) {
  BatchHolders holders{replicas.ring(), choose_holders(replicas, *replicas.ring())};
  const auto round = tell_all(replicas, holders, std::move(record), context.deadline);
  while (round->answered < holders.asked.size()) {
    const Instant soon = std::min(round->deadline, replicas.now() + millis(kBatchHolderMillis));
    if (!co_await round->told.wait_until(round->confirmed > 0 ? soon : round->deadline)) break;
  }
  holders.confirmed = round->confirmed;
  if (holders.confirmed > 0 || holders.asked.empty()) co_return holders;
  co_return fail(Errc::timeout, "cannot store the batch log on other nodes: " + round->problem,
                 Timeout{.write_type = WriteType::batch_log, .required = 1});
}

void end_batch(Replicas& replicas, const Uuid& id, const BatchHolders& holders) {
  tell_all(replicas, holders, encode_batch_done(id), kNever);
}

}  // namespace ringlet
