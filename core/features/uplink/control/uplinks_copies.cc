// Queues the files that a table holds: for `uplink copy`, and after a restore, whose rows the uplinks have not seen as writes.
#include <algorithm>
#include <map>

#include "core/env/run_on.h"
#include "core/features/uplink/uplinks_shard.h"
#include "core/storage/restore_notice.h"

namespace ringlet {
namespace {

// Holds the last restore mark of the table for which every uplink has queued a copy.
std::string queued_restore_setting(const std::string& table) { return "uplink-restore-" + table; }

struct LinkedFile {
  WaitingFile file;
  uint64_t shard = 0;  // that sends it
};

// The first shard that sees a file of several shards links it, because a split may replace it before the next one looks.
Task<Status> link_files(UplinkBacklog& backlog, TableId table, std::map<FileId, LinkedFile>& links) {
  UplinkShard& here = backlog.here();
  CO_TRY(const auto files, co_await here.shard.engine.flushed_files(table));
  const auto link = [&]() -> Status {
    for (const ManifestFile& file : files) {
      if (links.contains(file.id)) continue;
      TRY(const WaitingFile linked, copy_file(here.env.disk, backlog.shared().store, table, file.id));
      links[file.id] = {linked,
                        file.shard_count == here.shard_count ? here.shard.id.raw : file.id.raw % here.shard_count};
    }
    return {};
  };
  co_return co_await run_on(here.env.background, link);
}

}  // namespace

Task<Status> Uplinks::copy(std::string name) {
  Edit edit = [](UplinkSettings& settings) {
    ++settings.copies;
    return Status{};
  };
  CO_TRY_STATUS(co_await change(std::move(name), edit));
  const Status queued = co_await queue_copies();
  if (!queued) background_.wake();
  co_return queued;
}

Task<Status> Uplinks::queue_copies() {
  co_await applying_.acquire();
  Status copied = co_await queue_requested_copies();
  if (copied) copied = co_await queue_restored_tables();
  applying_.release();
  co_return copied;
}

Task<Status> Uplinks::queue_requested_copies() {
  for (const RunningRef& uplink : all_) {
    const SettingsRef settings = uplink->settings;
    if (uplink->copies >= settings->copies || is_stopping_) continue;
    const std::vector<UplinkTable> tables = forwarded_tables(*settings, *catalog_.schema());
    for (const UplinkTable& wanted : tables) CO_TRY_STATUS(co_await copy_table(uplink, wanted));
    uplink->copies = settings->copies;
    CO_TRY_STATUS(co_await save());
  }
  co_return Status{};
}

Task<Status> Uplinks::copy_table(RunningRef uplink, UplinkTable wanted) {
  std::map<FileId, LinkedFile> links;
  Status copied;
  ShardVisit link = [&](Shard& shard) -> Task<void> {
    const TableRef table = shard.schema->table(wanted.keyspace, wanted.table);
    if (!table || !copied) co_return;
    const std::shared_ptr<UplinkBacklog> backlog = of_shards_[shard.id.raw]->find(*uplink)->backlog;
    shard.engine.keep_names();
    copied = co_await link_files(*backlog, table->id, links);
    shard.engine.let_names_go();
  };
  co_await shards_.visit_all(link);
  ShardVisit add = [&](Shard& shard) -> Task<void> {
    const std::shared_ptr<UplinkBacklog> backlog = of_shards_[shard.id.raw]->find(*uplink)->backlog;
    for (const auto& [id, one] : links)
      if (one.shard == shard.id.raw) backlog->add({one.file, wanted.keyspace, wanted.table});
    if (Status stored = co_await backlog->store(); copied) copied = std::move(stored);
  };
  if (!links.empty()) co_await shards_.visit_all(add);
  co_return copied;
}

// --- restores -----------------------------------------------------------------------------------------------------------

Task<Status> Uplinks::find_restores() {
  for (const RunningRef& uplink : all_) {
    const std::vector<UplinkTable> tables = forwarded_tables(*uplink->settings, *catalog_.schema());
    for (const UplinkTable& table : tables) {
      CO_TRY(const auto mark, co_await local_.setting(restore_mark_setting(table.keyspace, table.table)));
      if (!mark) continue;
      CO_TRY(const auto queued, co_await local_.setting(queued_restore_setting(table.name())));
      if (mark != queued) restores_[table.name()] = *mark;
    }
  }
  co_return Status{};
}

Task<Status> Uplinks::queue_restored_tables() {
  for (const auto& [name, mark] : std::map(restores_)) {
    if (is_stopping_) break;
    for (const RunningRef& uplink : all_) {
      if (const auto wanted = forwarding_of(*uplink->settings, name))
        CO_TRY_STATUS(co_await copy_table(uplink, *wanted));
    }
    CO_TRY_STATUS(co_await local_.set_setting(queued_restore_setting(name), mark));
    if (restores_.at(name) == mark) restores_.erase(name);  // otherwise another restore has ended meanwhile
  }
  co_return Status{};
}

bool Uplinks::is_copy_due(const Running& uplink) const {
  const auto is_forwarded = [&uplink](const auto& one) {
    return forwarding_of(*uplink.settings, one.first).has_value();
  };
  return uplink.copies < uplink.settings->copies || std::ranges::any_of(restores_, is_forwarded);
}

// --- a restore of the target --------------------------------------------------------------------------------------------

Task<Status> Uplinks::resend(std::string name, uint64_t id, Duration ago) {
  const Instant asked = env_.clock.now();
  CO_TRY(const RunningRef uplink, find(name));
  if (uplink->settings->site.empty())
    co_return fail(Errc::invalid, "the uplink " + name + " has no site, so it does not record what it has sent");
  Status stored;
  ShardVisit owe = [&](Shard& shard) -> Task<void> {
    OfShard& here = *of_shards_[shard.id.raw];
    OfShard::One* const one = here.find(*uplink);
    if (one == nullptr) co_return;  // it was removed meanwhile
    if (one->backlog->resend_id() != id) {
      const int64_t waited = (env_.clock.now() - asked).nanos;
      one->backlog->resend(id, Duration{std::min(ago.nanos, INT64_MAX - waited) + waited});
      here.replace_sender(*one, dialer_);
    }
    if (stored && !one->backlog->is_resend_stored()) stored = co_await one->backlog->store();
  };
  co_await applying_.acquire();
  co_await shards_.visit_all(owe);
  applying_.release();
  co_return stored;
}

}  // namespace ringlet
