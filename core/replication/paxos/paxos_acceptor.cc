// One row for each partition and table, with one cell: the encoded state. Its timestamps count up, and tell no time.
#include "core/replication/paxos/paxos_acceptor.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/data/keys.h"
#include "core/data/replication_map.h"
#include "core/env/large_message.h"
#include "core/replication/rules/placement.h"

namespace ringlet {
namespace {

constexpr ColumnId kState{3};
constexpr size_t kIdlePartitionsMax = 128, kCachedBytesMax = 1024;
constexpr int64_t kCachedSecondsMax = 10;  // expiry is applied only when a state is read

using Stored = Acceptors::Stored;

// A proposal that is in flight for too long is forgotten.
Status read_row(BytesView row_bytes, Seconds now, Stored& stored) {
  RowReader row(row_bytes);
  for (CellView cell; row.next(cell);) {
    if (cell.kind != CellKind::expiring || cell.local <= now) continue;
    TRY(stored.acceptor, paxos::decode_acceptor(cell.value));
    stored.expires = cell.local;
  }
  const bool is_old = stored.expires.raw <= now.raw + paxos::kInFlightSecondsMax;
  if (is_old && paxos::is_in_flight(stored.acceptor) && !stored.acceptor.accepted->update.empty())
    stored.acceptor.accepted.reset();
  return {};
}

Result<Stored> stored_in(const FragmentPage& page, Seconds now) {
  Stored stored;
  if (!page.empty()) stored.newest = std::max(stored.newest, newest_in(page));
  PageReader reader(page);
  for (Fragment fragment; !reader.at_end();) {
    reader.next(fragment);
    if (fragment.kind == Fragment::Kind::row) TRY_STATUS(read_row(fragment.row, now, stored));
  }
  return stored;
}

// Takes a copy of the range, since it suspends.
Task<Result<FragmentPage>> read_all(Shard& shard, TableId table, ReadRange range, size_t bytes_max,
                                    const RequestContext& context) {
  CO_TRY(const auto read, co_await shard.engine.read_in_turn(table, range, context));
  co_return co_await take_all(read->stream(), bytes_max, context);
}

// None if the read needs the disk, fails or is large.
std::optional<FragmentPage> try_read(Shard& shard, const TableId& table, const ReadRange& range) {
  const auto read = shard.engine.read(table, range);
  if (!read) return std::nullopt;
  FragmentPage page;
  for (Fragment fragment;; page.add(fragment)) {
    const auto step = (*read)->stream().next(fragment);
    if (step && *step == Step::end) return page;
    if (!step || *step == Step::blocked || page.bytes() + fragment.row.size() > paxos::kSmallBytes) return std::nullopt;
  }
}

const TableId& state_table() {
  static const TableId kId = paxos_table()->id;
  return kId;
}

size_t accepted_bytes(const Stored& stored) {
  return stored.acceptor.accepted ? stored.acceptor.accepted->update.bytes() : 0;
}

// An acceptor that may have lost state neither promises nor accepts, unless it is the only one. It still learns what was decided.
bool relies_on_state(const Shard& shard, const paxos::Request& request) {
  if (request.kind >= paxos::Request::Kind::commit || PLANTED(acceptor_with_gap_promises)) return false;
  const TableRef table = shard.schema->table(request.proposal.update.table);
  return !table ||
         ReplicationFactors::of(stable_replication(shard.schema->keyspace(table->keyspace)->replication)).total > 1;
}

enum class Effect : uint8_t { rejected, already_stored, changed };

Effect apply_step(Stored& stored, const paxos::Request& request, Seconds now) {
  const bool prepares = request.kind == paxos::Request::Kind::prepare;
  if (prepares && stored.acceptor.promised == request.proposal.id.ballot &&
      stored.expires.raw > now.raw + paxos::kInFlightSecondsMax)
    return Effect::already_stored;
  if (!paxos::take(stored.acceptor, request)) return Effect::rejected;
  // A promise alone keeps no proposal in flight any longer.
  if (!prepares || !paxos::is_in_flight(stored.acceptor))
    stored.expires = Seconds{now.raw + 2 * paxos::kInFlightSecondsMax};
  ++stored.newest.raw;
  return Effect::changed;
}

class NobodyWaits final : public WriteWaiter {
  void written(const Status&) override {}
};

}  // namespace

TableRef paxos_table() {
  static const TableRef kTable = [] {
    auto table = std::make_shared<Table>();
    table->keyspace = "system";
    table->name = "paxos_acceptor";
    table->id = name_uuid("system.paxos_acceptor");
    const TypeRef blob = native_type(TypeKind::blob);
    table->partition_key = {Column{ColumnId{1}, "key", blob, ColumnKind::partition_key, 0}};
    table->clustering = {Column{ColumnId{2}, "table_id", blob, ColumnKind::clustering, 0}};
    table->regulars = {Column{kState, "state", blob, ColumnKind::regular, 0}};
    table->next_column_id = ColumnId{4};
    table->options.gc_grace_seconds = 0;  // nobody else has it
    return table;
  }();
  return kTable;
}

Result<std::vector<paxos::Request>> lessons_of(const FragmentPage& page, Seconds now) {
  std::vector<paxos::Request> lessons;
  PageReader reader(page);
  for (Fragment fragment; !reader.at_end();) {
    reader.next(fragment);
    if (fragment.kind != Fragment::Kind::row) continue;
    Stored stored;
    TRY_STATUS(read_row(fragment.row, now, stored));
    paxos::Acceptor& known = stored.acceptor;
    if (!known.accepted) continue;  // a promise, which the next ring makes void
    lessons.push_back({paxos::Request::Kind::learn, *std::move(known.accepted), {}, known.decided, known.written});
  }
  return lessons;
}

// One step's reference to a partition, and its lock. The cached state is dropped unless the step calls keep_state().
class Acceptors::Use {
 public:
  Use(Acceptors& all, const Mutation& partition) : all_(all), at_(all.find_or_add(partition)) {
    if (at_->second.users++ == 0) --all_.idle_;
  }
  Use(const Use&) = delete;
  ~Use() {
    Partition& partition = at_->second;
    if (has_lock_) {
      if (!keeps_state_) partition.stored.reset();
      partition.is_locked = false;
      partition.unlocked.notify_all();
    }
    if (--partition.users > 0) return;
    if (partition.stored)
      ++all_.idle_;
    else
      all_.partitions_.erase(at_);
  }

