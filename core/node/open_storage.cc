// The first half of a start: directory lock -> metadata.db -> catalog -> sstables -> replay of the commit log -> running engines.
//
// Each resource registers the step that closes it as soon as it is open. All of these steps are in the second pass of the shutdown, after
// every other service has ended.
#include <set>

#include "core/base/planted.h"
#include "core/catalog/data_format.h"
#include "core/catalog/member_names.h"
#include "core/data/value_index.h"
#include "core/membership/peers.h"
#include "core/membership/readmission.h"
#include "core/node/node_parts.h"
#include "core/node/set_aside.h"
#include "core/node/startup/commit_log_recovery.h"
#include "core/node/startup/host_id.h"
#include "core/node/unused_directory.h"
#include "core/node/upkeep/file_guardrails.h"
#include "core/node/upkeep/usable_space.h"
#include "core/query/groups/kept_scans.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/storage/series_index/series_index.h"

namespace ringlet {
namespace {

constexpr size_t kTokens = 16;
constexpr const char *kCleanEndSetting = "clean-end", *kCounterEpochSetting = "counter-epoch";

// Evenly spaced ring positions. None is the ring's minimum, which cqlsh's COPY skips.
std::vector<Token> even_tokens(size_t count) {
  std::vector<Token> tokens;
  tokens.reserve(count);
  const uint64_t step = UINT64_MAX / count;
  for (size_t i = 0; i < count; ++i)
    tokens.push_back(Token{static_cast<int64_t>((step * i + step / 2) ^ (uint64_t{1} << 63))});
  return tokens;
}

std::set<TableId> table_ids(const Schema& schema) {
  std::set<TableId> ids;
  for (const auto& [name, keyspace] : schema.keyspaces)
    for (const auto& [table_name, table] : keyspace->tables) ids.insert(table->id);
  return ids;
}

// --- the directory and the catalog ---------------------------------------------------------------------------------------

// A killed process holds the lock until the kernel has freed its memory.
Task<Result<std::unique_ptr<DirectoryLock>>> lock_directory(Env& env) {
  constexpr Duration kTimeout = seconds(3), kRetryPause = millis(100);
  const Instant end = env.clock.now() + kTimeout;
  while (true) {
    auto lock = env.disk.lock("LOCK");
    if (lock || lock.error().code != Errc::locked || env.clock.now() >= end) co_return lock;
    co_await Executor::current()->sleep_until(env.clock.now() + kRetryPause);
  }
}

Task<Status> open_metadata(NodeParts& node) {
  Env& env = node.env;
  const bool joins = !node.options.join.through.empty() || !node.options.members.names.empty();
  CO_TRY_STATUS(finish_setting_aside(env.disk));
  CO_TRY_STATUS(finish_emptying(env.disk));
  CO_TRY_STATUS(VersionGate::open_directory(env, node.info, node.options.versions.supported, joins));
  for (const char* folder : {"commitlog", "sstables", "hints", "snapshots", "backups", "certs"})
    CO_TRY_STATUS(env.disk.make_directory(folder));
  // A node that was killed after it created a table's folder may have left the folder's name unsynced.
  CO_TRY_STATUS(env.disk.sync_directory("sstables"));
  CO_TRY_STATUS(clear_half_snapshots(env.disk));
  auto opened = co_await open_or_rebuild(env, node.rebuild_report);
  if (!opened && opened.error().code == Errc::corrupt && !node.options.members.names.empty())
    opened.error().code = kMembershipLost;
  CO_TRY(node.local, std::move(opened));
  co_return Status{};
}

Task<Status> close_metadata(NodeParts& node) {
  if (!node.local) co_return Status{};
  co_return co_await node.local->close();
}

Task<Status> open_directory(NodeParts& node) {
  CO_TRY(node.lock, co_await lock_directory(node.env));
  node.services.add_steps({.join = [&node] { return close_metadata(node); }});
  CO_TRY_STATUS(co_await open_metadata(node));
  CO_TRY(const bool is_unused, co_await must_empty_directory(node.env.disk, *node.local, node.options));
  if (!is_unused) co_return Status{};
  node.env.log.info("ring", "this node holds no users' tables or roles, so it joins its ring as an empty node");
  const Status closed = co_await close_metadata(node);
  node.local.reset();
  CO_TRY_STATUS(closed);
  CO_TRY_STATUS(begin_emptying(node.env.disk));
  co_return co_await open_metadata(node);
}

Task<Status> draw_counter_epoch(NodeParts& node) {
  const auto dice = node.env.rng.stream("counter-epoch");
  const uint64_t high = dice->next(), low = dice->next();
  node.info.counter_epoch = random_uuid(high, low);
  co_return co_await node.local->set_setting(kCounterEpochSetting, Bytes(node.info.counter_epoch.bytes()));
}

// After an unclean shutdown the last counter increments are unknown, so this run counts into new counter shards.
Task<Status> begin_counter_epoch(NodeParts& node) {
  CO_TRY(const auto ended, co_await node.local->setting(kCleanEndSetting));
  CO_TRY(const auto stored, co_await node.local->setting(kCounterEpochSetting));
  node.start_facts.ended_in_order = ended && *ended == "yes";
  if ((node.start_facts.ended_in_order || PLANTED(counter_epoch_used_again)) && stored && stored->size() == 16) {
    node.info.counter_epoch = uuid_from_bytes(*stored);
  } else {
    CO_TRY_STATUS(co_await draw_counter_epoch(node));
  }
  co_return co_await node.local->set_setting(kCleanEndSetting, "no");
}

Task<Status> load_identity(NodeParts& node) {
  CO_TRY(const auto known, co_await node.local->setting("host-id"));
  node.start_facts.is_new = !known;
  CO_TRY(node.info.host_id, co_await load_host_id(node.env, *node.local));
  node.info.tokens = even_tokens(kTokens);
  co_return co_await begin_counter_epoch(node);
}

// Replica placement depends on the data center and rack that a node had when it joined, so the ring's values override the options.
void use_location_from_ring(const RingRef& ring, NodeInfo& info, Log& log) {
  const auto at = ring ? ring->find(info.host_id) : std::nullopt;
  if (!at) return;
  const RingNode& own = ring->node(*at);
  if (own.data_center != info.data_center || own.rack != info.rack)
    log.warning("ring", "ignoring --dc and --rack: the ring has this node in " + own.data_center + "/" + own.rack +
                            ", which cannot be changed");
  info.data_center = own.data_center;
  info.rack = own.rack;
}

// A node is a witness for life, so later starts need no --witness.
Status use_role_from_ring(RingRef ring, const RingEntry& entry, NodeInfo& info) {
  if (!ring && entry.is_let_in()) {
    TRY(ring, Ring::decode(entry.ring));
  }
  if (entry.has_to_ask() || (ring && ring->has_left(info.host_id))) return {};
  const bool is_witness = ring && ring->node(*ring->find(info.host_id)).is_witness();
  if (info.is_witness && !is_witness)
    return fail(Errc::config,
                "--witness: this data directory belongs to a data node. Start a witness with an empty --data, --join "
                "and --token");
  info.is_witness = is_witness;
  return {};
}

Task<Result<RingEntry>> open_catalog(NodeParts& node) {
  RingEntry asked = node.options.join;
  asked.asks_members = !node.options.members.names.empty() && asked.token.empty();
  CO_TRY(RingEntry entry, co_await load_ring_entry(*node.local, std::move(asked)));
  if (entry.asks_members) CO_TRY_STATUS(raise_data_format(node.env.disk, kMemberNamesFormat));
  const bool joins = entry.asks_members || !entry.through.empty();
  if (entry.is_let_in()) node.info.cluster_name = entry.cluster_name;
  CO_TRY(node.catalog, co_await Catalog::open(node.env, *node.local, node.info.host_id,
                                              joins ? Catalog::FirstStart::joining : Catalog::FirstStart::own_ring));
  node.version_gate =
      std::make_unique<VersionGate>(node.env, *node.local, *node.catalog, node.info, node.options.versions, joins);
  CO_TRY_STATUS(co_await node.version_gate->open());
  use_location_from_ring(co_await node.catalog->ring(), node.info, node.env.log);
  CO_TRY_STATUS(use_role_from_ring(co_await node.catalog->ring(), entry, node.info));
  co_return entry;
}

// --- tables --------------------------------------------------------------------------------------------------------------

void make_shards(NodeParts& node) {
  const auto count = static_cast<uint16_t>(node.env.shards.size());
  node.compaction_budget = std::make_shared<CompactionBudget>(node.options.compaction_bytes_per_second);
  node.large_rows = std::make_unique<ByteSemaphore>(*Executor::current(), node.memory.large_row_bytes);
  node.services.add_steps({.join = [&node]() -> Task<Status> {
    co_await node.large_rows->join();
    co_return Status{};
  }});
  node.backups = std::make_unique<Backups>(node.env, *node.local);
  node.clock_mark = std::make_unique<ClockMark>(node.env, *node.local, node.info.built);
  node.gaps =
      std::make_unique<KnownGaps>(node.env, *node.local, *node.catalog, node.info.host_id, node.info.is_export_only);

  EngineOptions engine;
  engine.memtable_bytes = node.memory.memtable_bytes;
  engine.cache_bytes = node.memory.cache_bytes;
  engine.read_bytes = node.memory.read_bytes;
  engine.row_bytes_max = node.memory.row_bytes;
  engine.file_bytes_max = node.memory.disk.file_bytes_max;
  engine.large_rows = node.large_rows.get();
  engine.compaction = node.options.compaction;
  engine.budget = node.compaction_budget;
  engine.keeper = node.backups.get();
  engine.time = &node.clock_mark->time();
  engine.with_flush = [&node] { return node.clock_mark->with_flush(); };
  engine.watch = [&node](const TableRef& table) { return watch_guardrails(table, node.info.guardrails, node.env.log); };
  engine.before_loss = [&node](TableId table, const Gap& gap) { return node.gaps->add(table, gap); };
  engine.format = [&node] { return node.catalog->format().raw; };
  std::vector<std::unique_ptr<Shard>> shards;
  shards.reserve(count);
  for (uint16_t s = 0; s < count; ++s)
    shards.push_back(std::make_unique<Shard>(node.env, ShardId{s}, count, *node.local, engine));
  node.shards = std::make_unique<Shards>(std::move(shards));
}

// A crash after a committed DROP may have left the table's files live. They are marked dead here.
Task<Result<ManifestState>> load_manifest(NodeParts& node) {
  CO_TRY(ManifestState manifest, co_await node.local->manifest());
  const SchemaRef schema = node.catalog->schema();
  std::set<TableId> known = table_ids(*with_system_keyspaces(schema));
  known.insert(paxos_table()->id);
  for (const auto& [name, keyspace] : schema->keyspaces)
    for (const auto& [table_name, table] : keyspace->tables) {
      if (!table->indexes.empty()) known.insert(entries_of(table->id));
      known.insert(series_index_of(table->id));
    }
  std::set<TableId> gone;
  for (const ManifestFile& file : manifest.live)
    if (!known.contains(file.table)) gone.insert(file.table);
  if (gone.empty()) co_return manifest;
  ManifestEdit edit;
  edit.dropped_tables.assign(gone.begin(), gone.end());
  CO_TRY_STATUS(co_await node.local->edit_manifest(std::move(edit)));
  co_return co_await node.local->manifest();
}

Status open_tables(NodeParts& node, const ManifestState& manifest) {
  MUST(!node.log);  // the log is replayed into open tables
  const SchemaRef schema = node.catalog->schema();
  for (uint16_t s = 0; s < node.shards->count(); ++s) {
    Shard& shard = (*node.shards)[ShardId{s}];
    shard.schema = schema;
    for (const auto& [name, keyspace] : schema->keyspaces)
      for (const auto& [table_name, table] : keyspace->tables) TRY_STATUS(shard.engine.open_table(table, manifest));
    for (const TableRef& table : stored_system_tables()) TRY_STATUS(shard.engine.open_table(table, manifest));
    TRY_STATUS(shard.engine.open_table(paxos_table(), manifest));
  }
  return {};
}

// These parts must see the writes and flushes of the replay, so they are opened before it.
Task<Status> open_observers(NodeParts& node, const ManifestState& manifest) {
  const SchemaRef schema = node.catalog->schema();
  CO_TRY_STATUS(co_await node.features.open());
  node.known_damage = std::make_unique<KnownDamage>(node.env, *node.local, *node.gaps);
  CO_TRY_STATUS(co_await node.gaps->load(*node.shards));
  CO_TRY_STATUS(co_await node.known_damage->load(*node.shards));
  co_return co_await node.backups->open(manifest, schema, node.shards->count(), node.options.incremental_backups);
}

// --- the commit log and the engines --------------------------------------------------------------------------------------

Task<void> flush_for_log(Shards& shards, TableId table, ShardId shard) {
  auto ask = [table](Shard& owner) -> Task<Status> {
    owner.engine.on_log_pressure(table);
    co_return Status{};
  };
  (void)co_await shards.run_on(shard, ask);  // if the mailbox is full, the log asks again
}

Task<Status> close_log(NodeParts& node) {
  const Status closed = co_await node.log->stop();
  co_await node.tasks.join();  // the log may have asked for flushes until now
  if (!closed || node.services.has_failed() || !node.has_started) co_return closed;
  co_return co_await node.local->set_setting(kCleanEndSetting, "yes");
}

Task<Status> open_log(NodeParts& node, const ManifestState& manifest) {
  LogRecovery recovery{node.env,           *node.local,
                       *node.shards,       *node.clock_mark,
                       manifest,           table_ids(*node.catalog->schema()),
                       node.replay_report, node.start_facts.replayed_writes};
  recovery.tables.insert(paxos_table()->id);
  recovery.record_holes = [&node] { return node.gaps->add_log_holes(node.replay_report.holes); };
  const LogOptions options = log_options(node.memory, node.options.log);
  if (options.mode == LogMode::periodic)
    node.env.log.warning(
        "storage", "with --log-mode periodic, a crash or power cut can lose the acknowledged writes of the last " +
                       std::to_string(options.period.nanos / 1000000) +
                       " ms, and more while the disk is slow; --log-mode group loses none");
  CO_TRY(node.log, co_await recover_commit_log(std::move(recovery), options));
  node.log->on_pressure(
      [&node](TableId table, ShardId shard) { node.tasks.spawn(flush_for_log(*node.shards, table, shard)); });
  node.services.add_steps({.join = [&node] { return close_log(node); }});
  // As after an unclean shutdown, this node's last increments may be gone.
  if (!node.gaps->entries().empty() && node.start_facts.ended_in_order) co_return co_await draw_counter_epoch(node);
  co_return Status{};
}

Task<Status> stop_engines(NodeParts& node) {
  for (const auto& processor : node.processors) stop_kept_scans(*processor);
  co_await node.tasks.join();
  node.processors.clear();
  auto stop = [&node](Shard& shard) { return shard.engine.stop(node.stop_deadline); };
  const Status stopped = co_await node.shards->run_on_all(stop);
  // A cleanup waits for a compaction, which only the engines' stop cancels.
  if (node.membership && !node.membership->is_alone()) co_await node.membership->peers()->cleanups().join();
  co_return stopped;
}

Task<Status> store_flash_counts(NodeParts& node) {
  if (!node.flash) co_return Status{};
  co_return co_await node.flash->store_exact();
}

// Until its repairs report their progress (repairs.h), a node of a ring purges no tombstone: another replica may lack the deletion.
void keep_tombstones(Shards& shards, const Schema& schema) {
  auto repaired = std::make_shared<Engine::RepairedThrough>();
  for (const TableId& table : table_ids(schema)) repaired->emplace(table, Seconds{0});
  for (uint16_t s = 0; s < shards.count(); ++s) shards[ShardId{s}].engine.set_repaired(repaired);
}

Task<Status> run_engines(NodeParts& node, OpenedStorage& storage) {
  MUST(node.log && node.processors.empty());
  // The last flush changes what these three store, so they store it after the engines have stopped.
  node.services.add_steps({.join = [&node] { return node.features.store(); }});
  node.services.add_steps({.join = [&node] { return store_flash_counts(node); }});
  node.services.add_steps({.join = [&node] { return node.clock_mark->store(); }});
  node.services.add_steps({.join = [&node] { return stop_engines(node); }});

  CO_TRY_STATUS(co_await node.clock_mark->begin(*node.shards, *node.log));  // no write before the timestamps are known
  CO_TRY(const auto in_ring, co_await node.local->setting(kInRingSetting));
  node.had_peers_before = in_ring.has_value();
  if (node.had_peers_before) keep_tombstones(*node.shards, *node.catalog->schema());
  auto run = [&](Shard& shard) -> Task<Status> {
    shard.engine.run(*node.log, storage.manifest.id);
    co_return Status{};
  };
  co_return co_await node.shards->run_on_all(run);
}

}  // namespace

Task<Result<OpenedStorage>> open_storage(NodeParts& node, std::function<void()> make_features) {
  OpenedStorage storage;
  node.info.memory_bytes = node.options.memory_bytes;
  node.info.is_restored = node.options.is_restored;
  CO_TRY(node.memory, plan_memory(node.options.memory_bytes, static_cast<uint16_t>(node.env.shards.size())));
  CO_TRY_STATUS(co_await open_directory(node));
  CO_TRY_STATUS(co_await load_identity(node));
  CO_TRY(storage.ring_entry, co_await open_catalog(node));

  const uint64_t usable_bytes = co_await measure_usable_space(node.env, *node.local);
  fit_to_disk(node.memory, static_cast<uint16_t>(node.env.shards.size()), usable_bytes);
  make_shards(node);
  CO_TRY(storage.manifest, co_await load_manifest(node));
  const ManifestState& manifest = storage.manifest;
  CO_TRY(node.strays, clear_strays(node.env.disk, manifest));
  if (node.strays.left.empty() && !manifest.dead.empty())
    CO_TRY_STATUS(co_await node.local->forget_dead(manifest.dead));
  CO_TRY_STATUS(co_await node.clock_mark->load(manifest.live));
  CO_TRY_STATUS(open_tables(node, manifest));

  make_features();
  CO_TRY_STATUS(co_await open_observers(node, manifest));
  CO_TRY_STATUS(co_await open_log(node, manifest));
  CO_TRY_STATUS(co_await run_engines(node, storage));
  co_return storage;
}

}  // namespace ringlet
