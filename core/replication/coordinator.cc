// Levels are checked before anything is done.
// Once the record of a logged batch is in the log every part of the batch is tried, whatever becomes of the others.
#include "core/replication/coordinator.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/catalog/data_set_note.h"
#include "core/data/data_set.h"
#include "core/data/keys.h"
#include "core/env/task_group.h"
#include "core/replication/counted.h"
#include "core/replication/paxos/paxos_turns.h"
#include "core/replication/peer_fence.h"
#include "core/replication/remote_read.h"
#include "core/replication/replica_trace.h"
#include "core/replication/replicated_batch.h"
#include "core/replication/replicated_count.h"
#include "core/replication/replicated_read.h"
#include "core/replication/replicated_write.h"
#include "core/replication/series/limited_read.h"
#include "core/replication/series/table_watch.h"
#include "core/replication/stalled_nodes.h"
#include "core/replication/telemetry_placement.h"

namespace ringlet {
namespace {

constexpr size_t kBatchPartsAtOnce = 64;  // written together: they share a sync of the log

Task<Status> place_for_good(Replicas& replicas, Replica& own, std::vector<Mutation>& parts,
                            std::vector<Resend>& resends) {
  const Timestamp wall = replicas.context().env.clock.wall();
  for (const Mutation& part : parts)
    resends.emplace_back(replicas.resend_order(), part, Resend::Kind::logged_batch, wall);
  CO_TRY_STATUS(co_await own.place_all(parts));
  for (size_t i = 0; i < parts.size(); ++i) resends[i].before_first_send(parts[i]);
  co_return Status{};
}

// A write on its way to the replicas, first without and then with its timestamps.
struct OutgoingWrite {
  void send(Mutation& placed) {
    manner.resend.before_first_send(placed);
    start_replicated_write(replicas, std::move(placement), placed, level, context, std::move(manner), waiter);
  }

