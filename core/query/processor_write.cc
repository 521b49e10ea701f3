// The processor's writes: one set-up for INSERT, UPDATE, DELETE, the text of a batch and the BATCH message.
#include <algorithm>
#include <utility>

#include "core/base/error_payload.h"
#include "core/catalog/sites/site_access.h"
#include "core/catalog/sites/site_shares.h"
#include "core/cql/plan/modify_usings.h"
#include "core/cql/syntax/hide_passwords.h"
#include "core/query/deletion_check.h"
#include "core/query/evaluation.h"
#include "core/query/guardrail_checks.h"
#include "core/query/limited_access.h"
#include "core/query/modify.h"
#include "core/query/processor_impl.h"
#include "core/query/retention_rules.h"
#include "core/query/strict/strict_check.h"

namespace ringlet {
namespace {

// Conditions and counters order their writes themselves: the client's default timestamp does not count.
bool stamped_by_node(const WriteRequest::Part& part) { return part.plan->conditional() || part.plan->is_counter(); }

bool is_delete_part(const WriteRequest::Part& part) { return part.plan->kind() == cql::ModifyPlan::Kind::delete_; }

void give_up_after(std::optional<int64_t> timeout_ns, RequestContext& context) {
  if (timeout_ns) context.deadline = std::min(context.deadline, context.clock.now() + Duration{*timeout_ns});
}

// The native protocol's write type: drivers decide by it whether a write that timed out may be sent again.
WriteType write_type_of(const WriteRequest& request) {
  const auto any = [&](auto&& is) { return std::ranges::any_of(request.parts, is); };
  if (any([](const WriteRequest::Part& part) { return part.plan->conditional(); })) return WriteType::cas;
  if (any([](const WriteRequest::Part& part) { return part.plan->is_counter(); })) return WriteType::counter;
  return !request.is_batch ? WriteType::simple : request.logged ? WriteType::batch : WriteType::unlogged_batch;
}

Result<WriteAdmission::Admitted> admit_each(WriteAdmission& admission, const WriteAdmission::Author& author,
                                            WriteAdmission::Write write,
                                            std::span<const cql::PartitionTarget> partitions) {
  WriteAdmission::Admitted all;
  for (const cql::PartitionTarget& partition : partitions) {
    write.partitions = std::span(&partition.token, 1);
    write.key = partition.key;
    TRY(const auto one, admission.admit(author, write));
    all = {all.is_disk_filling || one.is_disk_filling, one.is_below_horizon, one.may_predate_eviction};
  }
  return all;
}

}  // namespace

// `horizon` is the highest of the request's tables, to which the node may have raised the timestamp. Each warning is given once.
Status Processor::admit(const ModifyRequest& request, const WriteAdmission::Author& author, Timestamp horizon,
                        std::vector<std::string>& warnings) {
  bool is_disk_filling = false, is_below_horizon = false, may_predate_eviction = false;
  std::vector<Token> tokens;
  for (const cql::BoundModify& write : request.writes) {
    const Table& table = *write.plan->table();
    tokens.clear();
    for (const cql::PartitionTarget& partition : write.where.partitions) tokens.push_back(partition.token);
    const bool is_deletion = write.plan->kind() == cql::ModifyPlan::Kind::delete_;
    const WriteAdmission::Write whole{table, write.timestamp, tokens, is_deletion, write.timestamp == horizon};
    TRY(const auto admitted, author.who.site ? admit_each(services_.admission, author, whole, write.where.partitions)
                                             : services_.admission.admit(author, whole));
    TRY_STATUS(check_retention(*write.plan));
    is_disk_filling |= admitted.is_disk_filling;
    if (!admitted.is_below_horizon) {
      if (admitted.may_predate_eviction && !std::exchange(may_predate_eviction, true))
        warnings.push_back(evicted_rows_warning(table, write.timestamp));
      continue;
    }
    ++home().horizons.writes_below[table.id];
    if (!std::exchange(is_below_horizon, true))
      warnings.push_back(below_horizon_warning(table, write.timestamp, home().horizons.current->of(table.id)));
  }
  if (is_disk_filling) TRY_STATUS(check_disk_level(DiskLevel::warn, warnings));
  if (author.guardrails == nullptr) return {};
  for (const cql::BoundModify& write : request.writes)
    TRY_STATUS(check_written_keys(write.where, *author.guardrails, warnings));
  return {};
}

Task<Result<QueryResult>> Processor::write(const WriteRequest& request, const QueryOptions& options,
                                           ClientState& client, const RequestContext& context) {
  if (request.parts.empty()) co_return QueryResult{};
  if (const cql::ModifyPlan& first = *request.parts.front().plan;
      first.is_counter() && options.consistency == Consistency::any)
    co_return fail(Errc::invalid,
                   "Consistency level ANY is not yet supported for counter table " + first.table()->name);
  const auto awaits_horizon = [this](const WriteRequest::Part& part) {
    return services_.admission.must_await_horizon(part.plan->table()->id);
  };
  if (std::ranges::any_of(request.parts, awaits_horizon)) [[unlikely]]
    co_await services_.admission.await_horizon(context.deadline);
  const SchemaRef known = schema();
  const WriteAdmission::Author author = services_.admission.author(*known, client.identity);
  ModifyRequest modify;
  modify.is_batch = request.is_batch;
  modify.logged = request.logged;
  modify.replication_factor = request.replication_factor;
  modify.mutation_bytes_max = services_.node.mutation_bytes_max();
  modify.batches = services_.node.batches;
  modify.guardrails = author.guardrails;
  modify.tombstones_max = services_.node.tombstones.fail;
  modify.consistency = options.consistency;
  modify.serial_consistency = options.serial_consistency;
  modify.client_default = options.timestamp;
  const cql::Evaluation& own = *request.parts.front().evaluation;
  const bool own_stamp = std::ranges::any_of(request.parts, stamped_by_node);
  cql::WriteDefaults defaults = write_defaults(options, client.clock, own_stamp || client.identity.site);
  // A site's default timestamp counts as USING TIMESTAMP, so that its clock has no influence on the timestamps of others.
  if (client.identity.site && options.timestamp && !own_stamp) defaults.stamp = {.at = Timestamp{*options.timestamp}};
  CO_TRY(const Timestamp of_batch, cql::evaluate_timestamp(request.timestamp, defaults.stamp.at, own));
  if (std::exchange(defaults.stamp.at, of_batch) != of_batch) defaults.stamp.by = StampedBy::statement;
  Timestamp horizon = kNoTimestamp;
  for (const WriteRequest::Part& part : request.parts)
    horizon = std::max(horizon, home().horizons.current->of(part.plan->table()->id));
  if (home().timestamps.lift_above(horizon, defaults.stamp)) modify.client_default.reset();
  modify.now = defaults.now;
  // Given up when the shortest of the statements' times, or the batch's own, is over.
  RequestContext timed = context;
  CO_TRY(const auto timeout_ns, cql::evaluate_timeout_ns(request.timeout, own));
  give_up_after(timeout_ns, timed);
  modify.writes.reserve(request.parts.size());
  const BoundValue* counted = nullptr;  // the statements of a batch's text share their values
  for (const WriteRequest::Part& part : request.parts) {
    if (std::exchange(counted, part.evaluation->values.data()) != part.evaluation->values.data())
      for (const BoundValue& value : part.evaluation->values) modify.bound_bytes += value.bytes.size();
    CO_TRY(modify.writes.emplace_back(), part.plan->bind(*part.evaluation, defaults));
    give_up_after(modify.writes.back().timeout_ns, timed);
  }
  if (timed.deadline == context.deadline) modify.blocks = request.blocks;
  const TableId table = request.parts.front().plan->table()->id;
  const RequestTiming timing(home().requests, services_.env.clock, table, RequestKind::write);
  std::vector<std::string> warnings;
  if (services_.admission.must_measure_disk(author)) co_await services_.admission.measure_disk();
  CO_TRY_STATUS(admit(modify, author, horizon, warnings));
  if (client.identity.site)
    modify.on_built = [this, &client, &request](const std::vector<Mutation>& mutations, size_t bytes) -> Status {
      const SiteLogin& login = *client.identity.site;
      const SiteRoleRef site = site_of(*home().schema, login);
      for (const Mutation& mutation : mutations) {
        const auto part =
            std::ranges::find(request.parts, mutation.table, [](const auto& one) { return one.plan->table()->id; });
        if (site && part != request.parts.end())
          TRY_STATUS(login.shares->charge(*site, *part->plan->table(), mutation, services_.env.clock));
      }
      services_.admission.charge(client.identity, bytes);
      return {};
    };
  // A conditional deletion is placed above what it deletes, and a site only repeats the deletions of its own clients.
  const bool checks_deletions = services_.shards.future_data.is_anywhere(context.clock) && !own_stamp &&
                                !client.identity.site && std::ranges::any_of(request.parts, is_delete_part);
  DeletionCheck check;
  if (checks_deletions) [[unlikely]]
    modify.on_built = [&check](const std::vector<Mutation>& mutations, size_t) {
      check.keep_deletions(mutations);
      return Status{};
    };
  if (client.is_strict) [[unlikely]]
    modify.on_built = [&known, next = std::move(modify.on_built)](const std::vector<Mutation>& mutations,
                                                                  size_t bytes) -> Status {
      TRY_STATUS(check_strict_mutations(mutations, *known));
      return next ? next(mutations, bytes) : Status{};
    };
  auto done = co_await run_modify(modify, services_.coordinator, timed);
  if (done && checks_deletions) [[unlikely]] {
    const Timestamp present = home().stamps.behind() ? home().stamps.newest() : context.clock.wall();
    std::string warning = co_await check.warning(modify, present, services_.coordinator, timed);
    if (!warning.empty()) warnings.push_back(std::move(warning));
  }
  if (done) std::ranges::move(warnings, std::back_inserter(done->warnings));
  if (!done && done.error().code == Errc::timeout) {
    std::optional<WriteType>& type = timeout_of(done.error()).write_type;
    if (type != WriteType::batch_log) type = write_type_of(request);  // BATCH promises the rest
  }
  co_return done;
}

Task<Result<QueryResult>> Processor::batch(const BatchRequest& batch, ClientState& client,
                                           const RequestContext& context) {
  const bool has_text = !batch.statements.empty() && !batch.statements.front().prepared;
  StatementRun counted(counts_for(context), services_.env.clock, has_text ? batch.statements.front().what : "a batch");
  counted.is(StatementKind::batch);
  // A prepared statement is refused below, before any later text is planned.
  if (has_text && is_limited(client.identity)) CO_TRY_STATUS(counted.passed(Status(refuse_limited(client.identity))));
  std::vector<PreparedRef> statements;
  std::vector<std::vector<BoundValue>> values;
  std::vector<const cql::ModifyPlan*> plans;
  WriteRequest request;
  const std::string keyspace(batch.options.keyspace.value_or(client.keyspace));
  MemoryShare plans_held(context.memory);
  for (const BatchStatement& statement : batch.statements) {
    PreparedRef planned;
    if (statement.prepared && !statements.empty() && statements.back()->id == statement.what) {
      planned = statements.back();
    } else if (statement.prepared) {
      CO_TRY(planned, co_await recall(statement.what));
    } else {
      CO_TRY(planned, plan(statement.what, keyspace, client.identity.site.get()));
    }
    CO_TRY_STATUS(counted.passed(hold_plan(planned, plans_held)));
    const auto* modify = std::get_if<cql::ModifyPlan>(&planned->plan);
    if (modify == nullptr)
      co_return fail(Errc::invalid,
                     "Invalid statement in batch: only UPDATE, INSERT and DELETE statements are allowed.");
    CO_TRY_STATUS(authorize(*planned, client));
    QueryOptions own;
    own.values = statement.values;
    CO_TRY(auto arranged, arrange_values(own, planned->binds, statement.prepared));
    values.push_back(std::move(arranged));
    plans.push_back(modify);
    request.replication_factor = std::max(request.replication_factor, planned->replication_factor);
    statements.push_back(std::move(planned));
  }
  if (plans.empty()) co_return counted.ended(Result<QueryResult>(QueryResult{}));
  const bool is_conditional = std::ranges::any_of(plans, &cql::ModifyPlan::conditional);
  if (is_conditional) counted.is(StatementKind::conditional);
  if (context.trace != nullptr) [[unlikely]] {
    trace_request(*context.trace, cql::hide_passwords(statements.front()->text), batch.options);
    context.trace->event("Prepared the " + std::to_string(plans.size()) + " statements of the batch");
  }
  CO_TRY_STATUS(check_batch(batch.kind, plans, false));
  request.is_batch = true;
  request.blocks = batch.blocks;
  request.logged = batch.kind == BatchRequest::Kind::logged;
  StatementEvaluation functions(services_.env.clock, home().stamps, *dice_, node_bits_, context.memory);
  std::vector<cql::Evaluation> evaluations;
  evaluations.reserve(plans.size());  // parts point into it
  for (size_t i = 0; i < plans.size(); ++i)
    request.parts.push_back({plans[i], &evaluations.emplace_back(cql::Evaluation{values[i], functions})});
  for (size_t i = 0; client.is_strict && i < plans.size(); ++i) {
    const StrictExecution execution{evaluations[i], batch.options, is_conditional};
    CO_TRY_STATUS(counted.passed(check_strict(*statements[i], *schema(), &execution)));
  }
  home().requests.regular += plans.size();
  auto done = counted.ended(co_await write(request, batch.options, client, context));
  note_end(counted.begun(), *statements.front(), client, done, statements.size() - 1);
  co_return done;
}

}  // namespace ringlet
