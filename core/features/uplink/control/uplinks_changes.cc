// What an operator asks of the uplinks: adding, changing, checking and removing. Also the migration into the catalog.
#include <algorithm>

#include "core/env/run_on.h"
#include "core/features/uplink/migration.h"
#include "core/features/uplink/outbox.h"
#include "core/features/uplink/target_columns.h"
#include "core/features/uplink/uplinks_shard.h"

namespace ringlet {
namespace {

constexpr int kProposalsMax = 16;  // each conflict means that another change has succeeded

Status check_wildcard(const UplinkTable& wanted) {
  if (!wanted.is_wildcard() || wanted.route.table != kAllTables)
    return fail(Errc::invalid,
                wanted.name() + " cannot be sent to " + wanted.name_there() + ": use * on both sides or on neither");
  for (const std::string& keyspace : {wanted.keyspace, wanted.route.keyspace})
    if (!is_uplink_name(keyspace) || keyspace.contains('-') || is_system_keyspace(keyspace))
      return fail(Errc::invalid,
                  "'" + keyspace + "' cannot be forwarded: name one keyspace that is not a system keyspace");
  if (!wanted.route.columns.empty() || !wanted.route.where.empty())
    return fail(
        Errc::invalid,
        wanted.name() + " cannot have --columns or --where, because its tables differ: name the tables instead");
  return {};
}

// `before`: tables that the uplink has already are not checked again, so that one that was dropped does not prevent other changes.
Status check_settings(const UplinkSettings& settings, const Schema& schema,
                      const std::vector<UplinkTable>& before = {}) {
  if (!is_uplink_name(settings.name))
    return fail(Errc::invalid, "an uplink name may contain only letters, digits, - and _, and at most 48 characters");
  if (settings.to.empty()) return fail(Errc::invalid, "an uplink needs an address to send to");
  if (settings.tables.empty() || settings.tables.size() > kUplinkTablesMax)
    return fail(Errc::invalid, "an uplink must have 1 to " + std::to_string(kUplinkTablesMax) + " tables");
  if (!settings.site.empty() && !is_uplink_name(settings.site))
    return fail(Errc::invalid, "a site's name may contain only letters, digits, - and _, and at most 48 characters");
  if (settings.every_seconds > kUplinkEverySecondsMax ||
      (!settings.is_append_only && static_cast<int64_t>(settings.every_seconds) * 2 > settings.keep_seconds))
    return fail(Errc::invalid, "--every can be at most 12h, and at most half of --keep-days");
  for (const UplinkTable& wanted : settings.tables) {
    if (std::ranges::count(before, wanted) > 0) continue;
    if (std::ranges::count(settings.tables, wanted.name(), &UplinkTable::name) > 1)
      return fail(Errc::invalid,
                  wanted.name() + " is listed twice: to send a table to two places, add a second uplink");
    if (wanted.is_wildcard() || wanted.route.table == kAllTables) {
      TRY_STATUS(check_wildcard(wanted));
      continue;
    }
    const TableRef table = schema.table(wanted.keyspace, wanted.table);
    if (!table) return fail(Errc::invalid, "there is no table " + wanted.name());
    TRY_STATUS(check_route(*table, wanted.route));
  }
  return {};
}

// --create-table is older than the record of it, and still acts once where it cannot be recorded.
Status fit_to_format(UplinkSettings& settings, FormatVersion format) {
  if (format >= kUplinkPeriodsFormat) return {};
  if (settings.has_fleet_options())
    return require_format(format, kUplinkPeriodsFormat,
                          "an uplink with --every, --monthly-bytes, --site or KEYSPACE.*");
  settings.adds_columns = false;
  return settings.is_append_only ? require_format(format, kUplinkPeriodsFormat, "an append-only uplink") : Status{};
}

Status check_fits_node_record(const UplinkSettings& settings, FormatVersion format) {
  if (settings.certificate.empty() && settings.consistency == kUplinkConsistency && !settings.adds_columns &&
      !settings.is_append_only && !settings.has_fleet_options())
    return {};
  TRY_STATUS(require_format(format, kRingUplinksFormat, "a client certificate or a consistency level for an uplink"));
  return fail(Errc::busy, "the uplink " + settings.name +
                              " is still becoming an uplink of the ring: try again when a majority of the nodes is up");
}

Result<Uplinks::Added> compare_with_existing(const UplinkSettings& existing, UplinkSettings wanted) {
  if (existing.site != wanted.site)
    return fail(Errc::already_exists,
                "the uplink " + wanted.name +
                    " already exists with another --site: change it with `ringlet uplink set`, or choose another name");
  if (!has_same_destination(existing, wanted))
    return fail(Errc::already_exists,
                "the uplink " + wanted.name +
                    " already exists with another target or other tables: change it with `ringlet uplink set " +
                    wanted.name + "`, or choose another name");
  wanted.to = existing.to;
  wanted.tables = existing.tables;
  wanted.id = existing.id;
  wanted.paused = existing.paused;
  wanted.copies = existing.copies;
  wanted.adds_columns = existing.adds_columns;
  wanted.is_keep_bytes_explicit = existing.is_keep_bytes_explicit;
  return wanted == existing ? Uplinks::Added::exists : Uplinks::Added::exists_with_other_settings;
}

Status check_room_for_one_more(size_t uplinks) {
  if (uplinks < kUplinksMax) return {};
  return fail(Errc::invalid, "there can be at most " + std::to_string(kUplinksMax) + " uplinks: remove one first");
}

uint64_t new_uplink_id(Env& env) { return load_big<uint64_t>(env.rng.secret(sizeof(uint64_t)).data()) | 1; }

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
    for (const UplinkBacklog::TableLane& of : backlog.tables())
      if (of->wanted == check.table)
        backlog.set_accepted(*of, check.finding == Finding::ok || check.finding == Finding::created);
}

// Appends the definitions, as the target would need them, of dropped tables that had this name and still have rows in the backlog.
// The sender reports a file that cannot be read.
Task<void> find_dropped_tables(UplinkBacklog& backlog, const UplinkTable& wanted, std::vector<TableRef>& found) {
  const auto of = std::ranges::find(backlog.tables(), wanted, [](const auto& one) { return one->wanted; });
  if (of == backlog.tables().end()) co_return;
  const TableRef current = backlog.definition_of(**of);
  const auto is_dropped = [&current](const TableId& table) { return !current || current->id != table; };
  std::vector<TableRef> in_memory;
  for (const auto& [number, change] : (*of)->lane.near())
    if (is_dropped(change.table->id) && std::ranges::count(in_memory, change.table) == 0)
      in_memory.push_back(change.table);
  for (const TableRef& table : in_memory)
    if (const auto teller = RouteTeller::make(table, wanted.route)) add_distinct_table(found, teller->table_there());
  std::vector<WaitingFile> files;
  for (const auto& [number, part] : (*of)->lane.parts())
    if (part.is_file() && part.has_spilled && is_dropped(part.file.table)) files.push_back(part.file);
  if (files.empty()) co_return;
  Env& env = backlog.here().env;
  const auto read = [&] {
    for (const WaitingFile& file : files)
      if (const auto opened = UplinkFile::open(env.disk, backlog.shared().store, file, wanted.route, nullptr))
        add_distinct_table(found, (*opened)->teller().table_there());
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
    check.detail = describe_misfits(fits.error().detail);
  }
  co_return Status{};
}

}  // namespace

