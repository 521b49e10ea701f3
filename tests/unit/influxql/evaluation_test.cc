// The memory that one step of an evaluation may take.
#include "core/influxql/operators/evaluation.h"

#include <doctest/doctest.h>

namespace ringlet::influxql {

TEST_CASE("influxql: a row that repeats a long text is abandoned at the memory limit") {
  constexpr size_t kLimit = 1 << 20;
  Plan plan;
  plan.inputs = {{"t", ValueType::text}};
  Expr column(Op::column);
  column.slot = 1;
  plan.results.assign(200, column);
  auto windows = series::Windows::make(plan.windows);
  uint64_t filled = 0;
  Evaluation evaluation(plan, *windows, {}, kLimit, filled, kLimit);
  const std::string text(60'000, 'x');
  const Value row[] = {Value::of_time(0), Value::of_text(text)};
  evaluation.add(row);
  Rows out;
  evaluation.drain(out, 1);
  CHECK(out.bytes() <= kLimit);
  CHECK(evaluation.bytes() > kLimit);
}

}  // namespace ringlet::influxql
