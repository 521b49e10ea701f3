// A subquery inherits the outer statement's order, tags, and, unless it has its own, its time zone and windows.
#include "core/influxql/plan.h"

#include <algorithm>

#include "core/influxql/binder.h"
#include "core/influxql/limits.h"
#include "core/influxql/time_range.h"

namespace ringlet::influxql {
namespace {

constexpr int64_t kWindowMonthsMax = 1200;
constexpr size_t kTermBytes = 64;  // a long name counts as several terms

bool is_pattern(const Expr& expr) { return expr.op == Op::wildcard || expr.op == Op::regex; }

bool fits(const Expr& pattern, const Key& key) {
  if (key.is_hidden) return false;
  return pattern.regex ? pattern.regex->matches(key.name) : pattern.cast != (key.is_tag ? Cast::field : Cast::tag);
}

std::string default_name(const Expr& expr) {
  if (expr.op == Op::name || expr.op == Op::call) return expr.text;
  std::string name;
  for (const Expr& argument : expr.args)
    if (const std::string part = default_name(argument); !part.empty()) name += (name.empty() ? "" : "_") + part;
  return name;
}

size_t terms_in(const Expr& expr) {
  size_t terms = 1 + expr.text.size() / kTermBytes;
  for (const Expr& argument : expr.args) terms += terms_in(argument);
  return terms;
}

bool is_condition(const Expr& expr) {
  if (expr.op <= Op::all) return std::ranges::all_of(expr.args, is_condition);
  return is_binary(expr.op) || (expr.op == Op::literal && expr.value.type == ValueType::boolean);
}

void inherit_tags(Plan& plan) {
  for (Plan& inner : plan.subqueries) {
    const std::set<std::string> outer(plan.tags.begin(), plan.tags.end());
    std::erase_if(inner.tags, [&](const std::string& tag) { return outer.contains(tag); });
    inner.tags.insert(inner.tags.begin(), plan.tags.begin(), plan.tags.end());
    inherit_tags(inner);
  }
}

// Calls with different leads read their sources separately, and subqueries multiply that.
double passes_of(const Plan& plan) {
  std::set<int64_t> leads;
  for (const Call& call : plan.calls) leads.insert(call.lead);
  double inner = plan.subqueries.empty() ? 1 : 0;
  for (const Plan& subquery : plan.subqueries) inner += passes_of(subquery);
  return inner * static_cast<double>(std::max<size_t>(leads.size(), 1)) * (plan.fill.look_back == 0 ? 1 : 2);
}

struct Planning {  // what a statement shares with its subqueries
  Measurements& measurements;
  Time now;
  size_t terms = 0, sources = 0;
};

class Planner {
 public:
  Planner(const Query& query, Planning& shared, Plan& plan) : query_(query), shared_(shared), plan_(plan) {}

  Status run(const Plan* outer) {
    plan_.is_descending = query_.is_descending.value_or(outer != nullptr && outer->is_descending);
    if (outer != nullptr) {
      if (plan_.is_descending != outer->is_descending)
        return invalid("subqueries must be ordered in the same direction as the query itself");
      plan_.windows = outer->windows;
    }
    if (!query_.zone.empty()) plan_.windows.zone = query_.zone;
    plan_.rows = query_.rows;
    plan_.series = query_.series;
    plan_.fill = query_.fill;
    if (outer != nullptr && plan_.fill.kind == series::FillKind::null) plan_.fill.kind = series::FillKind::none;
    if (!is_condition(query_.where))
      return invalid("invalid condition expression: write a comparison, such as \"on\" = true");
    TRY(plan_.condition, take_time_range(query_.where, shared_.now, plan_.windows.zone, plan_.times));
    for (const Expr& dimension : query_.group_by)
      if (dimension.is_time() || (dimension.op != Op::name && !is_pattern(dimension)))
        TRY_STATUS(set_windows(dimension));
    for (const From& from : query_.from) TRY_STATUS(add_source(from));
    add_key({.name = kNameTag, .is_tag = true, .is_hidden = true});
    if (query_.kind != Query::Kind::select) adapt_to_list(plan_.condition);
    Binder binder(plan_, scope_);
    TRY_STATUS(binder.bind_condition(plan_.condition));
    if (query_.kind != Query::Kind::select) return {};
    TRY_STATUS(set_tags());
    for (const Field& field : query_.fields) TRY_STATUS(expand(field));
    name_columns();
    TRY_STATUS(binder.bind_results());
    return check_clauses();
  }

