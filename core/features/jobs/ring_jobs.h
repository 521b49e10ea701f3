// RingJobs: the one place that lists the ring's jobs with their progress, cancels them, and decides whether another may start.
//
// Always holds
//   - a job that the catalog stores calls check_can_start() in the plan of the command that stores it, so of two that conflict one fails
//   - finalizing and rolling restarts hold a lock in memory instead, which needs no majority and no format version. A rolling restart holds
//     that of every node it reaches, so the others still have it while one restarts
//   - a lock that is not renewed expires by the monotonic clock, so a command that was killed blocks nothing for long
// On shard 0's executor.
#pragma once

#include <functional>
#include <optional>

#include "core/catalog/ring.h"
#include "core/env/clock.h"
#include "core/features/jobs/ring_job.h"
#include "core/peer/node_service.h"

namespace ringlet {

class Node;

// A feature that runs jobs.
class JobSource {
 public:
  // Appends the running ones. Only this node's own progress has to be current. `ring` null: the node is alone.
  virtual void add_jobs(const RingRef& ring, std::vector<RingJob>& jobs) const = 0;
  virtual Task<Status> cancel_job(RingJob job) = 0;  // one that add_jobs() has just listed without an obstacle

 protected:
  ~JobSource() = default;
};

class RingJobs final : public NodeService {
 public:
  static constexpr Duration kRestartLockLasts = seconds(15), kFinalizeLockLasts = seconds(120);

  explicit RingJobs(Node& node) : node_(node) {}                       // which outlives this
  void add_source(JobSource& source) { sources_.push_back(&source); }  // it lives as long as this

  std::vector<RingJob> known_here() const;
  Task<std::vector<RingJob>> list();  // with the progress of every node that responds
  Task<Result<RingJob>> cancel(std::string id);

  // Takes or renews the lock. Errc::busy names what excludes it.
  Status hold_lock(JobKind kind, const std::string& holder);
  void release_lock(const std::string& holder);
  Task<Result<FormatVersion>> finalize();  // VersionGate::finalize() under the lock

  std::optional<PeerTag> message_tag() const override { return kJobsTag; }
  Task<Bytes> answer(PeerRequest request) override;

 private:
  struct Lock {
    JobKind kind = JobKind::rolling_restart;
    std::string holder;
    Instant until{INT64_MIN};
  };
  Task<void> ask(NodeId peer, std::vector<RingJob>& jobs, std::vector<NodeId>& silent);

  Node& node_;
  std::vector<JobSource*> sources_;
  Lock lock_;
  uint64_t finalize_count_ = 0;
};

// Errc::busy names the job that excludes it. With `without_absent_nodes`, loads and topology changes do not count while a node is down,
// because they may be waiting for it. A node without the service has no jobs.
Status check_can_start(const Node& node, JobKind kind, bool without_absent_nodes = false);
Status check_topology_allows_restore(const Node& node, bool without_absent_nodes);

}  // namespace ringlet