  Replicas& replicas;
  PlacementRef placement;
  Consistency level;
  const RequestContext* context;
  WriteManner manner;
  WriteWaiter& waiter;
};

Task<void> place_and_send(OutgoingWrite write, Mutation mutation) {
  AwaitedWrite placed;
  write.replicas.context().replica.start_place(mutation, placed);
  (void)co_await placed;
  write.send(mutation);
}

Task<void> send_increments(OutgoingWrite write, Mutation increments) {
  Replicas& replicas = write.replicas;
  const RequestContext own = replicas.context().request_until(replicas.now() + seconds(kPeerSecondsMax));
  CountCommand command{replicas.new_id(), write.level, std::move(increments)};
  write.waiter.written(co_await count_on_replicas(replicas, std::move(write.placement), std::move(command),
                                                  write.context != nullptr ? *write.context : own));
}

}  // namespace

Coordinator::Coordinator(const Clock& clock, Shards& shards, ShardId home)
    : shards_(shards), replica_(clock, shards, home), home_(home) {}
Coordinator::~Coordinator() = default;

void Coordinator::take_part(Env& env, RingMember& self, RingRef ring) {
  if (!replicas_) replicas_ = std::make_unique<Replicas>(env, shards_, home_, self, replica_);
  replicas_->view().set_ring(std::move(ring));
}

void Coordinator::schema_changed() {
  if (replicas_) replicas_->view().notify_changed();
}

PlacementRef Coordinator::placement_of(const TableId& table) {
  PlacementRef usual = replicas_ ? replicas_->placement_of(table) : nullptr;
  if (!usual || usual->factors().total != 1) return usual;
  const NodeSet up = replicas_->health().alive(usual->ring());
  PlacementRef substitute = up.all() ? nullptr : telemetry_placement(*replicas_->table(table), *usual, up);
  return substitute ? substitute : usual;
}

uint32_t Coordinator::alive() const { return replicas_ ? UINT32_MAX : 1; }

void Coordinator::count_hop(const Placement* placement, Token token) {
  StatementCounts& counts = home().requests.statements;
  if (placement != nullptr && !replicas_->view().is_owner(*placement, token))
    ++counts.node_hops;
  else if (shards_.owner_of(token) != home_)
    ++counts.shard_hops;
}

Status Coordinator::can_write(uint32_t replication_factor, Consistency level) const {
  if (is_read_only_) return fail(Errc::invalid, "this node runs with --export-only and accepts no changes");
  if (replicas_ != nullptr && replicas_->member().fence->is_outnumbered()) [[unlikely]] {
    auto rejected = unavailable(level, 1, 0);
    rejected.error().detail =
        "this node accepts no writes, because most of the listed members belong to another ring: `ringlet status` "
        "names the way out";
    return rejected;
  }
  return check_write(level, replication_factor, alive());
}

bool Coordinator::may_outgrow(const TableId& table) {
  for (uint16_t shard = 0; shard < shards_.count(); ++shard)
    if (shards_[ShardId{shard}].engine.may_have_large_rows(table)) return true;
  return false;
}

// Local writes get their timestamps first: what arrives while rows are read has to win over them.
Task<Status> Coordinator::check_growth(std::vector<Mutation>& mutations, const RequestContext& context) {
  if (!is_shared(mutations.front().table)) CO_TRY_STATUS(co_await replica_.place_all(mutations));
  for (const Mutation& mutation : mutations)
    if (replica_.may_outgrow(mutation)) CO_TRY_STATUS(co_await replica_.check_growth(mutation, context));
  co_return Status{};
}

Task<Status> Coordinator::write(Mutation mutation, uint32_t replication_factor, Consistency level,
                                const RequestContext& context, PartitionLock* lock) {
  MUST(home().executor.is_current());
  CO_TRY_STATUS(can_write(replication_factor, level));
  AwaitedWrite written;
  start_write(mutation, level, {&context, lock}, written);
  co_return co_await written;
}

bool Coordinator::can_write_directly(const Mutation& mutation) {
  const ShardId owner = shards_.owner_of(mutation.token);
  if (shards_[owner].engine.may_have_large_rows(mutation.table)) return false;
  const bool admits = owner != home_ || home().engine.admits_at_once(mutation), small = is_small(mutation);
  if (admits == small) return admits;
  return is_shared(mutation.table) ? small : admits;
}

void Coordinator::start_write(Mutation& mutation, Consistency level, const WriteOptions& options, WriteWaiter& waiter) {
  PlacementRef placement = placement_of(mutation.table);
  count_hop(placement.get(), mutation.token);
  if (!placement) return replica_.start_write(mutation, options, waiter);
  MUST(options.lock == nullptr || !options.lock->held());
  if (const Status member = replicas_->view().check_member(level); !member) return waiter.written(member);
  OutgoingWrite write{*replicas_, std::move(placement), level, options.context, {}, waiter};
  if (replicas_->table(mutation.table)->is_counter && has_increments(mutation))
    return replicas_->behind().spawn(send_increments(std::move(write), retain(mutation)));
  write.manner.resend = options.resend != nullptr
                            ? *options.resend
                            : Resend(replicas_->resend_order(), mutation, Resend::Kind::plain_write,
                                     replicas_->context().env.clock.wall());
  if (shards_.owner_of(mutation.token) != home_)
    return replicas_->behind().spawn(place_and_send(std::move(write), retain(mutation)));
  home().timestamps.place(mutation);
  write.send(mutation);
}

Task<void> Coordinator::write_part(Mutation mutation, Consistency level, WriteOptions options, Status& first_error) {
  AwaitedWrite part;
  start_write(mutation, level, options, part);
  Status written = co_await part;
  if (options.promised) written = begun_before(std::move(written));
  if (!written && first_error) first_error = std::move(written);
}

Task<Status> Coordinator::write_all(std::vector<Mutation> mutations, uint32_t replication_factor, Consistency level,
                                    bool logged, const RequestContext& context) {
  MUST(home().executor.is_current());
  CO_TRY_STATUS(can_write(replication_factor, level));
  for (const Mutation& mutation : mutations)
    if (const PlacementRef placement = placement_of(mutation.table)) {
      CO_TRY_STATUS(replicas_->view().check_member(level));
      CO_TRY_STATUS(can_be_written(*replicas_, *placement, mutation.token, level));
    }
  std::optional<LoggedBatch> record;
  BatchHolders holders;
  std::vector<Resend> resends;
  Uuid id;
  const bool shared = is_shared(mutations.front().table);
  if (logged) id = time_uuid(ticks_of(home().stamps.next()), shared ? replicas_->new_id() : home_.raw);
  if (logged)
    CO_TRY_STATUS(
        co_await (shared ? place_for_good(*replicas_, replica_, mutations, resends) : replica_.place_all(mutations)));
  if (logged && shared) {
    CO_TRY(holders, co_await leave_batch_with_others(*replicas_, encode_batch(id, mutations), context));
  }
  if (logged && holders.confirmed < kBatchHolders) {
    CO_TRY(record, co_await home().engine.log_batch(mutations, id, context));
  }
  if (PLANTED(batch_forgotten_too_early) && shared) end_batch(*replicas_, id, holders);
  // After this line every part must be tried: a batch that is in a log is carried out, if not now then by who has it.
  Status status;
  TaskGroup parts;
  for (size_t i = 0; i < mutations.size(); ++i) {
    const WriteOptions options{
        .context = &context, .promised = logged, .resend = resends.empty() ? nullptr : &resends[i]};
    parts.spawn(write_part(std::move(mutations[i]), level, options, status));
    if (parts.running() >= kBatchPartsAtOnce) co_await parts.join();
  }
  co_await parts.join();
  if (status && !holders.asked.empty()) end_batch(*replicas_, id, holders);
  if (record && status) home().engine.finish_batch(*std::move(record));
  if (record && !status) home().engine.leave_batch(*std::move(record));
  co_return status;
}

Task<Result<ReadAnswer>> Coordinator::lock_and_read(const ReadCommand& command, Consistency level, PartitionLock& lock,
                                                    const RequestContext& context) {
  MUST(home().executor.is_current());
  PlacementRef placement = placement_of(command.table);
  if (!placement) co_return co_await replica_.lock_and_read(command, lock, context);
  CO_TRY_STATUS(replicas_->view().check_member(level));
  if (level == Consistency::any) level = Consistency::one;  // of a write: no read knows it
  const auto rows = static_cast<uint32_t>(command.range.slices.size());
  const auto read =
      read_from_replicas(*replicas_, std::move(placement), command.table, command.range, level, std::max(rows, 1u));
  ReadAnswer answer;
  CO_TRY(answer.page, co_await take_all(read->stream(), command.bytes_max, context));
  co_return answer;
}

Task<Result<ConditionalWrites::Outcome>> Coordinator::write_conditionally(const ConditionalWrite& write) {
  return replicas_->conditional_writes().run(write);
}

DiskLevel Coordinator::disk_level(const TableId& table, Token token, DiskLevel own) {
  const PlacementRef placement = placement_of(table);
  if (!placement) return own;
  DiskLevel fullest = DiskLevel::fine;
  for (const NodeIndex node : placement->replicas_of(token).owners)
    fullest = std::max(fullest, replicas_->member().disks[node.raw].load(std::memory_order_relaxed));
  return fullest;
}

std::string Coordinator::gap_warning(const Table& table) {
  return is_shared(table.id) ? telemetry_gap_warning(*replicas_, table) : std::string();
}

Task<Status> Coordinator::truncate(TableId table) {
  const TableReplacement replacement(shards_, table);
  auto clear = [table](Shard& shard) { return shard.engine.truncate(table); };
  co_return co_await shards_.run_on_all(clear);
}

size_t Coordinator::scan_bytes(const Table& table) {
  constexpr size_t kBlocksBytes = 32u << 10, kFragmentsBytes = 256u << 10;
  const size_t travelling = shards_.count() > 1 ? kFragmentsBytes : 0;
  const size_t files = home().engine.sstables(table.id);
  return shards_.count() * (files * (kBlocksBytes + ahead_bytes_of(files)) + travelling);
}

Task<Result<std::unique_ptr<CoordinatedRead>>> Coordinator::read(const Table& table, const ReadRange& range,
                                                                 uint32_t replication_factor, Consistency level,
                                                                 uint32_t rows_hint, const RequestContext& context) {
  MUST(home().executor.is_current());
  CO_TRY_STATUS(check_read(level, replication_factor, alive()));
  if (context.only != nullptr) [[unlikely]] {
    TableRef current = home().schema->table(table.id);
    if (!current)
      co_return fail(Errc::invalid, "the table " + table.name + " was dropped or replaced: run the query again");
    co_return co_await read_limited_rows(*this, std::move(current), range, {replication_factor, level}, rows_hint,
                                         context);
  }
  if (replicas_ && is_trace_table(table.id))
    co_return read_from_replicas(*replicas_, nullptr, table.id, range, Consistency::one, rows_hint);
  PlacementRef placement = placement_of(table.id);
  if (range.one_partition) count_hop(placement.get(), token_of_prefix(range.first_prefix));
  if (placement) {
    CO_TRY_STATUS(co_await replicas_->view().confirm_member(level, context.deadline));
    co_return read_from_replicas(*replicas_, std::move(placement), table.id, range, level, rows_hint);
  }
  co_return co_await read_own_copy(shards_, home_, table.id, range, rows_hint, context);
}

Coordinator::RowRead Coordinator::read_row(TableId table, Token token, const ReadRange& range,
                                           uint32_t replication_factor, Consistency level, RowWaiter& waiter) {
  if (!check_read(level, replication_factor, alive())) return {};
  if (const PlacementRef placement = placement_of(table)) {
    if (is_serial(level) || !replicas_->view().check_member(level) || replicas_->member().fence->was_paused())
      return {};
    const bool own_copy_does =
        (level == Consistency::one || level == Consistency::local_one) &&
        replicas_->view().is_owner(*placement, token) && !is_own_disk_stalled(replicas_->context()) &&
        !replicas_->warm_up().spares_this_node(*placement, token) &&
        !(is_data_set(table) && nodes_left_out(*replicas_->table(table), placement->ring()).any());
    if (!own_copy_does) {
      if (!replicas_->peer_reads().fetch(placement, table, range, level, waiter)) return {};
      count_hop(placement.get(), token);
      return {.here = nullptr, .is_fetched = true, .asks_replicas = true};
    }
  } else if (replicas_ && is_trace_table(table)) {
    return {};
  }
  if (const ShardId owner = shards_.owner_of(token); owner != home_) {
    ++home().requests.statements.shard_hops;
    replica_.start_read(owner, table, range, waiter);
    return {.here = nullptr, .is_fetched = true};
  }
  auto read = home().engine.read(table, range);
  return {read ? *std::move(read) : nullptr};
}

}  // namespace ringlet
