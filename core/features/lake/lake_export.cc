// For each table: what there is to export and how it is cut (plan), then its tasks one after the other, then the export's place.
#include "core/features/lake/lake_export.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/base/checksum.h"
#include "core/features/lake/lake_changes.h"
#include "core/features/lake/lake_folder.h"
#include "core/features/lake/lake_spans.h"
#include "core/features/lake/row_files.h"
#include "core/snapshot/snapshot_gaps.h"
#include "core/storage/compaction/compaction_budget.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet {
namespace {

constexpr uint64_t kTasksWanted = 16;     // of a table of any size: so many parts can be made side by side
constexpr uint64_t kChangedShareMax = 2;  // a half of the files' bytes
constexpr size_t kGroupBytesLeast = 8u << 20;

std::string hex_of(uint64_t number) {
  Bytes bytes;
  ByteWriter(bytes).big(number);
  return to_hex(bytes);
}

class TableExport {
 public:
  TableExport(Disk& disk, const Clock& clock, const LakeOptions& options, CompactionBudget& budget,
              const std::vector<LakeSnapshot>& snapshots, TableRef table)
      : disk_(disk),
        clock_(clock),
        options_(options),
        reading_{disk, clock, budget, bytes_read_, options.give_way},
        snapshots_(snapshots),
        table_(std::move(table)),
        writer_("." + std::to_string(options.part) + "-of-" + std::to_string(options.parts)) {}

  Task<Result<LakeReport>> run() {
    const std::string path = options_.out + "/" + table_->keyspace + "." + table_->name;
    CO_TRY_STATUS(disk_.make_directory(path));
    const std::string lock_path = path + "/.export" + writer_ + ".lock";
    const auto lock = disk_.lock(lock_path);
    if (!lock && lock.error().code == Errc::locked)
      co_return fail(Errc::locked, "this part of " + path + " is already being exported");
    if (!lock) co_return fail(lock.error());
    auto report = co_await run_locked(path);
    (void)disk_.remove(lock_path);
    co_return report;
  }

 private:
  Task<Result<LakeReport>> run_locked(const std::string& path) {
    CO_TRY(LakeFolder folder, LakeFolder::open(disk_, path));
    CO_TRY_STATUS(plan(folder.last()));
    LakeReport report;
    if (was_there_) {
      report = {*folder.last(), folder.place_of(*folder.last()), true, true};
      co_return report;
    }
    CO_TRY_STATUS(folder.begin(record_));
    const LakeShare share = share_of(tasks_.size(), options_.part, options_.parts);
    LakeCounts mine;
    for (size_t task = share.first; task < share.end; ++task) {
      CO_TRY(auto counts, folder.done(task));
      if (!counts) {
        CO_TRY(counts, co_await export_task(folder.unfinished(), task));
        CO_TRY_STATUS(folder.note_done(task, *counts, writer_));
      }
      mine.rows += counts->rows;
      mine.deleted += counts->deleted;
      progress_.tasks_done = task + 1 - share.first;
    }
    CO_TRY(report.finished, folder.finish(record_, writer_));
    if (!report.finished) record_.counts = mine;
    report.folder = folder.place_of(record_);
    report.bytes_read = bytes_read_;
    report.record = std::move(record_);
    co_return report;
  }

  Status plan(const std::optional<LakeRecord>& last) {
    record_ = record_of(*table_, snapshots_);
    record_.format = options_.json ? "json" : "parquet";
    record_.codec = options_.json || options_.codec == ParquetCodec::none ? "none" : "lz4_raw";
    for (const LakeSnapshot& snapshot : snapshots_) TRY_STATUS(check_files(disk_, snapshot, table_->id));
    if (last && !options_.full) TRY_STATUS(check_follows(*last, record_));
    record_.why_full = last ? why_full_after(*last, record_) : "it is the first export";
    if (last && record_.why_full.empty() && is_same(*last) && (!options_.full || last->number == 1)) {
      was_there_ = true;
      return {};
    }
    if (record_.why_full.empty() && options_.full) record_.why_full = "a full export was requested";
    if (record_.why_full.empty()) record_.why_full = open_before(*last);
    const bool is_full = !record_.why_full.empty();
    if (is_full) before_.clear();
    record_.full = last ? last->full + (is_full ? 1 : 0) : 1;
    record_.number = is_full ? 1 : last->number + 1;
    if (!is_full) TRY_STATUS(find_changed_files());
    if (is_full || !changed_.empty()) TRY_STATUS(cut());
    progress_.tasks = share_of(tasks_.size(), options_.part, options_.parts).end -
                      share_of(tasks_.size(), options_.part, options_.parts).first;
    record_.tasks = tasks_.size();
    record_.plan = plan_id();
    return {};
  }

  bool is_same(const LakeRecord& last) const {
    return std::ranges::equal(last.snapshots, record_.snapshots, {}, &LakeRecord::Snapshot::id,
                              &LakeRecord::Snapshot::id);
  }

