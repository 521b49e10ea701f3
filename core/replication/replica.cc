// This node's copy: one hop for each call or batch.
#include "core/replication/replica.h"

#include <algorithm>
#include <set>

#include "core/base/ring_limits.h"
#include "core/data/keys.h"
#include "core/data/timestamps.h"
#include "core/replication/counted.h"
#include "core/replication/generations.h"
#include "core/replication/remote_read.h"
#include "core/replication/rpc/shard_batches.h"

namespace ringlet {
namespace {

Task<Result<FragmentPage>> read_rows(Engine& engine, const ReadCommand& command, const RequestContext& context) {
  CO_TRY(const auto read, co_await engine.read_in_turn(command.table, command.range, context));
  co_return co_await take_all(read->stream(), command.bytes_max, context);
}

Task<Result<ReplicaPage>> take_page(FragmentStream& stream, uint32_t rows_max, const RequestContext& context) {
  constexpr uint32_t kRowsPerStep = 32;
  ReplicaPage page;
  uint32_t rows = 0;
  for (Fragment fragment;;) {
    CO_TRY(const Step step, stream.next(fragment));
    if (step == Step::end) co_return page;
    if (step == Step::blocked) {
      CO_TRY_STATUS(co_await stream.load(context));
      continue;
    }
    const bool is_row = fragment.kind == Fragment::Kind::row;
    if (fragment.kind == Fragment::Kind::partition && page.fragments.bytes() >= kPeerPageBytes) break;
    page.fragments.add(fragment);
    if (page.fragments.bytes() > kPeerMessageBytesMax / 2 && !is_row)
      co_return fail(Errc::tombstones, "the tombstones between two rows exceed the size limit of a response");
    rows += is_row ? 1 : 0;
    if (is_row && (rows >= rows_max || page.fragments.bytes() >= kPeerPageBytes)) break;
    if (is_row && rows % kRowsPerStep == 0) co_await Executor::current()->yield_if_due();
  }
  page.end = end_of(page.fragments);
  co_return page;
}

struct EnteredCopy final : WriteWaiter {
  Timestamp above = kNoTimestamp;
  bool is_durable = false;
  TaskGroup* entered = nullptr;
  void written(const Status& status) override {
    is_durable = status.has_value();
    entered->leave();
  }
};

// Of several writes, those of one shard. Each has to get its place, so no bound on the shard's visitors keeps them away: their sender bounds them.
Task<void> enter_copies(Shards& shards, ShardId owner, std::span<Mutation> mutations, std::span<EnteredCopy> copies) {
  Shard& shard = shards[owner];
  Executor& home = *Executor::current();
  if (&shard.executor != &home) co_await shard.executor.hop();
  TaskGroup entered;
  for (size_t i = 0; i < mutations.size(); ++i) {
    if (shards.owner_of(mutations[i].token) != owner) continue;
    copies[i].above = shard.timestamps.place_copy(mutations[i]);
    copies[i].entered = &entered;
    entered.enter();
    if (!shard.engine.enter(mutations[i], copies[i])) entered.leave();
  }
  co_await entered.join();
  if (&shard.executor != &home) co_await home.hop();
}

// Whether the write needs more than Engine::enter() does.
bool needs_task(const Mutation& mutation, const WriteOptions& options) {
  const RequestContext* const context = options.context;
  return options.lock != nullptr || options.promised ||
         (context != nullptr && (context->trace != nullptr || !is_small(mutation) || !context->check()));
}

}  // namespace

Replica::Replica(const Clock& clock, Shards& shards, ShardId home)
    : clock_(clock), shards_(shards), home_(shards[home]), batches_(std::make_unique<ShardBatches>(tasks_, *this)) {}
Replica::~Replica() = default;

void Replica::flush(ShardId owner) {
  MUST(home_.executor.is_current());
  batches_->places.flush(owner.raw);
  batches_->writes.flush(owner.raw);
}

template <class Work>
auto Replica::run_on(ShardId owner, Work& work) {
  flush(owner);
  return shards_.run_on(owner, work);
}

void Replica::start_read(ShardId owner, const TableId& table, const ReadRange& one_row, RowWaiter& waiter) {
  MUST(owner != home_.id);
  batch_for(batches_->reads, shards_[owner]).add(table, one_row, waiter);
}

Task<Result<ReplicaPage>> Replica::read_page(ShardId home, const PageCommand& command, const RequestContext& context) {
  CO_TRY(const auto read,
         co_await read_own_copy(shards_, home, command.table, command.range, command.rows_max, context));
  Result<ReplicaPage> page = co_await take_page(read->stream(), command.rows_max, context);
  co_await read->close();
  co_return page;
}

Bytes Replica::lock_order(const TableId& table, BytesView partition_prefix) {
  Bytes key(table.bytes());
  key += partition_prefix;
  return key;
}

void Replica::start_write(Mutation& mutation, const WriteOptions& options, WriteWaiter& waiter) {
  if (!needs_task(mutation, options)) {
    if (const ShardId owner = shards_.owner_of(mutation.token); owner != home_.id)
      return batch_for(batches_->writes, shards_[owner]).add(mutation, options.context, waiter);
    home_.timestamps.place(mutation);
    if (home_.engine.enter(mutation, waiter)) return;
  }
  tasks_.spawn(write_in_task(retain(mutation), options, waiter));
}

Task<void> Replica::write_in_task(Mutation mutation, WriteOptions options, WriteWaiter& waiter) {
  const RequestContext own{clock_, clock_.now() + seconds(kPeerSecondsMax)};
  const RequestContext& context = options.context != nullptr ? *options.context : own;
  waiter.written(co_await write(mutation, context, options.promised, options.lock));
}

Task<Status> Replica::write(Mutation& mutation, const RequestContext& context, bool promised, PartitionLock* lock) {
  const ShardId owner = shards_.owner_of(mutation.token);
  auto apply = [&](Shard& shard) -> Task<Status> {
    shard.timestamps.place(mutation);
    Status written = co_await shard.engine.apply_borrowed(mutation, context, promised);
    if (lock != nullptr) lock->drop();
    co_return written;
  };
  co_return co_await run_on(owner, apply);
}

Task<Result<Timestamp>> Replica::write_copy(Mutation mutation, const RequestContext& context) {
  auto apply = [&](Shard& shard) -> Task<Result<Timestamp>> {
    const Timestamp above = shard.timestamps.place_copy(mutation);
    CO_TRY_STATUS(co_await shard.engine.apply_borrowed(mutation, context, false));
    co_return above;
  };
  co_return co_await run_on(shards_.owner_of(mutation.token), apply);
}

Task<std::vector<WriteRemark>> Replica::write_copies(std::vector<Mutation> mutations) {
  std::vector<EnteredCopy> copies(mutations.size());
  std::set<ShardId> owners;
  for (const Mutation& mutation : mutations) owners.insert(shards_.owner_of(mutation.token));
  TaskGroup written;
  for (const ShardId owner : owners) written.spawn(enter_copies(shards_, owner, mutations, copies));
  co_await written.join();
  std::vector<WriteRemark> remarks;
  for (size_t i = 0; i < copies.size(); ++i)
    if (!copies[i].is_durable || copies[i].above != kNoTimestamp)
      remarks.push_back({static_cast<uint8_t>(i), !copies[i].is_durable, copies[i].above});
  co_return remarks;
}

void Replica::start_place(Mutation& mutation, WriteWaiter& waiter) {
  if (const ShardId owner = shards_.owner_of(mutation.token); owner != home_.id)
    return batch_for(batches_->places, shards_[owner]).add(mutation, waiter);
  home_.timestamps.place(mutation);
  waiter.written({});
}

Task<Status> Replica::place(Mutation& mutation) {
  AwaitedWrite placed;
  start_place(mutation, placed);
  co_return co_await placed;
}

Task<Status> Replica::place_all(std::vector<Mutation>& mutations) {
  std::set<ShardId> owners;
  for (const Mutation& mutation : mutations) owners.insert(shards_.owner_of(mutation.token));
  auto place = [this, &mutations](Shard& shard) -> Task<Status> {
    for (Mutation& mutation : mutations)
      if (shards_.owner_of(mutation.token) == shard.id) shard.timestamps.place(mutation);
    co_return Status{};
  };
  // To all owners at once, or writes that come later would get their places first.
  Status all;
  auto visit = [&](ShardId owner) -> Task<void> {
    if (Status placed = co_await run_on(owner, place); !placed) all = std::move(placed);
  };
  TaskGroup visits;
  for (const ShardId owner : owners) visits.spawn(visit(owner));
  co_await visits.join();
  co_return all;
}

Task<Status> Replica::check_growth(const Mutation& mutation, const RequestContext& context) {
  auto check = [&](Shard& shard) { return shard.engine.check_growth(mutation, context); };
  co_return co_await run_on(shards_.owner_of(mutation.token), check);
}

Task<Result<ReadAnswer>> Replica::lock_and_read(const ReadCommand& command, PartitionLock& lock,
                                                const RequestContext& context) {
  MUST(!lock.held() && command.range.one_partition);
  auto work = [&](Shard& shard) -> Task<Result<ReadAnswer>> {
    CO_TRY(auto guard, co_await shard.locks.lock(lock_order(command.table, command.range.first_prefix), context));
    context.note("Locked the partition; reading its current rows");
    ReadAnswer answer;
    answer.stamp = shard.timestamps.next_for(command.token, command.client_default);
    CO_TRY(answer.page, co_await read_rows(shard.engine, command, context));
    lock.take(shard, std::move(guard));
    co_return answer;
  };
  co_return co_await run_on(shards_.owner_of(command.token), work);
}

static ReadCommand rows_under(const Mutation& mutation) {
  ReadCommand command{.table = mutation.table, .token = mutation.token, .range = {}};
  append_partition_prefix(mutation.token, mutation.partition_key, command.range.first_prefix);
  command.range.one_partition = true;
  command.range.slices.clear();
  for (const RowWrite& row : mutation.rows) command.range.slices.push_back({row.position, row.position + kPositionEnd});
  return command;
}

// The lock is held until the count is on this node's medium: the next increment begins there. A gap does no harm, because it has
// changed the counter epoch before any count was lost, and the epoch is taken after the read.
Task<Result<Mutation>> Replica::count(Mutation increments, const Generations& generations,
                                      const RequestContext& context) {
  ReadCommand command = rows_under(increments);
  command.range.despite_gaps = true;
  auto work = [&](Shard& shard) -> Task<Result<Mutation>> {
    CO_TRY(const auto guard, co_await shard.locks.lock(lock_order(command.table, command.range.first_prefix), context));
    const Timestamp now = shard.timestamps.next_for(command.token, std::nullopt);
    CO_TRY(const FragmentPage before, co_await read_rows(shard.engine, command, context));
    Mutation all =
        counted(increments, before, generations.counter_epoch(), std::max(now, Timestamp{newest_in(before).raw + 1}));
    all.stamp = {.at = newest_timestamp(all), .by = StampedBy::owner};
    shard.timestamps.place(all);
    CO_TRY_STATUS(co_await shard.engine.apply_borrowed(all, context, false));
    co_return all;
  };
  co_return co_await run_on(shards_.owner_of(command.token), work);
}

Task<void> Replica::unlock(PartitionLock& lock) {
  if (!lock.held()) co_return;
  Executor& owner = lock.owner_->executor;
  if (owner.is_current()) {
    lock.drop();
    co_return;
  }
  Executor& home = *Executor::current();
  co_await owner.hop();  // without run_on(): a full mailbox must not keep a lock
  lock.drop();
  co_await home.hop();
}

}  // namespace ringlet
