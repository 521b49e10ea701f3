// An operator's view of the ring's jobs, and a power cut at a chosen step of one.
#pragma once

#include <doctest/doctest.h>

#include "core/features/jobs/ring_jobs.h"
#include "tests/sim/ring_scene.h"

namespace ringlet::sim {

using JobCommand = std::function<Task<Status>(Node&)>;

// A command that the test does not wait for. A job outlasts a power cut, so it is not one of the clients that the cut waits for.
class BackgroundCommand {
 public:
  Task<void> start(SimCluster& cluster, size_t machine, JobCommand command) {
    command_ = std::move(command);
    const JobCommand spawn = [this](Node& node) -> Task<Status> {
      running_.spawn(run(node));
      co_return Status{};
    };
    std::ignore = co_await cluster.ask(machine, spawn);
  }
  bool is_running() const { return running_.running() > 0; }
  std::string error() const { return result_ ? "" : result_.error().detail; }

 private:
  Task<void> run(Node& node) { result_ = co_await command_(node); }
  JobCommand command_;
  Status result_;
  TaskGroup running_;
};

inline Task<void> wait_in(SimCluster& cluster, Duration time) {
  co_await Executor::current()->sleep_until(cluster.scheduler.now() + time);
}

inline Task<std::vector<RingJob>> jobs_at(SimCluster& cluster, size_t machine) {
  std::vector<RingJob> jobs;
  const JobCommand list = [&jobs](Node& node) -> Task<Status> {
    jobs = co_await node.service<RingJobs>().list();
    co_return Status{};
  };
  require_ok(co_await cluster.ask(machine, list));
  co_return jobs;
}

inline Task<Status> cancel_at(SimCluster& cluster, size_t machine, std::string id) {
  const JobCommand cancel = [&id](Node& node) -> Task<Status> {
    CO_TRY_STATUS(co_await node.service<RingJobs>().cancel(id));
    co_return Status{};
  };
  co_return co_await cluster.ask(machine, cancel);
}

inline bool has_jobs(SimCluster& cluster) {
  for (size_t machine = 0; machine < cluster.size(); ++machine)
    if (cluster.is_up(machine) && !cluster.node(machine).node().service<RingJobs>().known_here().empty()) return true;
  return false;
}

inline Task<void> wait_for_jobs(SimCluster& cluster) {
  const Instant patience = cluster.scheduler.now() + seconds(120);
  while (has_jobs(cluster)) {
    MUST(cluster.scheduler.now() < patience);
    co_await wait_in(cluster, millis(100));
  }
}

// Runs the command on machine 0, and cuts the victim's power for `outage` at that change of its disk. Returns false if the command and its
// job had ended before. Afterwards no job is left.
inline Task<bool> interrupt_job(SimCluster& cluster, JobCommand command, size_t victim, uint64_t cut, Duration outage) {
  SimDisk& disk = cluster.world(victim).disk;
  uint64_t changes = 0;
  disk.on_operation = [&](DiskOp op) {
    if (!changes_the_medium(op) || ++changes != cut) return;
    disk.crash();
    cluster.world(victim).net.lose_power();
  };
  BackgroundCommand request;
  co_await request.start(cluster, 0, std::move(command));
  while (!disk.crashed() && (request.is_running() || has_jobs(cluster))) co_await wait_in(cluster, millis(20));
  disk.on_operation = nullptr;
  const bool was_cut = disk.crashed();
  if (was_cut) {
    co_await cluster.crash(victim);
    co_await wait_in(cluster, outage);
    co_await cluster.wake(victim, cut);
    co_await wait_in(cluster, seconds(5));
  }
  co_await wait_for_jobs(cluster);
  while (request.is_running()) co_await wait_in(cluster, millis(100));
  if (victim != 0 || !was_cut) CHECK_EQ(request.error(), "");
  co_return was_cut;
}

// Calls `scene(cluster, victim, cut)`, which returns what interrupt_job() did, with later and later cuts until the job ends first.
template <class Scene>
void interrupt_at_many_steps(const ClusterOptions& options, uint64_t stride, Scene scene) {
  for (size_t victim = 0; victim < std::min<size_t>(options.machines, 2); ++victim) {
    int cuts = 0;
    for (uint64_t cut = 1 + victim;; cut += stride, ++cuts) {
      bool was_cut = false;
      INFO(options.machines << " machines, victim " << victim << ", cut " << cut);
      run_cluster(cut, options,
                  [&](SimCluster& cluster) -> Task<void> { was_cut = co_await scene(cluster, victim, cut); });
      if (!was_cut) break;
    }
    CHECK_GT(cuts, 3);
  }
}

}  // namespace ringlet::sim
