// Site: the machines of a simulated year, with their small disks, their power and their clocks. It follows the calendar, cuts the power
// at random, and records the peaks of the table's size and of the disk's use.
#pragma once

#include <algorithm>
#include <vector>

#include "core/features/rollup/rollups.h"
#include "core/storage/sstable/sstable.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/year_calendar.h"

namespace ringlet::sim::year {

inline constexpr uint64_t kDiskBytes = 32u << 20;
inline constexpr int64_t kHourSeconds = 3600, kDaySeconds = 24 * kHourSeconds;

class Site {
 public:
  Site(SimCluster& cluster, uint64_t seed)
      : cluster_(cluster),
        dice_(seed),
        machines_(cluster.size()),
        wall_at_zero_(cluster.world(0).clock.wall().raw - (cluster.scheduler.now().nanos / 1000)) {
    for (size_t m = 0; m < cluster.size(); ++m) {
      cluster.world(m).disk.set_capacity(kDiskBytes);
      cluster.node(m).set_log_segment_bytes(LogOptions{}.segment_bytes);
      cluster.node(m).options().memory_bytes = 64u << 20;
    }
  }
  Site(const Site&) = delete;
  ~Site() {
    for (size_t m = 0; m < cluster_.size(); ++m) cluster_.world(m).disk.on_operation = nullptr;
  }

  Timestamp true_time() const { return Timestamp{wall_at_zero_ + (cluster_.scheduler.now().nanos / 1000)}; }
  bool has_power(size_t m) const { return cluster_.is_up(m) && !cluster_.world(m).disk.crashed(); }
  size_t running() const {
    size_t count = 0;
    for (size_t m = 0; m < cluster_.size(); ++m) count += has_power(m) ? 1 : 0;
    return count;
  }
  bool has_quorum() const { return running() > cluster_.size() / 2; }
  // The first machine with power, counting from `first`.
  size_t pick(size_t first) const {
    for (size_t i = 0; i < cluster_.size(); ++i)
      if (const size_t m = (first + i) % cluster_.size(); has_power(m)) return m;
    return 0;
  }
  int started_in(size_t m) const { return machines_[m].started_in; }
  // Peers take a node for down until its first heartbeats.
  bool is_settling() const { return cluster_.size() > 1 && cluster_.scheduler.now() < settled_at_; }
  uint64_t incomplete_windows() const {
    uint64_t count = incomplete_before_;
    for (size_t m = 0; m < cluster_.size(); ++m) count += cluster_.is_up(m) ? incomplete_since_start(m) : 0;
    return count;
  }

  // Every peak ends with the removal of a file, so measuring before each removal misses none.
  void measure(const TableId& table) {
    const std::string path = sstable_path(table, FileId{});
    const std::string folder = path.substr(path.find('/') + 1, path.rfind('/') - path.find('/') - 1);
    for (size_t m = 0; m < cluster_.size(); ++m) {
      SimDisk& disk = cluster_.world(m).disk;
      disk.on_operation = [this, &disk, folder](DiskOp op) {
        if (op != DiskOp::remove) return;
        peak_table_bytes = std::max(peak_table_bytes, table_bytes(disk.state(), folder));
        peak_disk_bytes = std::max(peak_disk_bytes, disk.used_bytes());
      };
    }
  }

  Task<void> follow(int round, const Round& plan) {
    round_ = round;
    for (size_t m = 0; m < cluster_.size(); ++m) {
      Machine& machine = machines_[m];
      const bool applies = plan.machine == m || plan.machines == MachineState::all_off;
      const MachineState state = applies ? plan.machines : MachineState::fine;
      if (std::exchange(machine.state, state) == state) continue;
      // Every other time a gateway starts with a wrong time that it trusts, which puts its horizon in the future.
      const bool starts_ahead = state == MachineState::clock_days_ahead && cluster_.size() == 1 && leaps_++ % 2 == 0;
      if (is_kept_off(m) || state == MachineState::clock_unset || starts_ahead) cluster_.world(m).disk.crash();
      set_clock(m);
      if (starts_ahead) cluster_.world(m).clock.set_synchronized(true);
    }
    co_await notice_cuts();
  }

