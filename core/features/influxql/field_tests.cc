// The limits of a test are searched with compare(), so its rules for mixed types and for -0 need no second version.
#include "core/features/influxql/field_tests.h"

#include <bit>
#include <cmath>
#include <utility>

#include "core/data/value_order.h"
#include "core/influxql/operators/evaluate.h"

namespace ringlet::influxql {
namespace {

constexpr RankRange kNoRanks{1, 0};

Value value_at_rank(const TestableField& field, uint64_t rank) {
  if (field.kind == series::Kind::real) return Value::of_real(std::bit_cast<double>(double_bits(rank)));
  return cast(Value::of_integer(series::integer_of(rank ^ (uint64_t{1} << 63))), field.type);
}

// The first rank of `all` whose value is above the number, or with `or_equal` not below it.
std::optional<uint64_t> first_rank_above(const TestableField& field, RankRange all, Value number, bool or_equal) {
  const auto is_above = [&](uint64_t rank) {
    const std::partial_ordering order = compare(value_at_rank(field, rank), number);
    return or_equal ? order >= 0 : order > 0;
  };
  if (!is_above(all.high)) return std::nullopt;
  while (all.low < all.high) {
    const uint64_t middle = all.low + ((all.high - all.low) / 2);
    all = is_above(middle) ? RankRange{all.low, middle} : RankRange{middle + 1, all.high};
  }
  return all.low;
}

RankRange passing_ranks(const TestableField& field, Op op, Value number) {
  const auto rank_of = [](double real) { return rank_of_word(WordOrder::doubles, series::word_of(real)); };
  const RankRange all =
      field.kind == series::Kind::real ? RankRange{rank_of(-HUGE_VAL), rank_of(HUGE_VAL)} : RankRange{};
  RankRange range = all;
  if (op != Op::less && op != Op::at_most) {
    const std::optional<uint64_t> first = first_rank_above(field, all, number, op != Op::greater);
    if (!first) return kNoRanks;
    range.low = *first;
  }
  if (op != Op::greater && op != Op::at_least) {
    const std::optional<uint64_t> end = first_rank_above(field, all, number, op == Op::less);
    if (end == all.low) return kNoRanks;
    if (end) range.high = *end - 1;
  }
  return range;
}

Op mirrored(Op op) {
  constexpr std::pair<Op, Op> kMirrors[] = {{Op::less, Op::greater}, {Op::at_most, Op::at_least}};
  for (const auto& [one, other] : kMirrors)
    if (op == one || op == other) return op == one ? other : one;
  return op;
}

std::optional<series::ScanTest> test_of(const Expr& part, const FindTestableField& find) {
  if (part.op != Op::equal && (part.op < Op::less || part.op > Op::at_least)) return std::nullopt;
  const bool is_mirrored = part.args[0].op == Op::literal;
  const Expr &column = part.args[is_mirrored ? 1 : 0], &number = part.args[is_mirrored ? 0 : 1];
  if (column.op != Op::column || number.op != Op::literal || !number.value.is_number() ||
      std::isnan(number.value.real()))
    return std::nullopt;
  const std::optional<TestableField> field = find(column.slot);
  if (!field) return std::nullopt;
  return series::ScanTest{field->field, passing_ranks(*field, is_mirrored ? mirrored(part.op) : part.op, number.value)};
}

}  // namespace

Expr take_field_tests(const Expr& condition, const FindTestableField& find, std::vector<series::ScanTest>& tests) {
  if (condition.op != Op::all) {
    const std::optional<series::ScanTest> test = test_of(condition, find);
    if (!test || tests.size() == series::kScanTestsMax) return condition;
    tests.push_back(*test);
    return Expr();
  }
  Expr rest(Op::all);
  for (const Expr& part : condition.args)
    if (Expr left = take_field_tests(part, find, tests); !left.is_true()) rest.args.push_back(std::move(left));
  if (rest.args.empty()) return Expr();
  return std::move(rest.args.size() == 1 ? rest.args[0] : rest);
}

}  // namespace ringlet::influxql