// `plan` returns the entry as it shall be, or nullopt to remove it.
Task<Status> Uplinks::propose(std::string name, Plan plan) {
  for (int attempt = 1;; ++attempt) {
    const std::vector<UplinkSettings> of_ring = entries();
    CO_TRY(const std::optional<UplinkSettings> entry, plan(of_ring));
    if (entry && std::ranges::count(of_ring, *entry) > 0) break;
    SetEntry change{std::string(kUplinkEntryPrefix) + (entry ? entry->name : name), std::nullopt};
    if (entry) change.value = encode_uplink_entry(*entry);
    CatalogCommand command{catalog_.schema()->version, {}};
    command.changes.emplace_back(std::move(change));
    const auto done = co_await catalog_.propose(std::move(command));
    if (done) break;
    if (done.error().code != Errc::schema_conflict || attempt == kProposalsMax) co_return fail(done.error());
  }
  co_return co_await follow_catalog();
}

// A node that has the catalog's change may not run it yet, for example while it links a copy. It answers a retry once it does.
Task<Status> Uplinks::propose_to_all(std::string name, Plan plan) {
  CO_TRY_STATUS(co_await propose(name, std::move(plan)));
  std::ignore = co_await retry(std::move(name));
  co_return Status{};
}

// REQUIRES: changing_ is held.
Task<Status> Uplinks::migrate() {
  if (catalog_.format() < kRingUplinksFormat) co_return Status{};
  for (const RunningRef& uplink : std::vector(all_)) {
    const SettingsRef before = uplink->settings;
    if (before->id != 0 || is_stopping_) continue;
    Plan plan = [&](const std::vector<UplinkSettings>& of_ring) -> Result<std::optional<UplinkSettings>> {
      if (uplink->settings->id != 0) return *uplink->settings;  // another node's entry has arrived meanwhile
      UplinkSettings entry = entry_for(*uplink, of_ring);
      if (entry.id == 0) entry.id = new_uplink_id(env_);
      return entry;
    };
    CO_TRY_STATUS(co_await propose(before->name, plan));
    const std::string& name = uplink->settings->name;
    if (name != before->name)
      env_.log.warning("uplink", "this node's uplink " + before->name + " is now called " + name +
                                     ", because another node had an uplink of that name with another target or other "
                                     "tables. Every node runs both: remove one if it is not needed");
    else if (ring_)
      env_.log.info("uplink", "the uplink " + name +
                                  " now belongs to the ring. If some nodes did not have it, `ringlet uplink copy " +
                                  name + "` sends the rows that only they hold");
  }
  co_return Status{};
}

