// Lock, read, judge, build, apply: in this order for all partitions of a request together. Where several nodes hold the partition of a
// conditional request, Paxos stands in for the lock.
#include "core/query/modify.h"

#include <algorithm>

#include "core/query/batch_size.h"
#include "core/query/conditional_answer.h"
#include "core/query/existing_partition.h"
#include "core/query/guardrail_checks.h"
#include "core/query/live_rows.h"
#include "core/replication/blocks/block_gatherer.h"

namespace ringlet {
namespace {

using cql::ExistingPartition;
using cql::PartitionWork;

constexpr size_t kReadTimesMutation = 4;  // rows that are read first may take so many times what may be written
constexpr size_t kAllTimesMutation = 4;   // and so may all partitions that one request writes

Status check_bytes(size_t bytes, size_t bytes_max) {
  return bytes <= bytes_max ? Status{} : cql::mutation_too_large(bytes, bytes_max);
}

Status check_conditional(const ModifyRequest& request, const std::vector<PartitionWork>& work) {
  if (request.serial_consistency != Consistency::serial && request.serial_consistency != Consistency::local_serial)
    return fail(Errc::invalid, "Invalid consistency for conditional update. Must be one of SERIAL or LOCAL_SERIAL");
  for (const cql::BoundModify& write : request.writes) {  // also those whose WHERE names no row, which are in no work
    if (write.plan->table()->id != work.front().table->id)
      return fail(Errc::invalid, "Batch with conditions cannot span multiple tables");
    for (const cql::PartitionTarget& partition : write.where.partitions)
      if (partition.key != work.front().key)
        return fail(Errc::invalid, "Batch with conditions cannot span multiple partitions");
  }
  for (const cql::BoundModify& write : request.writes)
    if (write.plan->names_rows_by_in())
      return fail(Errc::invalid, std::string("IN on the clustering key columns is not supported with conditional ") +
                                     (write.plan->kind() == cql::ModifyPlan::Kind::delete_ ? "deletions" : "updates"));
  return work.front().check_conditions();
}

ReadCommand rows_of(const PartitionWork& work, size_t bytes_max) {
  ReadCommand command{.table = work.table->id, .token = work.token, .range = {}, .bytes_max = bytes_max};
  command.range.first_prefix = work.prefix;
  command.range.one_partition = true;
  command.range.slices.clear();
  for (Bytes& position : work.positions()) {
    Bytes end = position + kPositionEnd;
    command.range.slices.push_back({std::move(position), std::move(end)});
  }
  return command;
}

// The partition's static row and its first live row: one with a marker where the request writes statics alone, since regular
// columns are not looked at then.
Task<Result<ExistingPartition>> read_first_row(const ModifyRequest& request, const PartitionWork& work,
                                               Coordinator& coordinator, Consistency level,
                                               const RequestContext& context) {
  const bool by_marker =
      std::ranges::all_of(work.parts, [](const PartitionWork::Part& part) { return part.write->plan->only_statics(); });
  ReadRange range;
  range.first_prefix = work.prefix;
  range.one_partition = true;
  CO_TRY(const auto read, co_await coordinator.read(*work.table, range, request.replication_factor, level, 1, context));
  ExistingPartition found;
  found.now = request.now;
  LiveRows live(read->stream(), request.now, false, request.tombstones_max, &*work.table);
  Status status;
  for (LiveItem item; found.rows.empty();) {
    const auto step = live.next(item);
    status = step ? Status{} : fail(step.error());
    if (status && *step == Step::blocked) status = co_await read->stream().load(context);
    if (!status || *step == Step::end) break;
    if (*step == Step::blocked) continue;
    if (item.kind == LiveItem::Kind::static_row) found.static_row = item.row;
    if (item.kind == LiveItem::Kind::row && (!by_marker || RowReader(item.row).liveness().live_at(request.now)))
      found.rows.emplace(item.position, item.row);
  }
  co_await read->close();
  if (!status) co_return fail(std::move(status).error());
  co_return found;
}

// One request's partitions, and the locks of those that are read first.
class ModifyRun final : Condition {
 public:
  ModifyRun(const ModifyRequest& request, std::vector<PartitionWork> work, Coordinator& coordinator,
            const RequestContext& context)
      : request_(request),
        work_(std::move(work)),
        locks_(work_.size()),
        existing_(work_.size()),
        coordinator_(coordinator),
        context_(context),
        memory_(context.memory) {}

  Task<Result<QueryResult>> run() {
    Result<QueryResult> result = co_await locked();
    for (PartitionLock& lock : locks_) co_await coordinator_.unlock(lock);
    co_return result;
  }

