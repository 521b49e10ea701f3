// Deletions are stricter than queries wherever a slip would select more points than were meant.
#include "core/features/influxql/deletion_plan.h"

#include <algorithm>
#include <set>
#include <string>

#include "core/data/data_set.h"
#include "core/data/rollup_note.h"
#include "core/features/influxql/databases.h"
#include "core/features/influxql/measurements.h"
#include "core/features/ingest/line_protocol.h"
#include "core/features/ingest/schema/names.h"
#include "core/influxql/limits.h"
#include "core/influxql/operators/evaluate.h"
#include "core/influxql/time_range.h"
#include "core/query/authorization.h"

namespace ringlet::influxql {
namespace {

class OnlyMeasurement final : public Measurements {
 public:
  explicit OnlyMeasurement(const Measurement& only) : only_(only) {}
  Result<std::vector<const Measurement*>> find(const From&) override { return std::vector{&only_}; }

 private:
  const Measurement& only_;
};

// Makes each name in the condition a tag, also where a field has the same name.
Status restrict_to_tags(Expr& condition, const Measurement& measurement) {
  if (condition.op == Op::any && mentions_time(condition) && !std::ranges::all_of(condition.args, mentions_time))
    return invalid(
        "cannot use OR with time conditions in a deletion: send one statement for each side, or put the tags in "
        "parentheses");
  if (condition.op <= Op::all) {
    for (Expr& part : condition.args) TRY_STATUS(restrict_to_tags(part, measurement));
    return {};
  }
  if (condition.op == Op::literal || mentions_time(condition)) return {};
  const auto is_constant = [](const Expr& side) {
    return side.op == Op::string || side.op == Op::regex || side.op == Op::literal;
  };
  const auto name = std::ranges::find(condition.args, Op::name, &Expr::op);
  if (!is_comparison(condition.op) || name == condition.args.end() || std::ranges::none_of(condition.args, is_constant))
    return invalid("invalid condition for a deletion: compare a tag with a value in single quotes, as in room = 'a'");
  const bool is_field = measurement.find(name->text, true) == nullptr && measurement.find(name->text, false) != nullptr;
  if (name->cast < Cast::tag || is_field)
    return invalid("fields not supported in WHERE clause during deletion: SELECT the points by " +
                   ingest::excerpt(name->text) + ", and delete them by their tags and times");
  if (condition.op >= Op::less && condition.op <= Op::at_least)
    return invalid("invalid condition for a deletion: compare the tag " + ingest::excerpt(name->text) +
                   " with =, !=, =~ or !~");
  name->cast = Cast::tag;
  return {};
}

// As in InfluxDB, a deletion covers all retention policies, unless it names one.
Result<std::vector<const Keyspace*>> keyspaces_to_delete_from(const Execution& execution, const From& from) {
  const RunOptions& options = execution.options;
  const std::string& database = from.database.empty() ? options.database : from.database;
  const std::string& policy = from.policy.empty() ? options.policy : from.policy;
  TRY(auto all, policies_of(*execution.schema, options.who, database));
  if (policy.empty()) return all;
  const std::string name = ingest::keyspace_name(ingest::bucket_name(database, policy));
  if (const auto own = std::ranges::find(all, name, &Keyspace::name); own != all.end()) return std::vector{*own};
  if (!execution.schema->keyspace(name) && has_policy(*all.front(), policy)) return std::vector{all.front()};
  return invalid("retention policy not found: " + ingest::excerpt(policy));
}

bool needs_to_be_named(const Measurement& measurement) {
  const Table& table = *measurement.table;
  return measurement.description.is_rollup || table.options.extensions.contains(kRollupExtension) ||
         is_data_set(table.id);
}

Result<std::vector<const Measurement*>> tables_to_delete_from(const Execution& execution, const From& from,
                                                              Permission permission, Measurements& all) {
  const Schema& schema = *execution.schema;
  const Identity& who = execution.options.who;
  TRY(const auto keyspaces, keyspaces_to_delete_from(execution, from));
  std::vector<const Measurement*> covered;
  for (const Keyspace* keyspace : keyspaces) {
    TRY(const auto found, all.find({.database = database_name(*keyspace), .name = from.name, .regex = from.regex}));
    for (const Measurement* measurement : found) {
      const std::string resource = table_resource(keyspace->name, measurement->table->name);
      if (from.name.empty() && (needs_to_be_named(*measurement) || !has_permission(schema, who, resource))) continue;
      TRY_STATUS(need(schema, who, permission, resource));
      covered.push_back(measurement);
    }
  }
  if (covered.empty() && !from.name.empty())
    TRY_STATUS(need(schema, who, permission, table_resource(keyspaces.front()->name, ingest::table_name(from.name))));
  return covered;
}

// A misspelt tag is empty in every series, so `typo != 'a'` would match them all. The plans have the same condition and slots.
Status check_unknown_tags(const Expr& condition, const std::vector<Plan>& plans) {
  for (const Expr& part : condition.args) {
    TRY_STATUS(check_unknown_tags(part, plans));
    const auto has_tag = [&part](const Plan& plan) { return plan.inputs[part.slot - 1].type != ValueType::null; };
    if (part.op != Op::tag_column || std::ranges::any_of(plans, has_tag)) continue;
    if (const std::vector<Value> no_tags(plans.front().input_width()); evaluate(condition, no_tags.data()).is_true())
      return invalid("nothing was deleted, because no series has the tag " + ingest::excerpt(part.text) +
                     ", so its condition would match all of them: check the name with SHOW TAG KEYS");
  }
  return {};
}

size_t nodes_in(const Expr& expr) {
  size_t nodes = 1 + expr.text.size() / sizeof(Expr);
  for (const Expr& argument : expr.args) nodes += nodes_in(argument);
  return nodes;
}

}  // namespace

Result<std::vector<Plan>> plan_deletion(const Execution& execution, const Statement& statement, Measurements& all,
                                        Charge& memory) {
  const Query& query = *statement.query;
  const Permission permission =
      statement.kind == Statement::Kind::drop_measurement ? Permission::drop : Permission::modify;
  std::vector<Plan> plans;
  std::set<TableId> planned;
  for (const From& from : query.from) {
    TRY(const auto covered, tables_to_delete_from(execution, from, permission, all));
    for (const Measurement* measurement : covered) {
      if (!planned.insert(measurement->table->id).second) continue;
      if (planned.size() > kMeasurements.most) return exceeded(kMeasurements);
      TRY_STATUS(memory.add(sizeof(Plan) + nodes_in(query.where) * sizeof(Expr)));
      Query of_table{.kind = query.kind, .from = {from}, .where = query.where, .with_key = Expr()};
      TRY_STATUS(restrict_to_tags(of_table.where, *measurement));
      OnlyMeasurement only(*measurement);
      TRY(plans.emplace_back(), plan_query(of_table, only, execution.now));
    }
  }
  if (!plans.empty()) TRY_STATUS(check_unknown_tags(plans.front().condition, plans));
  return plans;
}

}  // namespace ringlet::influxql
