// The engine's writes of reading blocks. A block takes the way of a mutation (engine_write.cc), as one record with one sequence number.
// So it becomes visible at once, in one memtable, and a flush covers all of it or nothing.
#include "core/data/keys.h"
#include "core/data/logged_mutation.h"
#include "core/storage/change_feed.h"
#include "core/storage/engine.h"
#include "core/storage/flusher.h"
#include "core/storage/log/reading_codec.h"
#include "core/storage/row_joiner.h"
#include "core/storage/write_journal.h"
#include "core/storage/write_observer.h"

namespace ringlet {
namespace {

constexpr size_t kMutationBytesAtOnce = 512u << 10;
constexpr uint64_t kRepeatedKeyBytesMax = 4u << 20;

// Reports the first error of several writes when all have ended. Its creator counts as one of them.
struct JoinedWrites final : WriteWaiter {
  void written(const Status& one) override {
    if (status) status = one;
    if (--pending == 0) all.written(status);
  }

  size_t pending = 1;
  Status status;
  AwaitedWrite all;
};

}  // namespace

// A change log has a position for each partition's write, and retention needs memtables that are no larger than a slice.
bool takes_whole(const ShardStore& shard, const ReadingBlock& block) {
  const StoreRef store = shard.find(block.table);
  if (!store || store->change_log || block.bytes() > store->retention.memtable_bytes_max) return false;
  // The table may get a change log before the record is replayed, and that repeats the key in each row.
  uint64_t key_bytes = 0;
  for (const ReadingBlock::Series& series : block.series) key_bytes += uint64_t{series.key_bytes} * series.rows;
  return shard.options.format() >= kReadingBlocksFormat && block.is_within_limits() &&
         key_bytes <= kRepeatedKeyBytesMax;
}

Task<Status> Engine::apply_block(const ReadingBlock& block, const RequestContext& context, BytesView encoded) {
  shard_->must_be_home();
  const bool is_whole = takes_whole(*shard_, block);
  BlockMutations mutations(block);
  Mutation mutation;
  for (bool has_more = is_whole ? !block.empty() : mutations.next(mutation); has_more;) {
    if (!admits_at_once(block.table)) [[unlikely]]
      CO_TRY_STATUS(co_await wait_for_admission(block.table, block.bytes(), nullptr, context, false));
    CO_TRY_STATUS(context.check());
    JoinedWrites writes;
    for (size_t bytes = 0; has_more && writes.status && bytes < kMutationBytesAtOnce;) {
      ++writes.pending;
      const Status joined = is_whole ? join_group(block, encoded, writes) : join_group(mutation, writes);
      if (!joined) writes.written(joined);
      bytes += mutation.bytes() + mutation.rows.size() * mutation.partition_key.size();
      has_more = !is_whole && mutations.next(mutation);
    }
    writes.written({});
    CO_TRY_STATUS(co_await writes.all);
  }
  co_return Status{};
}

Status Engine::join_group(const ReadingBlock& block, BytesView encoded, WriteWaiter& waiter) {
  const StoreRef store = shard_->find(block.table);
  if (!store || store->sealed || shard_->stopping) return refuse_when_closed(store.get());
  if (!store->table->durable_writes && !store->change_log) {
    make_visible(*store, block, {}, 0);
    flusher_->keep_to_slice(*store);
    flusher_->relieve_memory();
    waiter.written({});
    return {};
  }
  if (filling_.empty()) write_wanted_.notify_all();
  filling_.add(block, encoded, *codec_, store, waiter);
  ++store->writes_begun;
  return {};
}

void Engine::replay(const ReadingBlock& block, LogPosition end, uint64_t bytes) {
  const StoreRef store = shard_->find(block.table);
  MUST(shard_->home == nullptr && store != nullptr);
  make_visible(*store, block, end, bytes);
}

void Engine::make_visible(TableStore& store, const ReadingBlock& block, LogPosition end, uint64_t log_bytes) {
  if (journal_) journal_->record(block);
  if (observer_) observer_->written(block);
  Memtable& memtable = *store.active;
  const size_t before = memtable.bytes(), largest_before = memtable.largest_row_bytes();
  last_ = Sequence{last_.raw + 1};
  memtable.apply(block, last_, newest_pin());
  if (log_bytes != 0) memtable.use_log(end, log_bytes);
  shard_->active_bytes += memtable.bytes() - before;
  if (memtable.largest_row_bytes() != largest_before) shard_->note_large_rows(store);
  for (size_t i = 0; store.rows->on() && i < block.series.size(); ++i) {
    prefix_.clear();
    append_partition_prefix(block.series[i].token, block.key(block.series[i]), prefix_);
    store.rows->written(prefix_);
  }
  if (shard_->home != nullptr) {  // replay is not counted
    shard_->counts.writes += block.series.size();
    shard_->counts.user_bytes += block.mutation_bytes();
  }
  if (store.feed == nullptr && !store.change_log) return;
  BlockMutations mutations(block);
  Bytes body;
  ChangePart part;
  for (Mutation mutation; mutations.next(mutation); body.clear()) {
    ByteWriter out(body);
    encode_mutation_body(mutation, out);
    if (store.feed != nullptr) store.feed->written(store.table, &memtable, body, end);
    if (!store.change_log) continue;
    // The change log was created after the block had been admitted. It shows the block as one write.
    part.is_last = mutations.at_end();
    last_ = Sequence{last_.raw + 1};
    shard_->active_bytes += log_change(store, body, end, shard_->env.clock.wall(), last_, newest_pin(), &part);
  }
}

}  // namespace ringlet
