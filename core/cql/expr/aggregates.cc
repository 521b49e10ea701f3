// One state class for each aggregate, with Cassandra's rules for types, overflow and digits.
#include "core/cql/expr/aggregates.h"

#include <cmath>

#include "core/cql/expr/number.h"
#include "core/data/value.h"

namespace ringlet::cql {
namespace {

Bytes bigint(int64_t value) {
  Bytes bytes;
  ByteWriter(bytes).big<int64_t>(value);
  return bytes;
}

TypeKind kind_of(const TypeRef& type) { return type->kind == TypeKind::counter ? TypeKind::bigint : type->kind; }

class Count : public AggregateState {
 public:
  Status add(BytesView) override {
    ++count_;
    return {};
  }
  Result<FunctionValue> result() const override { return bigint(count_); }

 private:
  int64_t count_ = 0;
};

template <bool kLargest>
class Extreme : public AggregateState {
 public:
  explicit Extreme(TypeRef type) : type_(std::move(type)) {}
  Status add(BytesView value) override {
    if (best_) {
      const auto order = compare_values(*type_, value, *best_);
      if (kLargest ? order <= 0 : order >= 0) return {};
    }
    best_ = Bytes(value);
    return {};
  }
  Result<FunctionValue> result() const override { return best_; }
  size_t bytes() const override { return best_ ? best_->size() : 0; }

 private:
  TypeRef type_;
  FunctionValue best_;
};

// In the argument's own type: sums of integers wrap, as Cassandra's do.
class Sum : public AggregateState {
 public:
  explicit Sum(const TypeRef& type) : kind_(kind_of(type)), sum_(*convert_number(TypeKind::bigint, bigint(0), kind_)) {}
  Status add(BytesView value) override {
    if (value.empty()) return {};
    TRY(sum_, compute(ArithmeticOperator::add, kind_, sum_, value));
    return {};
  }
  Result<FunctionValue> result() const override { return sum_; }

 private:
  TypeKind kind_;
  Bytes sum_;
};

// Of floats and doubles: added as doubles, with what each addition lost carried on to the next one (Kahan), as in Cassandra.
template <bool kAverage>
class FloatingSum : public AggregateState {
 public:
  explicit FloatingSum(const TypeRef& type) : kind_(type->kind) {}
  Status add(BytesView value) override {
    if (value.empty()) return {};
    const double number = to_double(kind_, value), next = number - lost_, sum = sum_ + next;
    lost_ = (sum - sum_) - next;
    sum_ = sum;
    plain_ += number;
    ++count_;
    return {};
  }
  Result<FunctionValue> result() const override {
    // What was lost of infinity is no number.
    double sum = std::isnan(sum_) ? plain_ : sum_;
    if (kAverage && count_ != 0) sum /= static_cast<double>(count_);
    TRY(Bytes value, convert_number(TypeKind::double_, double_bytes(sum), kind_));
    return value;
  }

 private:
  TypeKind kind_;
  double sum_ = 0, lost_ = 0, plain_ = 0;
  int64_t count_ = 0;
};

// Each value moves the average by its share, rounded: that is how Cassandra's comes by its digits.
class DecimalAverage : public AggregateState {
 public:
  explicit DecimalAverage(const TypeRef&) {}
  Status add(BytesView value) override {
    if (value.empty()) return {};
    TRY(const Decimal difference, subtract(Decimal::from_bytes(value), average_));
    TRY(average_, ringlet::add(average_, share(difference, ++count_)));
    return {};
  }
  Result<FunctionValue> result() const override { return average_.to_bytes(); }

 private:
  Decimal average_;
  int64_t count_ = 0;
};

// Sums without bound and divides once: an average of ints cannot overflow.
class Average : public AggregateState {
 public:
  explicit Average(const TypeRef& type)
      : kind_(kind_of(type)), sum_(*convert_number(TypeKind::bigint, bigint(0), TypeKind::varint)) {}
  Status add(BytesView value) override {
    if (value.empty()) return {};
    TRY(const Bytes wide, convert_number(kind_, value, TypeKind::varint));
    TRY(sum_, compute(ArithmeticOperator::add, TypeKind::varint, sum_, wide));
    ++count_;
    return {};
  }
  Result<FunctionValue> result() const override {
    if (count_ == 0) {
      TRY(Bytes zero, convert_number(TypeKind::varint, sum_, kind_));
      return zero;
    }
    TRY(const Bytes count, convert_number(TypeKind::bigint, bigint(count_), TypeKind::varint));
    TRY(const Bytes average, compute(ArithmeticOperator::divide, TypeKind::varint, sum_, count));
    TRY(Bytes narrow, convert_number(TypeKind::varint, average, kind_));
    return narrow;
  }

 private:
  TypeKind kind_;
  Bytes sum_;
  int64_t count_ = 0;
};

template <class State>
std::unique_ptr<AggregateState> start(const TypeRef& type) {
  return std::make_unique<State>(type);
}

}  // namespace

std::unique_ptr<AggregateState> start_count() { return std::make_unique<Count>(); }

Result<Aggregate> find_aggregate(const std::string& name, const TypeRef& argument) {
  if (name == "count") return Aggregate{native_type(TypeKind::bigint), [](const TypeRef&) { return start_count(); }};
  if (name == "min") return Aggregate{argument, start<Extreme<false>>};
  if (name == "max") return Aggregate{argument, start<Extreme<true>>};
  if (!is_number(argument->kind))
    return fail(Errc::invalid, "Invalid call to function " + name +
                                   ", none of its type signatures match (known type signatures: " + "system." + name +
                                   " : (number) -> number)");
  if (argument->kind == TypeKind::float_ || argument->kind == TypeKind::double_)
    return Aggregate{argument, name == "sum" ? start<FloatingSum<false>> : start<FloatingSum<true>>};
  if (name == "sum") return Aggregate{argument, start<Sum>};
  return Aggregate{argument, argument->kind == TypeKind::decimal ? start<DecimalAverage> : start<Average>};
}

}  // namespace ringlet::cql
