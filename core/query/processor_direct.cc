// The processor's short way: what most executions are, without a coroutine and without allocating.
#include "core/base/answer_too_large.h"
#include "core/base/murmur3.h"
#include "core/data/keys.h"
#include "core/query/evaluation.h"
#include "core/query/guardrail_checks.h"
#include "core/query/processor_impl.h"
#include "core/query/read_limits.h"
#include "core/storage/gap.h"

namespace ringlet {
namespace {

// Measures the time of one write in many, and tells of a slow one. Passes the outcome on to the waiter that it stands for, and deletes
// itself.
class TimedWrite final : public WriteWaiter {
 public:
  struct Parts {
    DirectWaiter& waiter;
    const ClientState& client;
    PreparedRef statement;
    RequestCounts& counts;
    TroubleLog& troubles;
    const Clock& clock;
  };
  TimedWrite(Parts parts, const TableId& table, Instant begun)
      : parts_(std::move(parts)), table_(table), begun_(begun) {}
  void written(const Status& status) override {
    const Duration took = parts_.clock.now() - begun_;
    parts_.counts.add_time(table_, RequestKind::write, took);
    parts_.counts.statements.add_time(parts_.waiter.kind, took);
    parts_.troubles.ended(begun_,
                          {.statement = parts_.statement->text,
                           .name = parts_.client.identity.name,
                           .address = parts_.client.address,
                           .keyspace = parts_.statement->keyspace},
                          nullptr);
    WriteWaiter& waiter = parts_.waiter;
    delete this;
    waiter.written(status);
  }

