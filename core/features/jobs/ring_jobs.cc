// No job is stored here: each source derives its jobs from the records that its work continues from.
#include "core/features/jobs/ring_jobs.h"

#include <algorithm>

#include "core/env/task_group.h"
#include "core/membership/rebalance.h"
#include "core/membership/version_gate.h"
#include "core/node/node.h"
#include "core/replication/coordinator.h"
#include "core/replication/replicas.h"
#include "core/replication/rules/replication_change.h"

namespace ringlet {
namespace {

constexpr Duration kPeerTimeout = seconds(2);

Replicas* replicas_of(const Node& node) { return node.coordinator(ShardId{0}).replicas(); }
RingRef ring_of(const Node& node) { return replicas_of(node) != nullptr ? replicas_of(node)->ring() : nullptr; }

bool is_any_data_node_down(const Node& node) {
  const RingRef ring = ring_of(node);
  return ring && std::ranges::any_of(ring->nodes(), [&node](const RingNode& peer) {
           return !peer.tokens.empty() && peer.id != node.info().host_id &&
                  replicas_of(node)->health().is_down(peer.id);
         });
}

void add_topology_change(const Node& node, std::vector<RingJob>& jobs) {
  const RingRef ring = ring_of(node);
  if (!ring) return;
  const auto moving = std::ranges::find_if(ring->nodes(), &RingNode::is_moving);
  if (is_rebalance_wanted(node.catalog()))
    jobs.push_back({"topology", JobKind::topology, "a rebalance", "`ringlet ring rebalance --cancel` stops it"});
  else if (moving != ring->nodes().end())
    jobs.push_back({"topology", JobKind::topology, "the topology change of node " + moving->address,
                    "`ringlet ring` shows its progress, and what it waits for"});
}

Status check_against(std::vector<RingJob> running, const Node& node, JobKind kind, bool without_absent_nodes) {
  if (without_absent_nodes && is_any_data_node_down(node))
    std::erase_if(running,
                  [](const RingJob& job) { return job.kind == JobKind::load || job.kind == JobKind::topology; });
  return check_no_conflict(kind, running);
}

}  // namespace

Status check_can_start(const Node& node, JobKind kind, bool without_absent_nodes) {
  const RingJobs* const jobs = node.find_service<RingJobs>();
  return jobs == nullptr ? Status{} : check_against(jobs->known_here(), node, kind, without_absent_nodes);
}

Status check_topology_allows_restore(const Node& node, bool without_absent_nodes) {
  if (!without_absent_nodes && has_filling_keyspace(*node.catalog().schema()))
    return fail(Errc::busy,
                "the nodes are copying rows to new replicas: `ringlet repair` waits for that; then repeat the restore");
  std::vector<RingJob> running;
  add_topology_change(node, running);
  return check_against(std::move(running), node, JobKind::restore, without_absent_nodes);
}

std::vector<RingJob> RingJobs::known_here() const {
  std::vector<RingJob> jobs;
  const RingRef ring = ring_of(node_);
  for (const JobSource* source : sources_) source->add_jobs(ring, jobs);
  if (node_.env().clock.now() < lock_.until) {
    const bool finalizes = lock_.kind == JobKind::finalize;
    jobs.push_back({name_of(lock_.kind), lock_.kind,
                    finalizes ? "`ringlet ring finalize`" : "a rolling restart or update",
                    finalizes ? "it ends by itself within seconds"
                              : "another `ringlet ring restart` or `ring update` is running, whose lock expires 15 "
                                "seconds after it is stopped"});
  }
  add_topology_change(node_, jobs);
  return jobs;
}

Task<std::vector<RingJob>> RingJobs::list() {
  std::vector<RingJob> jobs = known_here();
  const RingRef ring = ring_of(node_);
  if (!ring || node_.catalog().format() < kRingJobFormat) co_return jobs;
  std::vector<NodeId> silent;
  TaskGroup asked;
  for (const RingNode& peer : ring->nodes())
    if (peer.id != node_.info().host_id && !peer.tokens.empty()) asked.spawn(ask(peer.id, jobs, silent));
  co_await asked.join();
  for (RingJob& job : jobs)
    for (JobNode& worker : job.nodes)
      if (std::ranges::count(silent, worker.id) > 0) worker.problem = "it does not respond";
  co_return jobs;
}

Task<void> RingJobs::ask(NodeId peer, std::vector<RingJob>& jobs, std::vector<NodeId>& silent) {
  Env& env = node_.env();
  Result<Bytes> response = fail(Errc::unavailable, "");
  if (!replicas_of(node_)->health().is_down(peer))
    response = co_await env.net.call(peer, Traffic::data, encode_jobs_request(), env.clock.now() + kPeerTimeout);
  if (auto reported = decode_jobs(response.value_or(Bytes())))
    merge_jobs(jobs, peer, *std::move(reported));
  else
    silent.push_back(peer);
}

Task<Bytes> RingJobs::answer(PeerRequest /*request*/) { co_return encode_jobs(known_here()); }

Task<Result<RingJob>> RingJobs::cancel(std::string id) {
  const std::vector<RingJob> all = co_await list();
  const auto listed = std::ranges::find(all, id, &RingJob::id);
  if (listed == all.end()) co_return fail(Errc::not_found, "no job " + id + " is running: see `ringlet job`");
  if (!listed->obstacle.empty())
    co_return fail(Errc::busy, "cannot cancel " + listed->description + ": " + listed->obstacle);
  const RingRef ring = ring_of(node_);
  for (JobSource* source : sources_) {
    std::vector<RingJob> own;
    source->add_jobs(ring, own);
    const auto job = std::ranges::find(own, id, &RingJob::id);
    if (job == own.end()) continue;
    CO_TRY_STATUS(co_await source->cancel_job(*job));
    co_return *listed;
  }
  co_return fail(Errc::unavailable, "this node does not know " + listed->description +
                                        ": cancel it on the node that started it, unless it has just ended");
}

Status RingJobs::hold_lock(JobKind kind, const std::string& holder) {
  MUST(!holder.empty() && (kind == JobKind::finalize || kind == JobKind::rolling_restart));
  const Instant now = node_.env().clock.now();
  if (now >= lock_.until || holder != lock_.holder) TRY_STATUS(check_no_conflict(kind, known_here()));
  lock_ = {kind, holder, now + (kind == JobKind::finalize ? kFinalizeLockLasts : kRestartLockLasts)};
  return {};
}

void RingJobs::release_lock(const std::string& holder) {
  if (holder == lock_.holder) lock_ = {};
}

Task<Result<FormatVersion>> RingJobs::finalize() {
  const std::string holder = "finalize " + std::to_string(++finalize_count_);
  CO_TRY_STATUS(hold_lock(JobKind::finalize, holder));
  const auto active = co_await node_.version_gate().finalize();
  release_lock(holder);
  co_return active;
}

}  // namespace ringlet
