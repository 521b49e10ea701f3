// A batch is written as a reading block for each table, and as mutations where stored rows may change what is written. The schema is changed
// by ordinary statements of the writer's role, so that permissions, guardrails, the audit log and drivers' schema events apply.
#include "core/features/ingest/service/ingest.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/base/utf8.h"
#include "core/data/identifier.h"
#include "core/data/keys.h"
#include "core/features/ingest/advice.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/service/late_readings.h"
#include "core/membership/data_safety.h"
#include "core/membership/missed_node.h"
#include "core/membership/ring_keeper.h"
#include "core/node/memory_plan.h"
#include "core/node/node.h"
#include "core/query/processor.h"
#include "core/query/write_admission.h"
#include "core/replication/coordinator.h"
#include "core/replication/replicas.h"
#include "core/replication/rules/replication_change.h"
#include "core/replication/stamp_gossip.h"

namespace ringlet::ingest {
namespace {

constexpr ShardId kHome{0};
constexpr size_t kBatchBytesPerInputByte = 16;    // enough for lines of one short field each
constexpr size_t kSeriesCacheShare = 5;           // a fifth of the memory for batches
constexpr int kSchemaRoundsMax = 16;              // of one batch. A name that is both a tag and a field takes two
constexpr Duration kForAllReplicas = seconds(2);  // of one batch's time
constexpr int64_t kBurstMicrosMax = kClockStepMicros / 2;  // by which a write timestamp follows a burst's times

// Buffers and batches each get a quarter of what CQL requests have. Together that is the slack of the memory plan.
size_t budget_bytes(const Node& node) {
  return std::clamp<size_t>(node.memory_plan().request_bytes * node.info().shards / 4, 1u << 20, 16u << 20);
}

class PendingWrites final : public WriteWaiter {
 public:
  void written(const Status& status) override {
    if (!status && outcome) outcome = status;
    running.leave();
  }

