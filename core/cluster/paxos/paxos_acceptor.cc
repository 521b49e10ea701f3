// One row for each partition and table, with one cell: the encoded state. Its timestamps count up, and tell no time.
#include "core/cluster/paxos/paxos_acceptor.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/data/keys.h"

namespace ringlet {
namespace {

constexpr ColumnId kState{3};

struct Stored {
  paxos::Acceptor acceptor;
  Seconds expires = kNoExpiry;
  Timestamp newest{0};  // of the cell, or of what is left of it
};

Bytes position_of(const TableId& table) { return make_position(*paxos_table(), {table.bytes()}); }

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

Task<Result<Stored>> read_state(Shard& shard, const Mutation& partition, Seconds now, const RequestContext& context) {
  ReadRange range;
  append_partition_prefix(partition.token, partition.partition_key, range.first_prefix);
  range.one_partition = true;
  const Bytes position = position_of(partition.table);
  range.slices = {Slice{position, position + kPositionEnd}};
  const TableId table = paxos_table()->id;
  CO_TRY(const auto read, co_await shard.engine.read_in_turn(table, range, context));
  CO_TRY(const FragmentPage page, co_await take_all(read->stream(), SIZE_MAX, context));
  co_return stored_in(page, now);
}

Mutation state_row(const Mutation& partition, const paxos::Acceptor& acceptor, Timestamp at, Seconds expires) {
  Bytes state;
  ByteWriter out(state);
  paxos::encode_acceptor(acceptor, out);
  Mutation mutation;
  mutation.table = paxos_table()->id;
  mutation.token = partition.token;
  mutation.partition_key = partition.partition_key;
  RowWrite row{position_of(partition.table), {}};
  RowBuilder builder(row.row);
  builder.cell({.column = kState,
                .kind = CellKind::expiring,
                .at = at,
                .ttl = 2 * paxos::kInFlightSecondsMax,
                .local = expires,
                .value = state});
  builder.finish();
  mutation.rows.push_back(std::move(row));
  return mutation;
}

class NobodyWaits final : public WriteWaiter {
  void written(const Status&) override {}
};

class WritesAwaited final : public WriteWaiter {
 public:
  void written(const Status& status) override {
    if (status_) status_ = status;
    ++written_;
    told_.notify_all();
  }
  Task<Status> wait(int writes) {
    while (written_ < writes) co_await told_.wait();
    co_return status_;
  }

 private:
  Status status_;
  int written_ = 0;
  Event told_;
};

// What was decided, if anything, as any replica's copy, and the acceptor's state. Both enter the log in one group where neither has to wait: that is
// one sync, and both are on the medium then, or neither. A full disk takes what was promised.
Task<Status> write_down(Shard& shard, Mutation decided, Mutation state, const RequestContext& context, bool promised) {
  WritesAwaited both;
  if (!decided.empty()) {
    shard.order.place(decided);
    if (!shard.engine.enter(decided, both))
      CO_TRY_STATUS(co_await shard.engine.apply(std::move(decided), context, promised));
    else if (!PLANTED(paxos_not_on_medium) && shard.engine.enter(state, both))
      co_return co_await both.wait(2);
    else
      CO_TRY_STATUS(co_await both.wait(1));
  }
  static NobodyWaits nobody;
  if (PLANTED(paxos_not_on_medium)) co_return shard.engine.enter(state, nobody);
  co_return co_await shard.engine.apply(std::move(state), context, promised);
}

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

Task<Result<paxos::Answer>> take_on_medium(Shard& shard, const Clock& clock, const PaxosMedium& medium,
                                           paxos::Request request, const RequestContext& context) {
  const Mutation& partition = request.proposal.update;
  Bytes lock(paxos_table()->id.bytes());
  lock += partition.table.bytes();
  lock += partition.partition_key;
  CO_TRY(const auto guard, co_await shard.locks.lock(std::move(lock), context));
  const Seconds now = medium.now(clock);
  CO_TRY(Stored stored, co_await read_state(shard, partition, now, context));
  // A promise alone keeps no proposal in flight any longer.
  const bool keeps_age = request.kind == paxos::Request::Kind::prepare && paxos::is_in_flight(stored.acceptor);
  const Seconds expires = keeps_age ? stored.expires : Seconds{now.raw + 2 * paxos::kInFlightSecondsMax};
  paxos::Answer answer;
  answer.agrees = paxos::take(stored.acceptor, request);
  if (answer.agrees) {
    const Timestamp at{stored.newest.raw + 1};
    Mutation state = state_row(partition, stored.acceptor, at, expires);
    Mutation decided = request.is_decided() ? partition : Mutation();
    const bool commits = request.kind == paxos::Request::Kind::commit;
    CO_TRY_STATUS(co_await write_down(shard, std::move(decided), std::move(state), context, commits));
    if (medium.unsynced != nullptr) CO_TRY_STATUS(co_await medium.unsynced->sync());
  }
  answer.stamp = shard.order.next_for(partition.token, request.client_default);
  answer.acceptor = std::move(stored.acceptor);
  if (request.kind != paxos::Request::Kind::prepare || !answer.agrees) answer.acceptor.accepted.reset();
  co_return answer;
}

}  // namespace ringlet
