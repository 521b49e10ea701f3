// InfluxQL, optionally followed by a line of parameters: it is parsed, planned, and evaluated on a few extreme values.
#include "core/base/must.h"
#include "core/influxql/limits.h"
#include "core/influxql/operators/evaluate.h"
#include "core/influxql/operators/evaluation.h"
#include "core/influxql/parser.h"

using namespace ringlet;
using namespace ringlet::influxql;

namespace {

class OneMeasurement final : public Measurements {
 public:
  Result<std::vector<const Measurement*>> find(const From&) override { return std::vector{&only_}; }

 private:
  const Measurement only_{.name = "m",
                          .keys = {{"f", ValueType::real},
                                   {"i", ValueType::integer},
                                   {"s"},
                                   {"b", ValueType::boolean},
                                   {"h", ValueType::text, true}}};
};

void evaluate_samples(const Plan& plan) {
  for (const Plan& inner : plan.subqueries) evaluate_samples(inner);
  if (plan.times.first > plan.times.last) return;
  series::Windows windows = series::Windows::make(plan.windows).value();
  uint64_t filled = kFilledWindows.most - 20;
  Evaluation evaluation(plan, windows, plan.times, 1000, filled);
  Rows in, out;
  while (const auto times = evaluation.next_read()) {
    in.clear();
    for (const int64_t n : {INT64_MIN + 2, int64_t{-1}, int64_t{0}, int64_t{90'000'000'000}, INT64_MAX - 1}) {
      std::vector row{Value::of_time(n)};
      for (const Input& input : plan.inputs)
        row.push_back(input.type == ValueType::text ? Value::of_text("a") : Value{series::word_of(n), 0, input.type});
      if (times->contains(n) && evaluate(plan.condition, row.data()).is_true()) in.append(row);
    }
    in.sort_by_time(plan.input_width(), plan.is_descending);
    evaluation.add(in.values);
    evaluation.drain(out, SIZE_MAX);
  }
  evaluation.drain(out, SIZE_MAX);
  MUST(out.values.size() % (plan.columns.size() + 1) == 0);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const size_t cut = std::min(text.find("\n{"), size);
  std::ignore = parse_database_statement(text);
  OneMeasurement measurements;
  for (const Statement& statement : parse(text.substr(0, cut), text.substr(cut)).value_or(std::vector<Statement>()))
    if (statement.kind == Statement::Kind::read || statement.deletes())
      if (const auto plan = plan_query(*statement.query, measurements, 0)) evaluate_samples(*plan);
  return 0;
}
