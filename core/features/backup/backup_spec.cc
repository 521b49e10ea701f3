// What a node gets from backups in a directory or a bucket.
#include "core/features/backup/backup_spec.h"

#include <algorithm>

#include "core/base/numbers.h"
#include "core/catalog/catalog.h"
#include "core/features/backup/remote_backups.h"
#include "core/features/backup/take_over.h"
#include "core/features/jobs/ring_jobs.h"
#include "core/node/node.h"

namespace ringlet {
namespace {

void add_remote_backups(Node& node, const FeatureContext& context) {
  const ServiceOptions& options = context.options;
  auto& backups = node.add_service(
      std::make_unique<RemoteBackups>(node, context.entry_kinds, options.open_store, options.store_threads));
  for (const FeatureSpec& feature : context.features) backups.add_share(feature.backup);
  backups.add_share(ca_share());  // after the features, one of which may bring the CA itself
  node.service<RingJobs>().add_source(backups);
  for (const FeatureSpec& feature : context.features)
    if (feature.backup.watch_restores)
      feature.backup.watch_restores(node, [&node] { return is_committing_restore(*node.catalog().entries()); });
}

std::optional<Finding> find_backups_failing(Node& node) {
  return backups_failing(node.service<RemoteBackups>().problems());
}

std::optional<Finding> find_restore_unfinished(Node& node) {
  const std::vector<std::string> left = node.service<RemoteBackups>().unfinished();
  if (left.empty()) return {};
  return Finding{
      .title = "A restore has not brought back everything that the original did.",
      .means = "Still open: " + in_a_row(left) + ".",
      .todo =
          "If this box replaces a dead one, restore with `--take-over`, and settle what remains. Otherwise run "
          "`ringlet status --dismiss restore_unfinished`.",
      .is_local = false,
      .is_dismissible = true};
}

std::optional<Finding> find_backup_on_same_disk(Node& node) {
  const std::vector<Reminder> warnings = reminders_in(*node.catalog().entries(), kBackupOnSameDisk);
  if (warnings.empty()) return {};
  return Finding{.title = "Backups go to the disk that holds the data.",
                 .means = "The directory " + warnings.front().text + ".",
                 .todo =
                     "Back up to another disk or to S3. If another program copies that directory, run "
                     "`ringlet status --dismiss backup_on_same_disk`.",
                 .is_local = false,
                 .is_dismissible = true};
}

std::optional<Finding> find_no_second_copy(Node& node) {
  const std::vector<std::string> tables = node.service<RemoteBackups>().single_copies();
  if (tables.empty()) return {};
  return Finding{.level = HealthLevel::note,
                 .title = "Some data has no second copy.",
                 .means = "No replica, uplink or full backup covers " + counted(tables.size(), "table") +
                          ", so one failed disk loses those rows.",
                 .todo = "Schedule backups to another disk or to S3 with `ringlet backup schedule add`.",
                 .action_label = "Show backups",
                 .action_way = "#/backups",
                 .is_local = false};
}

HealthCheck check_backups(Node& node) {
  return backups_check(node.service<RemoteBackups>().status(), find_backup_on_same_disk(node).has_value());
}

}  // namespace

std::optional<Finding> backups_failing(const std::vector<std::string>& problems) {
  if (problems.empty()) return {};
  return make_finding(
      HealthLevel::warn, "Scheduled backups are failing or overdue.", in_a_row(problems) + ".",
      "Run `ringlet backup status`. Fix the cause, then repeat `ringlet backup schedule add` to retry immediately.");
}

HealthCheck backups_check(const RemoteBackupStatus& status, bool shares_disk) {
  const ScheduleStatus* latest = nullptr;
  for (const ScheduleStatus& schedule : status.schedules) {
    if (!schedule.problem.empty()) return {"Backups", "a scheduled backup has failed", "warn"};
    if (schedule.is_overdue) return {"Backups", "a scheduled backup is overdue", "warn"};
    if (!schedule.last_backup.empty() &&
        (latest == nullptr || schedule.seconds_since_success < latest->seconds_since_success))
      latest = &schedule;
  }
  if (latest == nullptr)
    return {"Backups", status.schedules.empty() ? "none scheduled" : "the first is not complete yet", "quiet"};
  if (shares_disk) return {"Backups", "on a schedule, to the same disk", "warn"};
  const uint64_t hours = latest->seconds_since_success / 3600;
  const std::string text = hours == 0   ? "less than an hour"
                           : hours < 48 ? counted(hours, "hour")
                                        : counted(hours / 24, "day");
  const char* const old = latest->may_be_older ? " old, not counting outages" : " old";
  return {"Backups", "on a schedule; the latest is " + text + old, "good"};
}

FeatureSpec backup_spec() {
  return {
      .add_services = add_remote_backups,
      .entry_kinds = {backup_job_entries(), backup_schedule_entries()},
      .health = {.findings = {{"backups_failing", find_backups_failing},
                              {"restore_unfinished", find_restore_unfinished, true},
                              {"backup_on_same_disk", find_backup_on_same_disk},
                              {"no_second_copy", find_no_second_copy}},
                 .check = check_backups},
      .backup = schedules_share(),
  };
}

}  // namespace ringlet