 private:
  struct Judged {
    QueryResult result;
    std::vector<Mutation> mutations;  // none that is empty
  };

  Task<Result<QueryResult>> locked() {
    if (work_.front().conditional() && coordinator_.is_shared(work_.front().table->id)) co_return co_await in_turn();
    for (size_t i = 0; i < work_.size(); ++i)
      if (work_[i].reads_first()) CO_TRY_STATUS(co_await read(i, request_.consistency));
    CO_TRY(Judged judged, co_await judge(Consistency::one));
    CO_TRY_STATUS(co_await apply(std::move(judged.mutations)));
    co_return std::move(judged.result);
  }

  // Conditions on a partition that several nodes hold, where no lock keeps others away: what was read counts if nobody came between.
  Task<Result<QueryResult>> in_turn() {
    const PartitionWork& work = work_.front();
    Mutation partition;
    partition.table = work.table->id;
    partition.token = work.token;
    partition.partition_key = work.key;
    partition.schema = work.table->version;
    const ConditionalWrite write{.condition = *this,
                                 .context = context_,
                                 .partition = std::move(partition),
                                 .rows = command_for(work),
                                 .serial = request_.serial_consistency,
                                 .level = request_.consistency,
                                 .bound_bytes = request_.bound_bytes,
                                 .may_combine = !work.table->options.cdc && !shows_first_row(work)};
    CO_TRY(const auto outcome, co_await coordinator_.write_conditionally(write));
    co_return outcome == ConditionalWrites::Outcome::applied ? applied_answer(work) : std::move(evaluated_);
  }

  Task<Result<ReadAnswer>> read_rows(const ReadCommand& rows, Consistency level) override {
    return coordinator_.lock_and_read(rows, level, locks_.front(), context_);
  }

  Task<Result<Mutation>> evaluate(const FragmentPage& rows, Timestamp stamp, Consistency level) override {
    read_bytes_ = 0;
    CO_TRY_STATUS(use_rows(0, rows, stamp));
    CO_TRY(Judged judged, co_await judge(level));
    evaluated_ = std::move(judged.result);
    (void)std::exchange(existing_.front(), {});  // it may hold a large row
    co_return judged.mutations.empty() ? Mutation() : std::move(judged.mutations.front());
  }

  // What was read, as conditions see it, and what is to be written then.
  Task<Result<Judged>> judge(Consistency level_of_refusal) {
    const bool conditional = work_.front().conditional();
    Judged judged;
    if (conditional) {
      CO_TRY(const bool hold, work_.front().conditions_hold(existing_.front()));
      if (!hold) {
        CO_TRY(judged.result, co_await refuse(level_of_refusal));
        co_return judged;
      }
      judged.result = applied_answer(work_.front());
    }
    std::vector<std::string>& warnings = judged.result.warnings;
    const cql::OperationWatch watch = watch_operations(request_.guardrails, warnings);
    size_t bytes = 0;
    for (size_t i = 0; i < work_.size(); ++i) {
      CO_TRY(Mutation mutation, work_[i].build(&existing_[i], watch));
      const size_t key_copies = work_[i].table->options.cdc ? mutation.rows.size() + 2 * mutation.ranges.size() : 0;
      const uint64_t in_change_log = uint64_t{key_copies} * mutation.partition_key.size();
      CO_TRY_STATUS(
          check_bytes(mutation.bytes() + std::min<uint64_t>(in_change_log, INT32_MAX), request_.mutation_bytes_max));
      bytes += mutation.bytes();
      CO_TRY_STATUS(check_bytes(bytes, bytes_of_all_max(kAllTimesMutation)));
      judged.mutations.push_back(std::move(mutation));
    }
    CO_TRY_STATUS(hold(read_bytes_ + bytes - std::min(bytes, request_.bound_bytes)));
    if (request_.is_batch)  // one statement may write many partitions, too
      CO_TRY_STATUS(check_batch_size(work_, judged.mutations, request_.logged, request_.batches, warnings));
    std::erase_if(judged.mutations, [](const Mutation& mutation) { return mutation.empty(); });
    const auto may_outgrow = [this](const Mutation& mutation) { return coordinator_.may_outgrow(mutation); };
    if (std::ranges::any_of(judged.mutations, may_outgrow)) [[unlikely]]
      CO_TRY_STATUS(co_await coordinator_.check_growth(judged.mutations, context_));
    if (request_.on_built) CO_TRY_STATUS(request_.on_built(judged.mutations, bytes));
    co_return judged;
  }