  // The snapshots of the last export, to compare with. Otherwise why that cannot be.
  std::string open_before(const LakeRecord& last) {
    for (const LakeRecord::Snapshot& known : last.snapshots) {
      auto snapshot = open_lake_snapshot(disk_, known.folder);
      const bool is_it = snapshot && hex_of(snapshot->id) == known.id && check_files(disk_, *snapshot, table_->id);
      if (!is_it) return "the last export's snapshot " + known.folder + " no longer exists";
      before_.push_back(*std::move(snapshot));
    }
    return "";
  }

  // Files that only one side has, or in which something may have expired between the two; all where the table was altered.
  Status find_changed_files() {
    std::map<uint64_t, unsigned> sides;  // by footer: a bit for each side that has the file
    Seconds earliest = kNoExpiry, latest{INT64_MIN};
    bool is_altered = false;
    for (const unsigned side : {1, 2})
      for (const LakeSnapshot& snapshot : side == 1 ? std::as_const(before_) : snapshots_) {
        earliest = std::min(earliest, to_seconds(snapshot.manifest.taken_at));
        latest = std::max(latest, to_seconds(snapshot.manifest.taken_at));
        const TableRef table = snapshot.manifest.schema->table(table_->id);
        is_altered |= table && table->version != table_->version;
        for (const SnapshotFile& file : snapshot.files_of(table_->id)) sides[file.footer_hash] |= side;
      }
    for (const auto* snapshots : {&std::as_const(before_), &snapshots_})
      for (const LakeSnapshot& snapshot : *snapshots)
        for (const SnapshotFile& file : snapshot.files_of(table_->id)) {
          const unsigned has = std::exchange(sides[file.footer_hash], 0);  // 0: looked at
          if (has == 0) continue;
          if (has == 3 && !is_altered) {
            TRY(const auto reader, SstableReader::open_at(disk_, snapshot.path_of(file), file.id));
            if (reader->statistics().max_expiry < earliest || reader->statistics().min_expiry > latest) continue;
          }
          changed_.emplace_back(&snapshot, file.id);
          changed_bytes_ += file.bytes;
        }
    return {};
  }

  Status cut() {
    std::vector<SstableStretch> stretches;
    std::set<uint64_t> known;
    for (const std::span<const LakeSnapshot> snapshots : {std::span(snapshots_), std::span(std::as_const(before_))}) {
      for (const LakeSnapshot& snapshot : snapshots) {
        for (const SnapshotFile& file : snapshot.files_of(table_->id)) {
          if (!known.insert(file.footer_hash).second) continue;
          TRY(auto more, sstable_stretches(disk_, snapshot.path_of(file), file.id));
          std::ranges::move(more, std::back_inserter(stretches));
          bytes_ += file.bytes;
        }
      }
    }
    tasks_ = cut_into_tasks(std::move(stretches),
                            std::clamp(bytes_ / kTasksWanted, options_.task_bytes_least, options_.task_bytes_most));
    return {};
  }

  // The same for everybody who would write the same files.
  std::string plan_id() const {
    std::string all = record_.table_id + record_.format + record_.codec + std::to_string(record_.full) + "/" +
                      std::to_string(record_.number);
    for (const auto& snapshot : record_.snapshots) all += " " + snapshot.id;
    for (const LakeSnapshot& snapshot : before_) all += " since " + hex_of(snapshot.id);
    for (const LakeTask& task : tasks_) all += " " + to_hex(task.begin.prefix) + ":" + to_hex(task.begin.position);
    return hex_of(hash64(all));
  }

  Result<std::unique_ptr<RowFile>> begin_rows(PartFile& file) const {
    if (options_.json) return json_rows(file, table_);
    return parquet_rows(
        file, table_, {.codec = options_.codec, .group_bytes = std::max(kGroupBytesLeast, options_.memory_bytes / 4)});
  }

  // Where much has changed, to look for the places would only read it once more.
  Task<Result<std::vector<LakeTask>>> spans_of(const LakeTask& task, const RequestContext& context) {
    if (before_.empty() || changed_bytes_ > bytes_ / kChangedShareMax) co_return std::vector{task};
    LakeSpans spans(task, bytes_ / tasks_.size() / options_.span_bytes, !table_->statics.empty());
    const ReadRange range = task.range();
    for (const auto& [snapshot, id] : changed_) {
      CO_TRY(const LakeFiles file, open_lake_files(reading_, *snapshot, table_->id, {id}, range));
      FragmentStream& stream = *file.runs.front();
      for (Fragment fragment;;) {
        CO_TRY(const Step step, stream.next(fragment));
        if (step == Step::end) break;
        if (step == Step::blocked) CO_TRY_STATUS(co_await stream.load(context));
        if (step != Step::fragment) continue;
        if (!spans.add(fragment)) co_return spans.spans();
        const bool has_position = fragment.kind == Fragment::Kind::row || fragment.kind == Fragment::Kind::marker;
        if (has_position && task.is_past(fragment.prefix, fragment.position)) break;
      }
    }
    co_return spans.spans();
  }

