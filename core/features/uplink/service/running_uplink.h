// RunningUplink: one uplink on this node, with a backlog and a sender on each shard. It is used on shard 0's executor.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/features/uplink/messages.h"
#include "core/features/uplink/sender/sender.h"
#include "core/features/uplink/service/feed.h"

namespace ringlet {

// What all uplinks of a node work with.
struct UplinkNode {
  Env& env;
  LocalStore& local;
  Catalog& catalog;
  Shards& shards;
  const NodeId self;
  std::vector<std::unique_ptr<UplinkFeed>> feeds = {};  // by shard
  RingRef ring = nullptr;
  UplinkDialer dialer = {};  // empty: there is no network
  bool is_started = false, is_stopping = false;

  Task<void> on_each_shard(std::function<Task<void>(UplinkFeed&)> work) const;
};

class RunningUplink {
 public:
  struct OnShard {
    std::shared_ptr<UplinkBacklog> backlog;  // null unless the uplink is attached
    std::shared_ptr<UplinkSender> sender;    // null: there is no network
    bool had_sender = false;
  };
  using Visit = std::function<Task<void>(OnShard&, UplinkFeed&)>;

  RunningUplink(UplinkNode& node, UplinkSettings first_settings, std::string store);

  // The caller holds UplinkRegistry::lock() for these, once the node has started.
  Task<Status> attach();
  Task<void> start();
  Task<void> redial();  // after UplinkNode::dialer has changed
  Task<void> apply(UplinkSettings changed);
  Task<Status> resend(uint64_t id, Duration ago, Instant asked);
  Task<void> detach();

  Task<void> visit(Visit work);  // on each shard where it is attached, one after the other
  UplinkBacklog* first_backlog() const { return shards_.front().backlog.get(); }
  Task<Result<UplinkAnswer>> answer(UplinkQuestion question, NodeId asker, bool awaits_copy);

  UplinkSettingsRef settings;  // with the ID 0 while it belongs to this node only
  const std::shared_ptr<UplinkShared> shared;
  uint64_t copies = 0;  // UplinkMark::copies

 private:
  Task<Result<std::vector<std::shared_ptr<UplinkBacklog>>>> load_backlogs();
  Task<void> set_limits();

  UplinkNode& node_;
  std::vector<OnShard> shards_;  // each is used on its shard only
  // What the backlogs have instead of `settings` until the log is replayed, if a power cut came before they had counted the rows of an
  // omitted table.
  UplinkSettingsRef replay_settings_;
};
using RunningUplinkRef = std::shared_ptr<RunningUplink>;

}  // namespace ringlet
