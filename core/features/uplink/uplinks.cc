// Starts and stops the uplinks, and makes what runs on the shards follow the catalog.
#include "core/features/uplink/uplinks.h"

#include <algorithm>

#include "core/base/numbers.h"
#include "core/env/run_on.h"
#include "core/features/uplink/migration.h"
#include "core/features/uplink/uplinks_shard.h"

namespace ringlet {
namespace {

constexpr size_t kNearBytesLeast = 64u << 10, kNearBytesMost = 1u << 20;  // of each uplink in each shard
constexpr uint64_t kDiskShare = 4;      // the default backlog takes at most this part of the disk
constexpr uint64_t kReceiptsShare = 8;  // and receipts this part of the backlog's limit
constexpr Duration kRetryWorkAfter = seconds(5);

// Whether a sender can go on with the new settings: these members are read each time they are needed.
bool keeps_sender(UplinkSettings before, const UplinkSettings& after) {
  before.name = after.name;
  before.id = after.id;
  before.paused = after.paused;
  before.copies = after.copies;
  before.keep_bytes = after.keep_bytes;
  before.is_keep_bytes_explicit = after.is_keep_bytes_explicit;
  before.keep_seconds = after.keep_seconds;
  before.adds_columns = after.adds_columns;
  before.is_append_only = after.is_append_only;
  if (before.has_fleet_options()) before.bytes_per_month = after.bytes_per_month;  // its sender counts bytes
  return before == after;
}

// Adds the tables that a stored record still has a cursor for. Null if there are none.
UplinkSettingsRef with_omitted_tables(const UplinkSettings& settings, const std::vector<UplinkProgress>& progress) {
  UplinkSettings wider = settings;
  for (const UplinkProgress& of_shard : progress)
    for (const auto& [name, cursor] : of_shard.cursors) {
      const size_t dot = name.find('.');
      if (dot == std::string::npos || forwarding_of(wider, name)) continue;
      const std::string keyspace = name.substr(0, dot), table = name.substr(dot + 1);
      wider.tables.push_back({keyspace, table, {keyspace, table, {}}});
    }
  return wider == settings ? nullptr : std::make_shared<const UplinkSettings>(std::move(wider));
}

}  // namespace

Uplinks::Uplinks(Env& env, LocalStore& local, Catalog& catalog, Shards& shards, RetentionHolds& holds,
                 const NodeId& self, size_t memory_bytes)
    : env_(env),
      local_(local),
      catalog_(catalog),
      shards_(shards),
      holds_(holds),
      self_(self),
      background_(env.clock, PeriodicTask::kOnDemand, [this] { return work_in_background(); }) {
  const size_t near_bytes = std::clamp(memory_bytes / 256, kNearBytesLeast, kNearBytesMost);
  for (uint16_t s = 0; s < shards.count(); ++s)
    of_shards_.push_back(std::make_unique<OfShard>(
        UplinkShard{env, local, catalog, shards, shards[ShardId{s}], shards.count(), near_bytes, self}));
  of_shards_.front()->on_restore = [this](std::string table, Bytes mark) {
    restores_[std::move(table)] = std::move(mark);
    background_.wake();
  };
  holds_.add(*this);
}

Uplinks::~Uplinks() { holds_.remove(*this); }

Timestamp Uplinks::needed_from(const TableId& table) const {
  Timestamp oldest = kNothingNeeded;
  const TableRef definition = shards_[ShardId{0}].schema->table(table);
  if (!definition) return oldest;
  for (const RunningRef& uplink : all_) {
    const size_t entry = entry_index(*uplink->settings, definition->keyspace, definition->name);
    if (entry >= std::min(uplink->settings->tables.size(), kUplinkTablesMax)) continue;
    for (const auto& of_shard : uplink->shared->needed_from)
      oldest = std::min(oldest, Timestamp{of_shard[entry].timestamp});
  }
  return oldest;
}

// --- start and stop -----------------------------------------------------------------------------------------------------

Task<Status> Uplinks::open() {
  CO_TRY(const auto stored_marks, co_await local_.setting(kUplinkMarksSetting));
  CO_TRY(const auto stored_local, co_await local_.setting(kUplinksSetting));
  saved_marks_ = stored_marks.value_or(encode_marks({}));
  saved_local_ = stored_local.value_or(Bytes()).empty() ? encode_uplinks({}) : *stored_local;
  CO_TRY(const std::vector<UplinkMark> marks, decode_marks(saved_marks_));
  CO_TRY(std::vector<UplinkSettings> of_node, decode_uplinks(saved_local_));
  for (const auto& [name, bytes] : entries_under(*catalog_.entries(), kUplinkEntryPrefix))
    if (const auto entry = decode_uplink_entry(bytes); !entry)
      env_.log.error("uplink", "the uplink " + name + " cannot run: " + entry.error().detail);

  const std::vector<UplinkSettings> of_ring = entries();
  for (const UplinkMark& mark : marks) {
    const auto entry = std::ranges::find(of_ring, mark.id, &UplinkSettings::id);
    if (entry == of_ring.end())
      orphans_.push_back(mark);
    else
      all_.push_back(std::make_shared<Running>(std::make_shared<const UplinkSettings>(*entry),
                                               std::make_shared<UplinkShared>(env_, mark.store), mark.copies));
  }
  for (UplinkSettings& settings : of_node) {
    if (std::ranges::count(marks, settings.name, &UplinkMark::store) > 0) continue;  // it has migrated
    note_key_names(settings, *catalog_.schema());
    const auto shared = std::make_shared<UplinkShared>(env_, settings.name);
    all_.push_back(std::make_shared<Running>(std::make_shared<const UplinkSettings>(std::move(settings)), shared));
  }
  for (const RunningRef& uplink : all_) CO_TRY_STATUS(co_await attach(uplink));
  (void)co_await follow_catalog();  // start() tries again
  co_return co_await find_restores();
}

Task<Status> Uplinks::start() {
  co_await applying_.acquire();
  for (const RunningRef& uplink : all_)
    if (uplink->replay_settings) co_await apply(uplink, *uplink->settings);
  applying_.release();
  is_started_ = true;
  ShardVisit run = [this](Shard& shard) -> Task<void> {
    for (const OfShard::One& one : of_shards_[shard.id.raw]->all) one.backlog->start();
    co_return;
  };
  co_await shards_.visit_all(run);
  background_.start(PeriodicTask::FirstRun::now);
  co_return Status{};
}

Task<void> Uplinks::begin(UplinkDialer dialer) {
  co_await applying_.acquire();
  if (!is_stopping_) dialer_ = std::move(dialer);
  ShardVisit dial = [this](Shard& shard) -> Task<void> {
    OfShard& here = *of_shards_[shard.id.raw];
    for (OfShard::One& one : here.all) {
      if (one.had_sender) one.backlog->change(std::make_shared<const UplinkSettings>(one.backlog->settings()), true);
      here.replace_sender(one, dialer_);
    }
    co_return;
  };
  co_await shards_.visit_all(dial);
  applying_.release();
}

Task<void> Uplinks::stop() {
  is_stopping_ = true;
  background_.stop();
  for (UplinkTarget* target : checking_) target->stop();
  co_await applying_.acquire();
  dialer_ = {};
  ShardVisit hang_up = [this](Shard& shard) -> Task<void> {
    OfShard& here = *of_shards_[shard.id.raw];
    for (OfShard::One& one : here.all) here.replace_sender(one, {});
    co_return;
  };
  co_await shards_.visit_all(hang_up);
  applying_.release();
}

Task<Status> Uplinks::join() {
  co_await background_.join();
  co_await applying_.acquire();
  is_started_ = false;
  ShardVisit end = [this](Shard& shard) -> Task<void> {
    OfShard& here = *of_shards_[shard.id.raw];
    co_await here.senders.join();
    for (const OfShard::One& one : here.all) co_await one.backlog->stop();
  };
  co_await shards_.visit_all(end);
  applying_.release();
  co_return Status{};
}

Task<Status> Uplinks::store() {
  Status stored;
  ShardVisit store_all = [&](Shard& shard) -> Task<void> {
    for (const OfShard::One& one : of_shards_[shard.id.raw]->all)
      if (Status done = co_await one.backlog->store(); !done && stored) stored = std::move(done);
  };
  co_await shards_.visit_all(store_all);
  co_return stored;
}

Task<void> Uplinks::table_made(Shard& shard, TableRef table) {
  OfShard& here = *of_shards_[shard.id.raw];
  for (const OfShard::One& one : here.all) one.backlog->adopt(*table);
  if (here.wants(*table)) (void)co_await set_change_feed(shard.engine, table->id, &here);
}

// --- following the catalog ----------------------------------------------------------------------------------------------

Task<void> Uplinks::on_catalog_change(const CatalogState& before, const CatalogState& after) {
  ShardVisit wake = [this](Shard& shard) -> Task<void> {
    for (const OfShard::One& one : of_shards_[shard.id.raw]->all) one.backlog->follow_schema();
    co_return;
  };
  if (!all_.empty()) co_await shards_.visit_all(wake);
  if (before.entries == after.entries && before.ring == after.ring && before.format == after.format) co_return;
  (void)co_await follow_catalog();
  background_.wake();  // which also tries again what has failed
}

Task<void> Uplinks::work_in_background() {
  Status done = co_await follow_catalog();
  if (done) done = co_await queue_copies();
  co_await changing_.acquire();
  const Status migrated = co_await migrate();
  changing_.release();
  if (!done || !migrated) background_.run_by(env_.clock.now() + kRetryWorkAfter);
}

std::vector<UplinkSettings> Uplinks::entries() const {
  std::vector<UplinkSettings> all;
  for (const auto& [name, bytes] : entries_under(*catalog_.entries(), kUplinkEntryPrefix))
    if (auto entry = decode_uplink_entry(bytes)) all.push_back(*std::move(entry));
  return all;
}

UplinkSettings Uplinks::entry_for(const Running& local, const std::vector<UplinkSettings>& entries) const {
  std::set<uint64_t> taken;
  for (const RunningRef& uplink : all_) taken.insert(uplink->settings->id);
  return migrated_entry(*local.settings, entries, taken);
}

Uplinks::RunningRef Uplinks::find(uint64_t id) const {
  const auto found = std::ranges::find(all_, id, [](const RunningRef& one) { return one->settings->id; });
  return found == all_.end() || id == 0 ? nullptr : *found;
}

Result<Uplinks::RunningRef> Uplinks::find(const std::string& name) const {
  for (const RunningRef& uplink : all_)
    if (uplink->settings->name == name) return uplink;
  return fail(Errc::not_found, "there is no uplink " + name);
}

Task<Status> Uplinks::follow_catalog() {
  co_await applying_.acquire();
  Status followed = co_await follow_catalog_locked();
  applying_.release();
  co_return followed;
}

// Goes on after an error: an uplink must see the writes even when the disk is too full to note that it exists.
Task<Status> Uplinks::follow_catalog_locked() {
  Status status;
  const auto note = [&status](Status done) {
    if (status) status = std::move(done);
  };
  if (RingRef ring = co_await catalog_.ring(); ring != ring_) {
    ring_ = std::move(ring);
    ShardVisit tell = [this](Shard& shard) -> Task<void> {
      of_shards_[shard.id.raw]->here.ring.set(ring_);
      co_return;
    };
    co_await shards_.visit_all(tell);
  }
  const std::vector<UplinkSettings> of_ring = entries();
  std::set<uint64_t> awaited;  // entries that an uplink of this node will become, once they have its limits
  for (const RunningRef& uplink : std::vector(all_)) {
    const SettingsRef before = uplink->settings;
    const UplinkSettings wanted = before->id == 0 ? entry_for(*uplink, of_ring) : *before;
    const auto entry = std::ranges::find(of_ring, wanted.id, &UplinkSettings::id);
    if (before->id == 0 && (entry == of_ring.end() || *entry != wanted)) {
      awaited.insert(wanted.id);
    } else if (entry == of_ring.end()) {
      orphans_.push_back({before->id, uplink->shared->store});
      co_await detach(uplink);
    } else if (*entry != *before) {
      if (before->id == 0) uplink->copies = 0;
      co_await apply(uplink, *entry);
    }
  }
  if (!orphans_.empty()) note(co_await save());
  while (status && !orphans_.empty()) {
    note(co_await erase_store(orphans_.back().store));
    if (status) orphans_.pop_back();
  }
  note(co_await save());
  for (const UplinkSettings& entry : of_ring) {
    if (find(entry.id) || awaited.contains(entry.id)) continue;
    const auto has_name = [&entry](const RunningRef& other) { return other->shared->store == entry.name; };
    const bool is_taken = !status || std::ranges::any_of(all_, has_name);
    const auto uplink = std::make_shared<Running>(
        std::make_shared<const UplinkSettings>(entry),
        std::make_shared<UplinkShared>(env_, is_taken ? entry.name + "." + std::to_string(entry.id) : entry.name));
    const Status attached = co_await attach(uplink);
    if (attached)
      all_.push_back(uplink);
    else
      env_.log.error("uplink",
                     "the uplink " + entry.name + " cannot start and will be retried: " + attached.error().detail);
    note(attached);
  }
  note(co_await save());
  co_return status;
}

// The marks come first: until the node's own record is gone, a mark says that it has migrated.
Task<Status> Uplinks::save() {
  std::vector<UplinkMark> marks = orphans_;
  std::vector<UplinkSettings> of_node;
  for (const RunningRef& uplink : all_) {
    if (uplink->settings->id == 0)
      of_node.push_back(*uplink->settings);
    else
      marks.push_back({uplink->settings->id, uplink->shared->store, uplink->copies});
  }
  if (Bytes bytes = encode_marks(marks); bytes != saved_marks_) {
    CO_TRY_STATUS(co_await local_.set_setting(kUplinkMarksSetting, bytes));
    saved_marks_ = std::move(bytes);
  }
  if (Bytes bytes = encode_uplinks(of_node); bytes != saved_local_) {
    CO_TRY_STATUS(co_await local_.set_setting(kUplinksSetting, bytes));
    saved_local_ = std::move(bytes);
  }
  co_return Status{};
}

// --- one uplink on all shards -------------------------------------------------------------------------------------------

Task<Result<std::vector<std::shared_ptr<UplinkBacklog>>>> Uplinks::load_backlogs(RunningRef uplink) {
  const std::string& store = uplink->shared->store;
  std::vector<UplinkProgress> left;
  std::optional<uint16_t> shards_before;  // as the first record tells
  std::map<UplinkFileKey, UplinkFileProgress> recorded;
  for (uint16_t s = 0; s < shards_before.value_or(shards_.count()); ++s) {
    CO_TRY(const auto stored, co_await local_.setting(progress_setting(store, ShardId{s})));
    left.emplace_back();  // a shard that has stored nothing yet begins with the log
    if (!stored || stored->empty()) continue;
    CO_TRY(left.back(), decode_progress(*stored));
    if (!shards_before) shards_before = left.back().shard_count;
    recorded.merge(left.back().files);
  }
  std::vector<UplinkProgress> progress = spread_progress(std::move(left), shards_.count());
  if (!is_started_) uplink->replay_settings = with_omitted_tables(*uplink->settings, progress);
  const SettingsRef settings = uplink->replay_settings ? uplink->replay_settings : uplink->settings;

  std::vector<std::string> damaged;
  const auto find_left = [&] { return find_left_files(env_.disk, store, damaged); };
  CO_TRY(std::vector<LeftFile> files, co_await run_on(env_.background, find_left));
  for (const std::string& why : damaged)
    env_.log.error("uplink", "a queue file of " + uplink->settings->name + " is unusable: " + why);
  for (LeftFile& file : files) {
    if (auto known = recorded.extract(file.file.key())) {
      file.file.owed = known.mapped();
      file.is_recorded = true;
    }
    if (const TableRef table = catalog_.schema()->table(file.file.table)) {
      file.keyspace = table->keyspace;
      file.table = table->name;
    }
  }
  UplinkLosses missing;
  for (const auto& [key, owed] : recorded) missing.add(owed.rows);
  if (missing.rows > 0) {
    progress.front().losses.add(missing);
    env_.log.warning("uplink", uplink->settings->name + " has lost " + counted(missing.rows, "row") +
                                   ": files of its queue are missing or unusable");
  }

  std::vector<std::shared_ptr<UplinkBacklog>> backlogs;
  for (uint16_t s = 0; s < shards_.count(); ++s)
    backlogs.push_back(std::make_shared<UplinkBacklog>(of_shards_[s]->here, uplink->shared, settings, progress[s]));
  for (const LeftFile& file : files) {
    // The shard that has a file's rows in its table can send their period without reading the other shards.
    const uint64_t owner = file.shard_count == backlogs.size() ? file.shard : file.file.id.raw;
    backlogs[static_cast<size_t>(owner % backlogs.size())]->add(file);
  }
  for (const auto& [key, owed] : recorded) backlogs.front()->add_missing_file(owed.rows, key);
  co_return backlogs;
}

Task<Status> Uplinks::attach(RunningRef uplink) {
  CO_TRY(const auto backlogs, co_await load_backlogs(uplink));
  co_await set_limits(uplink);
  ShardVisit give = [&](Shard& shard) -> Task<void> {
    OfShard& here = *of_shards_[shard.id.raw];
    here.all.push_back({backlogs[shard.id.raw], nullptr});
    if (is_started_) here.all.back().backlog->start();
    here.replace_sender(here.all.back(), dialer_);
    co_await here.update_feeds(backlogs[shard.id.raw]->settings());
  };
  co_await shards_.visit_all(give);
  co_return Status{};
}

Task<void> Uplinks::set_limits(RunningRef uplink) {
  uint64_t bytes = uplink->settings->keep_bytes;
  const auto measure = [this] { return env_.disk.space(); };
  if (uplink->settings->has_default_keep_bytes())
    if (const auto space = co_await run_on(env_.background, measure); space && space->total_bytes > 0)
      bytes = std::min(bytes, space->total_bytes / kDiskShare);
  uplink->shared->keep_bytes = bytes;
  uplink->shared->receipts.limit(bytes / kReceiptsShare);
}

Task<void> Uplinks::apply(RunningRef uplink, UplinkSettings settings) {
  const SettingsRef after = std::make_shared<const UplinkSettings>(std::move(settings));
  SettingsRef before = std::exchange(uplink->settings, after);
  if (uplink->replay_settings) before = std::exchange(uplink->replay_settings, nullptr);
  const bool replaces_sender = !keeps_sender(*before, *after);
  if (replaces_sender) uplink->shared->accepted_tables = 0;
  co_await set_limits(uplink);
  ShardVisit tell = [&](Shard& shard) -> Task<void> {
    OfShard& here = *of_shards_[shard.id.raw];
    OfShard::One* const one = here.find(*uplink);
    MUST(one != nullptr);
    one->backlog->change(after, replaces_sender);
    if (!replaces_sender) {
      if (one->sender) one->sender->retry_now();
      co_return;
    }
    here.replace_sender(*one, dialer_);
    co_await here.update_feeds(*before);
    co_await here.update_feeds(*after);
  };
  co_await shards_.visit_all(tell);
}

Task<void> Uplinks::detach(RunningRef uplink) {
  std::erase(all_, uplink);
  ShardVisit end = [&](Shard& shard) -> Task<void> {
    OfShard& here = *of_shards_[shard.id.raw];
    OfShard::One* const one = here.find(*uplink);
    MUST(one != nullptr);
    here.replace_sender(*one, {});
    const std::shared_ptr<UplinkBacklog> backlog = one->backlog;
    here.all.erase(here.all.begin() + (one - here.all.data()));
    co_await here.update_feeds(*uplink->settings);
    co_await backlog->stop();
  };
  co_await shards_.visit_all(end);
  co_await uplink->shared->receipts.close();
}

// The files go first, because their space may be needed for the rest.
Task<Status> Uplinks::erase_store(std::string store) {
  const auto remove_folder = [&] { return remove_uplink_folder(env_.disk, store); };
  CO_TRY_STATUS(co_await run_on(env_.background, remove_folder));
  for (uint16_t s = 0; s < shards_.count(); ++s)
    CO_TRY_STATUS(co_await local_.set_setting(progress_setting(store, ShardId{s}), {}));
  co_return Status{};
}

}  // namespace ringlet