  Task<Status> export_span(const LakeTask& span, RowFile& rows, LakeCounts& counts, const RequestContext& context) {
    std::unique_ptr<LakeRows> before;
    if (!before_.empty()) {
      CO_TRY(before, LakeRows::open(reading_, before_, table_, span));
    }
    CO_TRY(auto now, LakeRows::open(reading_, snapshots_, table_, span));
    LakeChanges changes(std::move(before), std::move(now));
    while (true) {
      CO_TRY(const Step step, changes.next());
      if (step == Step::end) co_return Status{};
      if (step == Step::blocked) {
        if (options_.progress) options_.progress(record_.table, progress_);
        CO_TRY_STATUS(co_await changes.load(context));
        continue;
      }
      CO_TRY_STATUS(rows.add(changes.row(), changes.is_deleted()));
      ++counts.rows;
      counts.deleted += changes.is_deleted() ? 1 : 0;
      ++progress_.rows;
    }
  }

  Task<Result<LakeCounts>> export_task(const std::string& folder, size_t at) {
    const RequestContext context{clock_};
    CO_TRY(const std::vector<LakeTask> spans, co_await spans_of(tasks_[at], context));
    CO_TRY(const auto file,
           PartFile::create(disk_, folder, part_name(at) + (options_.json ? ".json" : ".parquet"), writer_));
    CO_TRY(const auto rows, begin_rows(*file));
    LakeCounts counts;
    for (const LakeTask& span : spans) CO_TRY_STATUS(co_await export_span(span, *rows, counts, context));
    CO_TRY_STATUS(rows->finish());
    // Where a table is empty, one file says which columns it has.
    if (counts.rows > 0 || (at == 0 && record_.number == 1)) CO_TRY_STATUS(file->publish());
    co_return counts;
  }

  Disk& disk_;
  const Clock& clock_;
  const LakeOptions& options_;
  uint64_t bytes_read_ = 0;
  const LakeReading reading_;
  const std::vector<LakeSnapshot>& snapshots_;
  const TableRef table_;
  const std::string writer_;  // part of names that no other process may use at the same time
  std::vector<LakeSnapshot> before_;
  std::vector<std::pair<const LakeSnapshot*, FileId>> changed_;
  uint64_t bytes_ = 0, changed_bytes_ = 0;  // of the files of both sides
  std::vector<LakeTask> tasks_;
  LakeRecord record_;
  LakeProgress progress_;
  bool was_there_ = false;
};

Result<std::vector<TableRef>> tables_of(const Schema& schema, const LakeOptions& options) {
  std::vector<TableRef> tables;
  for (const auto& [keyspace_name, keyspace] : schema.keyspaces)
    for (const auto& [name, table] : keyspace->tables)
      if (options.table.empty() ? !is_system_keyspace(keyspace_name)
                                : options.keyspace == keyspace_name && options.table == name)
        tables.push_back(table);
  if (!tables.empty()) return tables;
  return fail(Errc::not_found, options.table.empty() ? "there is no table in the snapshot"
                                                     : "there is no table " + options.keyspace + "." + options.table +
                                                           " in the snapshot");
}

}  // namespace

Task<Result<std::vector<LakeReport>>> export_to_lake(Disk& disk, const Clock& clock, LakeOptions options) {
  std::vector<LakeSnapshot> snapshots;
  for (const std::string& folder : options.snapshots) {
    CO_TRY(LakeSnapshot snapshot, open_lake_snapshot(disk, folder));
    snapshots.push_back(std::move(snapshot));
  }
  const auto newest =
      std::ranges::max_element(snapshots, {}, [](const LakeSnapshot& s) { return s.manifest.taken_at; });
  CO_TRY(const auto tables, tables_of(*newest->manifest.schema, options));
  std::vector<SnapshotSummary> parts;
  parts.reserve(snapshots.size());
  for (const LakeSnapshot& snapshot : snapshots) parts.push_back(summary_of(snapshot.folder, snapshot.manifest));
  const SnapshotGaps gaps = gaps_of(parts, {options.keyspace, options.table});
  if (!gaps.missing.empty() && !options.incomplete)
    co_return fail(Errc::invalid,
                   "these snapshots lack " + gaps.summary() +
                       ". Nothing was exported: name the snapshot directory of every node, or add --incomplete");
  for (const std::string& gap : gaps.missing) options.warn("the export lacks " + gap);
  for (const std::string& doubt : gaps.doubts) options.warn(doubt);
  CompactionBudget budget(options.bytes_per_second);
  std::vector<LakeReport> reports;
  for (const TableRef& table : tables) {
    TableExport one(disk, clock, options, budget, snapshots, table);
    CO_TRY(LakeReport report, co_await one.run());
    reports.push_back(std::move(report));
  }
  co_return reports;
}

}  // namespace ringlet
