// What a node gets from backups in a directory or a bucket.
#include "core/features/backup/backup_spec.h"

#include "core/catalog/catalog.h"
#include "core/features/backup/remote_backups.h"
#include "core/features/jobs/ring_jobs.h"
#include "core/features/rollup/rollups.h"

namespace ringlet {
namespace {

void add_remote_backups(Node& node, const FeatureContext& context) {
  const ServiceOptions& options = context.options;
  Executor& transfers = options.transfers != nullptr ? *options.transfers : node.env().asked;
  auto& backups =
      node.add_service(std::make_unique<RemoteBackups>(node, context.entry_kinds, options.open_store, transfers));
  node.service<RingJobs>().add_source(backups);
  node.service<Rollups>().postpone_new_while([&node] { return is_committing_restore(*node.catalog().entries()); });
}

std::optional<Finding> find_backups_failing(Node& node) {
  return backups_failing(node.service<RemoteBackups>().problems());
}

}  // namespace

std::optional<Finding> backups_failing(const std::vector<std::string>& problems) {
  if (problems.empty()) return {};
  return make_finding(
      HealthLevel::warn, "Scheduled backups are failing or overdue.", in_a_row(problems) + ".",
      "Run `ringlet backup status`. Fix the cause, then repeat `ringlet backup schedule` to retry immediately.");
}

FeatureSpec backup_spec() {
  return {
      .add_services = add_remote_backups,
      .entry_kinds = {backup_job_entries(), backup_schedule_entries()},
      .health = {.findings = {{"backups_failing", find_backups_failing}}},
  };
}

}  // namespace ringlet