// --- add, change, remove ------------------------------------------------------------------------------------------------

Task<Result<Uplinks::Added>> Uplinks::add(UplinkSettings settings) {
  co_await changing_.acquire();
  const Result<Added> added = co_await add_locked(std::move(settings));
  changing_.release();
  co_return added;
}

Task<Result<Uplinks::Added>> Uplinks::add_locked(UplinkSettings settings) {
  CO_TRY_STATUS(check_settings(settings, *catalog_.schema()));
  CO_TRY_STATUS(fit_to_format(settings, catalog_.format()));
  note_key_names(settings, *catalog_.schema());
  if (const auto known = find(settings.name); known && (*known)->settings->id == 0)
    co_return compare_with_existing(*(*known)->settings, settings);
  if (catalog_.format() >= kRingUplinksFormat) {
    Added added = Added::created;
    settings.id = new_uplink_id(env_);
    Plan plan = [&](const std::vector<UplinkSettings>& of_ring) -> Result<std::optional<UplinkSettings>> {
      if (const auto existing = std::ranges::find(of_ring, settings.name, &UplinkSettings::name);
          existing != of_ring.end()) {
        TRY(added, compare_with_existing(*existing, settings));
        return *existing;
      }
      TRY_STATUS(check_room_for_one_more(of_ring.size()));
      return settings;
    };
    CO_TRY_STATUS(co_await propose_to_all(settings.name, plan));
    co_return added;
  }
  CO_TRY_STATUS(check_fits_node_record(settings, catalog_.format()));
  CO_TRY_STATUS(check_room_for_one_more(all_.size()));
  const auto shared = std::make_shared<UplinkShared>(env_, settings.name);
  const auto uplink = std::make_shared<Running>(std::make_shared<const UplinkSettings>(std::move(settings)), shared);
  co_await applying_.acquire();
  Status added = co_await attach(uplink);
  if (added) {
    all_.push_back(uplink);
    added = co_await save();
    if (!added) co_await detach(uplink);
  }
  applying_.release();
  background_.wake();  // the format version may have been finalized meanwhile
  CO_TRY_STATUS(added);
  co_return Added::created;
}

