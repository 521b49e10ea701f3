// A statement sees one schema and one now() from its beginning to its end.
#include "core/features/influxql/run.h"

#include "core/features/influxql/deletion.h"
#include "core/features/influxql/measurements.h"
#include "core/features/influxql/origin_warnings.h"
#include "core/features/influxql/select.h"
#include "core/features/influxql/show.h"
#include "core/features/ingest/service/ingest.h"
#include "core/influxql/time_range.h"
#include "core/node/node.h"
#include "core/query/own_origins.h"
#include "core/query/removed_rows.h"
#include "core/replication/series/level_fallback.h"

namespace ringlet::influxql {
namespace {

Task<Time> statement_time(Node& node, const RunOptions& options, const RequestContext& context) {
  Time now = std::clamp<int64_t>(context.clock.wall().raw, INT64_MIN / 1000, INT64_MAX / 1000) * 1000;
  // A point without a time is ahead of a wall clock that is behind the data.
  if (auto* const points = node.find_service<ingest::Ingest>()) {
    if (options.shard.raw != 0) co_await node.shards()[ShardId{0}].executor.hop();
    now = std::max(now, points->arrival_ns());
    if (options.shard.raw != 0) co_await node.shards()[options.shard].executor.hop();
  }
  co_return now;
}

// Raw points show where they begin, and last() does not depend on older ones.
Task<void> add_removal_warnings(RemovedRows& removed, const Plan& plan, Window outer, bool is_aggregated,
                                bool is_limited, std::string& warnings) {
  constexpr size_t kWarningBytesMax = 4096;  // a pattern can match many measurements
  const auto in_millis = [](Time time) { return time == INT64_MIN ? time : time / 1'000'000; };
  const Window times = overlap(plan.times, outer);
  is_aggregated |= std::ranges::any_of(plan.calls, [](const Call& call) {
    return call.aggregate != Aggregate::none && call.aggregate != Aggregate::last;
  });
  for (const Measurement* measurement : plan.measurements) {
    if (!is_aggregated || !removed.has_horizon(*measurement->table) || warnings.size() > kWarningBytesMax) continue;
    const std::string warning =
        co_await removed.warning(measurement->table, {in_millis(times.first), in_millis(times.last)},
                                 is_limited ? std::optional(false) : std::nullopt);
    if (!warnings.contains(warning)) warnings.append(warnings.empty() ? "" : ". ").append(warning);
  }
  for (const Plan& inner : plan.subqueries)
    co_await add_removal_warnings(removed, inner, times, is_aggregated, is_limited, warnings);
}

// Copies into `own` what a limited login may know of the origins of the plan's tables.
Task<Status> find_own_origins(const Execution& execution, const Origins& all, const Plan& plan, Origins& own) {
  const RunOptions& options = execution.options;
  for (const Measurement* measurement : plan.measurements) {
    const TableRef& table = measurement->table;
    if (all.of(table->id) == nullptr || own.of(table->id) != nullptr) continue;
    const SeriesReadOptions reading{replication_factor(execution.schema->keyspace(table->keyspace)->replication),
                                    options.fallback != nullptr ? options.fallback->lowest : options.level};
    CO_TRY(own.tables[table->id],
           co_await own_origins(*all.of(table->id), false, execution.node.coordinator(options.shard), table, reading,
                                execution.context));
  }
  for (const Plan& inner : plan.subqueries) CO_TRY_STATUS(co_await find_own_origins(execution, all, inner, own));
  co_return Status{};
}

}  // namespace

Task<Status> run_deletion(Node& node, const Statement& statement, const RunOptions& options, std::string& notices,
                          const RequestContext& context) {
  MUST(statement.deletes() && options.shard.raw == 0);
  const Time now = co_await statement_time(node, options, context);
  Execution execution{node, node.shards()[options.shard].schema, options, context, now};
  co_return co_await delete_points(execution, statement, notices);
}

Task<Status> run(Node& node, const Statement& statement, const RunOptions& options, ResultSink& sink,
                 const RequestContext& context) {
  using Kind = Statement::Kind;
  MUST(!statement.changes_schema() && !statement.deletes());
  if (statement.kind == Kind::unsupported) co_return invalid(statement.advice);
  const Time now = co_await statement_time(node, options, context);
  const SchemaRef schema = node.shards()[options.shard].schema;
  const TagLimit limit = limit_of(*schema, options.who.role);
  RequestContext limited = context;
  limited.only = &limit;
  Execution execution{node, schema, options, limit.is_set() ? limited : context, now};
  const std::string& database = statement.database.empty() ? options.database : statement.database;
  if (statement.kind == Kind::show_databases) co_return co_await show_databases(execution, sink);
  if (statement.kind == Kind::show_policies) co_return co_await show_policies(execution, database, sink);
  const Query& query = *statement.query;
  const bool is_show = query.kind != Query::Kind::select;
  SchemaMeasurements measurements(*execution.schema, options.who, database, options.policy, is_show);
  CO_TRY(const Plan plan, plan_query(query, measurements, now));
  if (const OriginsRef origins = origins_in(node.processor(options.shard)); origins && options.warnings && !is_show) {
    Origins own;
    if (limit.is_set()) CO_TRY_STATUS(co_await find_own_origins(execution, *origins, plan, own));
    add_origin_warnings(limit.is_set() ? own : *origins, plan, *options.warnings);
  }
  if (options.warnings != nullptr && !is_show)
    co_await add_removal_warnings(removed_rows_in(node.processor(options.shard)), plan, {}, false, limit.is_set(),
                                  *options.warnings);
  co_return co_await (is_show ? show_contents(execution, query, plan, sink) : run_select(execution, plan, sink));
}

}  // namespace ringlet::influxql