 private:
  const Parts parts_;
  const TableId table_;
  const Instant begun_;
};

bool is_read_limit(const Error& error) {
  return error.code == Errc::tombstones || error.code == Errc::overloaded || is_answer_too_large(error);
}

}  // namespace

QueryProcessor::Direct Processor::execute_directly(BytesView id, const QueryOptions& options, ClientState& client,
                                                   DirectWaiter& waiter, RowsResult& rows) {
  const PlanCache::Entry* entry = plans_.look(id);
  // A site's keys, and a strict client's statements, are checked on the slow path.
  if (entry == nullptr || client.identity.site || client.is_strict) return Direct::declined;
  const PreparedStatement& statement = *entry->statement;
  if (statement.planned_at != schema()->version || !statement.warnings.empty() || !options.names.empty() ||
      options.values.size() != statement.binds.size() || !authorize(statement, client))
    return Direct::declined;
  if (!statement.allowed.has(client.identity.role)) return Direct::declined;  // a limited login is never remembered
  StatementEvaluation functions(services_.env.clock, home().stamps, *dice_, node_bits_, nullptr);
  const cql::Evaluation evaluation{options.values, functions};
  return entry->point_read ? read_directly(*entry, evaluation, options, client, waiter, rows)
                           : write_directly(entry->statement, evaluation, options, client, waiter);
}

// --- reads -----------------------------------------------------------------------------------------------------------

bool Processor::expect(BytesView id, std::span<const BoundValue> values) {
  constexpr size_t kTokensAtOnce = 16;  // about as many cache misses as a processor overlaps
  const PlanCache::Entry* entry = plans_.look(id);
  if (entry == nullptr || !entry->point_read || values.size() != entry->statement->binds.size()) return false;
  const Table& table = *entry->point_read->current().plan().table();
  expected_.parts.clear();
  for (const uint16_t bind : entry->statement->partition_key_binds) expected_.parts.push_back(values[bind].bytes);
  expected_.key.clear();
  if (expected_.parts.size() != table.partition_key.size() ||
      !append_partition_key(table, expected_.parts, expected_.key))
    return false;
  if (table.id != expected_.table || expected_.tokens.size() == kTokensAtOnce) prefetch_expected();
  expected_.table = table.id;
  if (const Token token = token_of(expected_.key); services_.shards.owner_of(token) == services_.shard)
    expected_.tokens.push_back(token);
  return true;
}

void Processor::prefetch_expected() {
  if (!expected_.tokens.empty()) home().engine.expect_reads(expected_.table, expected_.tokens);
  expected_.tokens.clear();
}

QueryProcessor::Direct Processor::read_directly(const PlanCache::Entry& entry, const cql::Evaluation& evaluation,
                                                const QueryOptions& options, const ClientState& client,
                                                DirectWaiter& waiter, RowsResult& rows) {
  prefetch_expected();
  PointRead& point = entry.point_read->current();
  const Guardrails& guardrails = services_.node.guardrails;
  if (options.page_size == 0 || options.paging_state ||
      guardrails.may_say(Guardrail::page_size, static_cast<uint64_t>(options.page_size)) ||
      (point.plan().says_allow_filtering() && !guardrails.allows_filtering()) || !point.bind(evaluation))
    return Direct::declined;
  if (origins_) [[unlikely]]
    if (const TableOrigins* const of_table = origins_->of(point.plan().table()->id); of_table && of_table->may_warn())
      return Direct::declined;
  const Clock& clock = services_.env.clock;
  const Instant begun = home().requests.times_next_direct() ? clock.now() : Instant{};
  const TableId& table = point.plan().table()->id;
  auto read = services_.coordinator.read_row(table, point.token(), point.range(), entry.statement->replication_factor,
                                             options.consistency, waiter);
  if (!read.is_fetched) {
    if (!read.here) return Direct::declined;
    point.begin(read.here->stream(), now_of(options), services_.node.tombstones.fail);
    if (point.take_at_once(rows, services_.node.tombstones.warn)) {
      count_direct_read(point, begun, client, rows);
      return Direct::rows;
    }
    // A read that waits for its turn must hold no memory meanwhile.
    if (!home().engine.try_admit(*read.here, table, point.range())) read.here.reset();
  }
  waiter.kind = StatementKind::select;
  waiter.waits_for_shard = read.is_fetched && !read.asks_replicas;
  waiter.begun = waiter.waits_for_shard ? begun : clock.now();
  waiter.now = now_of(options);
  waiter.level = options.consistency;
  waiter.read = entry.point_read;
  point.save_key(waiter.key);
  if (read.is_fetched) return Direct::fetching;
  point.blocked_read() = std::move(read.here);
  waiter.blocked = entry.point_read->detach();
  return Direct::blocked;
}

bool Processor::finish_read(DirectWaiter& waiter, BytesView fragments, const ClientState& client, RowsResult& rows) {
  MUST(waiter.read != nullptr);
  PointRead& point = waiter.read->current();
  point.restore_key(waiter.key);
  PageStream fetched(fragments);
  point.begin(fetched, waiter.now, services_.node.tombstones.fail);
  if (!point.take_at_once(rows, services_.node.tombstones.warn)) {
    waiter.fragments = fragments;
    return false;
  }
  count_direct_read(point, waiter.begun, client, rows);
  return true;
}

Task<Result<QueryResult>> Processor::continue_read(DirectWaiter& waiter, const ClientState& client,
                                                   const RequestContext& context) {
  MUST(waiter.read != nullptr);
  std::shared_ptr<PointRead> point = waiter.blocked ? std::move(waiter.blocked) : waiter.read->detach();
  const Instant begun = waiter.begun != Instant{} ? waiter.begun : services_.env.clock.now();
  MemoryShare reading(context.memory);
  reading.set(kPartitionReadBytesCharged + (waiter.fragments ? waiter.fragments->size() : 0));
  point->restore_key(waiter.key);  // the request's bytes may be gone
  if (!point->blocked_read()) point->restore_range(waiter.key);
  const PreparedStatement& statement = point->statement();
  Result<QueryResult> done = QueryResult{RowsResult{}, {}};
  auto& rows = std::get<RowsResult>(done->body);
  std::atomic<bool> read_despite_gaps{false};
  RequestContext own = context;
  own.read_despite_gaps = &read_despite_gaps;
  if (Status read = co_await complete_read(*point, waiter, rows, own); !read) {
    done = read_failure(std::move(read).error(), statement.text, point->range().first_prefix);
    if (was_truncated_meanwhile(statement, done)) co_return unprepared(statement.id);
    home().requests.statements.add_failure(StatementKind::select, counted_code(done.error()));
    note_end(begun, statement, client, done);
  } else {
    count_direct_read(*point, begun, client, rows);
    if (point->tombstones() > services_.node.tombstones.warn)
      done->warnings.push_back(
          tombstone_warning(rows.row_count, point->tombstones(), statement.text, point->range().first_prefix));
    if (std::string gap = services_.coordinator.gap_warning(*point->plan().table()); !gap.empty())
      done->warnings.push_back(std::move(gap));
    if (read_despite_gaps) done->warnings.emplace_back(kGapWarning);
  }
  waiter.read->give_back(std::move(point));
  co_return done;
}

// Uses what has been fetched or begun. The row's owners are asked if there is neither, or if this node's copy is corrupt or unreadable.
Task<Status> Processor::complete_read(PointRead& point, DirectWaiter& waiter, RowsResult& rows,
                                      const RequestContext& context) {
  if (const std::optional<Bytes> fragments = std::exchange(waiter.fragments, std::nullopt)) {
    PageStream fetched(*fragments);
    point.begin(fetched, waiter.now, services_.node.tombstones.fail);
    co_return co_await load_and_take(point, fetched, rows, context);
  }
  if (const std::unique_ptr<EngineRead> local = std::move(point.blocked_read())) {
    Status taken = co_await load_and_take(point, local->stream(), rows, context);
    if (taken || is_read_limit(taken.error()) || !context.check()) co_return taken;
  }
  CO_TRY(const auto read,
         co_await services_.coordinator.read(*point.plan().table(), point.range(), point.statement().replication_factor,
                                             waiter.level, 1, context));
  point.begin(read->stream(), waiter.now, services_.node.tombstones.fail);
  Status taken = co_await load_and_take(point, read->stream(), rows, context);
  MemoryShare answer(context.memory, MemoryShare::For::answer);
  answer.set(rows.cells.size() > kAnswerBytesFree ? answer_memory(rows.cells.size()) : 0);
  co_await read->close();
  co_return taken;
}

Task<Status> Processor::load_and_take(PointRead& point, FragmentStream& stream, RowsResult& rows,
                                      const RequestContext& context) {
  while (!point.find()) CO_TRY_STATUS(co_await stream.load(context));
  if (point.row_bytes() <= kAnswerBytesFree) co_return point.take(rows) ? Status{} : point.status();
  MemoryShare answer(context.memory, MemoryShare::For::answer);
  CO_TRY_STATUS(
      co_await wait_for_answer_memory(answer, answer_memory(expected_row_bytes(point.row_bytes(), context)), context));
  StatementEvaluation functions(services_.env.clock, home().stamps, *dice_, node_bits_, context.memory);
  const cql::Evaluation evaluation{{}, functions};
  cql::SelectionRun limited(point.plan().selection(), evaluation, answer_bytes_max(context));
  co_return point.take(rows, &limited) ? Status{} : point.status();
}

void Processor::count_direct_read(const PointRead& point, Instant begun, const ClientState& client, RowsResult& rows) {
  const PreparedStatement& statement = point.statement();
  const TableId& table = point.plan().table()->id;
  RequestCounts& counts = home().requests;
  rows.metadata_renewed = rows.metadata->id != statement.first_result_id;
  counts.count_direct(table, RequestKind::read, StatementKind::select);
  if (begun == Instant{}) [[likely]]
    return;
  const Duration took = services_.env.clock.now() - begun;
  counts.add_time(table, RequestKind::read, took);
  counts.of(table).add_read(rows.row_count, point.tombstones(), counts.statements.untimed_reads());
  counts.statements.add_time(StatementKind::select, took);
  services_.troubles.ended(begun, {statement.text, client.identity.name, client.address, 0, statement.keyspace},
                           nullptr);
}

// --- writes ----------------------------------------------------------------------------------------------------------

// Only write() can respond with a warning or an error.
QueryProcessor::Direct Processor::write_directly(const PreparedRef& statement, const cql::Evaluation& evaluation,
                                                 const QueryOptions& options, ClientState& client,
                                                 DirectWaiter& waiter) {
  const auto* modify = std::get_if<cql::ModifyPlan>(&statement->plan);
  // Values in the text are copied by each execution, and only the long way counts those copies.
  if (modify == nullptr || !modify->plain() || statement->text.size() > kSmallWriteBytesMax) return Direct::declined;
  RequestCounts& counts = home().requests;
  const Clock& clock = services_.env.clock;
  const bool timed = counts.times_next_direct();
  const Instant begun = timed ? clock.now() : Instant{};
  WriteAdmission& admission = services_.admission;
  const WriteAdmission::Author author = admission.author(*schema(), client.identity);
  std::vector<std::string> warnings;
  if (!modify->build_plain(evaluation, write_defaults(options, client.clock, false), plain_write_,
                           watch_operations(author.guardrails, warnings)))
    return Direct::declined;
  Mutation& mutation = plain_write_.mutation;
  if (!warnings.empty() || admission.must_measure_disk(author)) return Direct::declined;
  const bool is_deletion = modify->kind() == cql::ModifyPlan::Kind::delete_;
  if (is_deletion && services_.shards.future_data.is_anywhere(clock)) return Direct::declined;
  const auto admitted =
      admission.admit(author, {*modify->table(), mutation.stamp.at, std::span(&mutation.token, 1), is_deletion});
  if (!admitted || !admitted->is_plain()) return Direct::declined;
  Coordinator& coordinator = services_.coordinator;
  if (!coordinator.can_write(statement->replication_factor, options.consistency) ||
      !coordinator.can_write_directly(mutation))
    return Direct::declined;
  waiter.kind = kind_of(*modify);
  TimedWrite* timing =
      timed ? new TimedWrite({waiter, client, statement, counts, services_.troubles, clock}, mutation.table, begun)
            : nullptr;
  WriteWaiter& told = timing != nullptr ? static_cast<WriteWaiter&>(*timing) : waiter;
  counts.count_direct(mutation.table, RequestKind::write, waiter.kind);
  coordinator.start_write(mutation, options.consistency, {}, told);
  return Direct::entered;
}

}  // namespace ringlet
