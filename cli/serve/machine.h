// Machine: the world of a serving node, built from the operating system: one loop and thread for each shard, a low-priority
// thread for flushes, an idle one for merges, one for work that a person waits for, one for SQLite, one that hashes passwords. The
// only place that joins
// core/os and net/ to core/env.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "core/env/env.h"
#include "core/features/stores/store_threads.h"
#include "core/os/os_clock.h"
#include "core/os/os_disk.h"
#include "core/os/os_log.h"
#include "core/os/os_rng.h"
#include "core/os/worker_executor.h"
#include "net/loop/loop_executor.h"
#include "net/peer/peer_net.h"

namespace ringlet::cli {

class Machine {
 public:
  // With `overlay_bytes`, the data directory is only read, and that much memory takes its changes.
  static Result<std::unique_ptr<Machine>> open(const std::string& data_directory, uint16_t shards, OsLog::Options log,
                                               uint64_t overlay_bytes = 0);
  ~Machine();  // stops the loops and joins their threads; everything on them has ended by then

  Env& env() { return *env_; }
  const std::vector<LoopExecutor*>& loops() const { return loop_pointers_; }
  Disk& disk() { return overlay_ ? *overlay_ : *disk_; }
  OsLog& log() { return log_; }
  PeerNet& peers() { return *net_; }               // alone until it is told who its peers are
  Executor& handshakes() { return *handshakes_; }  // of TLS: a millisecond of computing each, on small boards ten
  Executor& names() { return *names_; }            // finds addresses: seconds, where there is no network
  StoreThreads& store_threads() { return *store_threads_; }
  void cancel_peer_lookups() { is_resolving_cancelled_ = true; }  // for good, so that no name server delays a stop

 private:
  explicit Machine(OsLog::Options log) : log_(log) {}
  OsClock clock_;
  OsRng rng_;
  OsLog log_;
  std::atomic<bool> is_resolving_cancelled_{false};
  std::unique_ptr<OsDisk> disk_;
  std::unique_ptr<Disk> overlay_;  // null unless the data directory is read-only
  std::unique_ptr<Disk> view_;  // what the node sees: disk(), with snapshots and backups of release 49c4b78 converted
  std::unique_ptr<WorkerExecutor> background_, merges_, local_, handshakes_, names_, hashing_, asked_;
  std::unique_ptr<StoreThreads> store_threads_;
  std::unique_ptr<WorkerExecutor> peer_names_;  // a member's name must not wait behind that of an unreachable uplink
  std::vector<std::unique_ptr<LoopExecutor>> loops_;
  std::vector<LoopExecutor*> loop_pointers_;
  std::unique_ptr<PeerNet> net_;
  std::vector<std::thread> threads_;
  std::unique_ptr<Env> env_;
};

}  // namespace ringlet::cli
