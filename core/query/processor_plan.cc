// The processor's planning: text to plan, plans recalled and renewed, values put in order.
#include <algorithm>
#include <map>

#include "core/base/error_payload.h"
#include "core/base/limits.h"
#include "core/catalog/sites/site_access.h"
#include "core/cql/plan/modify_usings.h"
#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/query/processor_impl.h"
#include "core/query/sibling_warning.h"

namespace ringlet {
namespace {

bool qualified(const cql::TableName& name) { return name.keyspace.has_value(); }

// Does the text mean the same whatever the connection's keyspace is?
bool names_its_keyspace(const cql::Statement& statement) {
  if (const auto* s = std::get_if<cql::Select>(&statement)) return qualified(s->table);
  if (const auto* s = std::get_if<cql::Insert>(&statement)) return qualified(s->table);
  if (const auto* s = std::get_if<cql::Update>(&statement)) return qualified(s->table);
  if (const auto* s = std::get_if<cql::Delete>(&statement)) return qualified(s->table);
  if (const auto* batch = std::get_if<cql::Batch>(&statement))
    return std::ranges::all_of(batch->statements, [](const auto& s) {
      return std::visit([](const auto& one) { return qualified(one.table); }, s);
    });
  return false;
}

// Refuses writes to data sets, change logs and computed system tables, before any other check of the statement. Virtual keyspaces pass: the
// planner refuses them, with another message.
Status check_writable(const cql::TableName& name, const cql::PlanContext& context) {
  TRY(const TableRef table, cql::find_table(context, name));
  const KeyspaceRef keyspace = context.schema.keyspace(table->keyspace);
  if (table->is_virtual && !keyspace->is_virtual)
    return fail(Errc::unauthorized, "system keyspace is not user-modifiable.");
  return refuse_read_only(*table);
}

Result<cql::ModifyPlan> plan_modify(const cql::ModifyPlan::Ast& ast, const cql::PlanContext& context,
                                    cql::BindMarkers& binds) {
  TRY_STATUS(std::visit([&](const auto& statement) { return check_writable(statement.table, context); }, ast));
  return cql::ModifyPlan::prepare(ast, context, binds);
}

Result<PreparedBatch> plan_batch(const cql::Batch& batch, const cql::PlanContext& context, cql::BindMarkers& binds) {
  if (batch.usings.ttl) return fail(Errc::invalid, "Global TTL on the BATCH statement is not supported.");
  PreparedBatch prepared;
  prepared.kind = batch.kind;
  cql::TermContext terms{context, binds, nullptr, context.keyspace};
  if (batch.usings.timestamp) {
    TRY(prepared.timestamp, cql::prepare_timestamp(*batch.usings.timestamp, terms));
  }
  if (batch.usings.timeout) {
    TRY(prepared.timeout, cql::prepare_timeout(*batch.usings.timeout, terms));
  }
  for (const auto& statement : batch.statements) {
    const cql::ModifyPlan::Ast ast = std::visit([](const auto& s) { return cql::ModifyPlan::Ast(s); }, statement);
    TRY(auto one, plan_modify(ast, context, binds));
    prepared.statements.push_back(std::move(one));
  }
  std::vector<const cql::ModifyPlan*> plans;
  for (const cql::ModifyPlan& plan : prepared.statements) plans.push_back(&plan);
  TRY_STATUS(check_batch(static_cast<BatchRequest::Kind>(batch.kind), plans, batch.usings.timestamp.has_value()));
  return prepared;
}

std::vector<TableRef> tables_of(const PreparedStatement& statement) {
  if (const auto* select = std::get_if<cql::SelectPlan>(&statement.plan)) return {select->table()};
  if (const auto* modify = std::get_if<cql::ModifyPlan>(&statement.plan)) return {modify->table()};
  std::vector<TableRef> tables;
  if (const auto* batch = std::get_if<PreparedBatch>(&statement.plan))
    for (const cql::ModifyPlan& modify : batch->statements) tables.push_back(modify.table());
  return tables;
}

bool same_columns(const Table& a, const Table& b) {
  return std::ranges::equal(a.star(), b.star(), [](const Column* x, const Column* y) {
    return x->name == y->name && x->kind == y->kind && same_type(*x->type, *y->type);
  });
}

// Drivers keep the columns that they were told when they prepared: told to prepare again, they learn the new ones.
bool tables_changed(const PreparedStatement& statement, const Schema& schema) {
  return std::ranges::any_of(tables_of(statement), [&schema](const TableRef& before) {
    const TableRef now = schema.table(before->keyspace, before->name);
    if (now == before) return false;
    return !now || (now->id != before->id && !is_exchanged(before->id, now->id)) || !same_columns(*now, *before);
  });
}

ResultMetadataRef no_columns() {
  static const ResultMetadataRef none = make_result_metadata({});
  return none;
}

}  // namespace

Status refuse_read_only(const Table& table) {
  if (!is_data_set(table.id)) return refuse_change_log(table);
  return fail(Errc::invalid,
              table.keyspace + "." + table.name +
                  " holds a data set, which is read-only: use `ringlet dataset` to build and load a new one");
}

Status check_batch(BatchRequest::Kind kind, const std::vector<const cql::ModifyPlan*>& statements,
                   bool batch_timestamp) {
  bool counters = false, others = false, conditional = false, own_timestamps = false;
  for (const cql::ModifyPlan* statement : statements) {
    counters |= statement->is_counter();
    others |= !statement->is_counter();
    conditional |= statement->conditional();
    own_timestamps |= statement->sets_timestamp();
  }
  if (batch_timestamp && own_timestamps)
    return fail(Errc::invalid, "Timestamp must be set either on BATCH or individual statements");
  if (conditional && batch_timestamp)
    return fail(Errc::invalid, "Cannot provide custom timestamp for conditional BATCH");
  if (kind == BatchRequest::Kind::counter && batch_timestamp)
    return fail(Errc::invalid, "Cannot provide custom timestamp for counter BATCH");
  if (kind == BatchRequest::Kind::logged && counters)
    return fail(Errc::invalid, "Cannot include a counter statement in a logged batch");
  if (kind == BatchRequest::Kind::counter && others)
    return fail(Errc::invalid, "Cannot include non-counter statement in a counter batch");
  if (counters && others)
    return fail(Errc::invalid, "Counter and non-counter mutations cannot exist in the same batch");
  return {};
}

Result<std::shared_ptr<PreparedStatement>> Processor::plan(std::string_view text, const std::string& keyspace,
                                                           const SiteLogin* site) {
  if (site != nullptr) TRY_STATUS(authorize_site(*schema(), *site, {SiteRequest::Action::call}));
  TRY(cql::ParsedStatement parsed, cql::parse_statement(text));
  if (parsed.markers.size() > kBindValuesMax)
    return fail(Errc::invalid, "Too many markers(?). " + std::to_string(parsed.markers.size()) +
                                   " markers exceed the allowed maximum of " + std::to_string(kBindValuesMax));
  const SchemaRef visible = site != nullptr ? schema_for_site(*schema(), *site) : nullptr;
  const cql::PlanContext context{visible ? *visible : *schema(), keyspace};
  auto statement = std::make_shared<PreparedStatement>();
  statement->text = text;
  if (!names_its_keyspace(parsed.statement)) statement->keyspace = keyspace;
  statement->id = prepared_id(statement->keyspace, text);
  statement->planned_at = schema()->version;
  statement->result = no_columns();
  cql::BindMarkers binds(parsed.markers.size());
  if (const auto* select = std::get_if<cql::Select>(&parsed.statement)) {
    TRY(auto plan, cql::SelectPlan::prepare(*select, parsed.markers.size(), context));
    statement->binds = plan.binds();
    statement->partition_key_binds = plan.partition_key_binds();
    statement->result = plan.selection().metadata();
    statement->warnings = plan.warnings();
    TRY(statement->replication_factor, factor_of(*plan.table()));
    statement->plan = std::move(plan);
    statement->first_result_id = statement->result->id;
    statement->bytes = plan_bytes(text.size(), parsed.tokens, parsed.markers.size(), statement->result->columns.size());
    return statement;
  }
  const auto modify = [&](const auto& ast) -> Status {
    TRY(auto plan, plan_modify(ast, context, binds));
    TRY(statement->replication_factor, factor_of(*plan.table()));
    statement->partition_key_binds = plan.partition_key_binds();
    statement->conditional = plan.conditional();
    if constexpr (!std::is_same_v<decltype(ast), const cql::Insert&>)
      if (std::string warning = sibling_warning(*plan.table(), ast); !warning.empty() && site == nullptr)
        statement->warnings.push_back(std::move(warning));
    statement->plan = std::move(plan);
    return {};
  };
  if (const auto* insert = std::get_if<cql::Insert>(&parsed.statement))
    TRY_STATUS(modify(*insert));
  else if (const auto* update = std::get_if<cql::Update>(&parsed.statement))
    TRY_STATUS(modify(*update));
  else if (const auto* remove = std::get_if<cql::Delete>(&parsed.statement))
    TRY_STATUS(modify(*remove));
  else if (const auto* batch = std::get_if<cql::Batch>(&parsed.statement)) {
    TRY(auto plan, plan_batch(*batch, context, binds));
    for (const cql::ModifyPlan& part : plan.statements) {
      TRY(const uint32_t factor, factor_of(*part.table()));
      statement->replication_factor = std::max(statement->replication_factor, factor);
      statement->conditional |= part.conditional();
    }
    statement->plan = std::move(plan);
  } else {
    if (!parsed.markers.empty()) return fail(Errc::invalid, "Bind variables are not allowed in this statement");
    statement->plan = std::move(parsed.statement);
  }
  statement->binds = std::move(binds).take();
  statement->bytes = plan_bytes(text.size(), parsed.tokens, parsed.markers.size(), 0);
  return statement;
}

Status hold_plan(const PreparedRef& statement, MemoryShare& plans) {
  if (statement.use_count() > 1) return {};
  const size_t bytes = plans.held() + statement->bytes;
  if (bytes <= kLargeRequestBytes)
    plans.set(bytes);
  else if (!plans.grow_to(bytes))
    return fail(Errc::overloaded, "the query plans of this request need " + std::to_string(bytes >> 10) +
                                      " KiB, more request memory than is available: prepare its statements, send fewer "
                                      "values or statements per request, or try again later");
  return {};
}

std::unexpected<Error> unprepared(BytesView id) {
  return fail(
      Errc::unprepared,
      "Prepared query with ID " + to_hex(id) +
          " not found (either the query was not prepared on this host (maybe the host has been restarted?) or you have "
          "prepared too many queries and it has been evicted from the internal cache)",
      Unprepared{Bytes(id)});
}

Task<Result<PreparedRef>> Processor::recall(BytesView id) {
  PreparedRef known = plans_.find(id);
  if (known && known->planned_at == schema()->version) co_return known;
  const bool is_outdated = known && tables_changed(*known, *schema());
  PreparedTexts::Text text;
  if (known && !is_outdated) {
    text = {known->keyspace, known->text, known->first_result_id};
  } else {
    CO_TRY(text, co_await recall_text(Bytes(id)));
  }
  // A client that has prepared the statement again may have done so on another shard.
  if (is_outdated && text.prepared_at != schema()->version) co_return unprepared(id);
  CO_TRY(const auto planned, plan(text.text, text.keyspace));
  planned->first_result_id = text.first_result_id;
  plans_.put(planned);
  co_return planned;
}

Task<Result<PreparedTexts::Text>> Processor::recall_text(Bytes id) {
  std::optional<PreparedTexts::Text> text;
  auto look = [&](Shard&) -> Task<Status> {
    if (const auto* found = services_.prepared.find(id)) text = *found;
    co_return Status{};
  };
  CO_TRY_STATUS(co_await services_.shards.run_on(ShardId{0}, look));
  if (!text) co_return unprepared(id);
  co_return *std::move(text);
}

Result<std::vector<BoundValue>> arrange_values(const QueryOptions& options, const std::vector<ResultColumn>& binds,
                                               bool prepared) {
  if (options.names.empty()) {
    if (options.values.size() == binds.size()) return options.values;
    if (prepared) return fail(Errc::invalid, "Invalid amount of bind variables");
    return fail(Errc::invalid, "there were " + std::to_string(binds.size()) + " markers(?) in CQL but " +
                                   std::to_string(options.values.size()) + " bound variables");
  }
  std::map<std::string_view, const BoundValue*> named;  // there may be as many as markers: tens of thousands
  for (size_t i = 0; i < options.names.size(); ++i) named.emplace(options.names[i], &options.values[i]);
  std::vector<BoundValue> values(binds.size(), BoundValue{BoundValue::Kind::unset, {}});
  for (size_t b = 0; b < binds.size(); ++b)
    if (const auto value = named.find(binds[b].name); value != named.end()) values[b] = *value->second;
  return values;
}

}  // namespace ringlet
