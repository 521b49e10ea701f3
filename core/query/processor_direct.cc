// The processor's short way: what most executions are, without a coroutine and without allocating.
#include "core/query/evaluation.h"
#include "core/query/guardrail_checks.h"
#include "core/query/processor_impl.h"
#include "core/query/timestamp_bound.h"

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

}  // namespace

// Could a guardrail say something about a write of this table? Then the long way finds out.
bool Processor::may_be_guarded(const Table& table, Instant now) const {
  const Guardrails& guardrails = services_.node.guardrails;
  constexpr Guardrail kDisk = Guardrail::data_disk_usage_percentage;
  return guardrails.bounds(Guardrail::column_value_size) ||
         (bounds_collections(guardrails) && has_collections(table)) ||
         (guardrails.bounds(kDisk) && (disk_usage_.is_old(now) || guardrails.may_say(kDisk, disk_usage_.percent())));
}

QueryProcessor::Direct Processor::execute_directly(BytesView id, const QueryOptions& options, ClientState& client,
                                                   DirectWaiter& waiter, RowsResult& rows) {
  const PlanCache::Entry* entry = plans_.look(id);
  if (entry == nullptr) return Direct::declined;
  const PreparedStatement& statement = *entry->statement;
  if (statement.planned_at != schema()->version || !statement.warnings.empty() || !options.names.empty() ||
      options.values.size() != statement.binds.size())
    return Direct::declined;
  if (waiter.fragments && waiter.fetched_under != statement.planned_at) return Direct::declined;
  if (!statement.allowed.has(client.identity.role) && !authorize(statement, client)) return Direct::declined;
  RequestCounts& counts = home().requests;
  const Clock& clock = services_.env.clock;
  const bool timed = waiter.fragments ? waiter.begun != Instant{} : counts.times_next_direct();
  const Instant begun = !timed ? Instant{} : waiter.fragments ? waiter.begun : clock.now();
  StatementEvaluation functions(services_.env.clock, home().stamps, *dice_, node_bits_, nullptr);
  const cql::Evaluation evaluation{options.values, functions};
  if (entry->point_read) {
    const auto page_size = static_cast<uint64_t>(options.page_size);
    PointRead& point = *entry->point_read;
    if (options.page_size == 0 || options.paging_state ||
        services_.node.guardrails.may_say(Guardrail::page_size, page_size) || !point.bind(evaluation))
      return Direct::declined;
    const auto& plan = std::get<cql::SelectPlan>(statement.plan);
    if (plan.says_allow_filtering() && !services_.node.guardrails.allows_filtering()) return Direct::declined;
    const TableId table = plan.table()->id;
    const uint32_t tombstones_max = services_.node.tombstones.warn;
    if (waiter.fragments) {
      PageStream fetched(*waiter.fragments);
      if (!point.take(fetched, now_of(options), tombstones_max, rows)) return Direct::declined;
    } else {
      const auto read = services_.coordinator.read_row(table, point.token(), point.range(),
                                                       statement.replication_factor, options.consistency, waiter);
      if (read.is_fetched) {
        waiter.waits_for_shard = !read.asks_replicas;
        waiter.kind = StatementKind::select;
        waiter.fetched_under = statement.planned_at;
        waiter.begun = timed || read.asks_replicas ? clock.now() : Instant{};
        return Direct::fetching;
      }
      if (!read.here || !point.take(read.here->stream(), now_of(options), tombstones_max, rows))
        return Direct::declined;
    }
    rows.metadata_renewed = rows.metadata->id != statement.first_result_id;
    counts.count_direct(table, RequestKind::read, StatementKind::select);
    if (timed) [[unlikely]] {
      const Duration took = clock.now() - begun;
      counts.add_time(table, RequestKind::read, took);
      counts.of(table).add_read(rows.row_count, entry->point_read->tombstones(), counts.statements.untimed_reads());
      counts.statements.add_time(StatementKind::select, took);
      services_.troubles.ended(begun, {statement.text, client.identity.name, client.address, 0, statement.keyspace},
                               nullptr);
    }
    return Direct::rows;
  }
  const auto* modify = std::get_if<cql::ModifyPlan>(&statement.plan);
  if (modify == nullptr || !modify->plain()) return Direct::declined;
  // Values in the text are copied by each execution, and only the long way counts those copies.
  if (statement.text.size() > kSmallWriteBytesMax) return Direct::declined;
  if (services_.node.guardrails.any() && may_be_guarded(*modify->table(), begun)) return Direct::declined;
  if (!modify->build_plain(evaluation, write_defaults(options, client.clock, false), plain_write_))
    return Direct::declined;
  Mutation& mutation = plain_write_.mutation;
  if (mutation.stamp.at.raw > home().stamps.newest().raw + kClocksApartMicros &&
      !check_timestamp(mutation.stamp.at, services_.node, clock))
    return Direct::declined;
  if (mutation.stamp.at < home().horizons.current->of(mutation.table)) return Direct::declined;
  Coordinator& coordinator = services_.coordinator;
  if (!coordinator.can_write(statement.replication_factor, options.consistency) ||
      !coordinator.can_write_directly(mutation))
    return Direct::declined;
  waiter.kind = kind_of(*modify);
  TimedWrite* timing = timed ? new TimedWrite({waiter, client, entry->statement, counts, services_.troubles, clock},
                                              mutation.table, begun)
                             : nullptr;
  WriteWaiter& told = timing != nullptr ? static_cast<WriteWaiter&>(*timing) : waiter;
  counts.count_direct(mutation.table, RequestKind::write, waiter.kind);
  coordinator.start_write(mutation, options.consistency, {}, told);
  return Direct::entered;
}

}  // namespace ringlet