  // The power fails in the middle of a coming disk operation: of the commit log, a flush or a cut, the backlog, or metadata.db.
  void plan_cut() {
    struct Aim {
      const char* path;
      DiskOp op;
    };
    constexpr Aim kAims[] = {{"commitlog", DiskOp::write}, {"commitlog", DiskOp::sync},  {"sstables", DiskOp::write},
                             {"sstables", DiskOp::sync},   {"sstables", DiskOp::remove}, {"uplinks", DiskOp::remove},
                             {"metadata", DiskOp::write},  {"metadata", DiskOp::sync}};
    const Aim aim = kAims[dice_.below(std::size(kAims))];
    const size_t m = dice_.below(cluster_.size());
    if (has_power(m)) cluster_.world(m).disk.plan({.op = aim.op, .nth = 1 + dice_.below(3), .path_contains = aim.path});
  }
  void cancel_cuts() {
    for (size_t m = 0; m < cluster_.size(); ++m) cluster_.world(m).disk.clear_faults();
  }

  // Ends the nodes whose power has failed, and starts those whose power is back. Half of the cuts last up to three rounds.
  Task<void> notice_cuts() {
    for (size_t m = 0; m < cluster_.size(); ++m) {
      if (!cluster_.is_up(m) || has_power(m)) continue;
      incomplete_before_ += incomplete_since_start(m);
      ++power_cuts;
      co_await cluster_.crash(m);
      cluster_.world(m).disk.clear_faults();
      machines_[m].back_in = round_ + std::max(0, static_cast<int>(dice_.below(6)) - 2);
    }
    for (size_t m = 0; m < cluster_.size(); ++m) {
      if (cluster_.is_up(m) || is_kept_off(m) || machines_[m].back_in > round_) continue;
      if (machines_[m].state == MachineState::clock_unset) set_clock(m);
      co_await cluster_.wake(m, dice_.below(100));
      machines_[m].started_in = round_;
      settled_at_ = cluster_.scheduler.now() + seconds(2);
    }
  }

  uint64_t power_cuts = 0, clock_steps = 0, peak_table_bytes = 0, peak_disk_bytes = 0;

 private:
  struct Machine {
    MachineState state = MachineState::fine;
    int back_in = 0, started_in = -1;  // rounds
  };

  static uint64_t table_bytes(const DiskState& disk, const std::string& folder) {
    const Inode& tables = disk.inodes.at(disk.inodes.at(kRootFolder).names.at("sstables"));
    const auto found = tables.names.find(folder);
    uint64_t bytes = 0;
    if (found == tables.names.end()) return bytes;
    for (const auto& [name, file] : disk.inodes.at(found->second).names) bytes += disk.inodes.at(file).cache.size();
    return bytes;
  }

  bool is_kept_off(size_t m) const {
    return machines_[m].state == MachineState::all_off || machines_[m].state == MachineState::one_off;
  }
  uint64_t incomplete_since_start(size_t m) const {
    uint64_t count = 0;
    for (const RollupStatus& one : cluster_.node(m).node().service<Rollups>().status())
      count += one.incomplete_since_start;
    return count;
  }

  // A clock that steps comes from a wrong time server, which the kernel trusts, or from an operator's mistake.
  void set_clock(size_t m) {
    SimClock& clock = cluster_.world(m).clock;
    const Timestamp before = clock.wall();
    const MachineState state = machines_[m].state;
    clock.set_wall(state == MachineState::clock_unset ? Timestamp{10'000'000} : true_time());
    if (state == MachineState::clock_days_ahead) clock.jump_wall(seconds(9 * kDaySeconds));
    if (state == MachineState::clock_hours_behind) clock.jump_wall(seconds(-3 * kHourSeconds));
    const bool is_right = clock.wall() == true_time();
    clock.set_synchronized(is_right || (state != MachineState::clock_unset && dice_.below(2) == 0));
    clock_steps += clock.wall() == before ? 0 : 1;
  }

  SimCluster& cluster_;
  SeededRng dice_;
  std::vector<Machine> machines_;
  const int64_t wall_at_zero_;
  int round_ = 0, leaps_ = 0;
  Instant settled_at_;
  uint64_t incomplete_before_ = 0;  // by nodes that have ended
};

}  // namespace ringlet::sim::year
