// The probe queues behind the log's writes, so it returns late when they do.
#include "core/node/upkeep/disk_failover.h"

#include "core/replication/peer_fence.h"
#include "core/replication/replicas.h"
#include "core/replication/rules/current_copies.h"

namespace ringlet {
namespace {

constexpr Duration kWithoutWitnessEvery = seconds(5), kProbeEvery = millis(350);
constexpr int kRunsUntilHung = 10;  // longer than a busy log waits for flushes, and than most memory cards stall
constexpr int kRunsUntilHandOver = 6;

// For steps that only speed a takeover up.
Task<void> attempt(Task<Status> step) { std::ignore = co_await std::move(step); }

std::optional<NodeId> partner_to_take_over(const Replicas& replicas) {
  const RingNode* partner = partner_of(*replicas.ring(), replicas.member().info.host_id);
  const bool is_able = partner != nullptr && partner->copy == RingNode::Copy::current &&
                       !replicas.health().is_down(partner->id) &&
                       replicas.health().serves_clients(partner->id) != false;
  return is_able ? std::optional(partner->id) : std::nullopt;
}

}  // namespace

DiskFailover::DiskFailover(Env& env, CommitLog& log, Catalog& catalog, Coordinator& coordinator, RingKeeper& keeper)
    : PeriodicService(env.clock, kWithoutWitnessEvery, PeriodicTask::FirstRun::now),
      env_(env),
      log_(log),
      catalog_(catalog),
      coordinator_(coordinator),
      keeper_(keeper) {}

Task<Status> DiskFailover::join() {
  const Status joined = co_await PeriodicService::join();
  co_await probing_.join();
  co_await handing_over_.join();
  co_await announcing_.join();
  co_return joined;
}

Task<void> DiskFailover::probe() {
  if (log_.trouble().empty())
    (void)co_await log_.look_after_files();
  else
    (void)co_await log_.sync();  // tries a new segment
  probe_age_ = 0;
}

std::string DiskFailover::fault() const {
  return probe_age_ == kRunsUntilHung ? "the disk does not respond" : log_.trouble();
}

Task<void> DiskFailover::run() {
  const Replicas* const replicas = coordinator_.replicas();
  const bool was_failing = replicas != nullptr && replicas->member().has_failing_log.exchange(false);
  if (replicas == nullptr || !replicas->ring()->witness() || replicas->member().info.is_witness)
    co_return keeper_.step_aside(false);
  task().run_by(env_.clock.now() + kProbeEvery);
  if (probing_.running() == 0)
    probing_.spawn(probe());
  else
    probe_age_ = std::min(probe_age_ + 1, kRunsUntilHung);

  const std::optional<NodeId> successor = partner_to_take_over(*replicas);
  if (successor && probe_age_ == kRunsUntilHandOver && catalog_.leads() && handing_over_.running() == 0)
    handing_over_.spawn(attempt(catalog_.hand_over(*successor)));

  const std::string reason = fault();
  replicas->member().has_failing_log = !reason.empty();
  const bool steps_aside = !reason.empty() && successor.has_value();
  if (!reason.empty() && !was_failing && !steps_aside)
    env_.log.error("ring", "this node cannot write its commit log (" + reason +
                               "), and the other data node cannot take over. Check the disk");
  if (steps_aside == keeper_.has_stepped_aside()) co_return;
  keeper_.step_aside(steps_aside);
  if (steps_aside) announcing_.spawn(attempt(replicas->member().fence->check_in(*successor)));
  if (steps_aside)
    env_.log.error("ring",
                   "this node cannot write its commit log (" + reason +
                       "), so it leaves all requests to the other data node. Check the disk, or replace this node");
  else
    env_.log.info("ring", "this node serves requests again");
}

}  // namespace ringlet
