// Decides when memtables are frozen, and writes and commits them.
#include "core/storage/flusher.h"

#include <algorithm>
#include <utility>

#include "core/base/planted.h"
#include "core/storage/change_feed.h"
#include "core/storage/engine.h"
#include "core/storage/many_tables.h"
#include "core/storage/retention/slice_inputs.h"

namespace ringlet {
namespace {

constexpr Duration kFlushRetryAfter = seconds(1);
// A round frees no memory before its commit, and TRUNCATE, DROP and a stop wait for it, so it is short and small.
constexpr Duration kRoundTimeMax = millis(500);
constexpr size_t kRoundsInBudget = 16;

// Frees a memtable in small steps, so that requests run in between.
Task<void> free_gradually(std::shared_ptr<Memtable> memtable) {
  Executor& home = *Executor::current();
  while (memtable.use_count() == 1 && memtable->free_some()) co_await home.yield();
}

// A round shares one commit, while each merge and cut needs its own, so flushes of many tables would outrun them. The pause ends when
// nothing is being written, as during a stop.
Task<void> give_way_to_retention(const ShardStore& shard) {
  constexpr Duration kPauseMax = millis(500), kLookEvery = millis(50);
  const Instant end = shard.env.clock.now() + kPauseMax;
  while (!shard.stopping && shard.active_bytes != 0 && !shard.is_disk_full() && shard.env.clock.now() < end &&
         shared_tables_behind(shard) > kTablesFlushedTogether)
    co_await Executor::current()->sleep_until(shard.env.clock.now() + kLookEvery);
}

bool is_flush_due(const TableStore& store) {
  if (store.flush.owed > 0) return true;
  return store.flush.wanted && !store.lock.is_closed() && !store.frozen.empty() && !store.retention.holds_flushes();
}

bool has_frozen(const TableStore& store) { return !store.frozen.empty(); }

// change_rows.h requires this order: the commit log, then the change log, then its base table.
bool awaits_change_log(const TableStore& store) {
  const StoreRef& log = store.change_log;
  return log && !log->frozen.empty() && log->flushed_through < store.frozen.front()->log_through() &&
         !PLANTED(flushed_before_its_changes);
}

// A table that has to wait for a sync or for another flush begins a round of its own.
bool may_join_round(const TableStore& store) { return !is_change_log(store.table->id) && !awaits_change_log(store); }

// None for a table without other replicas. During the replay of the log, the engine does not know yet which tables have some.
std::optional<Arrival> arrival_of(const ShardStore& shard, const TableId& table, const Memtable& memtable) {
  const bool is_shared = shard.repaired && shard.repaired->contains(table);
  if (!is_shared && shard.home != nullptr) return std::nullopt;
  Seconds now = to_seconds(shard.env.clock.wall());
  if (shard.options.time != nullptr) now = std::max(now, shard.options.time->purge_until());
  return Arrival{table, now, memtable.min_timestamp(), is_shared ? shard.repaired->at(table) : Seconds{0}};
}

// Commits a flush. A change log's expiry span goes with it, so that no change can be dropped before its span is durable.
Task<Status> commit_with_expiry(ShardStore& shard, StoreRef store, ManifestEdit edit) {
  if (!store->unrecorded_expiry) co_return co_await shard.local.edit_manifest(std::move(edit));
  const std::string name = expiry_spans_setting(store->table->id, shard.id);
  CO_TRY(const auto stored, co_await shard.local.setting(name));
  ExpirySpans spans = decode_expiry_spans(stored.value_or(Bytes())).value_or(ExpirySpans{});
  const ExpirySpan span = *std::exchange(store->unrecorded_expiry, std::nullopt);
  append_span(spans, span);
  edit.settings.emplace_back(name, encode_expiry_spans(spans));
  Status committed = co_await shard.local.edit_manifest(std::move(edit));
  if (!committed) store->note_expiry(span);
  co_return committed;
}

}  // namespace

void Flusher::freeze(TableStore& store) {
  if (store.active->empty()) return;
  const size_t bytes = store.active->bytes();
  store.compaction.read_credits.take_back(bytes);
  MUST(shard_.active_bytes >= bytes);
  shard_.active_bytes -= bytes;
  shard_.frozen_bytes += bytes;
  ++store.flush.freezes;
  store.frozen.push_back(std::exchange(store.active, std::make_shared<Memtable>(store.table)));
  if (!store.change_log) return;
  freeze(*store.change_log);
  request(*store.change_log);
}

void Flusher::request(TableStore& store) {
  store.flush.wanted = true;
  shard_.flush_wanted.notify_all();
}

// Small memtables are frozen by the dozen, because each would otherwise have a round of its own.
void Flusher::flush_largest() {
  std::vector<std::pair<size_t, TableStore*>> by_size;
  for (const auto& [id, store] : shard_.tables)
    if (!store->active->empty()) by_size.emplace_back(store->active->bytes(), store.get());
  const size_t frozen_goal = shard_.frozen_bytes + shard_.options.memtable_bytes / kRoundsInBudget / 2;
  // The list may run out, because some memory may belong to a table that is being dropped.
  while (!by_size.empty() && (is_under_pressure() || shard_.frozen_bytes < frozen_goal)) {
    const auto largest = std::ranges::max_element(by_size, {}, [](const auto& one) { return one.first; });
    freeze(*largest->second);
    request(*largest->second);
    by_size.erase(largest);
  }
}

Instant Flusher::freeze_periodic() {
  const Instant now = shard_.env.clock.now();
  Instant next = kNever;
  for (const auto& [id, store] : shard_.tables) {
    Instant& due_at = store->flush.due_at;
    const Duration period = millis(store->table->options.memtable_flush_period_in_ms);
    if (period <= Duration{}) {
      due_at = kNever;
      continue;
    }
    if (due_at == kNever || due_at > now + period) due_at = now + period;
    if (due_at <= now) {
      freeze(*store);
      store->flush.wanted |= !store->frozen.empty();
      due_at = now + period;
    }
    next = std::min(next, due_at);
  }
  return next;
}

Instant Flusher::end_holds() {
  Instant next = kNever;
  for (const auto& [id, store] : shard_.tables) {
    Instant& until = store->retention.flushes_held_until;
    if (until != kNever && until <= shard_.env.clock.now()) until = kNever;
    next = std::min(next, until);
  }
  return next;
}

// --- waiting for flushes --------------------------------------------------------------------------------------------

Task<Status> Flusher::flush(TableId table) {
  shard_.must_be_home();
  const StoreRef store = shard_.find(table);
  if (!store) co_return fail(Errc::not_found, "no such table to flush");
  freeze(*store);
  co_return co_await wait_until_flushed(store);
}

Task<Status> Flusher::flush_together(std::span<const TableRef> tables) {
  shard_.must_be_home();
  std::vector<std::pair<StoreRef, uint64_t>> waiting;  // with their failures so far
  for (const TableRef& table : tables) {
    const StoreRef store = shard_.find(table->id);
    if (store) freeze(*store);
    if (!store || store->frozen.empty()) continue;
    request(*store);
    waiting.emplace_back(store, store->flush.failures);
  }
  for (const auto& [store, failures] : waiting) {
    if (!store->dropped && store->flush.failures != failures && store->flush.error) co_return fail(*store->flush.error);
    CO_TRY_STATUS(co_await wait_until_flushed(store));
  }
  co_return Status{};
}

Task<Status> Flusher::wait_until_flushed(StoreRef store) {
  const uint64_t failures = store->flush.failures;
  const auto last = store->frozen.empty() ? nullptr : store->frozen.back();
  const auto is_pending = [&] {
    return last && !store->dropped && std::ranges::find(store->frozen, last) != store->frozen.end();
  };
  if (is_pending()) request(*store);
  while (is_pending()) {
    if (shard_.stopping) co_return fail(Errc::cancelled, "the node is shutting down");
    if (store->flush.failures != failures && store->flush.error) co_return fail(*store->flush.error);
    co_await shard_.flush_done.wait();
  }
  co_return Status{};
}

Task<Status> Flusher::wait_for_room(const RequestContext& context, size_t large_bytes) {
  const auto would_exceed = [&] {
    return shard_.frozen_bytes != 0 && shard_.memtable_bytes() + large_bytes > shard_.options.memtable_bytes;
  };
  while (!has_room_for_writes(shard_) || would_exceed()) {
    for (const auto& [id, store] : shard_.tables)
      if (const std::optional<Error>& error = store->flush.error)
        co_return fail(error->code, "memtables are full and cannot be flushed: " + error->detail);
    CO_TRY_STATUS(context.check());
    relieve_memory();
    if (!co_await shard_.flush_done.wait_until(context.deadline))
      co_return fail(
          Errc::overloaded,
          "memtables are full because flushing cannot keep up with writes: reduce the write rate, or try again later");
  }
  co_return Status{};
}

Task<void> Flusher::drain(Instant deadline) {
  for (const auto& [id, store] : shard_.tables) {
    freeze(*store);
    if (!store->frozen.empty()) request(*store);
  }
  const uint64_t failures = failures_;
  while (shard_.frozen_bytes != 0 && failures_ == failures)
    if (!co_await shard_.flush_done.wait_until(deadline)) break;  // the commit log has the rest
}

// --- flushing -------------------------------------------------------------------------------------------------------

Task<Status> Flusher::flush_replayed() {
  relieve_memory();
  if (shard_.is_disk_full())  // so that the log can unlink every replayed segment
    for (const auto& [id, store] : shard_.tables) freeze(*store);
  Status flushed;
  for (const auto& [id, store] : shard_.tables) {
    if (shard_.is_disk_full()) freeze(*store);  // the disk may have filled meanwhile
    while (flushed && !store->frozen.empty()) {
      last_table_ = id;
      flushed = co_await flush_round(store, has_frozen);
    }
  }
  co_await shard_.background.join();  // a start that fails from here on never calls Engine::stop()
  const EngineOptions& options = shard_.options;
  if (flushed) {
    replay_limit_ = options.memtable_bytes / 2;
  } else if (shard_.memtable_bytes() < options.memtable_bytes + options.cache_bytes) {
    replay_limit_ = shard_.memtable_bytes() + options.memtable_bytes / 4;
  } else {
    co_return fail(flushed.error().code,
                   "replaying the commit log needs more memory than --memory allows, and flushing failed: " +
                       flushed.error().detail);
  }
  co_return Status{};
}

Task<void> Flusher::run() {
  while (!shard_.stopping) {
    Instant wake_at = std::min(freeze_periodic(), end_holds());
    if (shard_.is_disk_full()) {
      shard_.disk_full.notify_all();
      co_await shard_.look_for_space();
      wake_at = std::min(wake_at, shard_.next_space_check);
    }
    const StoreRef store = shard_.next_due(is_flush_due, last_table_);
    if (!store) {
      co_await shard_.flush_wanted.wait_until(wake_at);
      continue;
    }
    const Status flushed = co_await flush_round(store, is_flush_due);
    if (flushed) co_await give_way_to_retention(shard_);
    if (flushed || shard_.stopping) continue;
    co_await shard_.flush_wanted.wait_until(shard_.env.clock.now() + kFlushRetryAfter);
  }
}

void Flusher::record_outcome(TableStore& store, const Status& flushed) {
  if (shard_.home == nullptr) return;  // replay handles its own failures
  if (flushed) {
    store.flush.error.reset();
    if (store.frozen.empty()) store.flush.wanted = false;
  } else {
    if (!store.flush.error && flushed.error().code != Errc::no_space)  // the DiskReserve reports a full disk
      shard_.env.log.error("storage",
                           "cannot flush " + store.name() + ": " + flushed.error().detail +
                               ". The flush is retried every second; the rows stay in memory until it succeeds");
    store.flush.owed = 0;  // the Truncation may discard the memtables now
    ++store.flush.failures;
    ++failures_;
    store.flush.error = flushed.error();
  }
  shard_.flush_done.notify_all();
}

Task<Status> Flusher::flush_round(StoreRef first, bool (*is_due)(const TableStore&)) {
  const Instant end = shard_.env.clock.now() + kRoundTimeMax;
  // Nobody learns of a full disk before the next round has tried again with the reserve.
  const auto takes_reserve = [this](const Status& step) {
    return !step && step.error().code == Errc::no_space && shard_.local.reserve().release();
  };
  Round round;
  size_t bytes = first->frozen.front()->bytes();
  Status written;
  for (StoreRef store = std::move(first);;) {
    written = co_await write_oldest(store, round);
    if (takes_reserve(written)) {
      written = {};
      break;
    }
    if (!written) record_outcome(*store, written);
    if (!written || shard_.stopping || round.size() == kTablesFlushedTogether || shard_.env.clock.now() >= end) break;
    TableId next = last_table_;
    store = shard_.next_due(is_due, next);
    if (!store || !may_join_round(*store) || std::ranges::find(round, store, &TableLock::store) != round.end()) break;
    bytes += store->frozen.front()->bytes();
    if (bytes > shard_.options.memtable_bytes / kRoundsInBudget) break;
    last_table_ = next;
  }
  if (round.empty()) co_return written;
  const Status committed = co_await commit(round);
  if (takes_reserve(committed)) co_return written;
  for (const TableLock& lock : round) record_outcome(*lock.store(), committed);
  co_return committed ? written : committed;
}

Task<Status> Flusher::write_oldest(StoreRef store, Round& round) {
  TableLock lock(shard_, store, TableLock::Mode::flush);
  MUST(!store->frozen.empty());
  const Memtable& memtable = *store->frozen.front();
  while (awaits_change_log(*store)) {
    MUST(round.empty());
    Round of_log;
    CO_TRY_STATUS(co_await write_oldest(store->change_log, of_log));
    CO_TRY_STATUS(co_await commit(of_log));
  }
  // A failed sync does not stop the flush: when the commit log fails, only flushes save the writes.
  if (is_change_log(store->table->id) && shard_.home != nullptr) (void)co_await shard_.log->sync();
  if (!store->flush.written.file) {
    CO_TRY(store->flush.written, co_await write(store, memtable));
  }
  MUST(store->frozen.front().get() == &memtable);
  round.push_back(std::move(lock));
  co_return Status{};
}

Task<Result<WrittenFlush>> Flusher::write(StoreRef store, const Memtable& memtable) {
  Executor& home = *Executor::current();
  const TableRef table = store->table;
  CO_TRY(const FileId id, co_await files_.next_id());
  const Memtable* entries = store->index ? memtable.values() : nullptr;  // the last index may have been dropped
  FileId entries_id;
  if (entries != nullptr) {
    CO_TRY(entries_id, co_await files_.next_id());
  }
  const auto link_into =
      store->feed != nullptr ? store->feed->begin_flush(table, &memtable) : std::vector<std::string>{};
  co_await shard_.env.background.hop();
  WrittenFlush written;
  auto file = files_.write(memtable, table, id);
  if (file) {
    written.file = *file;
    if (entries != nullptr)
      written.index_file = files_.write(*entries, entries->table(), entries_id, {id}).value_or(nullptr);
    if (FlushedFileKeeper* keeper = shard_.options.keeper)
      written.settings = keeper->keep(manifest_file(table->id, *written.file));
    if (!link_into.empty()) std::ignore = link_flushed_file(shard_.env.disk, link_into, table->id, id);
  }
  co_await home.hop();
  if (!file) co_return fail(std::move(file.error()));
  co_return written;
}

Task<Status> Flusher::commit(const Round& round) {
  ManifestEdit edit;
  for (const TableLock& lock : round) {
    const TableStore& store = *lock.store();
    const Memtable& memtable = *store.frozen.front();
    const TableId table = store.table->id;
    const WrittenFlush& written = store.flush.written;
    edit.added.push_back(manifest_file(table, *written.file));
    if (written.index_file) edit.added.push_back(manifest_file(memtable.values()->table()->id, *written.index_file));
    edit.settings.insert(edit.settings.end(), written.settings.begin(), written.settings.end());
    if (const auto arrival = arrival_of(shard_, table, memtable)) edit.arrivals.push_back(*arrival);
    if (const LogPosition through = memtable.log_through(); through != LogPosition{})
      edit.flushed.push_back({table, shard_.id.raw, shard_.shard_count, through.segment.raw, through.offset});
  }
  if (shard_.options.with_flush) edit.settings.push_back(shard_.options.with_flush());
  // Only the first table of a round can be a change log.
  CO_TRY_STATUS(co_await commit_with_expiry(shard_, round.front().store(), std::move(edit)));
  for (const TableLock& lock : round) publish(*lock.store());
  co_return Status{};
}

// Nothing suspends here, so reads switch from the memtable to the file in one step.
void Flusher::publish(TableStore& store) {
  const Memtable& memtable = *store.frozen.front();
  const WrittenFlush written = std::exchange(store.flush.written, {});
  MUST(written.file != nullptr);
  if (store.flush.owed > 0) --store.flush.owed;
  if (store.feed != nullptr) store.feed->flushed(store.table, &memtable, *written.file);
  store.flushed_through = std::max(store.flushed_through, memtable.log_through());
  store.replace_files({}, {written.file});
  const uint64_t index_bytes = written.index_file ? written.index_file->statistics().file_bytes : 0;
  store.retention.flushed(memtable, written.file->id(), written.file->statistics().file_bytes + index_bytes,
                          shard_.env.clock.now());
  if (written.index_file) {
    store.index_files.assign(written.file->id(), memtable.values()->table(), {written.index_file});
    shard_.counts.flush_bytes += written.index_file->statistics().file_bytes;
  }
  shard_.background.spawn(free_gradually(release_oldest(store)));
  ++store.counts.flushes;
  ++shard_.counts.flushes;
  store.counts.bytes_flushed += written.file->statistics().file_bytes;
  shard_.counts.flush_bytes += written.file->statistics().file_bytes;
  throttle_.files_changed(store, FileChange::flushed);
  shard_.request_compaction(store);
}

std::shared_ptr<Memtable> Flusher::release_oldest(TableStore& store) {
  MUST(!store.frozen.empty());
  std::shared_ptr<Memtable> memtable = std::move(store.frozen.front());
  store.frozen.erase(store.frozen.begin());
  MUST(shard_.frozen_bytes >= memtable->bytes());
  shard_.frozen_bytes -= memtable->bytes();
  shard_.log->release(store.table->id, shard_.id, memtable->log_uses());
  return memtable;
}

void Flusher::discard(TableStore& store, size_t memtables) {
  MUST(store.lock.is_closed() && store.flush.owed == 0);
  for (; memtables > 0; --memtables) release_oldest(store);
}

}  // namespace ringlet
