// A copy is recorded as queued only after every shard has stored its links.
#include "core/features/uplink/service/copier.h"

#include <algorithm>
#include <vector>

#include "core/env/run_on.h"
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
  UplinkShard& here = backlog.account().here;
  CO_TRY(const auto files, co_await here.shard.engine.flushed_files(table));
  const auto link = [&]() -> Status {
    for (const ManifestFile& file : files) {
      if (links.contains(file.id)) continue;
      TRY(const WaitingFile linked, copy_file(here.env.disk, backlog.account().shared->store, table, file.id));
      links[file.id] = {linked,
                        file.shard_count == here.shard_count ? here.shard.id.raw : file.id.raw % here.shard_count};
    }
    return {};
  };
  co_return co_await run_on(here.env.background, link);
}

Task<Status> copy_table(RunningUplinkRef uplink, UplinkTable wanted) {
  std::map<FileId, LinkedFile> links;
  Status copied;
  co_await uplink->visit([&](RunningUplink::OnShard& one, UplinkFeed& feed) -> Task<void> {
    Shard& shard = feed.here.shard;
    const TableRef table = shard.schema->table(wanted.keyspace, wanted.table);
    if (!table || !copied) co_return;
    shard.engine.keep_names();
    copied = co_await link_files(*one.backlog, table->id, links);
    shard.engine.let_names_go();
  });
  if (links.empty()) co_return copied;
  co_await uplink->visit([&](RunningUplink::OnShard& one, UplinkFeed& feed) -> Task<void> {
    for (const auto& [id, link] : links)
      if (link.shard == feed.here.shard.id.raw) one.backlog->add({link.file, wanted.keyspace, wanted.table});
    if (Status stored = co_await one.backlog->checkpoint(); copied) copied = std::move(stored);
  });
  co_return copied;
}

}  // namespace

Task<Status> UplinkCopier::queue_copies() {
  const UplinkLock held = co_await registry_.lock();
  for (const RunningUplinkRef& uplink : registry_.all()) {
    const UplinkSettingsRef settings = uplink->settings;
    if (uplink->copies >= settings->copies || node_.is_stopping) continue;
    const std::vector<UplinkTable> tables = forwarded_tables(*settings, *node_.catalog.schema());
    for (const UplinkTable& wanted : tables) CO_TRY_STATUS(co_await copy_table(uplink, wanted));
    uplink->copies = settings->copies;
    CO_TRY_STATUS(co_await registry_.save());
  }
  co_return co_await queue_restored_tables();
}

Task<Status> UplinkCopier::find_restores() {
  for (const RunningUplinkRef& uplink : registry_.all()) {
    const std::vector<UplinkTable> tables = forwarded_tables(*uplink->settings, *node_.catalog.schema());
    for (const UplinkTable& table : tables) {
      CO_TRY(const auto mark, co_await node_.local.setting(restore_mark_setting(table.keyspace, table.table)));
      if (!mark) continue;
      CO_TRY(const auto queued, co_await node_.local.setting(queued_restore_setting(table.name())));
      if (mark != queued) restores_[table.name()] = *mark;
    }
  }
  co_return Status{};
}

Task<Status> UplinkCopier::queue_restored_tables() {
  for (const auto& [name, mark] : std::map(restores_)) {
    if (node_.is_stopping) break;
    for (const RunningUplinkRef& uplink : registry_.all()) {
      if (const auto wanted = forwarding_of(*uplink->settings, name))
        CO_TRY_STATUS(co_await copy_table(uplink, *wanted));
    }
    CO_TRY_STATUS(co_await node_.local.set_setting(queued_restore_setting(name), mark));
    if (restores_.at(name) == mark) restores_.erase(name);  // otherwise another restore has ended meanwhile
  }
  co_return Status{};
}

bool UplinkCopier::is_copy_due(const RunningUplink& uplink) const {
  const auto is_forwarded = [&uplink](const auto& one) {
    return forwarding_of(*uplink.settings, one.first).has_value();
  };
  return uplink.copies < uplink.settings->copies || std::ranges::any_of(restores_, is_forwarded);
}

}  // namespace ringlet
