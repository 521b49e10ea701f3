// An entry that cannot be decoded counts as absent.
#include "core/features/backup/backup_job.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/base/numbers.h"
#include "core/data/time_of_day.h"
#include "core/features/backup/sealed_object.h"
#include "core/snapshot/snapshot_folder.h"

namespace ringlet {

// Fields finds these by their arguments, so they cannot be in an unnamed namespace.
static void fields_of(Fields& f, BackupTarget& t) {
  address_fields(f, t.store, "backups to");
  f(t.key);
  f.secret(!t.key.empty(), "the encryption key of backups to ", t.store.url);
  f.require(t.key.empty() || t.key.size() == kBackupKeyBytes);
}
static void fields_of(Fields& f, BackupCounts& c) { f(c.files, c.bytes, c.moved_bytes, c.corrupt_files); }
static void fields_of(Fields& f, BackupWorker& w) {
  f(w.node, w.address);
  f.choice(w.state, BackupWorker::State::failed);
  f(w.error, w.counts);
}
static void fields_of(Fields& f, RestoredTable& t) { f(t.keyspace, t.table, t.files, t.bytes, t.hidden_rows); }
static void fields_of(Fields& f, BackupOutcome& o) {
  f(o.job);
  f.choice(o.kind, BackupKind::remove);
  f(o.name, o.destination, o.error, o.counts, o.notes, o.missing, o.tables, o.kept);
}
static void fields_of(Fields& f, ScheduleMark& m) { f(m.sequence, m.trusted_at); }
static void fields_of(Fields& f, ScheduleAges& a) {
  f(a.attempt.sequence, a.attempt.millis, a.success.sequence, a.success.millis);
}

namespace {

constexpr uint8_t kVersion = 1, kTwoPhaseVersion = 2, kTimeOfDayVersion = 2;
constexpr uint64_t kRetrySecondsMin = 300, kOverdueMarginSeconds = 600;
constexpr int64_t kScheduleHourSeconds = 3600, kScheduleDaySeconds = 86400;
constexpr int64_t kDriftSecondsMin = 30, kRunningPerDrift = 4;
constexpr std::string_view kRecordName = "a stored record of remote backups";

void job_fields(Fields& f, BackupJob& j) {
  RestoreRequest& r = j.request;
  const uint8_t version = f.version(j.is_two_phase ? kTwoPhaseVersion : kVersion, kVersion, kTwoPhaseVersion);
  f(j.id);
  f.choice(j.kind, BackupKind::remove);
  f.choice(j.stage, BackupJob::Stage::clean);
  f(j.coordinator, j.target, r.snapshot, r.keyspace, r.table, r.as_keyspace, r.as_table, r.incomplete, r.replace);
  f(j.with_roles, j.with_uplinks, j.backup, j.schedule, j.sequence, j.workers, j.outcome);
  if (version != kTwoPhaseVersion) return f.trailing(r.until);
  if (f.is_reading()) j.is_two_phase = true;
  f.require(j.kind == BackupKind::restore);
  bool has_id = r.of_ring.has_value(), has_until = r.until.has_value();
  f.flags({&r.backups, &r.undo_losses, &r.to_all_replicas, &j.workers_match_parts, &has_id, &has_until, &r.accepts_loss,
           &j.takes_over});
  f(r.kept_as);
  f.optional(r.of_ring, has_id);
  f.optional(r.until, has_until);
  f.require(!r.of_ring || r.of_ring->version() == 1);
}

void outcome_fields(Fields& f, BackupOutcome& outcome) {
  constexpr uint8_t kTimedVersion = 2;
  const uint8_t version = f.version(outcome.ended.raw == 0 ? kVersion : kTimedVersion, kVersion, kTimedVersion);
  f(outcome);
  if (version == kTimedVersion) f(outcome.ended);
}

void schedule_fields(Fields& f, BackupSchedule& s) {
  const uint8_t version = f.version(s.time.at.empty() ? kVersion : kTimeOfDayVersion, kVersion, kTimeOfDayVersion);
  f(s.id, s.target, s.every_seconds, s.keep, s.is_requested, s.attempt, s.success, s.problem, s.writers);
  f.require(s.every_seconds > 0 && s.every_seconds <= kBackupEverySecondsMax && s.keep > 0);
  if (version != kTimeOfDayVersion) return;
  f(s.time.at, s.time.zone);
  f.require(parse_time_of_day(s.time.at) && s.every_seconds % kScheduleDaySeconds == 0);
}

Status check_schedule_time(const ScheduleTime& time, uint64_t every_seconds) {
  if (time.at.empty())
    return time.zone.empty() ? Status{} : fail(Errc::invalid, "--time-zone needs --at, such as --at 02:00");
  if (!parse_time_of_day(time.at))
    return fail(Errc::invalid, "--at needs a time of day from 00:00 to 23:59, such as 02:00");
  if (every_seconds % kScheduleDaySeconds != 0)
    return fail(Errc::invalid, "with --at, the time between backups must be whole days: use --every 1d or --every 7d");
  return check_time_zone(time.zone);
}

// Until the time of day comes for which the last attempt does not stand. It is 0 if that has passed while the node was off.
uint64_t seconds_until_time(const BackupSchedule& schedule, const RunningAge& age, Timestamp trusted_now,
                            Timestamp wall) {
  const int64_t now = (trusted_now.raw > 0 ? trusted_now : wall).raw / 1'000'000;
  const auto running = static_cast<int64_t>(seconds_since(schedule.attempt, age, Timestamp{0}));
  const auto every = static_cast<int64_t>(schedule.every_seconds);
  // Running time dates the attempt only roughly. Without a margin, a clock that drifts would repeat the backup. The margin starts
  // small, so that an attempt shortly before the time of day, such as a new schedule's first, does not stand for that time.
  const int64_t margin = std::min(kScheduleHourSeconds, kDriftSecondsMin + (running / kRunningPerDrift));
  const int64_t attempted =
      is_dated(schedule.attempt, trusted_now) ? schedule.attempt.trusted_at.raw / 1'000'000 : now - running + margin;
  const int64_t due = last_time_of_day(schedule.time.zone, parse_time_of_day(schedule.time.at).value_or(0), attempted,
                                       every / kScheduleDaySeconds);
  return static_cast<uint64_t>(std::max<int64_t>(0, std::min(due - now, every + 2 * kScheduleHourSeconds - running)));
}

void ages_fields(Fields& f, AgesBySchedule& ages) {
  f.version(kVersion);
  f(ages);
}

template <class T>
std::optional<T> entry_in(const CatalogEntries& entries, std::string_view name, Result<T> (*decode)(BytesView)) {
  const auto found = entries.find(name);
  if (found == entries.end()) return std::nullopt;
  auto record = decode(found->second);
  return record ? std::optional(*std::move(record)) : std::nullopt;
}

}  // namespace

EntryKind backup_job_entries() {
  return {kBackupJobEntry,
          [](BytesView value, SecretNames& names) { find_secrets<BackupJob>(value, job_fields, names); }};
}

EntryKind backup_schedule_entries() {
  return {kBackupSchedulePrefix,
          [](BytesView value, SecretNames& names) { find_secrets<BackupSchedule>(value, schedule_fields, names); }};
}

void BackupCounts::add(const BackupCounts& other) {
  files += other.files;
  bytes += other.bytes;
  moved_bytes += other.moved_bytes;
  corrupt_files += other.corrupt_files;
}

std::vector<NodeId> BackupJob::nodes() const {
  std::vector<NodeId> ids;
  ids.reserve(workers.size());
  for (const BackupWorker& worker : workers) ids.push_back(worker.node);
  return ids;
}

bool BackupJob::is_waiting_for(const NodeId& node) const {
  return stage != Stage::commit && std::ranges::any_of(workers, [&node](const BackupWorker& worker) {
           return worker.node == node && worker.state == BackupWorker::State::working;
         });
}

bool BackupJob::has_workers_left() const {
  return std::ranges::any_of(workers, [this](const BackupWorker& worker) { return is_waiting_for(worker.node); });
}

std::string BackupJob::snapshot_name() const { return transfer_snapshot_name(id); }

SetEntry entry_of(const BackupSchedule& schedule) {
  return {std::string(kBackupSchedulePrefix) + schedule.id, encode_backup_schedule(schedule)};
}

Result<SetEntry> plan_schedule(const CatalogEntries& entries, const BackupTarget& target, uint64_t every_seconds,
                               uint64_t keep, const std::string& new_id, const ScheduleTime& time) {
  if (every_seconds == 0 || every_seconds > kBackupEverySecondsMax)
    return fail(Errc::invalid, "the time between backups must be between one second and 366 days");
  if (keep == 0 || keep > kBackupsKeptMax)
    return fail(Errc::invalid, "the number of backups to keep must be between 1 and " + grouped(kBackupsKeptMax));
  TRY_STATUS(check_schedule_time(time, every_seconds));
  const std::vector<BackupSchedule> all = schedules_in(entries);
  const auto known =
      std::ranges::find(all, target.store.url, [](const BackupSchedule& one) { return one.target.store.url; });
  if (known == all.end() && all.size() >= kBackupSchedulesMax)
    return fail(Errc::invalid,
                "a ring can have at most " + counted(kBackupSchedulesMax, "backup schedule") + ": remove one first");
  if (known != all.end() && !known->target.key.empty() && target.key.empty())
    return fail(Errc::invalid,
                "the schedule for " + target.store.url +
                    " is encrypted: specify --key-file again, or remove the schedule first to switch encryption off");
  BackupSchedule schedule = known != all.end() ? *known : BackupSchedule{.id = new_id};
  schedule.is_requested |= schedule.target.key != target.key;  // no backup has the new key yet
  schedule.target = target;
  schedule.every_seconds = every_seconds;
  schedule.keep = keep;
  schedule.time = time;
  schedule.is_requested |= known == all.end() || !schedule.problem.empty();  // the change may be the fix
  return entry_of(schedule);
}

std::string short_job_id(const Uuid& job) { return to_hex(job.bytes().substr(0, 6)); }

std::string describe(const BackupOutcome& outcome) {
  constexpr const char* kKinds[] = {"the backup ", "the restore of ", "the verification of ", "the deletion of "};
  if (outcome.destination.empty()) return "the restore of the snapshot " + outcome.name;
  return kKinds[static_cast<size_t>(outcome.kind)] + outcome.name + " at " + outcome.destination;
}

std::string BackupSchedule::name_of(uint64_t sequence) const {
  const std::string number = std::to_string(sequence);
  return "auto-" + id + "-" + std::string(6 - std::min<size_t>(6, number.size()), '0') + number;
}

void RunningAge::advance(const ScheduleMark& mark, uint64_t by_millis) {
  millis = sequence == mark.sequence ? millis + by_millis : 0;
  sequence = mark.sequence;
}

bool is_dated(const ScheduleMark& mark, Timestamp trusted_now) {
  return mark.trusted_at.raw > 0 && trusted_now >= mark.trusted_at;
}

uint64_t seconds_since(const ScheduleMark& mark, const RunningAge& age, Timestamp trusted_now) {
  const uint64_t running = age.sequence == mark.sequence ? age.millis / 1000 : 0;
  if (!is_dated(mark, trusted_now)) return running;
  return std::max(running, static_cast<uint64_t>(trusted_now.raw - mark.trusted_at.raw) / 1'000'000);
}

uint64_t seconds_until_due(const BackupSchedule& schedule, const ScheduleAges& ages, Timestamp trusted_now,
                           Timestamp wall) {
  if (schedule.is_requested) return 0;
  const uint64_t every = schedule.every_seconds;
  const bool has_failed = schedule.success.sequence != schedule.attempt.sequence;
  const uint64_t pause = has_failed ? std::max(every / 8, std::min(every, kRetrySecondsMin)) : every;
  const uint64_t by_interval = pause - std::min(pause, seconds_since(schedule.attempt, ages.attempt, trusted_now));
  if (schedule.time.at.empty()) return by_interval;
  const uint64_t by_time = seconds_until_time(schedule, ages.attempt, trusted_now, wall);
  return has_failed ? std::min(by_interval, by_time) : by_time;
}

bool is_overdue(const BackupSchedule& schedule, const ScheduleAges& ages, Timestamp trusted_now) {
  return seconds_since(schedule.success, ages.success, trusted_now) >
         2 * schedule.every_seconds + kOverdueMarginSeconds;
}

std::vector<std::string> backups_to_prune(std::vector<BackupHead> heads, const BackupSchedule& schedule) {
  MUST(schedule.keep > 0);
  std::erase_if(heads, [&schedule](const BackupHead& head) {
    return head.schedule != schedule.id || head.name != schedule.name_of(head.sequence) ||
           head.sequence > schedule.attempt.sequence;
  });
  std::ranges::sort(heads, std::greater{}, &BackupHead::sequence);
  std::vector<std::string> names;
  uint64_t complete = 0, incomplete = 0;
  for (const BackupHead& head : heads) {
    const bool is_kept =
        head.is_complete() ? ++complete <= schedule.keep : complete == 0 && ++incomplete <= schedule.keep;
    if (!is_kept) names.push_back(head.name);
  }
  return names;
}

Bytes encode_backup_job(const BackupJob& job) { return encode_record(job, job_fields); }
Result<BackupJob> decode_backup_job(BytesView bytes) {
  return decode_record<BackupJob>(bytes, job_fields, kRecordName);
}
Bytes encode_backup_outcome(const BackupOutcome& outcome) { return encode_record(outcome, outcome_fields); }
Result<BackupOutcome> decode_backup_outcome(BytesView bytes) {
  return decode_record<BackupOutcome>(bytes, outcome_fields, kRecordName);
}
Bytes encode_backup_schedule(const BackupSchedule& schedule) { return encode_record(schedule, schedule_fields); }
Result<BackupSchedule> decode_backup_schedule(BytesView bytes) {
  return decode_record<BackupSchedule>(bytes, schedule_fields, kRecordName);
}
Bytes encode_schedule_ages(const AgesBySchedule& ages) { return encode_record(ages, ages_fields); }
Result<AgesBySchedule> decode_schedule_ages(BytesView bytes) {
  return decode_record<AgesBySchedule>(bytes, ages_fields, kRecordName);
}

std::optional<BackupJob> job_in(const CatalogEntries& entries) {
  return entry_in(entries, kBackupJobEntry, decode_backup_job);
}

bool is_committing_restore(const CatalogEntries& entries) {
  const auto job = job_in(entries);
  return job && job->kind == BackupKind::restore && job->stage == BackupJob::Stage::commit;
}

std::optional<BackupOutcome> outcome_in(const CatalogEntries& entries, std::string_view entry) {
  return entry_in(entries, entry, decode_backup_outcome);
}

std::vector<BackupSchedule> schedules_in(const CatalogEntries& entries) {
  std::vector<BackupSchedule> schedules;
  for (const auto& [id, bytes] : entries_under(entries, kBackupSchedulePrefix))
    if (auto schedule = decode_backup_schedule(bytes)) schedules.push_back(*std::move(schedule));
  return schedules;
}

}  // namespace ringlet