Task<Status> Uplinks::change(std::string name, Edit edit) {
  co_await changing_.acquire();
  const Status changed = co_await change_locked(std::move(name), std::move(edit));
  changing_.release();
  co_return changed;
}

Task<Status> Uplinks::change_locked(std::string name, Edit edit) {
  CO_TRY(const RunningRef uplink, find(name));
  const auto edited = [&](const UplinkSettings& before) -> Result<UplinkSettings> {
    UplinkSettings after = before;
    TRY_STATUS(edit(after));
    TRY_STATUS(fit_to_format(after, catalog_.format()));
    TRY_STATUS(check_settings(after, *catalog_.schema(), before.tables));
    note_key_names(after, *catalog_.schema());
    return after;
  };
  co_await applying_.acquire();
  const SettingsRef before = uplink->settings;
  if (before->id == 0) {
    const Result<UplinkSettings> after = edited(*before);
    Status changed = after ? check_fits_node_record(*after, catalog_.format()) : fail(after.error());
    if (changed) {
      co_await apply(uplink, *after);
      changed = co_await save();
      if (!changed) co_await apply(uplink, *before);
    }
    applying_.release();
    co_return changed;
  }
  applying_.release();
  Plan plan = [&](const std::vector<UplinkSettings>& of_ring) -> Result<std::optional<UplinkSettings>> {
    const auto entry = std::ranges::find(of_ring, before->id, &UplinkSettings::id);
    if (entry == of_ring.end()) return fail(Errc::not_found, "there is no uplink " + name);
    TRY(UplinkSettings after, edited(*entry));
    return after;
  };
  co_return co_await propose_to_all(name, plan);
}

Task<Status> Uplinks::pause(std::string name, bool paused) {
  Edit edit = [paused](UplinkSettings& settings) {
    settings.paused = paused;
    return Status{};
  };
  CO_TRY_STATUS(co_await change(name, edit));
  co_return paused ? Status{} : co_await retry(name);
}

Task<Status> Uplinks::remove(std::string name) {
  co_await changing_.acquire();
  const Status removed = co_await remove_locked(std::move(name));
  changing_.release();
  co_return removed;
}

Task<Status> Uplinks::remove_locked(std::string name) {
  CO_TRY(const RunningRef uplink, find(name));
  co_await applying_.acquire();
  if (uplink->settings->id != 0) {
    applying_.release();
    Plan plan = [](const std::vector<UplinkSettings>&) -> Result<std::optional<UplinkSettings>> {
      return std::nullopt;
    };
    co_return co_await propose(uplink->settings->name, plan);
  }
  std::erase(all_, uplink);
  Status removed = co_await save();
  if (removed) {
    co_await detach(uplink);
    removed = co_await erase_store(uplink->shared->store);
  } else {
    all_.push_back(uplink);
  }
  applying_.release();
  background_.wake();  // an entry may have waited for this uplink to migrate
  co_return removed;
}

void Uplinks::count_bytes(const std::string& name, uint64_t bytes) {
  if (const auto uplink = find(name))
    if (const OfShard::One* const first = of_shards_.front()->find(**uplink)) first->backlog->count_bytes(bytes);
}

// --- the target's tables ------------------------------------------------------------------------------------------------

