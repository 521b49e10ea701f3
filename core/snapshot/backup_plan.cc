// Walks the runs in order and collects files, truncations and schemas; then settles which tables and files are
// restored. Gaps are no error here: they are listed in words.
#include "core/snapshot/backup_plan.h"

#include <algorithm>
#include <set>

#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/data/time_text.h"
#include "core/snapshot/restore_until.h"

namespace ringlet {

std::string utc_text(Timestamp at) { return timestamp_text(at.raw / 1000); }

namespace {

class Plan {
 public:
  Plan(const SnapshotManifest& snapshot, const std::map<uint64_t, BackupRun>& runs, bool undo_losses,
       std::optional<Timestamp> until)
      : snapshot_(snapshot), runs_(runs), undo_losses_(undo_losses), until_(until) {}

  BackupPlan make() {
    plan_.through = snapshot_.taken_at;
    for (const SnapshotFile& file : snapshot_.files) take(file, 0);
    for (const auto& [name, keyspace] : snapshot_.schema->keyspaces)
      for (const auto& [table_name, table] : keyspace->tables) wanted_.insert(table->id);
    latest_ = snapshot_.schema;
    if (snapshot_.backups.number == 0)
      missing(snapshot_.taken_at, first_after(), "incremental backups were off when the snapshot was taken");
    follow();
    settle_schema();
    settle_files();
    return std::move(plan_);
  }

 private:
  struct Taken {
    SnapshotFile file;
    uint64_t order;
  };
  struct Mark {
    FlushedThrough what;
    uint64_t order;
    Timestamp at;
  };

  bool is_ignored(Timestamp at) const { return until_ && at > *until_; }

  void missing(Timestamp from, Timestamp to, const std::string& why) {
    const std::string end = to == Timestamp{INT64_MAX} ? " onward" : " to " + utc_text(to);
    plan_.missing.push_back("the data flushed from " + utc_text(from) + end + " (" + why + ")");
  }

  bool counts(uint64_t number, const BackupRun& run) const {
    if (run.begins().of_restore) return false;
    return snapshot_.backups.number == 0 ? run.records.back().at >= snapshot_.taken_at
                                         : number >= snapshot_.backups.number;
  }
  Timestamp first_after() const {
    for (const auto& [number, run] : runs_)
      if (counts(number, run)) return run.records.front().at;
    return Timestamp{INT64_MAX};
  }

  // Walks the runs in their order. `before`: the run that the next one must go on from, or there is a gap.
  void follow() {
    const BackupRun* before = nullptr;
    for (const auto& [number, run] : runs_) {
      if (!counts(number, run)) continue;
      check_link(before, run);
      walk(run);
      before = &run;
      ++plan_.runs;
    }
    if (before == nullptr && snapshot_.backups.number != 0)
      missing(snapshot_.taken_at, Timestamp{INT64_MAX}, "the backup run that began with the snapshot is missing");
  }

  void check_link(const BackupRun* before, const BackupRun& run) {
    const BackupBegins& begins = run.begins();
    const Timestamp until = run.records.front().at;
    if (before == nullptr) {
      if (snapshot_.backups.number != 0 && begins.place != snapshot_.backups)
        missing(snapshot_.taken_at, until, "the backup run that began with the snapshot is missing");
      return;
    }
    if (begins.previous.number == 0) {
      missing(begins.missing_since.raw == 0 ? before->records.back().at : begins.missing_since, until, begins.why);
    } else if (begins.previous != before->begins().place) {
      missing(before->records.back().at, until, "a backup run is missing");
    } else if (begins.previous_records != before->records.size()) {
      missing(before->records.back().at, until, "the log of the previous backup run is truncated");
    }
  }

  void walk(const BackupRun& run) {
    for (const BackupRecord& record : run.records) {
      ++order_;
      plan_.through = std::max(plan_.through, record.at);
      if (const auto* schema = std::get_if<SchemaRef>(&record.what)) learn(*schema, record.at);
      if (const auto* file = std::get_if<SnapshotFile>(&record.what)) {
        take(*file, run.begins().place.number);
        plan_.last_flush[file->table] = record.at;
      }
      if (is_ignored(record.at)) continue;
      if (const auto* mark = std::get_if<FlushedThrough>(&record.what)) marks_.push_back({*mark, order_, record.at});
      if (const auto* place = std::get_if<BackupPlace>(&record.what)) take_restored(*place, record.at);
    }
  }

  void take_restored(const BackupPlace& place, Timestamp at) {
    const auto run = runs_.find(place.number);
    if (run == runs_.end() || run->second.begins().place != place)
      return missing(at, at, "the data of a restore at that time is missing");
    for (const BackupRecord& record : run->second.records)
      if (const auto* file = std::get_if<SnapshotFile>(&record.what)) take(*file, place.number);
  }

  void take(const SnapshotFile& file, uint64_t run) {
    if (!taken_ids_.insert(file.id).second) return;  // the snapshot has it, too
    taken_.push_back({file, order_});
    taken_.back().file.run = run;
  }

