// The second half of a start: creates the parts above storage, connects them, and starts them. list_services() has their order.
#include "core/catalog/logins/site_logins.h"
#include "core/data/retention_limits.h"
#include "core/env/run_on.h"
#include "core/membership/peers.h"
#include "core/membership/witness_secrets.h"
#include "core/node/node_parts.h"
#include "core/node/upkeep/cache_loan.h"
#include "core/node/upkeep/disk_failover.h"
#include "core/node/upkeep/file_watch.h"
#include "core/node/upkeep/healer.h"
#include "core/replication/replicas.h"
#include "core/replication/rules/coverage.h"

namespace ringlet {
namespace {

// --- creating and connecting; nothing runs yet ---------------------------------------------------------------------------

// Rows of other nodes would count toward max_bytes. Tables without that limit can wait for `ringlet cleanup`.
Task<void> clean_up_restored(NodeParts& node, TableId id) {
  const TableRef table = node.catalog->schema()->table(id);
  if (!table || retention_limits(table->options).max_bytes == 0) co_return;
  const std::atomic<bool> never{false};
  const CleanupParts parts{*node.catalog,
                           *node.shards,
                           [&node] { return node.ring_snapshots->is_restoring(); },
                           node.info.host_id,
                           never,
                           node.membership->repairs(),
                           true};
  if (const auto done = co_await clean_up(parts, table); !done)
    node.env.log.warning("backup", "restored rows of other nodes count toward the max_bytes of " + table->keyspace +
                                       "." + table->name + " until `ringlet cleanup` succeeds: " + done.error().detail);
}

Replications unrepaired_replications(const NodeParts& node) {
  const Repairs* const repairs = node.membership->repairs();
  return repairs == nullptr ? Replications{} : repairs->unrepaired_replications();
}

// What a read of a whole table may miss at present, by keyspace. On shard 0's executor.
std::map<std::string, ReadGap> gaps_of_live_nodes(const NodeParts& node) {
  std::map<std::string, ReadGap> gaps;
  const Replicas* const replicas = node.coordinators.front()->replicas();
  if (replicas == nullptr) return gaps;
  std::set<NodeId> live{node.info.host_id};
  for (const RingNode& other : replicas->ring()->nodes())
    if (!replicas->health().is_down(other.id)) live.insert(other.id);
  const Replications unrepaired = unrepaired_replications(node);
  for (const auto& [name, keyspace] : node.catalog->schema()->keyspaces) {
    const Coverage coverage = coverage_of(replicas->ring(), {&keyspace->replication, 1}, live);
    if (!coverage.is_complete()) gaps[name].down = coverage.describe(name);
    if (unrepaired.contains(name))
      gaps[name].unrepaired = "rows that have not reached the new replicas of " + name + "; `ringlet repair " + name +
                              "` on every node waits for them";
  }
  return gaps;
}

void make_snapshot_parts(NodeParts& node, Uuid manifest) {
  const auto note_snapshot = [&node](const TableId& table, const std::string& name) {
    node.catalog_applier->note_snapshot(table, name);
  };
  const auto note_replaced = [&node](const TableId& table) {
    node.catalog_applier->note_snapshot(table, node.ring_snapshots->replaced_snapshot());
  };
  node.snapshots = std::make_unique<Snapshots>(
      Snapshots::Parts{.env = node.env,
                       .local = *node.local,
                       .catalog = *node.catalog,
                       .shards = *node.shards,
                       .budget = *node.compaction_budget,
                       .backups = *node.backups,
                       .manifest = manifest,
                       .on_full_snapshot = [&node] { return node.known_damage->accept_losses(); },
                       .on_restored = [&node](TableId table) { return node.known_damage->restored(table); },
                       .wait_until_healed =
                           [&node](std::vector<TableRef> tables) {
                             return node.services.find<Healer>()->wait_until_healed(std::move(tables));
                           },
                       .cover_files = std::bind_front(&ClockMark::cover_files, node.clock_mark.get()),
                       .announce = [&node](const SchemaChange& change) { node.client_events.announce(change); },
                       .split =
                           [&node](std::vector<ManifestFile> files) {
                             node.tasks.spawn(node.foreign_files->split_all(std::move(files)));
                           },
                       .keeps_lost = [&node] { return node.auto_snapshots->hours() > 0; },
                       .is_kept = note_replaced,
                       .node = node.info.host_id,
                       .unrepaired = [&node] { return unrepaired_replications(node); }});
  node.ring_snapshots = std::make_unique<RingSnapshots>(
      RingSnapshots::Parts{.env = node.env,
                           .local = *node.local,
                           .catalog = *node.catalog,
                           .snapshots = *node.snapshots,
                           .info = node.info,
                           .replicas = [&node] { return node.coordinators.front()->replicas(); },
                           .is_kept = note_snapshot,
                           .wants_repair =
                               [&node](const TableId& table) {
                                 if (Repairs* repairs = node.membership->repairs()) repairs->want(table);
                               },
                           .was_handed_over = [&node](TableId table) { return clean_up_restored(node, table); }});
  node.auto_snapshots = std::make_unique<AutoSnapshots>(node.env, *node.local, *node.shards, *node.snapshots,
                                                        *node.ring_snapshots, node.options.auto_snapshot_hours);
}

void make_flash_meter(NodeParts& node) {
  FlashMeter::Sources sources{node.env,
                              *node.local,
                              *node.log,
                              *node.shards,
                              *node.compaction_budget,
                              [&node] { return node.foreign_files->written_bytes(); },
                              [&node] { return node.snapshots->written_bytes(); }};
  node.flash = std::make_unique<FlashMeter>(std::move(sources), node.options.flash_write_budget);
}

Task<Result<std::vector<SnapshotOfTable>>> snapshots_by_table(NodeParts& node) {
  const auto list = [&node] { return node.snapshots->list(); };
  CO_TRY(const auto snapshots, co_await run_on(*node.env.shards.front(), list));
  std::vector<SnapshotOfTable> all;
  for (const SnapshotSummary& snapshot : snapshots)
    for (const SnapshotTable& table : snapshot.tables)
      all.push_back({snapshot.name, table.keyspace, table.table, snapshot.taken_at, table.bytes});
  co_return all;
}

Task<std::map<std::string, ReadGap>> list_read_gaps(NodeParts& node) {
  const auto list = [&node] { return gaps_of_live_nodes(node); };
  co_return co_await run_on(*node.env.shards.front(), list);
}

Task<Result<std::string>> snapshot_before_expiry(NodeParts& node, TableScope scope, RetentionLimits limits) {
  const auto keep = [&] { return node.auto_snapshots->before_expiry(std::move(scope), limits); };
  co_return co_await run_on(*node.env.shards.front(), keep);
}

Task<void> record_damage_soon(NodeParts& node) {
  const auto wake = [&node] { node.known_damage->look_soon(); };
  co_await run_on(*node.env.shards.front(), wake);
}

void make_request_path(NodeParts& node) {
  node.logins = std::make_unique<Logins>(node.env, *node.catalog, node.options.login_required);
  node.logins->sites().on_displaced([&node] { node.client_events.announce_access_change(); });
  node.prepared = std::make_unique<PreparedTexts>(node.memory.prepared_text_bytes);
  node.troubles = std::make_unique<TroubleLog>(node.env, node.options.slow_request);
  node.troubles->on_damage = [&node] { node.tasks.spawn(record_damage_soon(node)); };
  for (uint16_t s = 0; s < node.shards->count(); ++s) {
    node.coordinators.push_back(std::make_unique<Coordinator>(node.env.clock, *node.shards, ShardId{s}));
    if (node.info.is_export_only) node.coordinators.back()->reject_writes();
    node.admissions.push_back(
        std::make_unique<WriteAdmission>(node.env, node.info, (*node.shards)[ShardId{s}], *node.coordinators.back()));
    node.processors.push_back(make_query_processor(
        {node.env,
         *node.shards,
         ShardId{s},
         *node.coordinators.back(),
         *node.admissions.back(),
         *node.catalog,
         *node.logins,
         *node.prepared,
         node.memory.plan_bytes,
         node.info,
         *node.troubles,
         [&node](const SchemaChange& change) { node.client_events.announce(change); },
         [&node] { node.client_events.announce_access_change(); },
         [&node](ShardId shard) { return node.client_events.clients_of(shard); },
         [&node](Task<void> task) { node.tasks.spawn(std::move(task)); },
         [&node](bool drop, std::string keyspace, std::string table) {
           return node.catalog_applier->snapshot_before_loss(drop, {std::move(keyspace), std::move(table)});
         },
         [&node](std::string keyspace, std::string table, RetentionLimits limits) {
           return snapshot_before_expiry(node, {std::move(keyspace), std::move(table)}, limits);
         },
         [&node] { return snapshots_by_table(node); },
         [&node] { return node.features.list_uplinks(); },
         [&node] { return list_read_gaps(node); }}));
  }
}

// Only once in the life of a ring: the password is ignored if there are roles.
Task<Status> create_administrator(NodeParts& node) {
  if (node.options.admin_password.empty() || node.catalog->schema()->access || node.info.is_witness) co_return Status{};
  CO_TRY_STATUS(co_await node.logins->make_administrator("admin", node.options.admin_password));
  node.options.admin_password.clear();
  co_return Status{};
}

void make_membership(NodeParts& node, RingEntry entry) {
  const std::string& asked = node.options.join.through;
  Membership::Parts parts{.env = node.env,
                          .local = *node.local,
                          .catalog = *node.catalog,
                          .info = node.info,
                          .shards = *node.shards,
                          .coordinators = node.coordinators,
                          .router = node.router,
                          .is_restoring = [&node] { return node.ring_snapshots->is_restoring(); },
                          .versions = *node.version_gate,
                          .left_batches = *node.left_batches,
                          .services = node.services,
                          .time = node.clock_mark->time(),
                          .log = *node.log,
                          .budget = *node.compaction_budget,
                          .periodic_log = node.options.log.mode == LogMode::periodic ? node.log.get() : nullptr,
                          .seed_address = asked.empty() ? entry.through : asked,
                          .is_new_node = node.start_facts.is_new,
                          .stopped_cleanly = node.start_facts.ended_in_order,
                          .is_declared_copy = node.options.is_restored,
                          .on_ring_event = [&node](const RingEvent& event) { node.client_events.announce(event); },
                          .before_copy =
                              [&node](NodeId to, const std::vector<Mutation>& mutations) {
                                return node.features.before_copy(to, mutations);
                              },
                          .members = node.options.members,
                          .create_administrator = [&node] { return create_administrator(node); }};
  node.membership = std::make_unique<Membership>(std::move(parts), std::move(entry));
  node.catalog->on_change(
      [&node](CatalogState before, CatalogState after) {
        return node.catalog_applier->apply(std::move(before), std::move(after));
      },
      [&node] { return node.membership->wait_until_peers_have_change(); });
}

// --- the steps of parts that are not services themselves -----------------------------------------------------------------

// For a part whose `work` runs until its stop() is called. The engines wait for that work before they stop.
template <class Part>
ServiceSteps background_steps(NodeParts& node, Part& part, std::function<Task<void>()> work) {
  return {.start = [&node, work = std::move(work)]() -> Task<Status> {
            node.tasks.spawn(work());
            co_return Status{};
          },
          .stop = [&part]() -> Task<void> {
            part.stop();
            co_return;
          }};
}

// Peers may be created at any time until the catalog has stopped.
Task<void> stop_peers(NodeParts& node) {
  if (Peers* const peers = node.membership->peers()) co_await peers->stop();
}

Task<Status> join_peers(NodeParts& node) {
  if (Peers* const peers = node.membership->peers()) co_await peers->join();
  co_return Status{};
}

Task<void> stop_logins(NodeParts& node) {
  node.logins->stop();
  co_return;
}

Task<Status> join_logins(NodeParts& node) {
  co_await node.logins->join();
  co_return Status{};
}

// Completes the logged batches that a crash interrupted, before any client can read.
Task<Status> complete_batches(NodeParts& node) {
  co_await node.left_batches->apply_once();
  co_return Status{};
}

Task<Status> start_raft(NodeParts& node) {
  if (!node.info.is_export_only) node.catalog->begin();
  co_return Status{};
}

// A restore that is committing may finish while the catalog and the network still work.
Task<void> stop_snapshots(NodeParts& node) {
  node.ring_snapshots->stop();
  co_await node.snapshots->stop();
  co_await node.ring_snapshots->join();
}

Task<Status> report_start(NodeParts& node) {
  node.start_facts.place = node.env.disk.place();
  for (const LogLine& line : story_of_start(node.start_facts, node.rebuild_report, node.replay_report, node.strays))
    node.env.log.write(line.level, line.component, line.text);
  node.known_damage->tell(*node.catalog->schema());
  co_await node.known_damage->add_losses(node.replay_report, node.rebuild_report);
  co_return Status{};
}

// The roles of a joining node come from its ring. A ring that is forming creates its administrator itself.
Task<Status> create_own_administrator(NodeParts& node) {
  if (!node.membership->entry().through.empty() || node.membership->is_forming()) co_return Status{};
  co_return co_await create_administrator(node);
}

// --- the order -----------------------------------------------------------------------------------------------------------

void list_services(NodeParts& node, const ManifestState& manifest) {
  NodeServices& services = node.services;
  // These two come first so that they stop last: every other service is told to stop before its proposals and calls fail.
  services.add_steps({.stop = [&node] { return stop_peers(node); }, .join = [&node] { return join_peers(node); }});
  services.add_steps({.stop = [&node] { return node.catalog->stop(); }});
  services.add_steps({.stop = [&node] { return stop_logins(node); }, .join = [&node] { return join_logins(node); }});

  services.add(std::make_unique<CacheLoan>(node.env.clock, *node.shards, *node.large_rows, node.memory.cache_bytes,
                                           node.options.trim_heap));
  services.add_unowned(*node.clock_mark);
  node.features.add_to(services);
  const auto split_files = [&node, &manifest] {  // an export reads them as they are, because its disk may be read-only
    return node.foreign_files->split_all(node.info.is_export_only ? std::vector<ManifestFile>() : manifest.live);
  };
  services.add_steps(*node.foreign_files, background_steps(node, *node.foreign_files, split_files));
  services.add_unowned(*node.auto_snapshots);
  services.add_unowned(*node.backups);
  services.add_unowned(*node.flash);
  services.add_steps({.start = [&node] { return complete_batches(node); }});
  services.add_steps(background_steps(node, *node.left_batches, [&node] { return node.left_batches->keep(); }));
  services.add_steps(background_steps(node, *node.troubles, [&node] { return node.troubles->keep(); }));

  services.add(std::make_unique<WitnessSecrets>(node.env, *node.local, *node.catalog, *node.logins, *node.version_gate,
                                                node.info));

  // Peers can reach the node from here on, and catalog changes can arrive.
  services.add_unowned(*node.membership);
  services.add_steps({.start = [&node] { return start_raft(node); }});
  services.add_steps(
      {.start = [&node] { return node.ring_snapshots->begin(); }, .stop = [&node] { return stop_snapshots(node); }});

  services.add_steps({.start = [&node] { return report_start(node); }});
  services.add_unowned(*node.known_damage);
  services.add(std::make_unique<Healer>(Healer::Parts{node.env, *node.local, *node.catalog, *node.log, *node.shards,
                                                      *node.membership, *node.coordinators.front(), *node.foreign_files,
                                                      *node.known_damage, *node.gaps}));
  services.add(std::make_unique<FileWatch>(node.env, *node.log, *node.shards, *node.backups));
  services.add(std::make_unique<DiskFailover>(node.env, *node.log, *node.catalog, *node.coordinators.front(),
                                              node.membership->ring_keeper()));
  services.add_unowned(*node.version_gate);
  services.add_steps({.start = [&node] { return create_own_administrator(node); }});
}

}  // namespace

Task<Status> start_parts(NodeParts& node, OpenedStorage storage) {
  MUST(node.log && !node.membership);
  node.info.started = node.env.clock.wall();
  node.info.shards = node.shards->count();

  node.catalog_applier = std::make_unique<CatalogApplier>(node);
  node.foreign_files = std::make_unique<ForeignFiles>(node.env, *node.local, *node.shards, storage.manifest.id);
  node.left_batches = std::make_unique<LeftBatches>(node.env, *node.shards);
  if (node.had_peers_before) node.left_batches->wait_for_ring();
  make_snapshot_parts(node, storage.manifest.id);
  make_flash_meter(node);
  make_request_path(node);
  make_membership(node, std::move(storage.ring_entry));

  node.router.add(PeerTag::snapshots, *node.ring_snapshots);
  node.router.add(PeerTag::versions, *node.version_gate);

  list_services(node, storage.manifest);
  co_return co_await node.services.start();
}

}  // namespace ringlet
