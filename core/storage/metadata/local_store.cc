// Runs each call on the local executor. After a failed sync the database is opened again, which settles what its log
// holds. If that fails after a change of manifest or catalog, its outcome is unknown, and all such changes fail until their
// owner has read anew: the catalog does that by itself, the manifest is read by a restart.
#include "core/storage/metadata/local_store.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/env/run_on.h"
#include "core/storage/metadata/local_schema.h"
#include "core/storage/metadata/local_tables.h"
#include "core/storage/metadata/schema_log.h"
#include "core/storage/metadata/sqlite_log.h"
#include "core/storage/metadata/store_timer.h"

namespace ringlet {
namespace {

Status append_committed(SchemaLog& log, const CatalogEdit& edit) {
  for (const CatalogRecord& command : edit.commands) TRY_STATUS(log.append(command));
  return {};
}

class SqliteLocalStore final : public LocalStore {
 public:
  SqliteLocalStore(Env& env, std::string file)
      : LocalStore(env), env_(env), vfs_(env, reserve()), file_(std::move(file)), schema_log_(env.disk) {}

  DiskTimer& timer() { return timer_; }
  Status open_now();
  Status create_now();
  Task<Status> close() override;
  Task<Status> check() override { return on_local(local_tables::check); }

  Task<Result<ManifestState>> manifest() override { return on_local(local_tables::manifest); }
  Task<Status> edit_manifest(ManifestEdit edit) override {
    Keep<ManifestEdit> keep = [](SchemaLog& log, const ManifestEdit& made) { return log.append(made); };
    return decide(local_tables::edit_manifest, std::move(edit), keep);
  }
  Task<Status> forget_dead(std::vector<FileId> unlinked) override {
    return on_local(local_tables::forget_dead, std::move(unlinked));
  }
  Task<Status> forget_flushed_before(uint64_t segment) override {
    return on_local(local_tables::forget_flushed_before, segment);
  }
  Task<Result<uint64_t>> take_ids(std::string name, uint64_t count) override {
    return on_local(local_tables::take_ids, std::move(name), count);
  }
  Task<Result<uint64_t>> next_id(std::string name) override { return on_local(local_tables::next_id, std::move(name)); }
  Task<Result<std::optional<Bytes>>> setting(std::string name) override {
    return on_local(local_tables::setting, std::move(name));
  }
  Task<Status> set_setting(std::string name, Bytes value) override {
    return on_local(local_tables::set_setting, std::move(name), std::move(value));
  }
  Task<void> remember(std::string name, Bytes value) override;
  uint64_t written_bytes() const override { return vfs_.written_bytes(); }
  Task<Result<Catalog>> catalog() override;
  Task<Result<RaftLog>> raft_log() override { return on_local(local_tables::raft_log); }
  Task<Status> edit_catalog(CatalogEdit edit) override {
    return decide(local_tables::edit_catalog, std::move(edit), append_committed);
  }
  Task<Status> snapshot_catalog(CatalogRecord snapshot) override {
    return on_local(local_tables::snapshot_catalog, std::move(snapshot));
  }
  Task<Status> erase_catalog_history(CatalogRecord snapshot) override;

 private:
  // Runs `call` on the store's thread and comes back with its answer.
  template <class Answer, class... Parameters, class... Arguments>
  Task<Answer> on_local(Answer (*call)(SqliteDatabase&, Parameters...), Arguments... arguments);
  // Like on_local(), for changes whose caller must know whether they took effect, even if the disk failed meanwhile.
  template <class Change>
  using Keep = Status (*)(SchemaLog&, const Change&);  // copies a change to schema.log
  template <class Change>
  Task<Status> decide(Status (*call)(SqliteDatabase&, const Change&), Change change, Keep<Change> keep);
  template <class Change>
  void keep_outside(const Change& change, Keep<Change> keep);
  template <class Change>
  Status decide_now(Status (*call)(SqliteDatabase&, const Change&), const Change& change);
  template <class Answer>
  static bool is_disk_failure(const Answer& answer) {
    return !answer && answer.error().code == Errc::io;
  }
  Status refuse_fresh_start();
  Status set_up();
  static Status refuse_older(const SchemaLog::Content& kept, SchemaVersion here, const ManifestState& manifest);
  Status compare_schema_log();
  Status rewrite_schema_log();
  Status open_database();
  uint64_t& last_number(const ManifestEdit&) { return manifest_edits_; }
  uint64_t& last_number(const CatalogEdit&) { return catalog_edits_; }
  bool& is_undecided(const ManifestEdit&) { return manifest_undecided_; }
  bool& is_undecided(const CatalogEdit&) { return catalog_undecided_; }