  // Remembers each table as it was last. Tables made since the snapshot are wanted, too, if the snapshot was of all
  // tables.
  void learn(const SchemaRef& schema, Timestamp at) {
    for (const auto& [name, keyspace] : schema->keyspaces)
      for (const auto& [table_name, table] : keyspace->tables) {
        if (is_set_aside(table_name)) continue;  // its source has it
        if (is_change_log(table->id)) continue;
        if (snapshot_.whole) wanted_.insert(table->id);
        seen_[table->id] = {table, keyspace};
        if (!is_ignored(at)) before_until_[table->id] = table;
      }
    for (const TableId& id : wanted_)
      if (!schema->table(id) && dropped_at_.try_emplace(id, at).second) {
        // In a ring, TRUNCATE and a restore that replaces give the table a new ID, and that is no DROP.
        const TableRef gone = seen_.contains(id) ? seen_[id].first : snapshot_.schema->table(id);
        if (!schema->table(gone->keyspace, gone->name)) plan_.dropped.insert(id);
      }
    latest_ = schema;
  }

  void settle_schema() {
    auto schema = std::make_shared<Schema>();
    schema->version = latest_->version;
    // Of the tables that have had one name since `until`, the first to be dropped is the one that had it then.
    std::set<std::pair<Timestamp, TableId>> dropped_later;
    for (const auto& [id, at] : dropped_at_)
      if (is_ignored(at) && !latest_->table(id)) dropped_later.emplace(at, id);
    for (const auto& [at, id] : dropped_later) {
      add_table(*schema, id, false);
      wanted_.erase(id);
    }
    for (const bool gone : {false, true})  // live tables first: a dropped table of the same name must not take it
      for (const TableId& id : wanted_) {
        const bool is_gone = !latest_->table(id);
        if (is_gone == gone) add_table(*schema, id, is_gone);
      }
    plan_.merged = snapshot_;
    plan_.merged.files.clear();
    plan_.merged.schema = std::move(schema);
  }

  void add_table(Schema& schema, const TableId& id, bool is_gone) {
    const auto seen = seen_.find(id);
    const TableRef table = seen != seen_.end() ? seen->second.first : snapshot_.schema->table(id);
    const KeyspaceRef home = seen != seen_.end() ? seen->second.second : snapshot_.schema->keyspace(table->keyspace);
    const bool taken = schema.table(table->keyspace, table->name) != nullptr;
    if (is_gone && (!undo_losses_ || taken)) {
      if (undo_losses_) plan_.not_undone.push_back(table);
      plan_.left_out.push_back(table->keyspace + "." + table->name + " was dropped" +
                               (dropped_at_.contains(id) ? " before " + utc_text(dropped_at_[id]) : ""));
      return;
    }
    if (taken) return;  // it was created after `until`
    KeyspaceRef& slot = schema.keyspaces[table->keyspace];
    auto keyspace = std::make_shared<Keyspace>(slot ? *slot : *home);
    if (!slot) keyspace->tables.clear();
    if (!is_gone) keyspace->options = home->options;  // a dropped table knows only earlier ones
    const TableRef earlier = before_until_.contains(id) ? before_until_[id] : snapshot_.schema->table(id);
    keyspace->tables[table->name] = until_ ? table_until(*table, earlier, *until_) : table;
    slot = std::move(keyspace);
  }

  bool is_truncated(const Taken& taken) const {
    std::map<uint16_t, std::set<uint16_t>> shards;  // by how many there were
    for (const Mark& mark : marks_) {
      if (mark.what.table != taken.file.table || mark.order <= taken.order) continue;
      if (mark.what.shard_count == taken.file.shard_count && mark.what.shard == taken.file.shard) return true;
      auto& of_count = shards[mark.what.shard_count];
      of_count.insert(mark.what.shard);
      if (of_count.size() == mark.what.shard_count) return true;
    }
    return false;
  }

  void settle_files() {
    std::set<TableId> told;
    for (const Taken& taken : taken_) {
      const TableRef table = plan_.merged.schema->table(taken.file.table);
      if (!table) continue;
      if (undo_losses_ || !is_truncated(taken)) {
        plan_.merged.files.push_back(taken.file);
      } else if (told.insert(table->id).second) {
        const auto last = std::ranges::find_if(marks_.rbegin(), marks_.rend(),
                                               [&](const Mark& mark) { return mark.what.table == table->id; });
        plan_.left_out.push_back(table->keyspace + "." + table->name + " was truncated at " + utc_text(last->at) +
                                 ": its earlier data is not restored");
      }
    }
  }

  const SnapshotManifest& snapshot_;
  const std::map<uint64_t, BackupRun>& runs_;
  const bool undo_losses_;
  const std::optional<Timestamp> until_;
  BackupPlan plan_;
  uint64_t order_ = 0;
  std::vector<Taken> taken_;
  std::set<FileId> taken_ids_;
  std::vector<Mark> marks_;
  std::set<TableId> wanted_;
  std::map<TableId, std::pair<TableRef, KeyspaceRef>> seen_;
  std::map<TableId, TableRef> before_until_;  // the last definitions
  std::map<TableId, Timestamp> dropped_at_;
  SchemaRef latest_;
};

}  // namespace

BackupPlan plan_backups(const SnapshotManifest& snapshot, const std::map<uint64_t, BackupRun>& runs, bool undo_losses,
                        std::optional<Timestamp> until) {
  return Plan(snapshot, runs, undo_losses, until).make();
}

}  // namespace ringlet
