// The engine's writes: durable first, visible then, many at a time.
#include <algorithm>

#include "core/base/limits.h"
#include "core/base/planted.h"
#include "core/data/keys.h"
#include "core/data/logged_mutation.h"
#include "core/data/rollup_note.h"
#include "core/storage/change_feed.h"
#include "core/storage/dead_heads.h"
#include "core/storage/engine.h"
#include "core/storage/flusher.h"
#include "core/storage/many_tables.h"
#include "core/storage/row_joiner.h"
#include "core/storage/sstable/large_blocks.h"
#include "core/storage/write_journal.h"
#include "core/storage/write_observer.h"

namespace ringlet {

constexpr Duration kFlushWaitMax = seconds(2);

bool Engine::admits_at_once(const TableId& table) const {
  return has_room_for_writes(*shard_) && !shard_->is_disk_full() && !throttle_->is_throttled(table);
}

// Waits for whatever keeps the write out; an error says that it stays out.
Task<Status> Engine::wait_for_admission(TableId table, size_t bytes, const Mutation* mutation,
                                        const RequestContext& context, bool promised) {
  if (!promised && shard_->is_disk_full()) {
    co_await shard_->look_for_space();
    CO_TRY_STATUS(refuse_when_full(table, mutation));
  }
  if (throttle_->is_throttled(table)) CO_TRY_STATUS(co_await throttle_->delay(table, bytes, context, promised));
  if (!has_room_for_writes(*shard_)) CO_TRY_STATUS(co_await flusher_->wait_for_room(context));
  co_return Status{};
}

Task<Status> Engine::apply(Mutation mutation, const RequestContext& context, bool promised) {
  co_return co_await apply_borrowed(mutation, context, promised);
}

Task<Status> Engine::apply_borrowed(const Mutation& mutation, const RequestContext& context, bool promised) {
  shard_->must_be_home();
  if (!admits_at_once(mutation)) [[unlikely]]
    CO_TRY_STATUS(co_await wait_for_admission(mutation.table, mutation.bytes(), &mutation, context, promised));
  ByteSemaphore::Permit permit;
  const size_t bytes = mutation.bytes();
  const bool is_large = bytes > kLargeRequestBytes && shard_->options.large_rows != nullptr;
  if (is_large) [[unlikely]] {
    permit = co_await shard_->options.large_rows->acquire({kCopiesInWrite * bytes}, context.deadline);
    if (!permit) co_return fail(Errc::overloaded, "timed out waiting for earlier large writes: try again later");
    CO_TRY_STATUS(co_await flusher_->wait_for_room(context, bytes));
  }
  CO_TRY_STATUS(context.check());
  AwaitedWrite write;
  context.note("Appending to the commit log");
  CO_TRY_STATUS(join_group(mutation, write));
  Status written = co_await write;
  context.note(written ? "Written to the commit log and the memtable" : "The write failed");
  // The permit covers what the write has put beyond the memtables' bound, until a flush has made room.
  if (written && is_large && !shard_->has_memtable_room()) [[unlikely]]
    (void)co_await flusher_->wait_for_room(context);
  // A flush copies each row twice, so the permit of a very large one also covers the flush that it has started.
  if (written && is_large && kCopiesInWrite * bytes > shard_->options.large_rows->capacity() / 2) [[unlikely]] {
    RequestContext brief = context;
    const Instant now = context.clock.now();
    brief.deadline = now + std::min(kFlushWaitMax, Duration{(std::max(context.deadline, now) - now).nanos / 2});
    (void)co_await flusher_->wait_for_room(brief, shard_->options.memtable_bytes);
  }
  co_return written;
}

Status Engine::enter(const Mutation& mutation, WriteWaiter& waiter) {
  shard_->must_be_home();
  if (!admits_at_once(mutation)) [[unlikely]]
    return fail(Errc::would_block, "the write would have to wait");
  return join_group(mutation, waiter);
}

Status Engine::join_group(const Mutation& mutation, WriteWaiter& waiter) {
  const StoreRef store = shard_->find(mutation.table);
  if (!store || store->sealed || shard_->stopping) return refuse_when_closed(store.get());
  if (!store->table->durable_writes && !store->change_log) {  // changes have their positions from the log
    Bytes encoded;
    ByteWriter out(encoded);
    encode_mutation_body(mutation, out);
    make_visible(*store, encoded, mutation.token);
    if (store->feed != nullptr) [[unlikely]]
      store->feed->written(store->table, store->active.get(), encoded, {});
    flusher_->keep_to_slice(*store);
    flusher_->relieve_memory();
    waiter.written({});
    return {};
  }
  if (filling_.empty()) write_wanted_.notify_all();
  filling_.add(mutation, store, waiter);
  ++store->writes_begun;
  return {};
}

Status Engine::refuse_when_closed(const TableStore* store) {
  if (store != nullptr && !store->sealed) return fail(Errc::cancelled, "the node is shutting down");
  return fail(Errc::invalid, "the table was dropped or truncated before the write");
}

Status Engine::refuse_when_full(const TableId& table, const Mutation* mutation) {
  if (!shard_->is_disk_full()) [[likely]]
    return {};
  if (mutation != nullptr && mutation->only_deletes()) {
    if (shard_->tombstones.admit(*mutation, shard_->env.clock.now())) return {};
    Error refusal = shard_->local.reserve().refusal();
    refusal.detail =
        "the disk is full, and many deletions have freed no space so far. Stop them for 10 seconds and then "
        "DELETE a few large ranges or partitions. You can also give the table a retention limit, or TRUNCATE it";
    return fail(std::move(refusal));
  }
  // Retention waits for a roll-up's windows, so these small rows free far more than they take.
  const StoreRef store = shard_->find(table);
  if (store && store->table->options.extensions.contains(kRollupExtension) && shard_->tombstones.has_spare_space())
    return {};
  shard_->flush_wanted.notify_all();  // the Flusher then looks whether the disk is still full
  return fail(shard_->local.reserve().refusal());
}

// What arrives while a group is at the log makes the next one. Clients that write again as soon as they are answered would form two groups that
// take turns, with twice as many syncs. So the next group stays open while their writes keep coming, but no longer than the last one took,
// and never while the shard sleeps.
Task<void> Engine::write_loop() {
  constexpr int kQuietTurnsMax = 8;  // enough to send responses, poll the sockets and execute new requests
  const Clock& clock = shard_->env.clock;
  RowJoiner joiner(*shard_, *codec_);
  for (;;) {
    while (filling_.empty()) {
      if (shard_->stopping) co_return;
      co_await write_wanted_.wait();
    }
    std::swap(filling_, at_log_);
    const size_t answered = at_log_.writes().size();
    const std::span<LogAppend> records = joiner.join(at_log_);
    const Instant began = clock.now();
    const Status status = co_await shard_->log->append(records, shard_->id);
    const Instant ended = clock.now(), deadline = ended + (ended - began);
    const size_t writers = answered + filling_.writes().size();
    finish(at_log_, status);
    at_log_.clear();
    joiner.clear();
    for (int quiet = 0;
         quiet < kQuietTurnsMax && writers > 1 && filling_.writes().size() < writers && clock.now() < deadline;) {
      const size_t before = filling_.writes().size();
      co_await shard_->home->yield();
      quiet = filling_.writes().size() == before ? quiet + 1 : 0;
    }
  }
}

// A waiter was last used before the sync. That of a CQL request fills four cache lines, and its answer needs both ends.
static void prefetch_waiter(const WriteWaiter* waiter) {
  constexpr uintptr_t kLineBytes = 64;
  const auto at = reinterpret_cast<uintptr_t>(waiter);
  __builtin_prefetch(waiter);
  __builtin_prefetch(reinterpret_cast<const void*>(at + (3 * kLineBytes)));
  __builtin_prefetch(reinterpret_cast<const void*>(at + (4 * kLineBytes) - 1));
}

void Engine::finish(WriteGroup& group, const Status& status) {
  shard_->must_be_home();        // the log has answered from its own thread
  constexpr size_t kAhead = 16;  // so many cache misses overlap
  const auto expect = [&group](size_t first, bool near) {
    for (size_t i = first; i < std::min(first + kAhead, group.writes().size()); ++i) {
      const WriteGroup::Write& write = group.writes()[i];
      (*write.store)->active->expect(write.token, near);
      prefetch_waiter(write.waiter);
    }
  };
  expect(0, false);
  for (size_t i = 0; i < group.writes().size(); ++i) {
    if (i % kAhead == 0) {
      expect(i, true);
      expect(i + kAhead, false);
    }
    const WriteGroup::Write& write = group.writes()[i];
    ++(*write.store)->writes_ended;
    if (!status) {
      write.waiter->written(status);
      continue;
    }
    const LogAppend& logged = group.answers()[i];
    TableStore& store = **write.store;
    if (store.sealed) {
      shard_->log->release(logged.table, shard_->id, {{logged.end.segment, logged.record.size()}});
      write.waiter->written(fail(Errc::invalid, "the table was dropped or truncated during the write"));
      continue;
    }
    if (write.block != nullptr) {
      make_visible(store, *write.block, logged.end, logged.record.size());
    } else {
      make_visible(store, logged.record, write.token);
      store.active->use_log(logged.end, logged.record.size());
      if (store.feed != nullptr) [[unlikely]]
        store.feed->written(store.table, store.active.get(), logged.record, logged.end);
      if (store.change_log) [[unlikely]]
        shard_->active_bytes +=
            log_change(store, logged.record, logged.end, shard_->env.clock.wall(), last_, newest_pin());
    }
    flusher_->keep_to_slice(store);
    write.waiter->written({});
  }
  flusher_->relieve_memory();
}

void Engine::make_visible(TableStore& store, BytesView encoded, Token token) {
  if (journal_) [[unlikely]]
    journal_->record(store.table->id, token, encoded);
  if (observer_) [[unlikely]]
    observer_->written(*store.table, encoded);
  MutationReader mutation(encoded);
  prefix_.clear();
  append_partition_prefix(token, mutation.partition_key, prefix_);
  Memtable& memtable = *store.active;
  const size_t before = memtable.bytes(), largest_before = memtable.largest_row_bytes();
  last_ = Sequence{last_.raw + 1};
  if (store.dead_heads && !store.dead_heads->empty()) store.dead_heads->note_write(store, prefix_, encoded, last_);
  memtable.apply(mutation, prefix_, last_, newest_pin());
  shard_->active_bytes += memtable.bytes() - before;
  if (memtable.largest_row_bytes() != largest_before) [[unlikely]]
    shard_->note_large_rows(store);
  const bool is_missed = PLANTED(deletion_missed_by_row_cache) && !mutation.partition_deletion.none();
  if (store.rows->on() && !is_missed) store.rows->written(prefix_);
  ++shard_->counts.writes;
  shard_->counts.user_bytes += encoded.size();
}

size_t log_change(TableStore& base, BytesView body, LogPosition end, Timestamp now, Sequence at, Sequence newest_pin,
                  ChangePart* part) {
  TableStore& log = *base.change_log;
  if (end <= log.flushed_through) return 0;  // a replay: the log was flushed, and its base table was not
  const Mutation rows = change_rows(*base.table, body, log.stream, end, now, part != nullptr ? *part : ChangePart{});
  if (part != nullptr) part->rows_before += rows.rows.size();
  if (rows.empty()) return 0;
  const auto stream = ByteReader(log.stream.key).big<int64_t>();
  if (const auto span = span_of_change(body, stream, change_position(end))) log.note_expiry(*span);
  Bytes prefix;
  append_partition_prefix(rows.token, rows.partition_key, prefix);
  const size_t before = log.active->bytes();
  log.active->apply(rows, prefix, at, newest_pin);
  log.active->use_log(end, 0);
  return log.active->bytes() - before;
}

}  // namespace ringlet