  Env& env_;
  DiskTimer timer_{env_.clock};
  SqliteVfs vfs_;
  const std::string file_;
  SchemaLog schema_log_;
  bool schema_log_stale_ = false;
  std::unique_ptr<SqliteDatabase> database_;  // null when closed, or when it has to be opened again
  bool closed_ = false;
  bool manifest_undecided_ = false, catalog_undecided_ = false;  // see decide_now()
  uint64_t manifest_edits_ = 0, catalog_edits_ = 0;              // the last ones' numbers
  std::map<std::string, Bytes> remembered_;
};

template <class Answer, class... Parameters, class... Arguments>
Task<Answer> SqliteLocalStore::on_local(Answer (*call)(SqliteDatabase&, Parameters...), Arguments... arguments) {
  Executor* home = Executor::current();
  timer_.begin(DiskTimer::Work::metadata);
  co_await env_.local.hop();
  Status ready = database_ != nullptr ? Status{} : open_database();
  std::optional<Answer> answer;
  if (ready) {
    answer.emplace(call(*database_, arguments...));
  } else {
    answer.emplace(fail(std::move(ready).error()));
  }
  if (vfs_.sync_failed() || is_disk_failure(*answer)) database_.reset();
  timer_.end_metadata();
  co_await home->hop();
  co_return *std::move(answer);
}

template <class Change>
Task<Status> SqliteLocalStore::decide(Status (*call)(SqliteDatabase&, const Change&), Change change,
                                      Keep<Change> keep) {
  Executor* home = Executor::current();
  timer_.begin(DiskTimer::Work::metadata);
  co_await env_.local.hop();
  uint64_t& last = last_number(change);
  if (change.number == 0) change.number = last + 1;
  MUST(change.number > last);
  if constexpr (std::is_same_v<Change, ManifestEdit>)
    change.settings.insert(change.settings.end(), remembered_.begin(), remembered_.end());
  Status done = decide_now(call, change);
  if (done) last = change.number;
  if constexpr (std::is_same_v<Change, ManifestEdit>) {
    if (done) remembered_.clear();
  } else if (done && change.snapshot) {
    schema_log_stale_ = true;  // nothing in it can be gone on from
  }
  if (done && file_ == kFile) keep_outside(change, keep);
  timer_.end_metadata();
  co_await home->hop();
  co_return done;
}

// Who has read the catalog knows what became of an undecided change. schema.log may lack that change.
Task<Result<LocalStore::Catalog>> SqliteLocalStore::catalog() {
  const auto read = [&]() -> Task<Result<LocalStore::Catalog>> {
    const Result<uint64_t> edits = co_await on_local(local_tables::catalog_edits);
    Result<Catalog> found = edits ? co_await on_local(local_tables::catalog) : fail(edits.error());
    if (found && std::exchange(catalog_undecided_, false)) {
      catalog_edits_ = *edits;
      schema_log_stale_ = true;
    }
    co_return found;
  };
  co_return co_await run_on(env_.local, read);
}

Task<void> SqliteLocalStore::remember(std::string name, Bytes value) {
  const auto note = [&] { remembered_[std::move(name)] = std::move(value); };
  co_await run_on(env_.local, note);
}

// Copies a committed change to schema.log. The change holds even if this fails: the next one then writes schema.log
// anew.
template <class Change>
void SqliteLocalStore::keep_outside(const Change& change, Keep<Change> keep) {
  const bool append = !schema_log_stale_ && schema_log_.appendable();
  const Status kept = append ? keep(schema_log_, change) : rewrite_schema_log();
  schema_log_stale_ = !kept;
}

// A commit whose sync failed may have happened. The database is opened again, which settles it, and then asked. Where even
// that fails nobody can tell, and further changes of this kind could build on a wrong belief.
template <class Change>
Status SqliteLocalStore::decide_now(Status (*call)(SqliteDatabase&, const Change&), const Change& change) {
  if (manifest_undecided_ || is_undecided(change))
    return fail(
        Errc::io,
        "metadata.db failed during a change, and it is unknown whether the change took effect: restart the node");
  if (database_ == nullptr) TRY_STATUS(open_database());
  Status done = call(*database_, change);
  if (!vfs_.sync_failed() && !is_disk_failure(done)) return done;
  database_.reset();
  Status reopened = open_database();
  const Result<bool> took = reopened ? local_tables::took_effect(*database_, change) : fail(reopened.error());
  is_undecided(change) = !took;
  return took && *took ? Status{} : done;
}

// After a failed sync the connection was given up. Opening recovers what the log holds, and the checkpoint writes all of
// it to the database and syncs that: only then does anything build on it. The log is not truncated: a power cut could undo
// its new size and keep some of the zeros, and what SQLite then reads of it would take the database back.
Status SqliteLocalStore::open_database() {
  if (closed_) return fail(Errc::cancelled, "metadata.db has been closed: the node is shutting down");
  const std::string log = file_ + "-wal";
  TRY_STATUS(mend_sqlite_log(env_.disk, log));
  TRY(bool left, env_.disk.exists(log));
  for (;;) {
    vfs_.forget_sync_failure();
    auto opened = SqliteDatabase::open(vfs_, file_);
    if (!opened) return fail(std::move(opened).error());
    TRY_STATUS((*opened)->execute("PRAGMA wal_checkpoint(RESTART)"));
    if (!left) {
      database_ = *std::move(opened);
      return {};
    }
    // Closing removes it: a name whose own sync failed once is saved by no later one. The next log's name is synced with it.
    opened->reset();
    TRY(left, env_.disk.exists(log));
    if (left) return fail(Errc::io, "cannot remove " + log + ", left by an earlier run: check the disk");
  }
}

// A table's folder or a segment of the log. Somebody else's files make no node.
bool is_of_a_node(const std::string& name) {
  return name.ends_with('/') || (name.front() >= '0' && name.front() <= '9' && name.ends_with(".log"));
}

// Refuses to start as a new node where there is data, but no metadata.db.
Status SqliteLocalStore::refuse_fresh_start() {
  TRY(const bool there, env_.disk.exists(std::string(kFile)));
  if (there) {
    TRY(auto file, env_.disk.open(std::string(kFile), OpenMode::read));
    TRY(const uint64_t bytes, file->size_now());
    if (bytes != 0) return {};
  }
  for (const std::string folder : {"sstables", "commitlog"}) {
    TRY(const bool exists, env_.disk.exists(folder));
    if (!exists) continue;
    TRY(const auto names, env_.disk.list(folder));
    const auto ours = std::ranges::find_if(names, is_of_a_node);
    if (ours != names.end())
      return fail(Errc::corrupt, "metadata.db is missing or empty, but " + folder + "/" + *ours +
                                     " exists: this node has lost its metadata");
  }
  return {};
}

Status SqliteLocalStore::open_now() {
  reserve().find();
  TRY_STATUS(refuse_fresh_start());
  TRY_STATUS(set_up());
  return compare_schema_log();
}

Status SqliteLocalStore::create_now() {
  for (const char* suffix : {"", "-wal"})
    if (const Status removed = env_.disk.remove(file_ + suffix); !removed && removed.error().code != Errc::not_found)
      return removed;
  return set_up();
}

// A change in schema.log had been committed and synced here before: without it, metadata.db is not what it was.
Status SqliteLocalStore::refuse_older(const SchemaLog::Content& kept, SchemaVersion here,
                                      const ManifestState& manifest) {
  if (kept.version() > here) {
    return fail(Errc::corrupt,
                "metadata.db has lost its latest changes or was restored from an older copy: schema.log records " +
                    std::to_string(kept.version().raw) + " schema changes, but metadata.db has " +
                    std::to_string(here.raw));
  }
  if (kept.edits <= manifest.edits) return {};
  return fail(Errc::corrupt,
              "metadata.db has lost its latest changes or was restored from an older copy: schema.log records " +
                  std::to_string(kept.edits) + " manifest changes, but metadata.db has " +
                  std::to_string(manifest.edits));
}

// Writes schema.log anew where it lacks changes of metadata.db: a crash came in between, or an append failed.
// Errc::corrupt where metadata.db is the older one.
Status SqliteLocalStore::compare_schema_log() {
  const auto kept = SchemaLog::read(env_.disk);
  if (!kept && kept.error().code != Errc::corrupt) return fail(kept.error());
  SchemaLog::Content here;
  TRY(here.catalog, local_tables::catalog(*database_));
  TRY(const ManifestState manifest, local_tables::manifest(*database_));
  if (kept && *kept) TRY_STATUS(refuse_older(**kept, here.version(), manifest));
  const bool whole = kept && *kept && (*kept)->version() == here.version() && (*kept)->edits == manifest.edits;
  if (!whole || !manifest.dead.empty()) schema_log_stale_ = !rewrite_schema_log();
  return {};
}

Status SqliteLocalStore::rewrite_schema_log() {
  if (database_ == nullptr) TRY_STATUS(open_database());
  SchemaLog::Content content;
  TRY(content.catalog, local_tables::catalog(*database_));
  TRY(ManifestState manifest, local_tables::manifest(*database_));
  content.flushed = std::move(manifest.flushed);
  content.dead = std::move(manifest.dead);
  content.edits = manifest.edits;
  return schema_log_.rewrite(content);
}

Status SqliteLocalStore::set_up() {
  TRY_STATUS(open_database());
  const std::unique_ptr<Rng> dice = env_.rng.stream("manifest id");
  const uint64_t high = dice->next(), low = dice->next();
  TRY_STATUS(set_up_local_schema(*database_, random_uuid(high, low)));
  TRY(const ManifestState manifest, local_tables::manifest(*database_));
  manifest_edits_ = manifest.edits;
  TRY(catalog_edits_, local_tables::catalog_edits(*database_));
  return {};
}

// SQLite zeroes what is deleted (secure_delete), and removes its log when the database is closed.
Task<Status> SqliteLocalStore::erase_catalog_history(CatalogRecord snapshot) {
  CO_TRY_STATUS(co_await snapshot_catalog(std::move(snapshot)));
  const auto erase = [this]() -> Status {
    Status rewritten = rewrite_schema_log();
    schema_log_stale_ = !rewritten;
    TRY_STATUS(std::move(rewritten));
    const Status copied = database_->execute("PRAGMA wal_checkpoint(RESTART)");
    database_.reset();
    return copied ? open_database() : copied;
  };
  co_return co_await run_on(env_.local, erase);
}

Task<Status> SqliteLocalStore::close() {
  const auto shut = [&] {
    Status status;
    if (database_ != nullptr) status = database_->execute("PRAGMA wal_checkpoint(RESTART)");
    database_.reset();
    closed_ = true;
    reserve().look();  // on a full disk: the next start needs the room that SQLite's log has had
    return status;
  };
  co_return co_await run_on(env_.local, shut);
}

}  // namespace

DiskTimer& disk_timer_of(LocalStore& local) {
  return static_cast<SqliteLocalStore&>(local).timer();  // NOLINT(*-static-cast-downcast): the only implementation
}

static Task<Result<std::unique_ptr<LocalStore>>> open_store(Env& env, std::string file,
                                                            Status (SqliteLocalStore::*how)()) {
  Executor* home = Executor::current();
  co_await env.local.hop();
  auto store = std::make_unique<SqliteLocalStore>(env, std::move(file));
  Status status = (*store.*how)();
  if (!status) store.reset();
  if (home != nullptr) co_await home->hop();
  if (!status) co_return fail(std::move(status).error());
  co_return std::unique_ptr<LocalStore>(std::move(store));
}

Task<void> LocalStore::look_for_space(Env& env) {
  const auto look = [&] { reserve_.look(); };
  co_await run_on(env.local, look);
}

Task<Result<std::unique_ptr<LocalStore>>> LocalStore::open(Env& env) {
  return open_store(env, std::string(kFile), &SqliteLocalStore::open_now);
}

Task<Result<std::unique_ptr<LocalStore>>> LocalStore::create(Env& env, std::string file) {
  return open_store(env, std::move(file), &SqliteLocalStore::create_now);
}

}  // namespace ringlet
