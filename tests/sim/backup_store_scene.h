// A simulated disk as the destination of backups, and the jobs that tests run on it.
#pragma once

#include <doctest/doctest.h>

#include "core/features/backup/remote_backups.h"
#include "core/features/backup/sealed_object.h"
#include "core/features/stores/disk_store.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/ring_scene.h"

namespace ringlet::sim::backup_store {

inline constexpr int64_t kBackupRows = 30;
inline constexpr const char* kCountRows = "SELECT count(*) FROM k.t";

inline BackupTarget usb_stick() { return {{.url = "/usb"}, Bytes(kBackupKeyBytes, 'k')}; }
inline Table backed_up_table() { return table_of(1, "t", native_type(TypeKind::int_)); }
inline std::string insert_row(int64_t k) { return "INSERT INTO k.t (k, v) VALUES (" + std::to_string(k) + ", 1)"; }

inline void plug_in(NodeDriver& driver, Disk& store) {
  driver.enable_services().open_store = [&store](const StoreAddress&,
                                                 const StoreUse&) -> Result<std::unique_ptr<ObjectStore>> {
    return std::make_unique<DiskStore>(store);
  };
}

inline Task<void> let_pass(const Clock& clock, Duration time) {
  co_await Executor::current()->sleep_until(clock.now() + time);
}

inline Task<Result<BackupOutcome>> run_backup_job(Node& node, BackupKind kind, std::string name,
                                                  bool incomplete = false) {
  BackupJob job{
      .kind = kind, .target = usb_stick(), .request = {.snapshot = std::move(name), .incomplete = incomplete}};
  CO_TRY(BackupOutcome outcome, co_await node.service<RemoteBackups>().run(std::move(job)));
  if (!outcome.error.empty()) co_return fail(Errc::io, outcome.error);
  co_return outcome;
}

inline Task<Status> job_status(Node& node, BackupKind kind, std::string name, bool incomplete = false) {
  CO_TRY_STATUS(co_await run_backup_job(node, kind, std::move(name), incomplete));
  co_return Status{};
}

// Reads every byte of every backup without a node, and returns the names of the complete ones.
inline Task<std::vector<std::string>> verified_backups(Env& env, Disk& disk) {
  DiskStore store(disk);
  const BackupTarget target = usb_stick();
  const std::atomic<bool> never{false};
  TransferProgress progress;
  BackupRepository repository({env, store, target, never, &progress});
  const auto listed = co_await repository.list("");
  MUST(listed);
  std::vector<std::string> names;
  for (const ListedBackup& backup : *listed) {
    CHECK_EQ(backup.problem, "");
    const BackupJob job{.request = {.snapshot = backup.head.name}, .backup = backup.head.id};
    const auto verified = co_await repository.verify(job);
    CHECK_EQ(verified ? "" : verified.error().detail, "");
    if (backup.head.is_complete()) names.push_back(backup.head.name);
  }
  co_return names;
}

inline Task<void> restore_in_background(Node& node) { (void)co_await job_status(node, BackupKind::restore, "monday"); }

inline Task<void> found_backed_up_ring(SimCluster& cluster, Disk& store, std::vector<Table> tables) {
  for (size_t machine = 0; machine < cluster.size(); ++machine) plug_in(cluster.node(machine), store);
  const bool has_table = !tables.empty();
  co_await cluster.found(std::move(tables));
  for (size_t machine = 1; machine < cluster.size(); ++machine) co_await cluster.join(machine);
  if (cluster.size() > 1) co_await settle(cluster, cluster.size());
  for (int64_t k = 0; has_table && k < kBackupRows; ++k)
    MUST(co_await cluster.query(0, insert_row(k), Consistency::one));
}

inline Task<Status> back_up_monday(Node& node) { return job_status(node, BackupKind::backup, "monday"); }
inline Task<Status> restore_monday(Node& node) { return job_status(node, BackupKind::restore, "monday"); }

}  // namespace ringlet::sim::backup_store
