// Blocks the main thread; no other thread has work yet.
#include "cli/serve/migrate_at_start.h"

#include <unistd.h>

#include <cstdlib>

#include "cli/serve/service_manager.h"
#include "core/base/numbers.h"
#include "core/legacy/migration.h"

namespace ringlet::cli {
namespace {

constexpr Duration kReportEvery = seconds(10);
constexpr Duration kLockPatience = seconds(3);  // a killed node holds its lock until the kernel has freed its memory
constexpr useconds_t kLockRetryMicros = 100'000;

bool is_any_pending(const sigset_t& signals) {
  sigset_t pending;
  sigpending(&pending);
  sigandset(&pending, &pending, &signals);
  return sigisemptyset(&pending) == 0;
}

}  // namespace

Status migrate_at_start(Machine& machine, const sigset_t& stop_signals) {
  // The node's own disk shows old snapshots as converted, so the migration gets the disk below it.
  const Env& node = machine.env();
  Env env{node.clock, machine.disk(),  node.net,    node.rng,   node.log,
          {},         node.background, node.merges, node.local, node.hashing};
  const ServiceManager manager(std::getenv("NOTIFY_SOCKET"), nullptr);
  Instant next_report = env.clock.now() + kReportEvery;
  const migrate::MigrationProgress progress = [&](uint64_t done_bytes, uint64_t total_bytes) {
    if (env.clock.now() >= next_report) {
      next_report = env.clock.now() + kReportEvery;
      env.log.info("migration", "converted " + byte_size(done_bytes) + " of " + byte_size(total_bytes));
      manager.tell("EXTEND_TIMEOUT_USEC=900000000");
    }
    return !is_any_pending(stop_signals);
  };
  const Instant give_up_at = env.clock.now() + kLockPatience;
  for (;;) {
    Status migrated = migrate::migrate_directory(env, progress);
    if (migrated || migrated.error().code != Errc::locked || env.clock.now() >= give_up_at) return migrated;
    usleep(kLockRetryMicros);
  }
}

}  // namespace ringlet::cli