  TaskGroup running;
  Status outcome;  // the first error
};

// Devices take no warnings, and the node has put the timestamp above the horizon.
Status admit(WriteAdmission& admission, const WriteAdmission::Author& author, const Table& table, Timestamp at,
             std::span<const Token> partitions) {
  TRY_STATUS(admission.admit(author, {.table = table, .at = at, .partitions = partitions, .is_stamped_by_node = true}));
  return {};
}

ArrivalLane arrival_lane(Node& node) {
  const Replicas* const replicas = node.coordinator(kHome).replicas();
  if (replicas == nullptr || !node.shards()[kHome].stamps.behind()) return {};
  const RingRef ring = replicas->ring();
  const Timestamp of_peers{replicas->member().newest_stamp.load()};
  return {ring->find(node.info().host_id).value_or(NodeIndex{0}).raw, std::ssize(ring->nodes()),
          std::max(of_peers, newest_local_stamp(replicas->context()))};
}

// The catalog would wait for a majority longer than senders such as Telegraf wait for a response, and the batch would keep its memory.
Status check_majority(Node& node) {
  const RingRef& ring = node.ring_keeper().ring();
  if (!ring || node.is_alone() || assess_safety(node.ring_keeper().state_of(ring, {})).has_majority) return {};
  return fail(Errc::unavailable,
              std::string("new tables and columns need a majority of the ring's nodes") + kMajorityAdvice);
}

// Adds the changes that would be refused even if the schema could change. Returns whether any of them is new.
bool add_refusals(const SchemaPlanner& planner, const std::vector<TableNeeds>& all_needs, SchemaRefusals& refusals) {
  const size_t before = refusals.size();
  for (const TableNeeds& needs : all_needs)
    if (auto statement = planner.create_or_alter(needs); !statement)
      refusals.emplace(needs.table->keyspace + "." + needs.table->name, std::move(statement).error());
  return refusals.size() > before;
}

std::string rejected_table(const Rejection& rejection) {
  return rejection.table == nullptr ? "" : printable(rejection.table->keyspace + "." + rejection.table->name);
}

}  // namespace

size_t adapted_read_limit(size_t limit, Duration last_batch) {
  if (last_batch > seconds(kWriteSecondsMax / 2)) return std::max(limit / 4, kReadPartitionsMin);
  return last_batch < seconds(1) ? std::min(limit + 1, kReadPartitionsMax) : limit;
}

bool is_permanent(const Error& error) {
  return error.code == Errc::invalid || error.code == Errc::syntax || error.code == Errc::config ||
         error.code == Errc::unauthorized;
}

Ingest::Ingest(Node& node)
    : node_(node),
      buffers_(budget_bytes(node)),
      batches_(node.shards()[kHome].executor, budget_bytes(node) - budget_bytes(node) / kSeriesCacheShare),
      parsers_(node.shards(), budget_bytes(node) / kSeriesCacheShare),
      data_clock_(node.time(), node.shards()[kHome].stamps.newest(), node.env().clock.now()),
      future_(node.env().clock.now(), node.env().clock.wall(), node.shards()[kHome].stamps.newest().raw > 0),
      newest_writes_(node.shards().count()),
      kept_rejections_(node),
      names_(node),
      shared_syncs_(node.env().clock, node.shards().count()) {}

Task<Status> Ingest::start() {
  CO_TRY_STATUS(co_await names_.start());
  co_return co_await kept_rejections_.start();
}

Task<void> Ingest::stop() {
  stopping_ = true;
  shared_syncs_.release();
  buffers_.freed().notify_all();
  co_await names_.stop();
  co_await kept_rejections_.stop();
}

Task<Status> Ingest::join() {
  co_await storing_.join();
  CO_TRY_STATUS(co_await names_.join());
  co_return co_await kept_rejections_.join();
}

int64_t Ingest::arrival_ns() {
  const Clock& clock = node_.env().clock;
  const Timestamp stamp = node_.shards()[kHome].stamps.next();
  const Timestamp now = node_.is_alone() ? data_clock_.next(stamp, clock.now()) : stamp;
  const bool is_new_millisecond = now.raw / 1000 > stamp.raw / 1000;
  return arrivals_.next(now, !is_new_millisecond && ArrivalTimes::is_frozen(now, clock.wall()), arrival_lane(node_));
}

// Whatever any shard stamps after these points, such as the drop of a column, must be later than they are.
Task<void> Ingest::advance_stamps() {
  const Timestamp now = data_clock_.next(node_.shards()[kHome].stamps.next(), node_.env().clock.now());
  auto advance = [&](Shard& shard) -> Task<void> {
    if (!node_.time().is_trusted()) continue_from(now, shard.stamps);
    co_return;
  };
  co_await node_.shards().visit_all(advance);
}

Task<bool> Ingest::reserve(MemoryShare& of_buffers, size_t bytes) {
  const Instant deadline = node_.env().clock.now() + seconds(kWriteSecondsMax);
  while (!of_buffers.grow_to(bytes))
    if (stopping_ || !co_await buffers_.freed().wait_until(deadline)) co_return false;
  co_return true;
}

Task<Status> Ingest::store(PointSource& source, const Writer& writer, Status* postponed) {
  if (awaits_majority_since_ && check_majority(node_)) awaits_majority_since_.reset();
  storing_.enter();
  SchemaRefusals refusals;
  Status stored;
  while (stored && source.bytes_left() > 0) {
    stored = co_await store_batch(source, writer, refusals, postponed);
    co_await Executor::current()->yield_after_turn();
  }
  if (!stored) ++counts_[static_cast<size_t>(writer.protocol)].failures;
  storing_.leave();
  co_return stored;
}

// MQTT acknowledges in order, so one message that waits for a column holds up all readings of a bridge or a source, until its broker drops
// them unnoticed. The survivor of two boxes may be alone for weeks. So it soon rejects what is new, which is counted and reported.
Error Ingest::give_up_on_majority(Error error, const Writer& writer) {
  constexpr Duration kMajorityAwaitedFor = seconds(120);  // longer than a restart of the other box
  if (writer.protocol != Protocol::mqtt || writer.level != Consistency::one) return error;
  const Status has_majority = check_majority(node_);
  if (has_majority || node_.ring_keeper().ring()->nodes().size() != 2) return error;
  const Instant now = node_.env().clock.now();
  awaits_majority_since_ = awaits_majority_since_.value_or(now);
  if (now < *awaits_majority_since_ + kMajorityAwaitedFor) return error;
  return fail(Errc::invalid, has_majority.error().detail, Advice{kMajorityAdvice}).error();
}

Task<Status> Ingest::store_batch(PointSource& source, const Writer& writer, SchemaRefusals& refusals,
                                 Status* postponed) {
  const bool is_provisional = postponed != nullptr && !*postponed;
  const Clock& clock = node_.env().clock;
  const RequestContext context{
      .clock = clock, .deadline = clock.now() + seconds(kWriteSecondsMax), .cancelled = &stopping_};
  const size_t bytes =
      std::min({kBatchBytesMin + source.bytes_left() * kBatchBytesPerInputByte, kBatchBytesMax, batches_.capacity()});
  const ByteSemaphore::Permit permit = co_await batches_.acquire({bytes}, context.deadline);
  if (!permit) co_return fail(Errc::overloaded, "earlier writes are still using the memory for points");
  const bool reads_all = co_await may_hold_future_data() || writer.history;
  std::unique_ptr<Batch> batch = spare_batch_ ? std::move(spare_batch_) : std::make_unique<Batch>();
  for (int round = 1;; ++round) {
    if (stopping_) co_return fail(Errc::cancelled, "the node is shutting down");
    if (node_.missed_node().is_closed())
      co_return fail(Errc::unavailable,
                     "this node takes no writes, because a ring expects another node at its address");
    const SchemaRef& schema = node_.shards()[kHome].schema;
    const Guardrails* const guardrails = node_.admission(kHome).author(*schema, writer.identity).guardrails;
    Batch::Context filling{schema, &writer.identity, guardrails,          &refusals, &arrivals_,
                           bytes,  reads_all,        read_partitions_max_};
    filling.is_provisional = is_provisional;
    co_await parsers_.fill(*batch, std::move(filling), source, storing_.running() == 1);
    const std::vector<TableNeeds> all_needs = batch->needs();
    if (is_provisional && add_refusals(planner(writer), all_needs, refusals)) continue;
    if (is_provisional || all_needs.empty()) break;
    for (const TableNeeds& needs : all_needs) {
      if (round == kSchemaRoundsMax || !context.check())
        co_return fail(Errc::overloaded, "tables and columns are still being created for these points");
      Status changed = co_await create_or_alter(needs, writer);
      if (changed) continue;
      changed = fail(give_up_on_majority(std::move(changed).error(), writer));
      if (is_permanent(changed.error())) {
        refusals.emplace(needs.table->keyspace + "." + needs.table->name, std::move(changed).error());
        continue;
      }
      if (postponed == nullptr) co_return changed;
      ++counts_[static_cast<size_t>(writer.protocol)].failures;
      *postponed = std::move(changed);
      co_return Status{};  // the next batch begins with the same points, and has its own deadline
    }
  }
  const Instant begun = clock.now();
  if (batch->repeats().possible() > 0) co_await drop_repeats(*batch, writer.level, context);
  if (auto* const late = writer.protocol == Protocol::mqtt ? node_.find_service<LateReadings>() : nullptr)
    co_await late->add_batch(*batch, writer.is_queued);
  if (!writer.source.empty())
    batch->rows().visit_series(
        [&](const Table& table, uint64_t series) { mixed_series_.note(table, series, writer.source, begun); });
  Status written = co_await separate_and_write(*batch, writer, context);
  if (batch->needs_reads()) read_partitions_max_ = adapted_read_limit(read_partitions_max_, clock.now() - begun);
  CO_TRY_STATUS(std::move(written));
  if (is_provisional) {  // its points and rejections are counted when they come again
    source.commit(*batch);
    co_return Status{};
  }
  if (writer.protocol == Protocol::http && !batch->rejections().empty())
    keep_rejected_lines(*batch, source.position(), writer);
  source.commit(*batch);
  count(*batch, writer.protocol);
  if (!writer.history) {  // an import reports its own conflicts
    batch->collisions().compare_with_recent(recent_readings_);
    for (const TableNotice& notice : batch->notices()) recent_notices_.note(notice, clock.now());
  }
  for (const TableUse& use : batch->tables())
    if (use.points > 0) names_.note(*use.layout.table, writer.database, use.measurement);
  spare_batch_ = std::move(batch);
  co_return Status{};
}

// MqttIngest notes the causes of rejected messages, some of which never reach a batch.
void Ingest::count(const Batch& batch, Protocol protocol) {
  IngestCounts& counts = counts_[static_cast<size_t>(protocol)];
  counts.stored += batch.points();
  counts.rejected += batch.rejections().size();
  const bool has_lines = protocol == Protocol::http;
  for (const Rejection& one : has_lines ? batch.rejections() : batch.skipped_members())
    recent_rejections_.note(has_lines ? Rejected::line : Rejected::json_member, rejected_table(one), one.error,
                            node_.env().clock.now());
}

void Ingest::keep_rejected_lines(const Batch& batch, LinePosition lines, const Writer& writer) {
  std::map<uint32_t, const Rejection*> last;
  for (const Rejection& rejection : batch.rejections()) {
    last.emplace(rejection.source, &rejection);
    if (last.size() > kRejectedMessagesKept) last.erase(last.begin());
  }
  for (const auto& [number, rejection] : last) {
    const std::string_view line = find_line(lines, number);
    kept_rejections_.add({.protocol = Protocol::http,
                          .at = node_.env().clock.wall(),
                          .table = rejected_table(*rejection),
                          .role = writer.identity.name,
                          .address = writer.address,
                          .payload = std::string(line),
                          .reason = rejection->error.detail,
                          .payload_bytes = line.size(),
                          .line = number});
  }
}

// One replica may lack the newest row, so all are asked while they answer quickly. A point that cannot be compared is stored.
Task<void> Ingest::drop_repeats(Batch& batch, Consistency level, const RequestContext& context) {
  const RequestContext briefly{
      .clock = context.clock, .deadline = context.clock.now() + kForAllReplicas, .cancelled = &stopping_};
  bool asks_all = true;
  for (size_t i = 0; i < batch.repeats().possible() && context.check(); ++i) {
    const std::optional<BatchRepeats::EarlierRows> rows = batch.repeats().check(i);
    if (!rows) continue;
    if (asks_all) asks_all = (co_await compare_repeat(batch, i, *rows, Consistency::all, briefly)).has_value();
    if (!asks_all) std::ignore = co_await compare_repeat(batch, i, *rows, level, context);
  }
  batch.repeats().drop();
}

Task<Status> Ingest::compare_repeat(Batch& batch, size_t index, const BatchRepeats::EarlierRows& rows,
                                    Consistency level, const RequestContext& context) {
  constexpr uint32_t kRowsExpected = 4;
  const uint32_t factor = replication_factor(batch.schema().keyspace(rows.table->keyspace)->replication);
  CO_TRY(const auto read,
         co_await node_.coordinator(kHome).read(*rows.table, rows.range, factor, level, kRowsExpected, context));
  Status compared;
  Fragment fragment;
  for (uint32_t seen = 0; compared && seen < rows.rows_max;) {
    const Result<Step> step = read->stream().next(fragment);
    if (!step) {
      compared = fail(step.error());
    } else if (*step == Step::blocked) {
      compared = co_await read->stream().load(context);
    } else {
      if (*step == Step::end || batch.repeats().compare(index, fragment)) break;
      ++seen;
    }
  }
  co_await read->close();
  co_return compared;
}

// A batch claims all its keys at once, so two batches never wait for each other.
Task<Status> Ingest::separate_and_write(Batch& batch, const Writer& writer, const RequestContext& context) {
  std::vector<BatchCollisions::Lookup> lookups = batch.collisions().lookups();
  std::vector<uint64_t> keys;
  for (const BatchCollisions::Lookup& lookup : lookups) keys.insert(keys.end(), lookup.keys.begin(), lookup.keys.end());
  while (std::ranges::any_of(keys, [this](uint64_t key) { return claimed_.contains(key); }))
    if (!co_await released_.wait_until(context.deadline))
      co_return fail(Errc::overloaded, "earlier points with the same key and time are still being written");
  claimed_.insert(keys.begin(), keys.end());
  Status done;
  for (size_t i = 0; done && i < lookups.size(); ++i) done = co_await separate(batch, lookups[i], writer, context);
  if (done) done = co_await write(batch, writer, context);
  for (const uint64_t key : keys) claimed_.erase(key);
  if (!keys.empty()) released_.notify_all();
  co_return done;
}

Task<Status> Ingest::separate(Batch& batch, BatchCollisions::Lookup& lookup, const Writer& writer,
                              const RequestContext& context) {
  const ReadCommand command{
      .table = lookup.table, .token = lookup.token, .range = std::move(lookup.range), .bytes_max = kReadBytesMax};
  const Result<FragmentPage> stored = co_await read(command, writer.level, context);
  if (stored)
    batch.collisions().separate(lookup, *stored, origins_);
  else if (stored.error().code == Errc::invalid)
    batch.collisions().reject_lookup(lookup, stored.error());
  else
    co_return fail(stored.error());
  co_return Status{};
}

// New readings are stored even if the old ones are corrupt, or if only a hint can take them.
Task<Result<FragmentPage>> Ingest::read(const ReadCommand& command, Consistency level, const RequestContext& context) {
  Coordinator& coordinator = node_.coordinator(kHome);
  PartitionLock lock;
  std::atomic<bool> read_despite_gaps{false};  // like a corrupt file, a gap keeps no reading out
  RequestContext own = context;
  own.read_despite_gaps = &read_despite_gaps;
  Result<ReadAnswer> answer = co_await coordinator.lock_and_read(command, level, lock, own);
  co_await coordinator.unlock(lock);
  if (answer) co_return std::move(answer->page);
  const Errc code = answer.error().code;
  if (code == Errc::corrupt || (code == Errc::unavailable && level == Consistency::any)) co_return FragmentPage();
  co_return fail(std::move(answer).error());
}

Task<bool> Ingest::may_hold_future_data() {
  const Clock& clock = node_.env().clock;
  const Instant now = clock.now();
  if (const Timestamp wall = clock.wall(); future_.wants_count(now, wall)) {
    uint64_t files = 0;
    auto count = [&files](Shard& shard) -> Task<void> {
      files += shard.engine.counts().future_sstables;
      co_return;
    };
    co_await node_.shards().visit_all(count);
    future_.counted(now, wall, files,
                    files > 0 && node_.coordinator(kHome).replicas() != nullptr && node_.time().is_trusted());
  }
  co_return future_.is_on(now);
}

// Asks only the shards that own a partition of the batch.
Task<Result<std::vector<HeldWrites>>> Ingest::held_writes(const Batch& batch) {
  Shards& shards = node_.shards();
  std::map<ShardId, std::set<TableId>> tables;
  std::vector<const TableId*> last(shards.count());
  batch.rows().visit_partitions([&](const TableId& table, Token token) {
    const ShardId owner = shards.owner_of(token);
    if (std::exchange(last[owner.raw], &table) != &table) tables[owner].insert(table);
  });
  std::vector<HeldWrites> all;
  auto ask = [&](Shard& shard) -> Task<Status> {
    for (const TableId& table : tables.at(shard.id)) {
      const Timestamp newest = co_await newest_writes_[shard.id.raw].of(shard.engine, table);
      all.push_back({table, newest, shard.stamps.newest_ahead()});
    }
    co_return Status{};
  };
  for (const auto& owned : tables) CO_TRY_STATUS(co_await shards.run_on(owned.first, ask));
  co_return all;
}

Task<Status> Ingest::check_growth(Mutation& mutation, const RequestContext& context) {
  std::vector<Mutation> one;
  one.push_back(std::move(mutation));
  Status fits = co_await node_.coordinator(kHome).check_growth(one, context);
  mutation = std::move(one.front());
  co_return fits;
}

// `outcome` keeps the first error.
Task<void> Ingest::write_block(const Batch& batch, ReadingBlock& block, const Writer& writer,
                               const RequestContext& context, Status& outcome) {
  WriteAdmission& admission = node_.admission(kHome);
  const auto use =
      std::ranges::find_if(batch.tables(), [&](const TableUse& one) { return one.layout.table->id == block.table; });
  std::vector<Token> tokens(block.series.size());
  std::ranges::transform(block.series, tokens.begin(), &ReadingBlock::Series::token);
  Status written =
      admit(admission, admission.author(batch.schema(), writer.identity), *use->layout.table, block.at, tokens);
  if (written) written = co_await node_.coordinator(kHome).write_block(block, writer.level, context);
  if (outcome) outcome = std::move(written);
}

Task<Status> Ingest::write(Batch& batch, const Writer& writer, const RequestContext& context) {
  Shard& shard = node_.shards()[kHome];
  Coordinator& coordinator = node_.coordinator(kHome);
  for (const TableUse& use : batch.tables()) {
    if (use.points == 0) continue;
    const Table& table = *use.layout.table;
    CO_TRY_STATUS(
        coordinator.can_write(replication_factor(batch.schema().keyspace(table.keyspace)->replication), writer.level));
    shard.requests.of(table.id).counts[static_cast<size_t>(RequestKind::write)] += use.points;
  }
  WriteAdmission& admission = node_.admission(kHome);
  const WriteAdmission::Author author = admission.author(batch.schema(), writer.identity);
  if (admission.must_measure_disk(author)) co_await admission.measure_disk();
  const auto awaits_horizon = [&](const TableUse& use) { return admission.must_await_horizon(use.layout.table->id); };
  if (std::ranges::any_of(batch.tables(), awaits_horizon)) [[unlikely]]
    co_await admission.await_horizon(context.deadline);
  if (shard.stamps.behind() && node_.is_alone()) [[unlikely]]
    co_await advance_stamps();

  const bool reads_all = co_await may_hold_future_data();
  CO_TRY(std::vector<HeldWrites> rivals, co_await held_writes(batch));
  co_await shared_syncs_.line_up();
  const Instant begun = context.clock.now();
  const Instant all_until = future_.asks_all_replicas(begun) ? begun + kForAllReplicas : begun;
  const Timestamp at = timestamp_for(batch);
  std::erase_if(rivals, [at](const HeldWrites& held) { return !held.may_hide(at); });
  const Seconds now = shard.timestamps.ttl_start(to_seconds(context.clock.wall()));
  const auto reads_first = [&](const TableId& table) {
    return !writer.history && (reads_all || std::ranges::find(rivals, table, &HeldWrites::table) != rivals.end());
  };
  std::vector<TableId> without_blocks;
  for (const TableUse& use : batch.tables())
    if (const TableId& table = use.layout.table->id; reads_first(table) || coordinator.may_outgrow(table))
      without_blocks.push_back(table);
  const std::span<ReadingBlock> blocks = batch.blocks().take(at, now, writer.history, without_blocks);
  PendingWrites pending;
  const StartWrite start = [&](Mutation& mutation) {
    pending.running.enter();
    coordinator.start_write(mutation, writer.level, {.context = &context}, pending);
  };
  for (size_t i = 0; writer.history && pending.outcome && i < blocks.size(); ++i)
    if (Status met = co_await meet_stored_series(batch, blocks[i], writer, start, context); !met)
      pending.outcome = std::move(met);
  for (ReadingBlock& block : blocks)
    if (pending.outcome) pending.running.spawn(write_block(batch, block, writer, context, pending.outcome));
  for (Mutation mutation; pending.outcome && batch.mutations().next(at, now, mutation, writer.history);) {
    if (pending.running.running() >= kMutationsInFlightMax) co_await pending.running.join();
    Status admitted =
        admit(admission, author, batch.mutations().table_of_last(), mutation.stamp.at, {&mutation.token, 1});
    const bool has_space = admitted.has_value();
    if (admitted && coordinator.may_outgrow(mutation)) [[unlikely]]
      admitted = co_await check_growth(mutation, context);
    if (admitted && (writer.history || !batch.mutations().replaced_cells().empty())) [[unlikely]]
      admitted = co_await meet_stored_rows(batch, mutation, writer, now, start, context);
    if (admitted && reads_first(mutation.table)) [[unlikely]] {
      auto outranked = co_await find_outranked(mutation, writer.level, all_until, context);
      if (!outranked)
        admitted = fail(std::move(outranked).error());
      else if (*outranked)
        start((*outranked)->mutation);
    }
    if (admitted) {
      if (!mutation.empty()) start(mutation);
    } else if (has_space && admitted.error().code == Errc::invalid) {
      batch.mutations().reject_last(admitted.error());
    } else if (pending.outcome) {
      pending.outcome = std::move(admitted);
    }
  }
  co_await pending.running.join();
  // Replicas do not place later writes above an import, and another node rounds its next timestamp down to this millisecond.
  if (const Instant passed = begun + millis(1); writer.history && context.clock.now() < passed)
    co_await Executor::current()->sleep_until(passed);
  co_return std::move(pending.outcome);
}

// A whole millisecond where order allows, because the microseconds would take as much space on disk as the readings.
Timestamp Ingest::timestamp_for(const Batch& batch) {
  Shard& shard = node_.shards()[kHome];
  WriteStamp stamp{.at = shard.stamps.next(), .by = StampedBy::node};
  Timestamp horizon = kNoTimestamp, to_pass = last_timestamp_;
  bool has_coarse_table = false;
  for (const TableUse& use : batch.tables()) {
    has_coarse_table |= use.layout.merges_milliseconds;
    horizon = std::max(horizon, shard.horizons.current->of(use.layout.table->id));
    for (const DroppedColumn& dropped : use.layout.table->dropped) to_pass = std::max(to_pass, dropped.dropped_at);
  }
  // After a restart with a clock that is behind, the times of arrival continue from the newest timestamp.
  if (ArrivalTimes::is_frozen(stamp.at, node_.env().clock.wall())) {
    stamp.at = std::max(stamp.at, arrivals_.newest());
  } else {
    const int64_t burst_end = has_coarse_table ? std::min(arrivals_.newest().raw, stamp.at.raw + kBurstMicrosMax) : 0;
    const int64_t latest = std::max(stamp.at.raw, burst_end);
    if (const Timestamp whole{latest - latest % 1000}; whole > to_pass || whole > stamp.at) stamp.at = whole;
  }
  shard.timestamps.lift_above(horizon, stamp);
  return last_timestamp_ = stamp.at;
}

SchemaPlanner Ingest::planner(const Writer& writer) const {
  const Replicas* const replicas = node_.coordinator(kHome).replicas();
  const auto holds_data = [](const RingNode& node) { return !node.tokens.empty(); };
  const auto nodes = replicas == nullptr ? 1 : std::ranges::count_if(replicas->ring()->nodes(), holds_data);
  return {*node_.shards()[kHome].schema, writer.identity,      node_.info().memory_bytes,
          static_cast<size_t>(nodes),    settings_.tables_max, node_.catalog().format() >= kReplicationNotesFormat};
}

Task<Status> Ingest::create_keyspace(std::string name, const Writer& writer, InfluxOptions options) {
  const SchemaRef& schema = node_.shards()[kHome].schema;
  if (!schema->keyspace(name)) {
    if (writer.database != name && node_.catalog().format() >= kKeyspaceOptionsFormat)
      options.database = writer.database;
    CO_TRY(std::string create, planner(writer).create_keyspace(name));
    if (const std::string property = options.property(); !property.empty()) create += " AND " + property;
    CO_TRY_STATUS(co_await run_statement(std::move(create), writer));
    options.database.clear();
  }
  if (const KeyspaceRef known = schema->keyspace(name)) {
    if (options.policy == known->options.policy) options.policy.reset();
    if (options.duration_seconds == known->options.max_age_seconds) options.duration_seconds.reset();
  }
  const std::string property = options.property();
  if (property.empty()) co_return Status{};
  co_return co_await run_statement("ALTER KEYSPACE " + quote_if_needed(name) + " WITH " + property, writer);
}

Task<Status> Ingest::create_or_alter(const TableNeeds& needs, const Writer& writer) {
  if (const std::string& keyspace = needs.table->keyspace; !node_.shards()[kHome].schema->keyspace(keyspace)) {
    CO_TRY_STATUS(planner(writer).create_keyspace(keyspace));
    CO_TRY_STATUS(planner(writer).create_or_alter(needs));  // a table that is refused gets no keyspace
    CO_TRY_STATUS(check_majority(node_));
    CO_TRY_STATUS(co_await create_keyspace(keyspace, writer));
  }
  CO_TRY(std::string statement, planner(writer).create_or_alter(needs));
  CO_TRY_STATUS(check_majority(node_));
  co_return co_await run_statement(std::move(statement), writer);
}

Task<Status> Ingest::run_statement(Result<std::string> statement, const Writer& writer) {
  if (!statement) co_return fail(std::move(statement).error());
  if (stopping_) co_return fail(Errc::cancelled, "the node is shutting down");
  const Clock& clock = node_.env().clock;
  ClientState client{.identity = writer.identity, .address = writer.address};
  const QueryOptions options;
  const RequestContext context{.clock = clock, .deadline = clock.now() + seconds(kWriteSecondsMax)};
  CO_TRY_STATUS(co_await node_.processor(kHome).query(*statement, options, client, context));
  co_return Status{};
}

}  // namespace ringlet::ingest
