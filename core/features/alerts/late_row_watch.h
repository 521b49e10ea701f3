// LateRowWatch: observes the writes to the rules' tables on all shards, and brings the late rows to the evaluating node. On shard 0's executor.
//
// Always holds
//   - nothing is stored. A node that begins to evaluate reads the recent rows again instead
//   - a node sends a message only if it has late rows, and keeps them until the evaluating node has responded
#pragma once

#include <span>
#include <string>

#include "core/features/alerts/late_rows.h"
#include "core/features/alerts/settings.h"
#include "core/features/fleet/intake/site_delivery.h"
#include "core/peer/node_service.h"

namespace ringlet {
class Node;
}

namespace ringlet::alerts {

class LateRowWatch final : public NodeService {
 public:
  explicit LateRowWatch(Node& node) : node_(node) {}
  Task<Status> start() override;

  void choose_tables(std::span<const Rule> rules, const SiteDeliveries& sites);
  Task<LateRows> take();                    // all since the last call, which also applies the choice of tables
  Task<void> send_to(std::string address);  // the same, on a node that does not evaluate
  std::vector<std::string> skipping(
      std::span<const Rule> rules) const;  // a sentence for each that has lately skipped live rows

  std::optional<PeerTag> message_tag() const override { return PeerTag::late_rows; }
  Task<Bytes> answer(PeerRequest request) override;

 private:
  struct Skipped : SkippedSeries {
    Instant seen_at;
  };
  void note_live(const LateRows& found);

  Node& node_;
  std::map<TableId, std::map<uint64_t, Skipped>> skipped_;
  std::map<TableId, WatchedTable> tables_;
  LateRows found_;
  bool is_observing_ = false;
};

}  // namespace ringlet::alerts
