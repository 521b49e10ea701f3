// Dropped tables are checked too, while the backlog has their rows.
#include "core/features/uplink/service/target_check.h"

#include <algorithm>
#include <memory>
#include <string>

#include "core/env/run_on.h"
#include "core/features/uplink/targets/target_columns.h"

namespace ringlet {
namespace {

// A wildcard without tables stands for itself, so that the connection is checked and a misspelled keyspace is noticed.
std::vector<Uplinks::TableCheck> tables_to_check(const UplinkSettings& settings, const Schema& schema) {
  const std::vector<UplinkTable> tables = forwarded_tables(settings, schema);
  std::vector<Uplinks::TableCheck> checks;
  checks.reserve(tables.size());
  for (const UplinkTable& table : tables) checks.push_back({.table = table});
  for (const UplinkTable& entry : settings.tables)
    if (entry.is_wildcard() && std::ranges::count(tables, entry.keyspace, &UplinkTable::keyspace) == 0)
      checks.push_back({.table = entry, .detail = entry.name() + " matches no table here yet"});
  return checks;
}

// The sender repeats the check of a table that has failed it, and reports why.
void note_checks(const std::vector<Uplinks::TableCheck>& checks, UplinkBacklog& backlog) {
  using Finding = Uplinks::TableCheck::Finding;
  for (const Uplinks::TableCheck& check : checks)
    for (const TableBacklogRef& table : backlog.tables())
      if (table->wanted() == check.table)
        table->set_accepted(check.finding == Finding::ok || check.finding == Finding::created);
}

// Appends the definitions, as the target would need them, of dropped tables that had this name and still have rows in the backlog.
// The sender reports a file that cannot be read.
Task<void> find_dropped_tables(UplinkBacklog& backlog, const UplinkTable& wanted, std::vector<TableRef>& found) {
  const auto of = std::ranges::find(backlog.tables(), wanted, [](const auto& one) { return one->wanted(); });
  if (of == backlog.tables().end()) co_return;
  const TableRef current = (*of)->definition();
  const auto is_dropped = [&current](const TableId& table) { return !current || current->id != table; };
  std::vector<TableRef> in_memory;
  for (const auto& [number, write] : (*of)->queue.buffer())
    if (is_dropped(write.table->id) && std::ranges::count(in_memory, write.table) == 0)
      in_memory.push_back(write.table);
  for (const TableRef& table : in_memory)
    if (const auto mapper = RowMapper::make(table, wanted.route)) add_distinct_table(found, mapper->target_table());
  std::vector<WaitingFile> files;
  for (const auto& [number, segment] : (*of)->queue.segments())
    if (segment.is_file() && segment.has_spilled && is_dropped(segment.file.table)) files.push_back(segment.file);
  if (files.empty()) co_return;
  Env& env = backlog.account().here.env;
  const auto read = [&] {
    for (const WaitingFile& file : files)
      if (const auto opened = SegmentFile::open(env.disk, backlog.account().shared->store, file, wanted.route, nullptr))
        add_distinct_table(found, (*opened)->mapper().target_table());
  };
  co_await run_on(env.background, read);
}

// Compares the target's table with those that find_dropped_tables() has found. An error is the connection's.
Task<Status> check_dropped_tables(UplinkTarget& target, const std::string& uplink, const std::vector<TableRef>& dropped,
                                  Uplinks::TableCheck& check, bool adds) {
  using Finding = Uplinks::TableCheck::Finding;
  if (check.finding != Finding::ok && check.finding != Finding::created) co_return Status{};
  for (const TableRef& table : dropped) {
    CO_TRY(const ColumnMatch columns, co_await match_target_columns(target, table, adds));
    check.added_columns.insert(check.added_columns.end(), columns.added.begin(), columns.added.end());
    Status fits;
    if (columns.missing.empty())
      fits = co_await target.check(table);
    else
      fits = fail(Errc::config, describe_missing_columns(uplink, *table, columns).advice);
    if (fits) continue;
    if (fits.error().code != Errc::not_found && blame_for(fits.error()) != Blame::table) co_return fits;
    check.finding = Finding::different;
    check.detail = describe_orphans(fits.error().detail);
  }
  co_return Status{};
}

}  // namespace

void TargetCheck::stop() {
  for (UplinkTarget* target : checking_) target->stop();
}

static Status with_last_refusal(Status status, const UplinkTarget& target) {
  if (!status && !target.last_refusal().empty()) status.error().detail += ". It answered " + target.last_refusal();
  return status;
}

// An error is the connection's.
Task<Status> TargetCheck::check_table(UplinkTarget& target, const UplinkSettings& settings, TableCheck& check,
                                      bool creates) {
  using Finding = TableCheck::Finding;
  if (check.table.is_wildcard()) {
    CO_TRY_STATUS(with_last_refusal(co_await target.connect(), target));
    check.notes = target.notes(nullptr);
    co_return Status{};
  }
  const TableRef table = node_.catalog.schema()->table(check.table.keyspace, check.table.table);
  const auto mapper = table ? RowMapper::make(table, check.table.route)
                            : fail(Errc::invalid, "there is no table " + check.table.name() + " here");
  if (!mapper) {
    check.finding = Finding::different;
    check.detail = mapper.error().detail;
    co_return Status{};
  }
  CO_TRY_STATUS(with_last_refusal(co_await target.connect(), target));
  check.notes = target.notes(mapper->target_table().get());
  CO_TRY(const ColumnMatch columns,
         co_await match_target_columns(target, mapper->target_table(), creates || settings.adds_columns));
  check.added_columns = columns.added;
  if (!columns.missing.empty()) {
    CO_TRY(const RowMapper reduced, RowMapper::make(table, check.table.route, columns.missing));
    const Status rest = co_await target.check(reduced.target_table());
    check.finding = Finding::different;
    check.detail = describe_missing_columns(settings.name, *mapper->target_table(), columns).advice;
    if (rest) co_return Status{};
    if (blame_for(rest.error()) != Blame::table) co_return rest;
    check.detail = rest.error().detail + "; " + check.detail;
    co_return Status{};
  }
  Status fits = co_await target.check(mapper->target_table());
  if (!fits && fits.error().code == Errc::not_found && creates) {
    if (const Status created = co_await target.create(mapper->target_table()); !created) {
      check.finding = Finding::missing;
      check.detail = "cannot create " + check.table.name_there() + " on the target: " + created.error().detail;
      co_return Status{};
    }
    check.finding = Finding::created;
    fits = co_await target.check(mapper->target_table());
  }
  if (fits) co_return Status{};
  const Errc code = fits.error().code;
  if (code != Errc::not_found && blame_for(fits.error()) != Blame::table) co_return fits;
  check.finding = code == Errc::unauthorized ? Finding::denied : Finding::different;
  if (code == Errc::not_found) check.finding = Finding::missing;
  check.detail = fits.error().detail;
  co_return Status{};
}

Task<Result<std::vector<Uplinks::TableCheck>>> TargetCheck::check(RunningUplinkRef uplink, bool creates) {
  const UplinkSettingsRef settings = uplink->settings;
  std::vector<TableCheck> checks = tables_to_check(*settings, *node_.catalog.schema());
  std::vector<std::vector<TableRef>> dropped(checks.size());
  const RunningUplink::Visit count = [&](RunningUplink::OnShard& running, UplinkFeed& feed) -> Task<void> {
    Shard& shard = feed.here.shard;
    auto counts = shard.engine.table_counts();
    for (TableCheck& one : checks)
      if (const TableRef table = shard.schema->table(one.table.keyspace, one.table.table))
        one.has_rows |= counts[table->id].sstables + counts[table->id].memtable_partitions > 0;
    const std::shared_ptr<UplinkBacklog> backlog = running.backlog;
    for (size_t i = 0; i < checks.size(); ++i) co_await find_dropped_tables(*backlog, checks[i].table, dropped[i]);
  };
  co_await uplink->visit(count);

  if (!node_.dialer)
    co_return fail(Errc::unavailable, "this node is starting or stopping, and cannot reach the target");
  const std::unique_ptr<UplinkTarget> target = node_.dialer(*settings, ShardId{0});
  checking_.push_back(target.get());
  Status link;
  for (size_t i = 0; i < checks.size(); ++i) {
    TableCheck& one = checks[i];
    if (link) link = co_await check_table(*target, *settings, one, creates);
    if (link)
      link = co_await check_dropped_tables(*target, settings->name, dropped[i], one, creates || settings->adds_columns);
    if (link) continue;
    one.finding = TableCheck::Finding::unreachable;
    one.detail = link.error().detail;
  }
  std::erase(checking_, target.get());
  if (UplinkBacklog* const first = uplink->first_backlog()) {
    first->account().count_wire_bytes(target->wire_bytes());
    if (uplink->settings == settings) note_checks(checks, *first);
  }
  co_return checks;
}

}  // namespace ringlet