// An error is the connection's.
Task<Status> Uplinks::check_table(UplinkTarget& target, const UplinkSettings& settings, TableCheck& check,
                                  bool creates) {
  using Finding = TableCheck::Finding;
  if (check.table.is_wildcard()) co_return co_await target.connect();
  const TableRef table = catalog_.schema()->table(check.table.keyspace, check.table.table);
  const auto teller = table ? RouteTeller::make(table, check.table.route)
                            : fail(Errc::invalid, "there is no table " + check.table.name() + " here");
  if (!teller) {
    check.finding = Finding::different;
    check.detail = teller.error().detail;
    co_return Status{};
  }
  CO_TRY_STATUS(co_await target.connect());
  CO_TRY(const ColumnMatch columns,
         co_await match_target_columns(target, teller->table_there(), creates || settings.adds_columns));
  check.added_columns = columns.added;
  if (!columns.missing.empty()) {
    CO_TRY(const RouteTeller reduced, RouteTeller::make(table, check.table.route, columns.missing));
    const Status rest = co_await target.check(reduced.table_there());
    check.finding = Finding::different;
    check.detail = describe_missing_columns(settings.name, *teller->table_there(), columns).advice;
    if (rest) co_return Status{};
    if (blame_for(rest.error()) != Blame::table) co_return rest;
    check.detail = rest.error().detail + "; " + check.detail;
    co_return Status{};
  }
  Status fits = co_await target.check(teller->table_there());
  if (!fits && fits.error().code == Errc::not_found && creates) {
    if (const Status created = co_await target.create(teller->table_there()); !created) {
      check.finding = Finding::missing;
      check.detail = "cannot create " + check.table.name_there() + " on the target: " + created.error().detail;
      co_return Status{};
    }
    check.finding = Finding::created;
    fits = co_await target.check(teller->table_there());
  }
  if (fits) co_return Status{};
  const Errc code = fits.error().code;
  if (code != Errc::not_found && blame_for(fits.error()) != Blame::table) co_return fits;
  check.finding = code == Errc::unauthorized ? Finding::denied : Finding::different;
  if (code == Errc::not_found) check.finding = Finding::missing;
  check.detail = fits.error().detail;
  co_return Status{};
}

Task<Result<std::vector<Uplinks::TableCheck>>> Uplinks::check(std::string name, bool creates) {
  std::ignore = co_await follow_catalog();  // another node may have just changed the tables
  CO_TRY(const RunningRef uplink, find(name));
  const SettingsRef settings = uplink->settings;
  std::vector<TableCheck> checks = tables_to_check(*settings, *catalog_.schema());
  std::vector<std::vector<TableRef>> dropped(checks.size());
  ShardVisit count = [&](Shard& shard) -> Task<void> {
    auto counts = shard.engine.table_counts();
    for (TableCheck& one : checks)
      if (const TableRef table = shard.schema->table(one.table.keyspace, one.table.table))
        one.has_rows |= counts[table->id].sstables + counts[table->id].memtable_partitions > 0;
    const OfShard::One* const running = of_shards_[shard.id.raw]->find(*uplink);
    const std::shared_ptr<UplinkBacklog> backlog = running != nullptr ? running->backlog : nullptr;
    for (size_t i = 0; backlog && i < checks.size(); ++i)
      co_await find_dropped_tables(*backlog, checks[i].table, dropped[i]);
  };
  co_await shards_.visit_all(count);

  if (!dialer_) co_return fail(Errc::unavailable, "this node is starting or stopping, and cannot reach the target");
  const std::unique_ptr<UplinkTarget> target = dialer_(*settings, ShardId{0});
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
  count_bytes(name, target->wire_bytes());
  if (const OfShard::One* const first = of_shards_.front()->find(*uplink);
      first != nullptr && uplink->settings == settings)
    note_checks(checks, *first->backlog);
  (void)co_await retry(name);
  co_return checks;
}

}  // namespace ringlet
