// Each record lists its fields once, in a function that a Writer and a Reader both run.
#include "core/features/backup/backup_job.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/features/backup/sealed_object.h"
#include "core/snapshot/snapshot_folder.h"

namespace ringlet {
namespace {

constexpr uint8_t kVersion = 1;
constexpr uint64_t kRetrySecondsMin = 300, kOverdueMarginSeconds = 600;

// Writes the fields that it is shown, or reads them.
class Fields {
 public:
  explicit Fields(ByteWriter& out) : out_(&out) {}
  explicit Fields(ByteReader& in) : in_(&in) {}
  bool is_valid() const { return is_valid_ && (in_ == nullptr || !in_->bad()); }
  void require(bool holds) { is_valid_ = is_valid_ && holds; }

  void visit(uint64_t& number) { out_ != nullptr ? out_->unsigned_vint(number) : void(number = in_->unsigned_vint()); }
  void visit(Timestamp& time) { out_ != nullptr ? out_->signed_vint(time.raw) : void(time.raw = in_->signed_vint()); }
  void visit(std::string& text) { out_ != nullptr ? out_->sized_bytes(text) : void(text = in_->sized_bytes()); }
  void visit(Uuid& id) { out_ != nullptr ? out_->bytes(id.bytes()) : void(id = read_uuid(*in_)); }
  void visit(StoreAddress& store) {
    out_ != nullptr ? encode_store_address(store, *out_) : void(store = decode_store_address(*in_));
  }
  void visit(bool& flag) { choice(flag, true); }
  void visit(BackupKind& kind) { choice(kind, BackupKind::remove); }
  void visit(BackupJob::Stage& stage) { choice(stage, BackupJob::Stage::clean); }
  void visit(BackupWorker::State& state) { choice(state, BackupWorker::State::failed); }
  void visit(BackupTarget& t) {
    all(t.store, t.key);
    require(t.key.empty() || t.key.size() == kBackupKeyBytes);
  }
  void visit(BackupCounts& c) { all(c.files, c.bytes, c.moved_bytes, c.corrupt_files); }
  void visit(BackupWorker& w) { all(w.node, w.address, w.state, w.error, w.counts); }
  void visit(RestoredTable& t) { all(t.keyspace, t.table, t.files, t.bytes, t.hidden_rows); }
  void visit(RestoreRequest& r) {
    all(r.snapshot, r.keyspace, r.table, r.as_keyspace, r.as_table, r.incomplete, r.replace);
  }
  void visit(BackupOutcome& o) {
    all(o.job, o.kind, o.name, o.destination, o.error, o.counts, o.notes, o.missing, o.tables, o.kept);
  }
  void visit(BackupJob& j) {
    all(j.id, j.kind, j.stage, j.coordinator, j.target, j.request, j.with_roles, j.with_uplinks, j.backup, j.schedule,
        j.sequence, j.workers, j.outcome);
    if (in_ != nullptr && !in_->bad() && !in_->done()) j.request.until.emplace();
    if (j.request.until) visit(*j.request.until);
  }
  void visit(ScheduleMark& m) { all(m.sequence, m.trusted_at); }
  void visit(BackupSchedule& s) {
    all(s.id, s.target, s.every_seconds, s.keep, s.is_requested, s.attempt, s.success, s.problem, s.writers);
    require(s.every_seconds > 0 && s.every_seconds <= kBackupEverySecondsMax && s.keep > 0);
  }
  void visit(std::pair<std::string, ScheduleAges>& a) {
    all(a.first, a.second.attempt.sequence, a.second.attempt.millis, a.second.success.sequence,
        a.second.success.millis);
  }
  template <class T>
  void visit(std::vector<T>& items) {
    uint64_t count = items.size();
    visit(count);
    for (size_t i = 0; i < count && is_valid(); ++i) visit(in_ != nullptr ? items.emplace_back() : items[i]);
  }

 private:
  template <class... T>
  void all(T&... fields) {
    (visit(fields), ...);
  }
  template <class T>
  void choice(T& value, T last) {
    auto number = static_cast<uint64_t>(value);
    visit(number);
    require(number <= static_cast<uint64_t>(last));
    if (is_valid_) value = static_cast<T>(number);
  }

