// Errors begin with InfluxDB's words where it has some, because users search for them.
#include "core/influxql/binder.h"

#include <algorithm>

#include "core/influxql/limits.h"
#include "core/influxql/operators/evaluate.h"

namespace ringlet::influxql {
namespace {

using series::TransformKind;

// Both are in the order of their enumerations.
constexpr std::string_view kAggregates[] = {"count",  "sum",   "mean",     "spread",     "stddev",  "min",
                                            "max",    "first", "last",     "percentile", "top",     "bottom",
                                            "median", "mode",  "distinct", "count",      "integral"};
constexpr std::string_view kTransforms[] = {
    "derivative", "non_negative_derivative", "difference",    "non_negative_difference",
    "elapsed",    "cumulative_sum",          "moving_average"};
constexpr int64_t kSecondNs = 1'000'000'000, kMeanMonthNs = 2'629'746 * kSecondNs;

Status check_arguments(const Expr& call, size_t least, size_t most) {
  if (call.args.size() >= least && call.args.size() <= most) return {};
  return invalid("invalid number of arguments for " + call.text + ", expected " + (least == most ? "" : "at least ") +
                 std::to_string(least) +
                 (least == most || most == SIZE_MAX ? "" : " but no more than " + std::to_string(most)) + ", got " +
                 std::to_string(call.args.size()));
}

Status check_type(const Expr& call, ValueType type) {
  if (takes_type(call.text, type)) return {};
  return invalid(call.text + "() needs numbers, but its argument is a " + type_name(type) +
                 ": choose another field or function");
}

Result<int64_t> unit_of(const Expr& call, int64_t otherwise) {
  TRY_STATUS(check_arguments(call, 1, 2));
  if (call.args.size() == 1) return otherwise;
  if (call.args[1].op == Op::duration && call.args[1].value.integer() > 0) return call.args[1].value.integer();
  return invalid("second argument to " + call.text + " must be a positive duration, such as 1s");
}

Result<int64_t> count_of(const Expr& call, int64_t least) {
  const Expr& count = call.args.back();
  if (count.op == Op::literal && count.value.type == ValueType::integer && count.value.integer() >= least &&
      count.value.integer() <= kFilledWindows.most)
    return count.value.integer();
  return invalid("the last argument of " + call.text + "() must be an integer from " + std::to_string(least) + " to " +
                 grouped(kFilledWindows.most));
}

Result<ValueType> arithmetic_type(Op op, ValueType left, ValueType right) {
  if (left == ValueType::null || right == ValueType::null) return std::min(left, right);
  const bool is_bitwise = op == Op::bit_and || op == Op::bit_or || op == Op::bit_xor;
  if (is_bitwise && left == right && (left == ValueType::integer || left == ValueType::boolean)) return left;
  if (!is_bitwise && std::max(left, right) <= ValueType::integer)
    return op == Op::divide ? ValueType::real : std::min(left, right);
  return invalid(std::string("type error: incompatible types: ") + type_name(left) + " and " + type_name(right));
}

std::unexpected<Error> undefined_function(const std::string& name) {
  if (name.starts_with("holt_winters"))
    return invalid(
        "forecasting is not supported: smooth with moving_average(), or give `ringlet export` to a forecasting tool");
  return invalid("undefined function " + name + "()");
}

}  // namespace

bool takes_type(std::string_view function, ValueType type) {
  constexpr std::string_view kOfAnyType[] = {"count", "first", "last", "distinct", "mode", "elapsed"};
  return type <= ValueType::integer || type == ValueType::null || std::ranges::count(kOfAnyType, function) != 0 ||
         (type == ValueType::boolean && (function == "min" || function == "max"));
}

// A field hides a tag of the same name, and an unknown name is a tag that no series has.
uint32_t Binder::slot_of(const Expr& name, bool is_selected, bool takes_text) {
  Input input{name.text};
  const auto field = name.cast == Cast::tag ? scope_.end() : scope_.find({name.text, false});
  input.is_tag = field == scope_.end() && name.cast >= Cast::tag;
  if (field != scope_.end())
    input.type = name.cast < Cast::field ? static_cast<ValueType>(name.cast) : field->second.type;
  if (input.is_tag && scope_.contains({name.text, true})) input.type = ValueType::text;
  input.shows_text = takes_text && field != scope_.end() && field->second.text != nullptr && name.cast >= Cast::field;
  auto found = std::ranges::find_if(plan_.inputs, [&](const Input& other) {
    return other.name == input.name && other.type == input.type && other.is_tag == input.is_tag &&
           other.shows_text == input.shows_text;
  });
  if (found == plan_.inputs.end()) found = plan_.inputs.insert(found, input);
  found->is_selected |= is_selected && !input.is_tag;
  return static_cast<uint32_t>(found - plan_.inputs.begin()) + 1;
}

Status Binder::bind_field(const Expr& expr, Call& call) {
  Expr field = expr.args[0];
  if (field.op != Op::name) return invalid("expected field argument in " + expr.text + "()");
  if (field.cast >= Cast::tag && plan_.subqueries.empty()) field.cast = Cast::field;
  const bool takes_text = takes_type(expr.text, ValueType::text) && call.aggregate != Aggregate::none &&
                          transforms_ == 0 && plan_.fill.kind != series::FillKind::linear;
  call.slot = slot_of(field, true, takes_text);
  call.type = call.aggregate_type = call.input_type = plan_.inputs[call.slot - 1].type;
  return check_type(expr, call.type);
}

Status Binder::bind_transform(const Expr& expr, TransformKind kind, Call& call) {
  const series::WindowRule& windows = plan_.windows;
  const bool is_rate = kind <= TransformKind::non_negative_derivative,
             is_average = kind == TransformKind::moving_average;
  series::TransformRule rule{kind};
  if (is_rate || kind == TransformKind::elapsed) {
    const int64_t interval = windows.is_whole() ? kSecondNs : windows.length + windows.months * kMeanMonthNs;
    TRY(rule.argument, unit_of(expr, is_rate ? interval : 1));
  } else {
    TRY_STATUS(check_arguments(expr, is_average ? 2 : 1, is_average ? 2 : 1));
    TRY(rule.argument, is_average ? count_of(expr, 2) : 1);
  }
  if (expr.args[0].op == Op::call) {
    if (windows.is_whole()) return invalid(expr.text + " aggregate requires a GROUP BY interval");
    ++transforms_;
    TRY_STATUS(bind_call(expr.args[0], call));
    --transforms_;
    TRY_STATUS(check_type(expr, call.type));
  } else {
    TRY_STATUS(bind_field(expr, call));
  }
  if (call.aggregate != Aggregate::none && kind != TransformKind::cumulative_sum) ++call.lead;
  rule.input = kind_of(call.type);
  if (call.type != ValueType::null)
    call.type = rule.output() == series::Kind::real ? ValueType::real : ValueType::integer;
  call.transforms.push_back(rule);
  return {};
}

Status Binder::bind_ranking(const Expr& expr, Call& call) {
  TRY_STATUS(check_arguments(expr, 2, SIZE_MAX));
  TRY(const int64_t count, count_of(expr, 1));
  call.argument = static_cast<double>(count);
  for (const Expr& key : std::span(expr.args).subspan(1, expr.args.size() - 2)) {
    if (key.op != Op::name) return invalid("only fields or tags are allowed in " + expr.text + "()");
    if (const uint32_t slot = slot_of(key, false); std::ranges::count(call.per, slot) == 0) call.per.push_back(slot);
  }
  return bind_field(expr, call);
}

Status Binder::bind_call(const Expr& expr, Call& call) {
  using enum Aggregate;
  if (const auto* found = std::ranges::find(kTransforms, expr.text); found != std::end(kTransforms))
    return bind_transform(expr, static_cast<TransformKind>(found - kTransforms), call);
  if (math_function(expr.text)) return invalid(expr.text + "() cannot be the argument of a transform: use a subquery");
  const auto aggregate = call.aggregate =
      static_cast<Aggregate>(std::ranges::find(kAggregates, expr.text) - kAggregates);
  if (aggregate == none) return undefined_function(expr.text);
  if (call.is_ranking()) return bind_ranking(expr, call);
  if (aggregate == integral) {
    TRY(const int64_t unit, unit_of(expr, kSecondNs));
    call.argument = static_cast<double>(unit);
  } else if (aggregate == percentile) {
    TRY_STATUS(check_arguments(expr, 2, 2));
    if (expr.args[1].op != Op::literal || !expr.args[1].value.is_number())
      return invalid("expected float argument in percentile()");
    call.argument = expr.args[1].value.real();
  } else {
    TRY_STATUS(check_arguments(expr, 1, 1));
  }
  const bool counts_distinct = aggregate == count && expr.args[0].op == Op::call && expr.args[0].text == "distinct";
  TRY_STATUS(counts_distinct ? bind_call(expr.args[0], call) : bind_field(expr, call));
  if (counts_distinct) call.aggregate = count_distinct;
  if (aggregate == count) call.type = ValueType::integer;
  if (aggregate == mean || aggregate == median || aggregate == stddev || aggregate == integral)
    call.type = ValueType::real;
  call.aggregate_type = call.type;
  return {};
}

// Tags are strings, but one that is an integer column also equals its number.
void Binder::quote_integer(const Expr& tag, Expr& other) const {
  if (tag.op != Op::tag_column || other.op != Op::literal || other.value.type != ValueType::integer) return;
  const auto found = scope_.find({tag.text, true});
  const Column* column = found == scope_.end() ? nullptr : found->second.column;
  if (column == nullptr || series::kind_of(*column->type) != series::Kind::integer) return;
  other.op = Op::string;
  other.text = std::to_string(other.value.integer());
}

// A field of several columns is compared with a string by its text, and with true or false as 1 or 0.
void Binder::choose_form(Expr& field, Expr& other) const {
  if (field.op != Op::name || field.cast < Cast::field || field.cast == Cast::tag) return;
  const auto found = scope_.find({field.text, false});
  if (found == scope_.end() || found->second.numbers.empty()) return;
  if (other.op == Op::string || other.op == Op::regex) field.cast = Cast::text;
  if (other.op == Op::literal && other.value.type == ValueType::boolean) other.value.type = ValueType::integer;
}

Status Binder::bind(Expr& expr, bool is_condition) {
  ValueType& type = expr.value.type;
  if (expr.op == Op::name) {
    expr.slot = slot_of(expr, !is_condition, !is_condition);
    const Input& input = plan_.inputs[expr.slot - 1];
    expr.op = is_condition && input.is_tag ? Op::tag_column : Op::column;
    type = input.type;
    plan_.keeps_rows |= !is_condition;
    ++variables_;
    return {};
  }
  if (expr.op == Op::wildcard || (expr.op == Op::regex && !is_condition))
    return invalid("unsupported expression with wildcard or regex: name the field");
  if (expr.op == Op::months) return invalid("months are only allowed in GROUP BY time()");
  const MathFunction* math = expr.op == Op::call ? math_function(expr.text) : nullptr;
  if (expr.op == Op::call && math == nullptr) {
    if (is_condition)
      return invalid("invalid function call in condition: " + expr.text + "(); filter the result of a subquery");
    Call call;
    TRY_STATUS(bind_call(expr, call));
    type = call.type;
    expr.slot = static_cast<uint32_t>(std::ranges::find(plan_.calls, call) - plan_.calls.begin());
    if (expr.slot == plan_.calls.size()) plan_.calls.push_back(std::move(call));
    expr.args.clear();
    ++variables_;
    return {};
  }
  if (expr.op < Op::add && !is_condition)
    return invalid("invalid operator in SELECT clause: comparisons belong in WHERE");
  if (is_comparison(expr.op)) {
    choose_form(expr.args[0], expr.args[1]);
    choose_form(expr.args[1], expr.args[0]);
  }
  for (Expr& argument : expr.args) TRY_STATUS(bind(argument, is_condition));
  if (expr.op == Op::equal || expr.op == Op::unequal) {
    quote_integer(expr.args[0], expr.args[1]);
    quote_integer(expr.args[1], expr.args[0]);
  }
  if (expr.op == Op::string) type = ValueType::text;
  if (math != nullptr) {
    const size_t arguments = math->of_one != nullptr ? 1 : 2;
    TRY_STATUS(check_arguments(expr, arguments, arguments));
    if (!is_condition)
      for (const Expr& argument : expr.args) TRY_STATUS(check_type(expr, argument.value.type));
    expr.op = Op::math;
    expr.slot = number_of(*math);
    type = math->keeps_integers ? expr.args[0].value.type : ValueType::real;
  } else if (is_binary(expr.op) && !is_condition) {
    TRY(type, arithmetic_type(expr.op, expr.args[0].value.type, expr.args[1].value.type));
  }
  return {};
}

void Binder::place_calls(Expr& expr) const {
  for (Expr& argument : expr.args) place_calls(argument);
  if (expr.op != Op::call) return;
  expr.op = Op::column;
  expr.slot += static_cast<uint32_t>(plan_.input_width());
}

Status Binder::bind_results() {
  for (size_t i = 0; i < plan_.results.size(); ++i) {
    Expr& result = plan_.results[i];
    variables_ = 0;
    TRY_STATUS(bind(result, false));
    if (variables_ == 0) return invalid("field must contain at least one variable");
    plan_.columns[i].type = result.value.type;
    plan_.columns[i].is_tag = result.op == Op::column && plan_.inputs[result.slot - 1].is_tag;
  }
  for (Expr& result : plan_.results) place_calls(result);
  const auto selects = [](const Call& call) { return call.is_selector() && call.transforms.empty(); };
  plan_.is_selector = plan_.calls.size() == 1 && selects(plan_.calls[0]);
  for (const Call& call : plan_.calls) {
    if (call.is_ranking() && plan_.calls.size() > 1)
      return invalid("selector function " + std::string(kAggregates[static_cast<size_t>(call.aggregate)]) +
                     "() cannot be combined with other functions");
    if (call.aggregate == Aggregate::distinct && (plan_.calls.size() > 1 || plan_.keeps_rows))
      return invalid("aggregate function distinct() cannot be combined with other functions or fields");
  }
  if (!plan_.keeps_rows || plan_.calls.empty() || plan_.is_selector) return {};
  return invalid(std::ranges::all_of(plan_.calls, selects)
                     ? "mixing multiple selector functions with tags or fields is not supported"
                     : "mixing aggregate and non-aggregate queries is not supported");
}

}  // namespace ringlet::influxql
