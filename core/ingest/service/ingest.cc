// A batch is many single writes that share the commit log's syncs. The schema is changed by ordinary statements of the writer's role, so
// that permissions, guardrails, the audit log and drivers' schema events apply.
#include "core/ingest/service/ingest.h"

#include <algorithm>

#include "core/cluster/coordinator.h"
#include "core/cluster/replicas.h"
#include "core/ingest/limits.h"
#include "core/membership/missed_node.h"
#include "core/node/memory_plan.h"
#include "core/node/node.h"
#include "core/query/processor.h"

namespace ringlet::ingest {
namespace {

constexpr ShardId kHome{0};
constexpr size_t kBatchBytesPerInputByte = 16;  // enough for lines of one short field each
constexpr int kSchemaRoundsMax = 16;            // of one batch. A name that is both a tag and a field takes two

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

}  // namespace

bool is_permanent(const Error& error) {
  return error.code == Errc::invalid || error.code == Errc::syntax || error.code == Errc::config ||
         error.code == Errc::unauthorized;
}

Ingest::Ingest(Node& node)
    : node_(node), buffers_(budget_bytes(node)), batches_(node.shards()[kHome].executor, budget_bytes(node)) {}

Task<void> Ingest::stop() {
  stopping_ = true;
  buffers_.freed().notify_all();
  co_return;
}

Task<Status> Ingest::join() {
  co_await storing_.join();
  co_return Status{};
}

int64_t Ingest::arrival_ns() { return arrivals_.next(node_.shards()[kHome].stamps.next()); }

Task<bool> Ingest::reserve(MemoryShare& of_buffers, size_t bytes) {
  const Instant deadline = node_.env().clock.now() + seconds(kWriteSecondsMax);
  while (!of_buffers.grow_to(bytes))
    if (stopping_ || !co_await buffers_.freed().wait_until(deadline)) co_return false;
  co_return true;
}

Task<Status> Ingest::store(PointSource& source, const Writer& writer) {
  storing_.enter();
  SchemaRefusals refusals;
  Status stored;
  while (stored && source.bytes_left() > 0) {
    stored = co_await store_batch(source, writer, refusals);
    co_await Executor::current()->yield_if_due();
  }
  if (!stored) ++counts_[static_cast<size_t>(writer.protocol)].failures;
  storing_.leave();
  co_return stored;
}

Task<Status> Ingest::store_batch(PointSource& source, const Writer& writer, SchemaRefusals& refusals) {
  const Clock& clock = node_.env().clock;
  const RequestContext context{
      .clock = clock, .deadline = clock.now() + seconds(kWriteSecondsMax), .cancelled = &stopping_};
  const size_t bytes =
      std::min({kBatchBytesMin + source.bytes_left() * kBatchBytesPerInputByte, kBatchBytesMax, batches_.capacity()});
  const ByteSemaphore::Permit permit = co_await batches_.acquire({bytes}, context.deadline);
  if (!permit) co_return fail(Errc::overloaded, "earlier writes are still using the memory for points");
  std::unique_ptr<Batch> batch = spare_batch_ ? std::move(spare_batch_) : std::make_unique<Batch>();
  for (int round = 1;; ++round) {
    if (stopping_) co_return fail(Errc::cancelled, "the node is shutting down");
    if (node_.missed_node().is_closed())
      co_return fail(Errc::unavailable,
                     "this node takes no writes, because a ring expects another node at its address");
    batch->begin({node_.shards()[kHome].schema, &writer.identity, guardrails_for(writer.identity), &refusals,
                  &arrivals_, bytes});
    source.fill(*batch);
    const std::vector<TableNeeds> all_needs = batch->needs();
    if (all_needs.empty()) break;
    for (const TableNeeds& needs : all_needs) {
      if (round == kSchemaRoundsMax || !context.check())
        co_return fail(Errc::overloaded, "tables and columns are still being created for these points");
      Status changed = co_await create_or_alter(needs, writer);
      if (changed) continue;
      if (!is_permanent(changed.error())) co_return changed;
      refusals.emplace(needs.table->keyspace + "." + needs.table->name, std::move(changed).error());
    }
  }
  CO_TRY_STATUS(co_await write(*batch, writer, context));
  source.commit(*batch);
  IngestCounts& counts = counts_[static_cast<size_t>(writer.protocol)];
  counts.stored += batch->points();
  counts.rejected += batch->rejections().size();
  spare_batch_ = std::move(batch);
  co_return Status{};
}

Task<Status> Ingest::write(Batch& batch, const Writer& writer, const RequestContext& context) {
  Shard& shard = node_.shards()[kHome];
  Coordinator& coordinator = node_.coordinator(kHome);
  for (const Batch::TableUse& use : batch.tables()) {
    if (use.points == 0) continue;
    const Table& table = *use.layout.table;
    CO_TRY_STATUS(
        coordinator.can_write(replication_factor(batch.schema().keyspace(table.keyspace)->replication), writer.level));
    shard.requests.of(table.id).counts[static_cast<size_t>(RequestKind::write)] += use.points;
  }
  const Guardrails* guardrails = guardrails_for(writer.identity);
  if (guardrails != nullptr && !guardrails->bounds(Guardrail::data_disk_usage_percentage)) guardrails = nullptr;
  if (guardrails != nullptr && disk_usage_.is_old(context.clock.now())) co_await disk_usage_.look(node_.env());

  const Timestamp at = timestamp_for(batch);
  // While the clock is behind the data, a TTL starts at the data's time. Otherwise setting the clock would expire the row.
  const Seconds now =
      to_seconds(shard.stamps.behind() ? std::max(shard.stamps.newest(), context.clock.wall()) : context.clock.wall());
  PendingWrites pending;
  for (Mutation mutation; pending.outcome && batch.next(at, now, mutation);) {
    Status admitted = guardrails != nullptr ? check_disks(mutation, *guardrails) : Status{};
    if (admitted && coordinator.may_outgrow(mutation)) [[unlikely]] {
      std::vector<Mutation> one;
      one.push_back(std::move(mutation));
      admitted = co_await coordinator.check_growth(one, context);
      mutation = std::move(one.front());
      if (!admitted && admitted.error().code == Errc::invalid) {
        batch.reject_last_mutation(admitted.error());
        continue;
      }
    }
    pending.running.enter();
    if (admitted)
      coordinator.start_write(mutation, writer.level, {.context = &context}, pending);
    else
      pending.written(admitted);
  }
  co_await pending.running.join();
  co_return std::move(pending.outcome);
}

// A whole millisecond where order allows, because the microseconds would take as much space on disk as the readings.
Timestamp Ingest::timestamp_for(const Batch& batch) {
  Shard& shard = node_.shards()[kHome];
  WriteStamp stamp{.at = shard.stamps.next(), .by = StampedBy::node};
  Timestamp horizon = kNoTimestamp, to_pass = last_timestamp_;
  for (const Batch::TableUse& use : batch.tables()) {
    horizon = std::max(horizon, shard.horizons.current->of(use.layout.table->id));
    for (const DroppedColumn& dropped : use.layout.table->dropped) to_pass = std::max(to_pass, dropped.dropped_at);
  }
  if (const Timestamp whole{stamp.at.raw - stamp.at.raw % 1000}; whole > to_pass) stamp.at = whole;
  shard.timestamps.lift_above(horizon, stamp);
  return last_timestamp_ = stamp.at;
}

// As for CQL, guardrails apply to everybody while passwords are off, and otherwise not to superusers.
const Guardrails* Ingest::guardrails_for(const Identity& who) const {
  const Guardrails& guardrails = node_.info().guardrails;
  const Schema& schema = *node_.shards()[kHome].schema;
  return !guardrails.any() || (schema.access && is_superuser(schema, who.role)) ? nullptr : &guardrails;
}

Status Ingest::check_disks(const Mutation& mutation, const Guardrails& guardrails) const {
  const DiskLevel own = disk_level(guardrails, disk_usage_.percent());
  const DiskLevel fullest = node_.coordinator(kHome).disk_level(mutation.table, mutation.token, own);
  std::vector<std::string> warnings;
  return check_disk_level(fullest, warnings);
}

SchemaPlanner Ingest::planner(const Writer& writer) const {
  const Replicas* const replicas = node_.coordinator(kHome).replicas();
  const auto holds_data = [](const RingNode& node) { return !node.tokens.empty(); };
  const auto nodes = replicas == nullptr ? 1 : std::ranges::count_if(replicas->ring()->nodes(), holds_data);
  return {*node_.shards()[kHome].schema, writer.identity, node_.info().memory_bytes, static_cast<size_t>(nodes)};
}

Task<Status> Ingest::create_keyspace(std::string name, const Writer& writer) {
  if (node_.shards()[kHome].schema->keyspace(name)) co_return Status{};
  co_return co_await run_statement(planner(writer).create_keyspace(name), writer);
}

Task<Status> Ingest::create_or_alter(const TableNeeds& needs, const Writer& writer) {
  CO_TRY_STATUS(co_await create_keyspace(needs.table->keyspace, writer));
  co_return co_await run_statement(planner(writer).create_or_alter(needs), writer);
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
