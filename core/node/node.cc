// Puts the node together and takes it apart. The order of open() and stop() matters: MUSTs say what a step builds on.
// Where open() fails, stop() ends what it had started.
#include "core/node/node.h"

#include <algorithm>

#include "core/backup/ring_snapshots.h"
#include "core/backup/snapshot_folder.h"
#include "core/base/planted.h"
#include "core/cluster/left_batches.h"
#include "core/data/logged_mutation.h"
#include "core/data/value_index.h"
#include "core/env/run_on.h"
#include "core/membership/invitations.h"
#include "core/membership/missed_node.h"
#include "core/membership/peers.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/version_gate.h"
#include "core/node/file_guardrails.h"
#include "core/node/file_watch.h"
#include "core/query/prepared.h"
#include "core/recovery/foreign_files.h"
#include "core/recovery/host_id.h"
#include "core/storage/log/flushed_positions.h"
#include "core/storage/sstable/large_blocks.h"
#include "core/storage/sstable/stray_files.h"
#include "core/uplink/uplinks.h"

namespace ringlet {
namespace {

// Evenly spaced ring positions. None is the ring's minimum, which cqlsh's COPY passes over.
std::vector<Token> even_tokens(size_t count) {
  std::vector<Token> tokens;
  const uint64_t step = UINT64_MAX / count;
  for (size_t i = 0; i < count; ++i)
    tokens.push_back(Token{static_cast<int64_t>((step * i + step / 2) ^ (uint64_t{1} << 63))});
  return tokens;
}
constexpr size_t kTokens = 16;

std::set<TableId> table_ids(const Schema& schema) {
  std::set<TableId> ids;
  for (const auto& [name, keyspace] : schema.keyspaces)
    for (const auto& [table_name, table] : keyspace->tables) ids.insert(table->id);
  return ids;
}

// Who holds which rows goes by the data centre and rack that a node had when it came into its ring.
void keep_place(const RingRef& ring, NodeInfo& info, Log& log) {
  const auto at = ring ? ring->find(info.host_id) : std::nullopt;
  if (!at) return;
  const RingNode& own = ring->node(*at);
  if (own.data_center != info.data_center || own.rack != info.rack)
    log.warning("ring", "ignoring --dc and --rack: the ring has this node in " + own.data_center + "/" + own.rack +
                            ", which cannot be changed");
  info.data_center = own.data_center;
  info.rack = own.rack;
}

// Until its repairs tell how far they are (repairs.h), a node of a ring forgets no deletion: another replica may not have heard of it.
void keep_deletions(Shards& shards, const Schema& schema) {
  auto repaired = std::make_shared<Engine::RepairedThrough>();
  for (const TableId& table : table_ids(schema)) repaired->emplace(table, Seconds{0});
  for (uint16_t s = 0; s < shards.count(); ++s) shards[ShardId{s}].engine.set_repaired(repaired);
}

}  // namespace

Node::Node(Env& env, NodeOptions options) : env_(env), options_(std::move(options)), info_(options_.info) {
  compaction_budget_ = std::make_shared<CompactionBudget>(options_.compaction_bytes_per_second);
  listeners_.resize(env_.shards.size());
  ring_listeners_.resize(env_.shards.size());
  ended_logins_.resize(env_.shards.size());
  for (size_t s = 0; s < env_.shards.size(); ++s) behind_.push_back(std::make_unique<TaskGroup>());
}

Node::~Node() = default;

// A process that was killed holds the lock until the kernel has put its memory away.
static Task<Result<std::unique_ptr<DirectoryLock>>> lock_directory(Env& env) {
  constexpr Duration kPatience = seconds(3), kBetweenLooks = millis(100);
  const Instant end = env.clock.now() + kPatience;
  while (true) {
    auto lock = env.disk.lock("LOCK");
    if (lock || lock.error().code != Errc::locked || env.clock.now() >= end) co_return lock;
    co_await Executor::current()->sleep_until(env.clock.now() + kBetweenLooks);
  }
}

Task<Result<std::unique_ptr<Node>>> Node::start(Env& env, NodeOptions options) {
  std::unique_ptr<Node> node(new Node(env, std::move(options)));
  const Status opened = co_await node->open();
  if (!opened) {
    (void)co_await node->stop(env.clock.now());
    co_return fail(opened.error());
  }
  node->has_started_ = true;
  co_return node;
}

Task<Status> Node::open() {
  const auto shard_count = static_cast<uint16_t>(env_.shards.size());
  CO_TRY(memory_, plan_memory(options_.memory_bytes, shard_count));
  CO_TRY(lock_, co_await lock_directory(env_));
  CO_TRY_STATUS(VersionGate::open_directory(env_, info_, options_.versions.supported, !options_.join.through.empty()));
  for (const char* folder : {"commitlog", "sstables", "hints", "snapshots", "backups", "certs"})
    CO_TRY_STATUS(env_.disk.make_directory(folder));
  // A node killed after it made a table's folder may have left its name unsynced: nothing is built on it before this.
  CO_TRY_STATUS(env_.disk.sync_directory("sstables"));
  CO_TRY_STATUS(clear_half_snapshots(env_.disk));
  CO_TRY(local_, co_await open_or_rebuild(env_, rebuild_report_));
  CO_TRY_STATUS(co_await load_identity());
  CO_TRY(ring_entry_, co_await load_ring_entry(*local_, options_.join));
  const bool joins = !ring_entry_.through.empty();
  if (ring_entry_.is_let_in()) info_.cluster_name = ring_entry_.cluster_name;
  CO_TRY(catalog_, co_await Catalog::open(env_, *local_, info_.host_id,
                                          joins ? Catalog::FirstStart::joining : Catalog::FirstStart::own_ring));
  version_gate_ = std::make_unique<VersionGate>(env_, *local_, *catalog_, info_, options_.versions, joins);
  CO_TRY_STATUS(co_await version_gate_->open());
  keep_place(co_await catalog_->ring(), info_, env_.log);
  logins_ = std::make_unique<Logins>(env_, *catalog_, options_.login_required);

  std::vector<std::unique_ptr<Shard>> shards;
  EngineOptions engine;
  engine.memtable_bytes = memory_.memtable_bytes;
  engine.cache_bytes = memory_.cache_bytes;
  engine.read_bytes = memory_.read_bytes;
  engine.row_bytes_max = memory_.row_bytes;
  large_blocks_ = std::make_unique<LargeBlocks>(*Executor::current(), memory_.read_bytes * shard_count / 2);
  engine.large_blocks = large_blocks_.get();
  engine.compaction = options_.compaction;
  engine.budget = compaction_budget_;
  backups_ = std::make_unique<Backups>(env_, *local_);
  engine.keeper = backups_.get();
  clock_mark_ = std::make_unique<ClockMark>(env_, *local_, info_.built);
  engine.purge_clock = &clock_mark_->purge_clock();
  engine.with_flush = [this] { return clock_mark_->with_flush(); };
  engine.watch = [this](const TableRef& table) { return watch_guardrails(table, info_.guardrails, env_.log); };
  for (uint16_t s = 0; s < shard_count; ++s)
    shards.push_back(std::make_unique<Shard>(env_, ShardId{s}, shard_count, *local_, engine));
  shards_ = std::make_unique<Shards>(std::move(shards));

  CO_TRY(const ManifestState manifest, co_await settled_manifest());
  CO_TRY(strays_, clear_strays(env_.disk, manifest));
  if (strays_.left.empty() && !manifest.dead.empty()) CO_TRY_STATUS(co_await local_->forget_dead(manifest.dead));
  CO_TRY_STATUS(co_await clock_mark_->load(!manifest.live.empty()));
  CO_TRY_STATUS(open_tables(manifest));
  uplinks_ = std::make_unique<Uplinks>(env_, *local_, *shards_, options_.memory_bytes);
  CO_TRY_STATUS(co_await uplinks_->open(catalog_->schema()));
  known_damage_ = std::make_unique<KnownDamage>(env_, *local_);
  CO_TRY_STATUS(co_await known_damage_->load(*shards_));
  CO_TRY_STATUS(co_await backups_->open(manifest, catalog_->schema(), shard_count, options_.incremental_backups));
  CO_TRY_STATUS(co_await open_log(manifest));
  CO_TRY_STATUS(co_await clock_mark_->begin(*shards_, *log_));
  CO_TRY(const auto shared, co_await local_->setting("in-ring"));
  if (shared) keep_deletions(*shards_, *catalog_->schema());
  CO_TRY_STATUS(co_await run_shards(manifest));
  spawn_here(clock_mark_->keep());
  foreign_files_ = std::make_unique<ForeignFiles>(env_, *local_, *shards_, manifest.id);
  spawn_here(foreign_files_->split_all(manifest.live));
  make_snapshots(manifest.id);
  make_ring_snapshots();
  auto_snapshots_ = std::make_unique<AutoSnapshots>(env_, *local_, *shards_, *snapshots_, options_.auto_snapshot_hours);
  CO_TRY_STATUS(co_await auto_snapshots_->begin());
  auto_snapshots_->on_kept([this](std::string name, TableScope scope) {
    return ring_snapshots_->keep_everywhere(std::move(name), std::move(scope));
  });
  spawn_here(auto_snapshots_->keep());
  spawn_here(backups_->keep_on());
  CO_TRY_STATUS(co_await measure_flash());
  // Applies batches that a crash left half done, before the first client can read.
  left_batches_ = std::make_unique<LeftBatches>(env_, *shards_);
  if (shared) left_batches_->wait_for_ring();
  co_await left_batches_->apply_once();
  spawn_here(left_batches_->keep());
  prepared_ = std::make_unique<PreparedTexts>(memory_.prepared_text_bytes);
  info_.started = env_.clock.wall();
  info_.shards = shard_count;
  info_.memory_bytes = options_.memory_bytes;
  troubles_ = std::make_unique<TroubleLog>(env_, options_.slow_request);
  troubles_->on_damage = [this] { spawn_here(remember_damage()); };
  spawn_here(troubles_->keep());
  for (uint16_t s = 0; s < shard_count; ++s) {
    coordinators_.push_back(std::make_unique<Coordinator>(env_.clock, *shards_, ShardId{s}));
    processors_.push_back(make_query_processor(
        {env_, *shards_, ShardId{s}, *coordinators_.back(), *catalog_, *logins_, *prepared_, memory_.plan_bytes, info_,
         *troubles_, [this](const SchemaChange& change) { announce(change); }, [this] { access_changed(); },
         [this](ShardId shard) { return clients_of(shard); }, [this](Task<void> task) { spawn_here(std::move(task)); },
         [this](bool drop, std::string keyspace, std::string table) {
           return before_loss(drop, {std::move(keyspace), std::move(table)});
         },
         [this] { return snapshots_by_table(); }, [this] { return uplinks_->for_views(); }}));
  }
  catalog_->on_change(
      [this](CatalogState before, CatalogState after) { return take_over(std::move(before), std::move(after)); },
      [this] { return spread_news(); });
  ring_keeper_ = std::make_unique<RingKeeper>(
      env_, *local_, *catalog_, info_, options_.join.through.empty() ? ring_entry_.through : options_.join.through,
      [this](const RingEvent& event) { announce(event); });
  missed_node_ = std::make_unique<MissedNode>(env_, *local_, *catalog_, start_facts_.is_new);
  CO_TRY_STATUS(co_await missed_node_->load());
  invitations_ = std::make_unique<Invitations>(env_, *local_, *ring_keeper_, *missed_node_, *version_gate_, info_);
  RingRef ring = co_await catalog_->ring();
  if (ring && ring->has_left(info_.host_id))
    co_return fail(Errc::config, "this node has left its ring: to join again, start it with an empty --data");
  if (!ring && ring_entry_.is_let_in()) CO_TRY_STATUS(co_await meet_ring_of_entry());
  CO_TRY_STATUS(co_await meet(std::move(ring)));
  catalog_->begin();
  CO_TRY_STATUS(co_await ring_snapshots_->begin());
  start_facts_.place = env_.disk.place();
  for (const LogLine& line : story_of_start(start_facts_, rebuild_report_, replay_report_, strays_))
    env_.log.write(line.level, line.component, line.text);
  known_damage_->tell(*catalog_->schema());
  co_await known_damage_->add_losses(replay_report_, rebuild_report_);
  spawn_here(known_damage_->keep());
  file_watch_ = std::make_unique<FileWatch>(env_, *log_, *shards_, *backups_);
  spawn_here(file_watch_->keep());
  co_await version_gate_->start();
  co_return co_await make_administrator();
}

// Once in the life of a ring: where there are roles, the file says nothing any more.
Task<Status> Node::make_administrator() {
  const bool has_ring_to_ask = !ring_entry_.through.empty();
  if (options_.admin_password.empty() || catalog_->schema()->access || has_ring_to_ask) co_return Status{};
  co_return co_await logins_->make_administrator("admin", std::move(options_.admin_password));
}

Task<Status> Node::claim(std::string code, LoginRequest administrator) {
  CO_TRY_STATUS(co_await logins_->claim(std::move(code), std::move(administrator)));
  access_changed();
  co_return Status{};
}

// A crash between the command that dropped a table and the end of its files left them live: they die now.
Task<Result<ManifestState>> Node::settled_manifest() {
  CO_TRY(ManifestState manifest, co_await local_->manifest());
  std::set<TableId> known = table_ids(*with_system_keyspaces(catalog_->schema()));
  known.insert(paxos_table()->id);
  for (const auto& [name, keyspace] : catalog_->schema()->keyspaces)
    for (const auto& [table_name, table] : keyspace->tables)
      if (!table->indexes.empty()) known.insert(entries_of(table->id));
  std::set<TableId> gone;
  for (const ManifestFile& file : manifest.live)
    if (!known.contains(file.table)) gone.insert(file.table);
  if (gone.empty()) co_return manifest;
  ManifestEdit edit;
  edit.dropped_tables.assign(gone.begin(), gone.end());
  CO_TRY_STATUS(co_await local_->edit_manifest(std::move(edit)));
  co_return co_await local_->manifest();
}

Task<Status> Node::load_identity() {
  CO_TRY(const auto known, co_await local_->setting("host-id"));
  start_facts_.is_new = !known;
  CO_TRY(info_.host_id, co_await load_host_id(env_, *local_));
  info_.tokens = even_tokens(kTokens);
  co_return co_await begin_counter_epoch();
}

// After an unclean end nobody knows which increments were counted last: this run counts into shards of its own.
Task<Status> Node::begin_counter_epoch() {
  CO_TRY(const auto ended, co_await local_->setting("clean-end"));
  CO_TRY(const auto stored, co_await local_->setting("counter-epoch"));
  start_facts_.ended_in_order = ended && *ended == "yes";
  if ((start_facts_.ended_in_order || PLANTED(counter_epoch_used_again)) && stored && stored->size() == 16) {
    info_.counter_epoch = uuid_from_bytes(*stored);
  } else {
    const auto dice = env_.rng.stream("counter-epoch");
    const uint64_t high = dice->next(), low = dice->next();
    info_.counter_epoch = random_uuid(high, low);
    CO_TRY_STATUS(co_await local_->set_setting("counter-epoch", Bytes(info_.counter_epoch.bytes())));
  }
  co_return co_await local_->set_setting("clean-end", "no");
}

std::vector<ConnectedClient> Node::clients_of(ShardId shard) {
  return list_clients_ ? list_clients_(shard) : std::vector<ConnectedClient>{};
}

Status Node::open_tables(const ManifestState& manifest) {
  MUST(shards_ && catalog_ && !log_);  // the log is replayed into tables that are open
  const SchemaRef schema = catalog_->schema();
  for (uint16_t s = 0; s < shards_->count(); ++s) {
    Shard& shard = (*shards_)[ShardId{s}];
    shard.schema = schema;
    for (const auto& [name, keyspace] : schema->keyspaces)
      for (const auto& [table_name, table] : keyspace->tables) TRY_STATUS(shard.engine.open_table(table, manifest));
    for (const TableRef& table : stored_system_tables()) TRY_STATUS(shard.engine.open_table(table, manifest));
    TRY_STATUS(shard.engine.open_table(paxos_table(), manifest));
  }
  return {};
}

Task<Status> Node::open_log(const ManifestState& manifest) {
  MUST(backups_ && clock_mark_ && uplinks_ &&
       !left_batches_);  // what is replayed is backed up when flushed, and the stamps go on from it
  const FlushedPositions flushed(manifest);
  std::set<TableId> known = table_ids(*catalog_->schema());
  known.insert(paxos_table()->id);
  CommitLog::Replay replay = [&](const LogRecord& record) -> Result<std::optional<ShardId>> {
    if (flushed.covers(record)) return std::nullopt;
    if (record.table == kBatchTable) return replay_batch(record);
    if (!known.contains(record.table)) return std::nullopt;  // dropped
    TRY(Mutation mutation, decode_mutation_body(record.table, record.payload));
    if (flushed.covers(record.table, mutation.token, record.end)) return std::nullopt;
    clock_mark_->replayed(mutation, record.end);
    const ShardId owner = shards_->owner_of(mutation.token);
    ++start_facts_.replayed_writes;
    TRY_STATUS((*shards_)[owner].engine.replay(std::move(mutation), record.end, record.payload.size()));
    return owner;
  };
  LogOptions log = options_.log;
  log.bytes_max = memory_.log_bytes;
  LogReplayRoom room;
  room.wanted = [this] {
    for (uint16_t s = 0; s < shards_->count(); ++s)
      if ((*shards_)[ShardId{s}].engine.replay_full()) return true;
    return false;
  };
  room.make = [this, id = manifest.id](CommitLog& being_opened) { return flush_replayed(being_opened, id); };
  CO_TRY(log_, co_await CommitLog::open(env_, *local_, log, replay, replay_report_, room));
  settle_batches();
  log_->on_pressure([this](TableId table, ShardId shard) { flush_for_log(table, shard); });
  co_return Status{};
}

// Pairs the beginnings of logged batches with their ends. A batch whose end is not in the log is applied again once the
// shards run.
Result<std::optional<ShardId>> Node::replay_batch(const LogRecord& record) {
  TRY(auto batch, decode_batch(record.payload));
  const Uuid id = std::visit([](const auto& either) { return either.id; }, batch);
  if (const auto at = open_batches_.find(id);
      at != open_batches_.end()) {  // has ended, or a peer has left the batch here once more
    const auto& [holder, begun] = at->second;
    ended_batch_bytes_[{holder, begun.begun.segment}] += begun.record.size();
    batch_ends_.insert({record.end.segment, begun.begun.segment});
    open_batches_.erase(at);
  }
  if (std::holds_alternative<BatchDone>(batch)) return std::nullopt;
  const ShardId holder{static_cast<uint16_t>(record.shard.raw % shards_->count())};
  open_batches_[id] = {holder, {id, record.end, Bytes(record.payload)}};
  return holder;
}

void Node::settle_batches() {
  for (const auto& [end, begun] : batch_ends_) log_->release(kBatchTable, {}, {{end, 0}}, begun);
  for (const auto& [where, bytes] : ended_batch_bytes_)
    log_->release(kBatchTable, where.first, {{where.second, bytes}});
  for (auto& [id, batch] : open_batches_) (*shards_)[batch.first].engine.leave_batch(std::move(batch.second));
  batch_ends_.clear();
  ended_batch_bytes_.clear();
  open_batches_.clear();
}

// On the local executor's thread: nothing runs on the shards yet.
Task<Status> Node::flush_replayed(CommitLog& log, Uuid manifest) {
  for (uint16_t s = 0; s < shards_->count(); ++s)
    CO_TRY_STATUS(co_await (*shards_)[ShardId{s}].engine.flush_replayed(log, manifest));
  co_return Status{};
}

Task<Status> Node::run_shards(const ManifestState& manifest) {
  MUST(log_ && clock_mark_ &&
       processors_.empty());  // no client before the shards run, no write before the stamps are known
  auto run = [this, &manifest](Shard& shard) -> Task<Status> {
    shard.engine.run(*log_, manifest.id);
    co_return Status{};
  };
  co_return co_await shards_->run_on_all(run);
}

void Node::make_snapshots(Uuid manifest) {
  snapshots_ = std::make_unique<Snapshots>(Snapshots::Parts{
      .env = env_,
      .local = *local_,
      .catalog = *catalog_,
      .shards = *shards_,
      .budget = *compaction_budget_,
      .backups = *backups_,
      .known_damage = *known_damage_,
      .manifest = manifest,
      .announce = [this](const SchemaChange& change) { announce(change); },
      .split = [this](std::vector<ManifestFile> files) { spawn_here(foreign_files_->split_all(std::move(files))); },
      .keeps_lost = [this] { return auto_snapshots_->hours() > 0; },
      .is_kept = [this](const TableId& table) { kept_[table] = env_.clock.now(); }});
}

void Node::make_ring_snapshots() {
  ring_snapshots_ = std::make_unique<RingSnapshots>(RingSnapshots::Parts{
      .env = env_,
      .local = *local_,
      .catalog = *catalog_,
      .snapshots = *snapshots_,
      .info = info_,
      .replicas = [this] { return coordinators_.empty() ? nullptr : coordinators_.front()->replicas(); },
      .is_kept = [this](const TableId& table) { kept_[table] = env_.clock.now(); },
      .wants_repair =
          [this](const TableId& table) {
            if (Repairs* of_ring = repairs()) of_ring->want(table);
          }});
}

Task<Result<std::vector<SnapshotOfTable>>> Node::snapshots_by_table() {
  const auto list = [&] { return snapshots_->list(); };
  const auto found = co_await run_on(*env_.shards.front(), list);
  CO_TRY(const auto snapshots, found);
  std::vector<SnapshotOfTable> all;
  for (const SnapshotSummary& snapshot : snapshots)
    for (const SnapshotTable& table : snapshot.tables)
      all.push_back({snapshot.name, table.keyspace, table.table, snapshot.taken_at, table.bytes});
  co_return all;
}

Task<Status> Node::measure_flash() {
  flash_ = std::make_unique<FlashMeter>(FlashMeter::Sources{env_, *local_, *log_, *shards_, *compaction_budget_,
                                                            [this] { return foreign_files_->written_bytes(); },
                                                            [this] { return snapshots_->written_bytes(); }},
                                        options_.flash_write_budget);
  CO_TRY_STATUS(co_await flash_->begin());
  spawn_here(flash_->keep());
  co_return Status{};
}

Task<void> Node::remember_damage() {
  const auto wake = [&] { known_damage_->look_soon(); };
  co_await run_on(*env_.shards.front(), wake);
}

void Node::spawn_here(Task<void> task) {
  const auto here = std::ranges::find(env_.shards, Executor::current());
  MUST(here != env_.shards.end());
  behind_[static_cast<size_t>(here - env_.shards.begin())]->spawn(std::move(task));
}

void Node::flush_for_log(TableId table, ShardId shard) {
  auto flush = [](Shards& shards, TableId t, ShardId s) -> Task<void> {
    auto ask = [t](Shard& owner) -> Task<Status> {
      owner.engine.on_log_pressure(t);
      co_return Status{};
    };
    (void)co_await shards.run_on(s, ask);  // a full mailbox: the log asks again
  };
  spawn_here(flush(*shards_, table, shard));
}

void Node::on_each_shard(std::function<void(ShardId)> tell) {
  auto visit = [](Node& node, std::function<void(ShardId)> what) -> Task<void> {
    auto say = [&](Shard& shard) -> Task<void> {
      what(shard.id);
      co_return;
    };
    co_await node.shards_->visit_all(say);
  };
  spawn_here(visit(*this, std::move(tell)));
}

void Node::announce(const SchemaChange& change) {
  on_each_shard([this, change](ShardId shard) {
    if (listeners_[shard.raw]) listeners_[shard.raw](change);
  });
}

void Node::announce(const RingEvent& event) {
  on_each_shard([this, event](ShardId shard) {
    if (ring_listeners_[shard.raw]) ring_listeners_[shard.raw](event);
  });
}

void Node::access_changed() {
  on_each_shard([this](ShardId shard) {
    if (ended_logins_[shard.raw]) ended_logins_[shard.raw]();
  });
}

Task<Status> Node::stop(Instant deadline) {
  Status status;
  const auto note = [&status](const Status& s) {
    if (!s && status) status = s;
  };
  if (auto_snapshots_) auto_snapshots_->stop();
  if (ring_snapshots_) ring_snapshots_->stop();
  if (snapshots_) co_await snapshots_->stop();
  if (ring_snapshots_) co_await ring_snapshots_->join();
  if (backups_) backups_->stop();
  if (known_damage_) known_damage_->stop();
  if (file_watch_) file_watch_->stop();
  if (clock_mark_) clock_mark_->stop();
  if (foreign_files_) foreign_files_->stop();
  if (left_batches_) left_batches_->stop();
  if (flash_) flash_->stop();
  if (troubles_) troubles_->stop();
  if (ring_keeper_) ring_keeper_->stop();
  if (version_gate_) version_gate_->stop();
  if (uplinks_) co_await uplinks_->stop();
  if (catalog_) co_await catalog_->stop();
  if (ring_keeper_) co_await ring_keeper_->join();
  if (peers_) co_await peers_->stop();
  if (version_gate_) co_await version_gate_->join();
  auto settle = [this](Shard& shard) -> Task<Status> {
    co_await behind_[shard.id.raw]->join();
    co_return Status{};
  };
  if (shards_) note(co_await shards_->run_on_all(settle));
  processors_.clear();
  if (shards_ && log_) {
    auto stop = [&](Shard& shard) { return shard.engine.stop(deadline); };
    note(co_await shards_->run_on_all(stop));
    if (peers_) co_await peers_->cleanups().join();
    if (clock_mark_) note(co_await clock_mark_->store());
    if (flash_) note(co_await flash_->store_exact());
    note(co_await uplinks_->store());
    note(co_await log_->stop());
    note(co_await shards_->run_on_all(settle));  // the log may have asked for flushes until now
    if (status && has_started_) note(co_await local_->set_setting("clean-end", "yes"));
  }
  if (large_blocks_) co_await large_blocks_->join();
  if (local_) note(co_await local_->close());
  co_return status;
}

}  // namespace ringlet