  Task<Status> read(size_t i, Consistency level) {
    PartitionWork& work = work_[i];
    if (work.table->is_counter && coordinator_.is_shared(work.table->id))
      co_return Status{};  // who counts the increments reads first
    const ReadCommand command = command_for(work);
    CO_TRY(const ReadAnswer answer, co_await coordinator_.lock_and_read(command, level, locks_[i], context_));
    co_return use_rows(i, answer.page, answer.stamp);
  }

  ReadCommand command_for(const PartitionWork& work) const {
    ReadCommand command = rows_of(work, kReadTimesMutation * request_.mutation_bytes_max);
    command.client_default = request_.client_default;
    return command;
  }

  Status use_rows(size_t i, const FragmentPage& rows, Timestamp stamp) {
    PartitionWork& work = work_[i];
    read_bytes_ += rows.bytes();
    if (const size_t most = bytes_of_all_max(kReadTimesMutation); i > 0 && read_bytes_ > most)
      return fail(Errc::invalid, "the rows that this write must read first exceed " + std::to_string(most >> 10) +
                                     " KiB: write fewer partitions per statement");
    TRY_STATUS(hold(read_bytes_));
    // As in Cassandra: increments count no tombstones, conditions and lists do.
    const uint32_t tombstones_max = work.table->is_counter ? UINT32_MAX : request_.tombstones_max;
    TRY(existing_[i], existing_partition(rows, request_.now, tombstones_max));
    // A timestamp from before the lock was taken could be older than what the lock's last holder wrote.
    if (work.conditional() || work.table->is_counter)
      work.stamp(std::max(stamp, Timestamp{existing_[i].newest.raw + 1}));
    return {};
  }

  // Of all partitions together: `times` what one may have, where the shard's memory for requests has so much.
  size_t bytes_of_all_max(size_t times) const {
    const size_t of_one = request_.mutation_bytes_max;
    return std::clamp(context_.memory == nullptr ? SIZE_MAX : context_.memory->bytes(), of_one, times * of_one);
  }

  // Counts bytes that are allocated already. A request may overdraw the memory, so that each can run alone; a large one that finds
  // the memory overdrawn is refused, for it could not wait without keeping its bytes and locks.
  Status hold(size_t bytes) {
    if (context_.memory == nullptr || bytes <= kSmallWriteBytesMax) return {};
    memory_.set(0);
    if (bytes > kLargeRequestBytes && context_.memory->short_of(0))
      return fail(Errc::overloaded, "concurrent writes are using all the request memory: try again later");
    memory_.set(bytes);
    return {};
  }

  Task<Result<QueryResult>> refuse(Consistency level) {
    const PartitionWork& work = work_.front();
    if (!shows_first_row(work)) co_return refused_answer(work, existing_.front(), request_.is_batch);
    CO_TRY(const ExistingPartition first, co_await read_first_row(request_, work, coordinator_, level, context_));
    co_return refused_answer(work, first, request_.is_batch);
  }

  Task<Status> apply(std::vector<Mutation> mutations) {
    if (mutations.empty()) co_return Status{};
    if (mutations.size() > 1)
      co_return co_await coordinator_.write_all(std::move(mutations), request_.replication_factor, request_.consistency,
                                                request_.logged, context_);
    PartitionLock* const lock = work_.size() == 1 && locks_.front().held() ? &locks_.front() : nullptr;
    if (request_.blocks != nullptr && work_.size() == 1 && lock == nullptr)
      if (AwaitedWrite written; request_.blocks->add(*work_.front().table, mutations.front(), written))
        co_return co_await written;
    co_return co_await coordinator_.write(std::move(mutations.front()), request_.replication_factor,
                                          request_.consistency, context_, lock);
  }

  const ModifyRequest& request_;
  std::vector<PartitionWork> work_;          // in the order of locks
  std::vector<PartitionLock> locks_;         // of each partition; not held where nothing reads first
  std::vector<ExistingPartition> existing_;  // of each partition, empty where nothing reads first
  Coordinator& coordinator_;
  const RequestContext& context_;
  MemoryShare memory_;
  size_t read_bytes_ = 0;  // of existing_
  QueryResult evaluated_;  // by the last evaluate()
};

}  // namespace

Task<Result<QueryResult>> run_modify(ModifyRequest& request, Coordinator& coordinator, const RequestContext& context) {
  std::vector<PartitionWork> work = cql::by_partition(request.writes);
  if (work.empty()) co_return QueryResult{};
  const bool conditional =
      std::ranges::any_of(request.writes, [](const cql::BoundModify& write) { return write.plan->conditional(); });
  if (conditional) CO_TRY_STATUS(check_conditional(request, work));
  CO_TRY_STATUS(coordinator.can_write(request.replication_factor, request.consistency));
  ModifyRun run(request, std::move(work), coordinator, context);
  co_return co_await run.run();
}

}  // namespace ringlet
