// The part of RemoteBackups that says how the job and the schedules stand. It changes nothing.
#include "core/base/numbers.h"
#include "core/features/backup/remote_backups.h"
#include "core/node/node.h"

namespace ringlet {

uint64_t RemoteBackups::due_in(const BackupSchedule& schedule, const ScheduleAges& ages) const {
  return seconds_until_due(schedule, ages, trusted_now(), node_.time().now());
}

RemoteBackupStatus RemoteBackups::status() const {
  const CatalogEntriesRef entries = node_.catalog().entries();
  RemoteBackupStatus status{.running = job_in(*entries),
                            .last = is_unrecorded_the_last(*entries) ? unrecorded_ : outcome_in(*entries)};
  if (status.running) status.running->target = {.store = {.url = status.running->target.store.url}};
  if (status.running && status.running->id == working_on_) {
    status.bytes = progress_.bytes;
    status.bytes_done = progress_.bytes_done;
  }
  for (const BackupSchedule& schedule : schedules_in(*entries)) {
    const ScheduleAges ages = ages_.contains(schedule.id) ? ages_.at(schedule.id) : ScheduleAges{};
    status.schedules.push_back(
        {.destination = schedule.target.store.url,
         .last_backup = schedule.success.sequence == 0 ? "" : schedule.name_of(schedule.success.sequence),
         .problem = schedule.problem,
         .every_seconds = schedule.every_seconds,
         .keep = schedule.keep,
         .seconds_until_due = due_in(schedule, ages),
         .seconds_since_success = seconds_since(schedule.success, ages.success, trusted_now()),
         .is_encrypted = !schedule.target.key.empty(),
         .is_overdue = is_overdue(schedule, ages, trusted_now()),
         .may_be_older = schedule.success.sequence != 0 && !is_dated(schedule.success, trusted_now()),
         .time = schedule.time});
  }
  return status;
}

std::vector<std::string> RemoteBackups::problems() const {
  std::vector<std::string> problems;
  for (const ScheduleStatus& schedule : status().schedules) {
    if (!schedule.problem.empty())
      problems.push_back("The last backup to " + schedule.destination + " failed: " + schedule.problem);
    else if (schedule.is_overdue)
      problems.push_back("No backup to " + schedule.destination + " has finished for " +
                         rough_span(static_cast<double>(schedule.seconds_since_success)));
  }
  return problems;
}

}  // namespace ringlet