  Partition* operator->() const { return &at_->second; }
  bool try_lock() { return has_lock_ = !std::exchange(at_->second.is_locked, true); }
  void keep_state() { keeps_state_ = true; }

 private:
  Acceptors& all_;
  const Partitions::iterator at_;
  bool has_lock_ = false, keeps_state_ = false;
};

// Awaits the writes that have entered the log, and gives the first error.
class Acceptors::Writes final : public WriteWaiter {
 public:
  bool enter(Shard& shard, const Mutation& mutation) {
    if (!shard.engine.enter(mutation, *this)) return false;
    ++entered_;
    return true;
  }
  bool any() const { return entered_ > 0; }
  void written(const Status& status) override {
    if (status_) status_ = status;
    if (++written_ == entered_ && waiting_) Executor::current()->post(std::exchange(waiting_, nullptr));
  }
  bool await_ready() const { return written_ == entered_; }
  void await_suspend(std::coroutine_handle<> waiting) { waiting_ = waiting; }
  Status await_resume() const { return status_; }

 private:
  Status status_;
  int entered_ = 0, written_ = 0;
  std::coroutine_handle<> waiting_;
};

Acceptors::Partitions::iterator Acceptors::find_or_add(const Mutation& partition) {
  if (idle_ > kIdlePartitionsMax) {
    idle_ -= std::erase_if(partitions_, [](const auto& entry) { return entry.second.users == 0; });
    MUST(idle_ == 0);
  }
  auto at = partitions_.lower_bound(partition.token);
  for (; at != partitions_.end() && at->first == partition.token; ++at)
    if (at->second.table == partition.table && at->second.key == partition.partition_key) return at;
  at = partitions_.emplace_hint(at, std::piecewise_construct, std::tuple(partition.token), std::tuple());
  at->second.table = partition.table;
  at->second.key = partition.partition_key;
  ++idle_;
  return at;
}

// Reading that clock takes a system call.
Seconds Acceptors::now(const PaxosMedium& medium, const Clock& clock) {
  if (const Instant instant = clock.now(); instant >= now_until_) {
    now_ = medium.now(clock);
    now_until_ = instant + millis(100);
  }
  return now_;
}

const Bytes& Acceptors::position_of(const TableId& table) {
  if (position_.empty() || position_table_ != table) position_ = make_position(*paxos_table(), {table.bytes()});
  position_table_ = table;
  return position_;
}

const ReadRange& Acceptors::range_of(const Mutation& partition, const paxos::RowSelection* rows) {
  range_.first_prefix.clear();
  append_partition_prefix(partition.token, partition.partition_key, range_.first_prefix);
  range_.despite_gaps = false;
  range_.static_row = rows != nullptr && rows->static_row;
  if (rows != nullptr) {
    range_.slices = rows->slices;
    return range_;
  }
  range_.slices.resize(1);
  Slice& slice = range_.slices.front();
  slice.end = slice.start = position_of(partition.table);
  slice.end += kPositionEnd;
  return range_;
}

void Acceptors::encode_state(const Stored& stored) {
  encoded_.clear();
  ByteWriter out(encoded_);
  paxos::encode_acceptor(stored.acceptor, out);
}

// REQUIRES: encode_state().
const Mutation& Acceptors::state_row(const Mutation& partition, const Stored& stored) {
  row_.table = state_table();
  row_.token = partition.token;
  row_.partition_key = partition.partition_key;
  row_.rows.resize(1);
  RowWrite& row = row_.rows.front();
  row.position = position_of(partition.table);
  row.row.clear();
  RowBuilder builder(row.row);
  builder.cell({.column = kState,
                .kind = CellKind::expiring,
                .at = stored.newest,
                .ttl = 2 * paxos::kInFlightSecondsMax,
                .local = stored.expires,
                .value = encoded_});
  builder.finish();
  return row_;
}

// The decided update, if any, and the state enter the log in one group: one sync makes both durable, or neither. False if they are large
// or must wait; the update alone may have entered.
bool Acceptors::try_write(Shard& shard, const paxos::Request& request, const Stored& stored, Writes& writes) {
  const Mutation& update = request.proposal.update;
  if (std::max(update.bytes(), accepted_bytes(stored)) > paxos::kSmallBytes) return false;
  if (request.is_decided() && !update.empty()) {
    decided_ = update;
    shard.timestamps.place(decided_);
    if (!writes.enter(shard, decided_)) return false;
  }
  encode_state(stored);
  static NobodyWaits nobody;
  if (PLANTED(paxos_not_on_medium)) return shard.engine.enter(state_row(update, stored), nobody).has_value();
  return writes.enter(shard, state_row(update, stored));
}

// Finishes what try_write() has left. A full disk still takes a commit.
// A large proposal stays in memory only as the state's row while the writes wait.
Task<Status> Acceptors::write_when_admitted(Shard& shard, const paxos::Request& request, Stored& stored, Writes& writes,
                                            const RequestContext& context) {
  const Mutation& update = request.proposal.update;
  const bool commits = request.kind == paxos::Request::Kind::commit;
  const bool is_large = accepted_bytes(stored) > kLargeRequestBytes;
  encode_state(stored);
  if (is_large) stored.acceptor.accepted.reset();
  (void)state_row(update, stored);
  const Mutation state = std::exchange(row_, {});  // the buffers must not stay large
  Bytes().swap(encoded_);
  if (request.is_decided() && !update.empty() && !writes.any()) {
    MUST(update.stamp.by == StampedBy::statement);
    (void)shard.timestamps.place_copy(update);
    if (update.bytes() > kLargeRequestBytes || !writes.enter(shard, update))
      CO_TRY_STATUS(co_await shard.engine.apply_borrowed(update, context, commits));
    else if (!is_large && writes.enter(shard, state))
      co_return co_await writes;
  }
  CO_TRY_STATUS(co_await writes);
  CO_TRY_STATUS(co_await shard.engine.apply_borrowed(state, context, commits));
  if (is_large && request.kind == paxos::Request::Kind::prepare) {  // the promise returns the proposal
    CellView cell;
    MUST(RowReader(state.rows.front().row).next(cell));
    CO_TRY(stored.acceptor, paxos::decode_acceptor(cell.value));
  }
  co_return Status{};
}

Task<Result<paxos::Answer>> Acceptors::take(Shard& shard, const PaxosMedium& medium, const paxos::Request& request,
                                            const RequestContext& context) {
  const Mutation& update = request.proposal.update;
  Use partition(*this, update);
  while (!partition.try_lock())
    if (!co_await partition->unlocked.wait_until(context.deadline))
      co_return fail(Errc::timeout, "timed out waiting for another write to the same partition");
  const Seconds time = now(medium, context.clock);
  if (!partition->stored || std::abs(time.raw - partition->read_at.raw) > kCachedSecondsMax) {
    (void)range_of(update, nullptr);
    range_.despite_gaps = shard.engine.has_gap(state_table()) && !relies_on_state(shard, request);
    std::optional<FragmentPage> page = try_read(shard, state_table(), range_);
    if (!page) {
      CO_TRY(page, co_await read_all(shard, state_table(), range_, SIZE_MAX, context));
    }
    CO_TRY(partition->stored, stored_in(*page, time));
    partition->read_at = time;
  }
  Stored& stored = *partition->stored;
  const Effect effect = apply_step(stored, request, time);
  const bool agrees = effect != Effect::rejected, promises = agrees && request.kind == paxos::Request::Kind::prepare;
  const bool is_cacheable = update.partition_key.size() + accepted_bytes(stored) <= kCachedBytesMax;
  if (effect == Effect::changed) {
    Writes writes;
    if (!try_write(shard, request, stored, writes))
      CO_TRY_STATUS(co_await write_when_admitted(shard, request, stored, writes, context));
    CO_TRY_STATUS(co_await writes);
  }
  if (agrees && medium.unsynced != nullptr) CO_TRY_STATUS(co_await medium.unsynced->sync());

  std::optional<FragmentPage> rows;  // if there are none, the proposer reads them itself
  if (promises && request.read) rows = try_read(shard, update.table, range_of(update, &*request.read));
  if (promises && request.read && !rows) {
    NoLargeRows no_large_rows;
    RequestContext small_only = context;
    small_only.large_rows = &no_large_rows;
    if (auto read = co_await read_all(shard, update.table, range_, paxos::kSmallBytes, small_only))
      rows = *std::move(read);
  }
  const bool keeps_state = request.kind < paxos::Request::Kind::commit && is_cacheable;
  if (keeps_state) partition.keep_state();
  paxos::Acceptor& known = stored.acceptor;
  std::optional<paxos::Proposal> accepted;
  if (promises) accepted = keeps_state ? known.accepted : std::move(known.accepted);
  co_return paxos::Answer{agrees,
                          promises ? shard.timestamps.next_for(update.token, request.client_default) : Timestamp{0},
                          {known.promised, known.decided, known.written, std::move(accepted)},
                          std::move(rows)};
}

}  // namespace ringlet