 private:
  Status set_windows(const Expr& call) {
    if (call.is_time()) return invalid("time() is a function and expects at least one argument");
    if (call.op != Op::call || call.text != "time") return invalid("only time and tag dimensions allowed");
    if (call.args.empty() || call.args.size() > 2) return invalid("time dimension expected 1 or 2 arguments");
    if (std::exchange(has_own_windows_, true)) return invalid("multiple time dimensions not allowed");
    const Op unit = call.args[0].op;
    const int64_t length = call.args[0].value.integer();
    if (unit != Op::duration && unit != Op::months) return invalid("time dimension must have duration argument");
    if (length < 0 || (unit == Op::months && length > kWindowMonthsMax))
      return invalid("the interval of time() must be positive, and at most 1200mo");
    series::WindowRule& rule = plan_.windows;
    rule.length = unit == Op::duration ? length : 0;
    rule.months = unit == Op::months ? static_cast<int32_t>(length) : 0;
    TRY(rule.offset, call.args.size() == 2 ? time_of(call.args[1], shared_.now, rule.zone) : 0);
    constexpr int64_t kYearNs = 366 * 86'400'000'000'000;
    if (rule.length != 0) rule.offset %= rule.length;
    if (rule.months != 0 && (rule.offset > kYearNs || rule.offset < -kYearNs))
      return invalid("the offset of months must be a duration of at most a year");
    return {};
  }

  void add_key(const Key& key) {
    Key& known = scope_.try_emplace({key.name, key.is_tag}, key).first->second;
    known.type = std::min(known.type, key.type);
    known.is_hidden &= key.is_hidden;
  }

  // In lists, a tag also equals an unquoted boolean or integer. `value` is the listed one, unless the measurement has such a string.
  void adapt_to_list(Expr& condition) const {
    if (condition.op <= Op::all)
      for (Expr& part : condition.args) adapt_to_list(part);
    if (!is_comparison(condition.op) || condition.args[0].op != Op::name) return;
    Expr &name = condition.args[0], &other = condition.args[1];
    const auto field = name.cast == Cast::tag ? scope_.end() : scope_.find({name.text, false});
    const bool has_field = field != scope_.end(), has_tag = scope_.contains({name.text, true});
    if (has_tag && !has_field && other.op == Op::literal && other.value.type != ValueType::real) {
      const char* const truth = other.is_true() ? "true" : "false";
      other.text = other.value.is_number() ? std::to_string(other.value.integer()) : truth;
      other.op = Op::string;
    }
    const bool has_string =
        has_tag || (has_field && (field->second.type == ValueType::text || field->second.text != nullptr));
    if (query_.kind == Query::Kind::tag_values && name.text == "value" && name.cast == Cast::none && !has_string &&
        (other.op == Op::string || other.op == Op::regex))
      name.text = kListedValueTag;
  }

  Status add_source(const From& from) {
    if (from.subquery) {
      Plan& inner = plan_.subqueries.emplace_back();
      TRY_STATUS(Planner(*from.subquery, shared_, inner).run(&plan_));
      for (const Key& column : inner.columns) add_key(column);
      for (const std::string& tag : inner.tags) add_key({.name = tag, .is_tag = true});
      return {};
    }
    TRY(const auto found, shared_.measurements.find(from));
    shared_.sources += std::max<size_t>(found.size(), 1);
    if (shared_.sources > kMeasurements.most) return exceeded(kMeasurements);
    for (const Measurement* measurement : found) {
      if (std::ranges::count(plan_.measurements, measurement) != 0) continue;
      plan_.measurements.push_back(measurement);
      for (const Key& key : measurement->keys) add_key(key);
    }
    return {};
  }

  Status count_terms(size_t terms) {
    shared_.terms += terms;
    return shared_.terms > kTerms.most ? exceeded(kTerms) : Status{};
  }
  Status count_search() { return count_terms(scope_.size() / 32); }  // also a pattern that matches nothing takes time

  Status set_tags() {
    std::set<std::string> tags;
    for (const Expr& dimension : query_.group_by) {
      TRY_STATUS(count_terms(terms_in(dimension) * (shared_.sources > 1 ? 8 : 1)));  // subqueries get copies
      if (dimension.op == Op::name) tags.insert(dimension.text);
      if (!is_pattern(dimension)) continue;
      groups_by_pattern_ = true;
      TRY_STATUS(count_search());
      for (const auto& [_, key] : scope_)
        if (key.is_tag && fits(dimension, key)) tags.insert(key.name);
    }
    plan_.tags.assign(tags.begin(), tags.end());
    return {};
  }

