// The processor's entry points (query, prepare, execute) and the dispatch by kind of plan. Planning is in
// processor_plan.cc, writes and batches in processor_write.cc, execution without a coroutine in processor_direct.cc.
#include "core/query/processor.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/base/numbers.h"
#include "core/base/planted.h"
#include "core/catalog/sites/site_access.h"
#include "core/cql/groups/group_plan.h"
#include "core/cql/groups/time_range.h"
#include "core/cql/syntax/hide_passwords.h"
#include "core/data/data_set.h"
#include "core/data/original_names.h"
#include "core/data/retention_limits.h"
#include "core/query/authorization.h"
#include "core/query/ddl/describe.h"
#include "core/query/ddl/role_statements.h"
#include "core/query/evaluation.h"
#include "core/query/guardrail_checks.h"
#include "core/query/limited_access.h"
#include "core/query/origin_warning.h"
#include "core/query/own_origins.h"
#include "core/query/paging_state.h"
#include "core/query/processor_impl.h"
#include "core/query/strict/strict_check.h"
#include "core/replication/replicas.h"
#include "core/replication/stamp_gossip.h"
#include "core/series/description.h"
#include "core/storage/gap.h"
#include "core/time/data_clock.h"

namespace ringlet {

std::unique_ptr<QueryProcessor> make_query_processor(QueryServices services) {
  return std::make_unique<Processor>(std::move(services));
}

Processor::Processor(QueryServices services)
    : services_(std::move(services)),
      dice_(services_.env.rng.stream("query-" + std::to_string(services_.shard.raw))),
      // The clock's sequence is another one in each life: after one that went back, no uuid is made twice.
      node_bits_(load_big<uint64_t>(services_.node.host_id.bytes().data() + 8) ^ (dice_->next() & 0x3FFF) << 48),
      plans_(services_.plan_bytes_max) {}

const SchemaRef& Processor::schema() {
  if (catalog_schema_ != home().schema) {
    catalog_schema_ = home().schema;
    schema_ = with_system_keyspaces(catalog_schema_);
  }
  return schema_;
}

Result<uint32_t> Processor::factor_of(const Table& table) {
  const KeyspaceRef keyspace = schema()->keyspace(table.keyspace);
  if (!keyspace) return fail(Errc::invalid, "keyspace " + table.keyspace + " does not exist");
  return replication_factor(keyspace->replication);
}

Seconds Processor::now_of(const QueryOptions& options) const {
  return options.now_in_seconds ? Seconds{*options.now_in_seconds} : to_seconds(services_.env.clock.wall());
}

cql::WriteDefaults Processor::write_defaults(const QueryOptions& options, ClientClock& client, bool own_stamp) {
  const bool by_client = options.timestamp && !own_stamp;
  cql::WriteDefaults defaults;
  const Timestamp wall = services_.env.clock.wall();
  if (by_client)
    defaults.stamp = home().timestamps.propose(Timestamp{*options.timestamp}, client, wall);
  else
    defaults.stamp = {.at = home().stamps.next(), .by = options.own_record ? StampedBy::record : StampedBy::node};
  defaults.now =
      home().timestamps.ttl_start(options.now_in_seconds ? Seconds{*options.now_in_seconds} : to_seconds(wall));
  defaults.counter_replica = services_.node.counter_epoch;
  defaults.mutation_bytes_max = services_.node.mutation_bytes_max();
  return defaults;
}

std::optional<Identity> Processor::log_in_by_certificate(const std::string& certificate) {
  const SchemaRef& now = home().schema;
  const Role* role = now->access && !certificate.empty() ? now->access->bound_to(certificate) : nullptr;
  if (role == nullptr || !role->login) return std::nullopt;
  return Identity{role->id, role->name, now->version, certificate};
}

// --- the four doors -------------------------------------------------------------------------------------------------

Task<Result<QueryResult>> Processor::query(std::string_view text, const QueryOptions& options, ClientState& client,
                                           const RequestContext& context) {
  const std::string keyspace(options.keyspace.value_or(client.keyspace));
  ++home().requests.regular;
  StatementRun counted(counts_for(context), services_.env.clock, text);
  if (context.trace != nullptr) [[unlikely]] {
    const std::string shown = cql::hide_secrets(text);
    trace_request(*context.trace, shown, options);
    context.trace->event("Parsing " + shown);
  }
  CO_TRY(PreparedRef statement, plan_for(client.identity, text, keyspace));
  counted.is(kind_of(*statement));
  MemoryShare planned(context.memory);
  CO_TRY_STATUS(counted.passed(hold_plan(statement, planned)));
  context.note("Prepared the statement");
  CO_TRY(auto values, arrange_values(options, statement->binds, false));
  auto done = counted.ended(co_await run(*statement, options, values, client, context));
  if (was_truncated_meanwhile(*statement, done)) [[unlikely]] {
    CO_TRY(statement, plan_for(client.identity, text, keyspace));
    done = counted.ended(co_await run(*statement, options, std::move(values), client, context));
  }
  note_end(counted.begun(), *statement, client, done);
  co_return done;
}

Task<Result<QueryResult>> Processor::prepare(std::string_view text, std::optional<std::string_view> keyspace_override,
                                             ClientState& client, const RequestContext& context) {
  const std::string keyspace(keyspace_override.value_or(client.keyspace));
  if (context.trace != nullptr) [[unlikely]]
    context.trace->parameter("query", cql::hide_secrets(text));
  context.note("Parsing and preparing the statement");
  CO_TRY(const auto statement, plan_for(client.identity, text, keyspace));
  if (client.is_strict) CO_TRY_STATUS(check_strict(*statement, *schema(), nullptr));
  context.note("Caching the prepared statement");
  // Another client may have prepared the same text before the table changed, and still go by the metadata of then.
  Bytes first_result_id;
  auto keep = [&](Shard&) -> Task<Status> {
    CO_TRY(const auto* kept, services_.prepared.keep(*statement, client.identity.role));
    first_result_id = kept->first_result_id;
    co_return Status{};
  };
  CO_TRY_STATUS(co_await services_.shards.run_on(ShardId{0}, keep));
  statement->first_result_id = std::move(first_result_id);
  plans_.put(statement);
  QueryResult result;
  result.warnings = statement->warnings;
  result.body = PreparedResult{statement->id, statement->binds, statement->partition_key_binds, statement->result,
                               statement->conditional};
  co_return result;
}

Task<Result<QueryResult>> Processor::execute(BytesView id, const QueryOptions& options, ClientState& client,
                                             const RequestContext& context) {
  CO_TRY(PreparedRef statement, co_await recall(id));
  StatementRun counted(counts_for(context), services_.env.clock, statement->text);
  counted.is(kind_of(*statement));
  MemoryShare planned(context.memory);
  CO_TRY_STATUS(counted.passed(hold_plan(statement, planned)));
  ++home().requests.prepared;
  if (context.trace != nullptr) [[unlikely]]
    trace_request(*context.trace, cql::hide_passwords(statement->text), options);
  CO_TRY(auto values, arrange_values(options, statement->binds, true));
  auto done = counted.ended(co_await run(*statement, options, std::move(values), client, context));
  if (was_truncated_meanwhile(*statement, done)) co_return unprepared(id);
  note_end(counted.begun(), *statement, client, done);
  co_return done;
}

// In a ring, TRUNCATE gives a table a new id, so a read needs a new plan. Drivers prepare and repeat a statement by themselves.
bool Processor::was_truncated_meanwhile(const PreparedStatement& statement, const Result<QueryResult>& done) {
  const auto* select = std::get_if<cql::SelectPlan>(&statement.plan);
  if (done || select == nullptr) return false;
  const Table& planned = *select->table();
  const TableRef current = schema()->table(planned.keyspace, planned.name);
  return current && current->id != planned.id;
}

// --- kinds -----------------------------------------------------------------------------------------------------------

StatementKind kind_of(const cql::ModifyPlan& plan) {
  if (plan.conditional()) return StatementKind::conditional;
  constexpr StatementKind kKinds[] = {StatementKind::insert, StatementKind::update, StatementKind::remove};
  return kKinds[static_cast<size_t>(plan.kind())];
}

StatementKind kind_of(const PreparedStatement& statement) {
  if (std::holds_alternative<cql::SelectPlan>(statement.plan)) return StatementKind::select;
  if (const auto* modify = std::get_if<cql::ModifyPlan>(&statement.plan)) return kind_of(*modify);
  if (!std::holds_alternative<PreparedBatch>(statement.plan)) return StatementKind::other;
  return statement.conditional ? StatementKind::conditional : StatementKind::batch;
}

// --- carrying out ---------------------------------------------------------------------------------------------------

namespace {

// An sstable's path has its table's id: people know the name.
void name_table(std::string& damage, const Schema& schema) {
  constexpr std::string_view kFolder = "sstables/";
  const size_t at = damage.find(kFolder);
  const auto id = at == std::string::npos ? std::nullopt : parse_uuid(damage.substr(at + kFolder.size(), 36));
  if (const TableRef table = id ? schema.table(*id) : nullptr)
    damage.insert(0, table->keyspace + "." + table->name + " is corrupt: ");
}

}  // namespace

void Processor::note_end(Instant begun, const PreparedStatement& statement, const ClientState& client,
                         Result<QueryResult>& done, size_t further_statements) {
  if (begun == Instant{}) return;  // the node's own: nobody waits for it
  if (!done && done.error().code == Errc::timeout) {
    const Duration took = services_.env.clock.now() - begun;
    done.error().detail += " (after " + time_span(static_cast<double>(took.nanos) / 1e9) + ")";
    const Timeout& timeout = timeout_of(done.error());
    const bool waited_for_replicas = timeout.required || !timeout.late_nodes.empty();
    if (!waited_for_replicas) done.error().detail += ": request less data per statement";
  }
  if (!done && done.error().code == Errc::corrupt) name_table(done.error().detail, *schema());
  services_.troubles.ended(
      begun, {statement.text, client.identity.name, client.address, further_statements, statement.keyspace},
      done ? nullptr : &done.error());
}

Task<Result<QueryResult>> Processor::run(const PreparedStatement& statement, const QueryOptions& options,
                                         std::vector<BoundValue> values, ClientState& client,
                                         const RequestContext& context) {
  if (const Status allowed = authorize(statement, client); !allowed) {
    audit(statement, client, fail(allowed.error()));
    co_return fail(allowed.error());
  }
  StatementEvaluation functions(services_.env.clock, home().stamps, *dice_, node_bits_, context.memory);
  const cql::Evaluation evaluation{values, functions};
  if (client.is_strict) [[unlikely]] {
    const StrictExecution execution{evaluation, options};
    CO_TRY_STATUS(check_strict(statement, *schema(), &execution));
  }
  if (std::holds_alternative<cql::SelectPlan>(statement.plan))
    co_return co_await select(statement, options, evaluation, client.identity, context);
  if (const auto* other = std::get_if<cql::Statement>(&statement.plan)) {
    auto done = co_await administer(*other, statement.keyspace, options, client);
    audit(statement, client, done);
    co_return done;
  }
  WriteRequest request;
  request.replication_factor = statement.replication_factor;
  if (const auto* batch = std::get_if<PreparedBatch>(&statement.plan)) {
    request.is_batch = true;
    request.logged = batch->kind == cql::Batch::Kind::logged;
    request.timestamp = batch->timestamp;
    request.timeout = batch->timeout;
    for (const cql::ModifyPlan& plan : batch->statements) request.parts.push_back({&plan, &evaluation});
  } else {
    request.parts.push_back({&std::get<cql::ModifyPlan>(statement.plan), &evaluation});
  }
  Result<QueryResult> written = co_await write(request, options, client, context);
  if (written) std::ranges::copy(statement.warnings, std::back_inserter(written->warnings));
  co_return written;
}

const Guardrails* Processor::guardrails_for(const Identity& who) {
  return services_.admission.author(*home().schema, who).guardrails;
}

Result<std::shared_ptr<PreparedStatement>> Processor::plan_for(const Identity& who, std::string_view text,
                                                               const std::string& keyspace) {
  // The planner's errors would describe tables that a limited login may not know of.
  if (is_limited(who)) {
    TRY(const cql::ParsedStatement parsed, cql::parse_statement(text));
    TRY_STATUS(authorize_limited(parsed.statement, *schema(), who, keyspace));
  }
  auto planned = plan(text, keyspace, who.site.get());
  // A site cannot prepare what it may not run, nor fill the audit log with its attempts.
  if (planned && who.site) TRY_STATUS(ringlet::authorize(**planned, *schema(), who));
  const Guardrails* const guardrails = guardrails_for(who);
  if (guardrails == nullptr) return planned;
  if (!planned)
    fit_filtering_advice(planned.error(), *guardrails);
  else if (const auto* select = std::get_if<cql::SelectPlan>(&(*planned)->plan))
    TRY_STATUS(check_filtering(*select, *guardrails));
  return planned;
}

// A "yes" is remembered with the plan; a "no" never is.
Status Processor::authorize(const PreparedStatement& statement, const ClientState& client) {
  const RoleId role = client.identity.role;
  if (statement.allowed.has(role)) return {};
  TRY_STATUS(ringlet::authorize(statement, *schema(), client.identity));
  if (statement.planned_at == schema()->version && !client.identity.site && !is_limited(client.identity))
    statement.allowed.add(role);
  return {};
}

// A scan ends in the data set that it began in, as long as that is there.
static Result<TableRef> table_to_read(const TableRef& planned, std::optional<BytesView> paging_state,
                                      const Schema& schema) {
  const auto begun_in = paging_state ? table_of_paging_state(*paging_state) : std::nullopt;
  if (!begun_in || !is_exchanged(*begun_in, planned->id)) return planned;
  const auto same_number = [](const Column* a, const Column* b) { return a->id == b->id; };
  TableRef before = schema.table(*begun_in);
  if (before && before->keyspace == planned->keyspace && name_in_use(before->name) == name_in_use(planned->name) &&
      std::ranges::equal(before->star(), planned->star(), same_number))
    return before;
  return fail(Errc::invalid, "the data set that this query started on was removed: run the query again");
}

OriginsRef& origins_in(QueryProcessor& processor) { return static_cast<Processor&>(processor).origins(); }

RemovedRows& removed_rows_in(QueryProcessor& processor) { return static_cast<Processor&>(processor).removed_rows(); }

static Task<void> warn_of_removed_rows(RemovedRows& removed, const cql::BoundSelect& select, bool is_limited,
                                       std::vector<std::string>& warnings) {
  const TableRef& table = select.plan->table();
  const Column* const time = series::time_column(*table);
  if (time == nullptr || select.where.nothing) co_return;
  std::string warning = co_await removed.warning(table, cql::selected_times(*table, *time, select.where),
                                                 is_limited ? std::optional(false) : std::nullopt);
  if (!warning.empty()) warnings.push_back(std::move(warning));
}

void stop_kept_scans(QueryProcessor& processor) { static_cast<Processor&>(processor).kept_scans().stop(); }

static RequestContext with_timeout(const RequestContext& context, std::optional<int64_t> timeout_ns) {
  RequestContext own = context;
  if (timeout_ns) own.deadline = std::min(own.deadline, context.clock.now() + Duration{*timeout_ns});
  return own;
}

Task<Result<QueryResult>> Processor::select(const PreparedStatement& statement, const QueryOptions& options,
                                            const cql::Evaluation& evaluation, const Identity& who,
                                            const RequestContext& context) {
  const auto& plan = std::get<cql::SelectPlan>(statement.plan);
  if (options.page_size == 0) co_return fail(Errc::protocol, "The page size cannot be 0");
  CO_TRY(const cql::BoundSelect bound, plan.bind(evaluation, options.page_size));
  if (who.site) CO_TRY_STATUS(authorize_site_read(bound, *schema(), *who.site));
  const Guardrails* const guardrails = guardrails_for(who);
  std::atomic<bool> read_despite_gaps{false};
  RequestContext own = with_timeout(context, bound.timeout_ns);
  own.read_despite_gaps = &read_despite_gaps;
  TagLimit limit = statement.allowed.has(who.role) ? TagLimit{} : limit_of(*schema(), who.role);
  if (context.only != nullptr) limit.narrow(*context.only);
  if (limit.is_set()) {
    own.only = &limit;
    own.trace = nullptr;
  }
  CO_TRY(const TableRef table, table_to_read(plan.table(), options.paging_state, *schema()));
  const SelectRequest request{plan,
                              bound,
                              evaluation,
                              table->id,
                              options.page_size,
                              options.paging_state,
                              now_of(options),
                              services_.node.tombstones,
                              statement.text,
                              {&services_.coordinator,
                               table,
                               {statement.replication_factor, options.consistency, services_.node.tombstones.fail}},
                              limit.is_set() ? nullptr : &kept_scans_};  // kept pieces may be another login's
  ReadSize size;
  QueryResult result;
  result.warnings = statement.warnings;
  if (plan.group_plan() != nullptr && plan.group_plan()->has_time_weights && home().stamps.behind())
    result.warnings.emplace_back(
        "time_weighted_avg() holds no value beyond now, but this node's clock is behind its data: check it with "
        "`ringlet clock`");
  if (guardrails != nullptr && !plan.table()->is_virtual)
    CO_TRY_STATUS(check_read(bound, options.page_size, *guardrails, result.warnings));
  if (plan.table()->is_virtual) {
    const SystemState state{services_.env.clock,
                            services_.env.log,
                            services_.node,
                            services_.catalog,
                            services_.shards,
                            services_.prepared,
                            services_.clients,
                            services_.snapshots,
                            who.site ? UplinkLister() : services_.uplinks,
                            who.site ? ReadGapLister() : services_.read_gaps};
    const SchemaRef visible = who.site         ? schema_for_site(*schema(), *who.site)
                              : limit.is_set() ? schema_for_limited(*schema(), who.role)
                                               : schema();
    const auto source = system_table_source(*plan.table(), visible, state);
    CO_TRY(result.body, co_await run_select(request, *source, own, result.warnings, size));
  } else {
    const RequestTiming timing(home().requests, services_.env.clock, plan.table()->id,
                               bound.where.by_key ? RequestKind::read : RequestKind::scan);
    const OriginsRef origins =
        who.site ? nullptr : origins_;  // from before the read, which then has all that they cover
    StoredSource source(services_.coordinator, *table, statement.replication_factor, options.consistency);
    CO_TRY(result.body, co_await run_select(request, source, own, result.warnings, size));
    home().requests.of(plan.table()->id).add_read(size.rows, size.tombstones);
    if (std::string gap = services_.coordinator.gap_warning(*table); !gap.empty())
      result.warnings.push_back(std::move(gap));
    if (read_despite_gaps) result.warnings.emplace_back(kGapWarning);
    const TableOrigins* of_table = origins ? origins->of(table->id) : nullptr;
    TableOrigins of_own_series;
    if (of_table != nullptr && limit.is_set()) {
      CO_TRY(of_own_series,
             co_await own_origins(*of_table, false, services_.coordinator, table, request.series.options, own));
      of_table = &of_own_series;
    }
    if (of_table != nullptr)
      if (std::string late = origin_warning(*of_table, bound, *std::get<RowsResult>(result.body).metadata);
          !late.empty())
        result.warnings.push_back(limit.is_set() ? for_limited_login(std::move(late)) : std::move(late));
    if ((plan.selection().aggregates() || plan.group_plan() != nullptr) && removed_rows_.has_horizon(*table))
      co_await warn_of_removed_rows(removed_rows_, bound, limit.is_set(), result.warnings);
  }
  auto& rows = std::get<RowsResult>(result.body);
  rows.metadata_renewed = rows.metadata->id != statement.first_result_id;
  co_return result;
}

Task<Result<QueryResult>> Processor::administer(const cql::Statement& statement, const std::string& keyspace,
                                                const QueryOptions& options, ClientState& client) {
  if (const auto* use = std::get_if<cql::Use>(&statement)) {
    if (!schema()->keyspace(use->keyspace))
      co_return fail(Errc::invalid,
                     "Keyspace '" + use->keyspace + "' does not exist" + original_name_hint(*schema(), use->keyspace));
    client.keyspace = use->keyspace;
    co_return QueryResult{SetKeyspaceResult{use->keyspace}, {}};
  }
  if (services_.node.is_export_only && !std::holds_alternative<cql::Describe>(statement))
    CO_TRY_STATUS(services_.coordinator.can_write(1, Consistency::one));
  if (const auto* truncated = std::get_if<cql::Truncate>(&statement)) co_return co_await truncate(*truncated, keyspace);
  if (const auto* describe = std::get_if<cql::Describe>(&statement)) {
    QueryResult result;
    const Replicas* replicas = services_.coordinator.replicas();
    std::optional<Placement> placement;
    if (const KeyspaceRef used = schema()->keyspace(keyspace); used && replicas != nullptr)
      placement.emplace(replicas->ring(), used->replication);
    const SchemaRef visible =
        is_limited(client.identity) ? schema_for_limited(*schema(), client.identity.role) : schema();
    CO_TRY(result.body, run_describe(*describe, *visible, services_.node, keyspace, options.page_size,
                                     options.paging_state, placement ? &*placement : nullptr));
    co_return result;
  }
  if (is_role_statement(statement))
    co_return co_await run_role_statement(statement, home(), services_, keyspace, client.identity);
  co_return co_await change_schema(statement, keyspace, client.identity);
}

DataCenters Processor::data_centers() {
  const Replicas* replicas = services_.coordinator.replicas();
  if (replicas == nullptr) return {{services_.node.data_center, 1}};
  DataCenters found;
  for (const RingNode& node : replicas->ring()->nodes())
    if (!node.is_witness()) ++found[node.data_center];
  return found;
}

Task<Result<QueryResult>> Processor::change_schema(const cql::Statement& statement, const std::string& keyspace,
                                                   const Identity& who) {
  const cql::PlanContext names{*schema(), keyspace};
  const SchemaPlanning planning{keyspace, data_centers(), home().stamps, *dice_, who.role, guardrails_for(who)};
  std::string kept;
  if (const auto* drop = std::get_if<cql::DropTable>(&statement)) {
    if (const auto table = cql::find_table(names, drop->name)) {
      CO_TRY(kept, co_await services_.before_loss(true, (*table)->keyspace, (*table)->name));
    }
  } else if (const auto* all = std::get_if<cql::DropKeyspace>(&statement)) {
    CO_TRY(kept, co_await services_.before_loss(true, all->name, {}));
  } else if (const auto limits =
                 retention_tightened_by(statement, *home().schema, planning, services_.catalog.format())) {
    CO_TRY(kept, co_await services_.before_expiry(limits->keyspace, limits->table, limits->after));
  } else if (const auto column = column_dropped_by(statement, *home().schema, planning)) {
    CO_TRY(kept, co_await services_.before_loss(true, column->keyspace, column->table + "." + column->name));
    // Clocks that are behind the data count separately on each node, and the drop must be later than the others' writes.
    if (Replicas* const replicas = services_.coordinator.replicas(); replicas != nullptr && home().stamps.behind()) {
      const Timestamp of_peers{replicas->member().newest_stamp.load()};
      continue_from(std::max(of_peers, newest_local_stamp(replicas->context())), home().stamps);
    }
  }
  CO_TRY(QueryResult changed, co_await run_schema_statement(statement, home(), services_.catalog, planning));
  if (const auto* change = std::get_if<SchemaChange>(&changed.body)) services_.announce(*change);
  if (!kept.empty()) changed.warnings.push_back(std::move(kept));
  co_return changed;
}

// Under a new id, as after DROP and CREATE: whatever is on its way to the old one, hints, late batches and other nodes' repairs too, finds no
// table any more. A node that is away gets there before it answers again. A change log begins anew in the same step.
Task<Status> Processor::truncate_by_new_id(TableRef table) {
  for (;;) {
    const SchemaRef known = home().schema;
    const TableRef now = known->table(table->keyspace, table->name);
    if (!now || now->id != table->id) co_return Status{};  // somebody else has done it
    auto emptied = std::make_shared<Table>(*now);
    if (PLANTED(truncated_under_its_old_id)) co_return co_await services_.coordinator.truncate(table->id);
    emptied->id = random_uuid(dice_->next(), dice_->next());
    CatalogCommand command{known->version, {PutTable{std::move(emptied)}}};
    const auto done = co_await services_.catalog.propose(std::move(command));
    if (done) co_return Status{};
    if (done.error().code != Errc::schema_conflict) co_return fail(Errc::truncate_failed, done.error().detail);
  }
}

Task<Result<QueryResult>> Processor::truncate(const cql::Truncate& truncate, const std::string& keyspace) {
  const cql::PlanContext plan_context{*schema(), keyspace};
  CO_TRY(const TableRef table, cql::find_table(plan_context, truncate.table));
  if (schema()->keyspace(table->keyspace)->is_virtual)
    co_return fail(Errc::invalid, "Truncation is not supported by table " + table->keyspace + "." + table->name);
  if (table->is_virtual) co_return fail(Errc::unauthorized, "system keyspace is not user-modifiable.");
  CO_TRY_STATUS(refuse_read_only(*table));
  auto kept = co_await services_.before_loss(false, table->keyspace, table->name);
  if (!kept) co_return fail(Errc::truncate_failed, kept.error().detail);
  // If the only replica is local, nothing can bring rows back, and the table keeps its ID as in Cassandra. A change log and a retention
  // horizon belong to the ID, so the emptied table needs a new one to start without them.
  const bool by_new_id =
      services_.coordinator.is_shared(table->id) || table->options.cdc || may_have_horizon(table->options);
  CO_TRY_STATUS(by_new_id ? co_await truncate_by_new_id(table) : co_await services_.coordinator.truncate(table->id));
  QueryResult done;
  if (!kept->empty()) done.warnings.push_back(*std::move(kept));
  co_return done;
}

}  // namespace ringlet
