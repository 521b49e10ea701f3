// Members are made in the order in which they need each other. The loops' threads start last, and have ended before anything goes.
#include "cli/serve/machine.h"

#include "core/legacy/legacy_view.h"
#include "core/os/crash_report.h"
#include "core/os/io_ring.h"
#include "core/os/overlay_disk.h"
#include "net/client/io/resolver.h"

namespace ringlet::cli {
namespace {

// A second name server gets its turn, and the names of two dead members still leave time for a live one.
constexpr int kPeerLookupMillisMax = 7000;

void run_loop(LoopExecutor& loop, OsDisk& disk) {
  const SignalStack signal_stack;
  const std::unique_ptr<IoRing> ring =
      disk.open_ring();  // null where the kernel has none: the disk's threads serve then
  if (ring) {
    ring->attach();
    loop.add_poller(*ring);
  }
  loop.run();
}

}  // namespace

Result<std::unique_ptr<Machine>> Machine::open(const std::string& data_directory, uint16_t shards, OsLog::Options log,
                                               uint64_t overlay_bytes) {
  std::unique_ptr<Machine> machine(new Machine(log));
  TRY(machine->disk_, OsDisk::open(data_directory, {.is_read_only = overlay_bytes > 0}));
  if (overlay_bytes > 0) {
    TRY(machine->overlay_, OverlayDisk::over(*machine->disk_, overlay_bytes));
  }
  machine->view_ =
      std::make_unique<migrate::LegacyView>(machine->disk(), migrate::LegacyView::Scope::snapshots_and_backups);
  machine->background_ = std::make_unique<WorkerExecutor>(machine->clock_, "background", ThreadPriority::low);
  machine->merges_ = std::make_unique<WorkerExecutor>(machine->clock_, "merges", ThreadPriority::idle);
  machine->local_ = std::make_unique<WorkerExecutor>(machine->clock_, "local");
  machine->handshakes_ = std::make_unique<WorkerExecutor>(machine->clock_, "handshakes");
  machine->names_ = std::make_unique<WorkerExecutor>(machine->clock_, "names");
  machine->hashing_ = std::make_unique<WorkerExecutor>(machine->clock_, "hashing");
  machine->asked_ = std::make_unique<WorkerExecutor>(machine->clock_, "asked", ThreadPriority::low);
  machine->store_threads_ = std::make_unique<StoreThreads>(
      [&clock = machine->clock_] { return std::make_unique<WorkerExecutor>(clock, "transfers", ThreadPriority::low); });
  std::vector<Executor*> executors;
  for (uint16_t s = 0; s < shards; ++s) {
    machine->loops_.push_back(std::make_unique<LoopExecutor>(machine->clock_));
    machine->loop_pointers_.push_back(machine->loops_.back().get());
    executors.push_back(machine->loops_.back().get());
  }
  machine->net_ =
      std::make_unique<PeerNet>(machine->clock_, machine->log_, *machine->handshakes_, machine->loop_pointers_);
  machine->peer_names_ = std::make_unique<WorkerExecutor>(machine->clock_, "peer names");
  const NameSources sources{.wait_ms_max = kPeerLookupMillisMax, .cancelled = &machine->is_resolving_cancelled_};
  machine->net_->resolve_with(*machine->peer_names_,
                              [sources](const std::string& host) { return resolve_host(host, sources); });
  machine->env_ = std::make_unique<Env>(Env{machine->clock_, *machine->view_, *machine->net_, machine->rng_,
                                            machine->log_, std::move(executors), *machine->background_,
                                            *machine->merges_, *machine->local_, *machine->hashing_, *machine->asked_});
  for (LoopExecutor* loop : machine->loop_pointers_)
    machine->threads_.emplace_back([loop, disk = machine->disk_.get()] { run_loop(*loop, *disk); });
  return machine;
}

Machine::~Machine() {
  for (LoopExecutor* loop : loop_pointers_) loop->stop();
  for (std::thread& thread : threads_) thread.join();
}

}  // namespace ringlet::cli