  Status add_result(const Expr& expr, const std::string& alias) {
    TRY_STATUS(count_terms(terms_in(expr) + alias.size() / kTermBytes));
    plan_.results.push_back(expr);
    plan_.columns.push_back({alias});
    if (expr.op == Op::call && (expr.text == "top" || expr.text == "bottom"))
      for (size_t i = 1; i < expr.args.size(); ++i)
        if (expr.args[i].op == Op::name) TRY_STATUS(add_result(expr.args[i], ""));
    return {};
  }

  Status expand(const Field& field) {
    if (field.expr.is_time()) {
      if (!field.alias.empty()) plan_.time_name = field.alias;
      return query_.fields.size() == 1 ? invalid("at least 1 non-time field must be queried") : Status{};
    }
    Expr expr = field.expr;
    Expr *leaf = &expr, *call = nullptr;
    while (leaf->op == Op::call && !leaf->args.empty()) call = std::exchange(leaf, leaf->args.data());
    if (!is_pattern(*leaf)) return add_result(expr, field.alias);
    const Expr pattern = std::exchange(*leaf, Expr(Op::name));
    TRY_STATUS(count_search());
    for (const auto& [_, key] : scope_) {
      if (!fits(pattern, key) || (call != nullptr && (key.is_tag || !takes_type(call->text, key.type)))) continue;
      if (key.is_tag && (groups_by_pattern_ || std::ranges::binary_search(plan_.tags, key.name))) continue;
      leaf->text = key.name;
      leaf->cast = key.is_tag ? Cast::tag : Cast::field;
      TRY_STATUS(
          add_result(expr, call == nullptr ? "" : (field.alias.empty() ? expr.text : field.alias) + "_" + key.name));
    }
    return {};
  }

  // An alias stays as it is. Other names that repeat get a number.
  void name_columns() {
    std::map<std::string, size_t> repeats;
    for (const Key& column : plan_.columns) repeats[column.name];
    for (size_t i = 0; i < plan_.columns.size(); ++i) {
      std::string& name = plan_.columns[i].name;
      if (!name.empty()) continue;
      const std::string base = name = default_name(plan_.results[i]);
      while (repeats.contains(name)) name = base + "_" + std::to_string(++repeats[base]);
      repeats[name];
    }
  }

  Status check_clauses() const {
    if (plan_.calls.empty() && !plan_.results.empty()) {
      if (query_.fill.kind == series::FillKind::none) return invalid("fill(none) must be used with a function");
      if (query_.fill.kind == series::FillKind::linear) return invalid("fill(linear) must be used with a function");
      if (has_own_windows_) return invalid("GROUP BY requires at least one aggregate function");
    }
    if (has_own_windows_ && std::ranges::count(plan_.calls, Aggregate::none, &Call::aggregate) != 0)
      return invalid(
          "aggregate function required inside the call to a transform with GROUP BY time(), as in derivative(mean(v))");
    if (plan_.fill.look_back != 0 && (plan_.is_descending || plan_.windows.is_whole()))
      return invalid("the look-back of fill(previous) needs GROUP BY time() and ascending order");
    return {};
  }

  const Query& query_;
  Planning& shared_;
  Plan& plan_;
  Scope scope_;
  bool has_own_windows_ = false, groups_by_pattern_ = false;
};

}  // namespace

bool can_start_at_any_window(const Plan& plan) {
  const series::WindowRule& rule = plan.windows;
  const auto stays_in_window = [](const Call& call) { return call.transforms.empty() && !call.needs_order(); };
  const auto is_aligned = [&rule](const Plan& inner) {
    const series::WindowRule& other = inner.windows;
    return other.length == rule.length && other.months == rule.months && other.offset == rule.offset &&
           other.zone == rule.zone && can_start_at_any_window(inner);
  };
  return !rule.is_whole() && plan.rows.is_all() && plan.fill.kind == series::FillKind::none &&
         std::ranges::all_of(plan.calls, stays_in_window) && std::ranges::all_of(plan.subqueries, is_aligned);
}

Result<Plan> plan_query(const Query& query, Measurements& measurements, Time now) {
  Planning shared{measurements, now};
  Plan plan;
  TRY_STATUS(Planner(query, shared, plan).run(nullptr));
  if (passes_of(plan) > kPasses.most) return exceeded(kPasses);
  inherit_tags(plan);
  return plan;
}

}  // namespace ringlet::influxql