  ByteWriter* out_ = nullptr;
  ByteReader* in_ = nullptr;
  bool is_valid_ = true;
};

template <class T>
Bytes encode(T record) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kVersion);
  Fields fields(out);
  fields.visit(record);
  MUST(fields.is_valid());
  return bytes;
}

template <class T>
Result<T> decode(BytesView bytes) {
  ByteReader in(bytes);
  Fields fields(in);
  fields.require(in.u8() == kVersion);
  T record;
  fields.visit(record);
  if (!fields.is_valid() || !in.done()) return fail(Errc::corrupt, "a stored record of remote backups is malformed");
  return record;
}

template <class T>
std::optional<T> entry_in(const CatalogEntries& entries, std::string_view name) {
  const auto found = entries.find(name);
  if (found == entries.end()) return std::nullopt;
  auto record = decode<T>(found->second);
  return record ? std::optional(*std::move(record)) : std::nullopt;
}

using AgeList = std::vector<std::pair<std::string, ScheduleAges>>;

}  // namespace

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

std::string BackupSchedule::name_of(uint64_t sequence) const {
  const std::string number = std::to_string(sequence);
  return "auto-" + id + "-" + std::string(6 - std::min<size_t>(6, number.size()), '0') + number;
}

void RunningAge::advance(const ScheduleMark& mark, uint64_t by_millis) {
  millis = sequence == mark.sequence ? millis + by_millis : 0;
  sequence = mark.sequence;
}

uint64_t seconds_since(const ScheduleMark& mark, const RunningAge& age, Timestamp trusted_now) {
  const uint64_t running = age.sequence == mark.sequence ? age.millis / 1000 : 0;
  if (mark.trusted_at.raw <= 0 || trusted_now < mark.trusted_at) return running;
  return std::max(running, static_cast<uint64_t>(trusted_now.raw - mark.trusted_at.raw) / 1'000'000);
}

uint64_t seconds_until_due(const BackupSchedule& schedule, const ScheduleAges& ages, Timestamp trusted_now) {
  if (schedule.is_requested) return 0;
  const uint64_t every = schedule.every_seconds;
  const bool has_failed = schedule.success.sequence != schedule.attempt.sequence;
  const uint64_t pause = has_failed ? std::max(every / 8, std::min(every, kRetrySecondsMin)) : every;
  return pause - std::min(pause, seconds_since(schedule.attempt, ages.attempt, trusted_now));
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

Bytes encode_backup_job(const BackupJob& job) { return encode(job); }
Result<BackupJob> decode_backup_job(BytesView bytes) { return decode<BackupJob>(bytes); }
Bytes encode_backup_outcome(const BackupOutcome& outcome) { return encode(outcome); }
Result<BackupOutcome> decode_backup_outcome(BytesView bytes) { return decode<BackupOutcome>(bytes); }
Bytes encode_backup_schedule(const BackupSchedule& schedule) { return encode(schedule); }
Result<BackupSchedule> decode_backup_schedule(BytesView bytes) { return decode<BackupSchedule>(bytes); }
Bytes encode_schedule_ages(const AgesBySchedule& ages) { return encode(AgeList(ages.begin(), ages.end())); }

Result<AgesBySchedule> decode_schedule_ages(BytesView bytes) {
  TRY(const AgeList list, decode<AgeList>(bytes));
  return AgesBySchedule(list.begin(), list.end());
}

std::optional<BackupJob> job_in(const CatalogEntries& entries) { return entry_in<BackupJob>(entries, kBackupJobEntry); }

bool is_committing_restore(const CatalogEntries& entries) {
  const auto job = job_in(entries);
  return job && job->kind == BackupKind::restore && job->stage == BackupJob::Stage::commit;
}

std::optional<BackupOutcome> outcome_in(const CatalogEntries& entries) {
  return entry_in<BackupOutcome>(entries, kBackupOutcomeEntry);
}

std::vector<BackupSchedule> schedules_in(const CatalogEntries& entries) {
  std::vector<BackupSchedule> schedules;
  for (const auto& [id, bytes] : entries_under(entries, kBackupSchedulePrefix))
    if (auto schedule = decode_backup_schedule(bytes)) schedules.push_back(*std::move(schedule));
  return schedules;
}

}  // namespace ringlet
