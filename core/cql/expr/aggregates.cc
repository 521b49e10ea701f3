// One state class for each aggregate, with Cassandra's rules for types, overflow and digits.
#include "core/cql/expr/aggregates.h"

#include <algorithm>

#include "core/cql/expr/number.h"
#include "core/data/value.h"
#include "core/data/value_order.h"

namespace ringlet::cql {
namespace {

Bytes bigint(int64_t value) {
  Bytes bytes;
  ByteWriter(bytes).big<int64_t>(value);
  return bytes;
}

TypeKind kind_of(const TypeRef& type) { return type->kind == TypeKind::counter ? TypeKind::bigint : type->kind; }

// The width of the types whose values are signed integers; else 0.
size_t integer_width(TypeKind kind) {
  if (kind == TypeKind::bigint || kind == TypeKind::timestamp) return 8;
  return kind == TypeKind::int_ ? 4 : kind == TypeKind::smallint ? 2 : kind == TypeKind::tinyint ? 1 : 0;
}
size_t floating_width(TypeKind kind) { return kind == TypeKind::double_ ? 8 : kind == TypeKind::float_ ? 4 : 0; }

int64_t integer_of(uint64_t word, size_t width) {
  return static_cast<int64_t>(word << (64 - 8 * width)) >> (64 - 8 * width);
}

class Count : public AggregateState {
 public:
  Status add(BytesView) override {
    ++count_;
    return {};
  }
  Status add_words(std::span<const uint64_t> words, size_t) override {
    add_count(words.size());
    return {};
  }
  void add_count(uint64_t count) override { count_ += static_cast<int64_t>(count); }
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
  Status add_words(std::span<const uint64_t> words, size_t width) override {
    if (width == integer_width(type_->kind))
      words = best_of(words, [width](uint64_t word) { return integer_of(word, width); });
    else if (width == 8 && type_->kind == TypeKind::double_)
      words = best_of(words, [](uint64_t word) { return ordered_double_bits(word); });
    else if (width == 4 && type_->kind == TypeKind::float_)
      words = best_of(words, [](uint64_t word) { return ordered_float_bits(static_cast<uint32_t>(word)); });
    return AggregateState::add_words(words, width);
  }
  Result<FunctionValue> result() const override { return best_; }
  size_t bytes() const override { return best_ ? best_->size() : 0; }

 private:
  // The first of the best ones, as add() would choose.
  template <class Rank>
  static std::span<const uint64_t> best_of(std::span<const uint64_t> words, Rank rank) {
    if (words.empty()) return words;
    size_t best = 0;
    auto best_rank = rank(words[0]);
    for (size_t i = 1; i < words.size(); ++i) {
      const auto ranked = rank(words[i]);
      if (kLargest ? ranked <= best_rank : ranked >= best_rank) continue;
      best = i;
      best_rank = ranked;
    }
    return words.subspan(best, 1);
  }

  TypeRef type_;
  FunctionValue best_;
};

// The value of the first or last row in clustering order, in whatever order the rows arrive. Of equal positions the earlier one stays.
template <bool kLast>
class AtEnd : public AggregateState {
 public:
  explicit AtEnd(const TypeRef&) {}
  Status add(BytesView value) override { return add_at({}, value); }
  Status add_at(BytesView position, BytesView value) override {
    if (has_value_ && (kLast ? position <= BytesView(position_) : position >= BytesView(position_))) return {};
    has_value_ = true;
    position_ = position;
    value_ = value;
    return {};
  }
  Result<FunctionValue> result() const override { return has_value_ ? FunctionValue(value_) : std::nullopt; }
  size_t bytes() const override { return position_.size() + value_.size(); }

 private:
  Bytes position_, value_;
  bool has_value_ = false;
};

// In the argument's own type: sums of integers wrap, as Cassandra's do.
class Sum : public AggregateState {
 public:
  explicit Sum(const TypeRef& type) : kind_(kind_of(type)), sum_(*convert_number(TypeKind::bigint, bigint(0), kind_)) {}
  Status add(BytesView value) override {
    if (value.empty()) return {};
    if (integer_width(kind_) != 0) {
      uint64_t word = 0;
      for (const char byte : value) word = (word << 8) | static_cast<uint8_t>(byte);
      exact_.add(integer_of(word, integer_width(kind_)));
      return {};
    }
    TRY(sum_, compute(ArithmeticOperator::add, kind_, sum_, value));
    return {};
  }
  Status add_words(std::span<const uint64_t> words, size_t width) override {
    if (width != integer_width(kind_)) return AggregateState::add_words(words, width);
    series::IntegerSum sum = exact_;
    for (const uint64_t word : words) sum.add(integer_of(word, width));
    exact_ = sum;
    return {};
  }
  void merge(const series::Summary& summary) override {
    exact_.add(summary.integer_sum.wrapped);
    exact_.wraps = series::integer_of(series::word_of(exact_.wraps) + series::word_of(summary.integer_sum.wraps));
  }
  bool has_wrapped() const override {
    const size_t width = integer_width(kind_);
    return width != 0 && (exact_.wraps != 0 || integer_of(series::word_of(exact_.wrapped), width) != exact_.wrapped);
  }
  Result<FunctionValue> result() const override {
    const size_t width = integer_width(kind_);
    return width == 0 ? sum_ : bigint(exact_.wrapped).substr(8 - width);
  }

 private:
  TypeKind kind_;
  Bytes sum_;  // of varints and decimals
  series::IntegerSum exact_;
};

// Of floats and doubles: added as doubles, with what each addition lost carried on to the next one (Kahan), as in Cassandra.
template <bool kAverage>
class FloatingSum : public AggregateState {
 public:
  explicit FloatingSum(const TypeRef& type) : kind_(type->kind) {}
  Status add(BytesView value) override {
    if (value.empty()) return {};
    sums_.add(to_double(kind_, value));
    ++count_;
    return {};
  }
  Status add_words(std::span<const uint64_t> words, size_t width) override {
    if (width != floating_width(kind_)) return AggregateState::add_words(words, width);
    series::RealSum sums = sums_;
    for (const uint64_t word : words)
      sums.add(width == 8 ? std::bit_cast<double>(word) : std::bit_cast<float>(static_cast<uint32_t>(word)));
    sums_ = sums;
    count_ += static_cast<int64_t>(words.size());
    return {};
  }
  void merge(const series::Summary& summary) override {
    if (count_ == 0)
      sums_ = summary.real_sum;
    else
      sums_.merge(summary.real_sum);
    count_ += static_cast<int64_t>(summary.count);
  }
  bool is_mean_of_nothing() const override { return kAverage && count_ == 0; }
  Result<FunctionValue> result() const override {
    double sum = sums_.value();
    if (kAverage && count_ != 0) sum /= static_cast<double>(count_);
    TRY(Bytes value, convert_number(TypeKind::double_, double_bytes(sum), kind_));
    return value;
  }

 private:
  TypeKind kind_;
  series::RealSum sums_;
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
  bool is_mean_of_nothing() const override { return count_ == 0; }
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
  Status add_words(std::span<const uint64_t> words, size_t width) override {
    if (width != integer_width(kind_)) return AggregateState::add_words(words, width);
    series::Summary summary;
    summary.count = words.size();
    for (const uint64_t word : words) summary.integer_sum.add(integer_of(word, width));
    merge(summary);
    return {};
  }
  void merge(const series::Summary& summary) override {
    const auto [low, wraps] = summary.integer_sum;
    const Bytes high = wraps == 0 ? Bytes{} : bigint(series::integer_of(series::word_of(wraps) - (low < 0 ? 1 : 0)));
    sum_ = *compute(ArithmeticOperator::add, TypeKind::varint, sum_, high + bigint(low));
    count_ += static_cast<int64_t>(summary.count);
  }
  bool is_mean_of_nothing() const override { return count_ == 0; }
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

Status AggregateState::add_words(std::span<const uint64_t> words, size_t width) {
  char bytes[8];
  for (const uint64_t word : words) {
    store_big(bytes, word);
    TRY_STATUS(add({bytes + 8 - width, width}));
  }
  return {};
}

std::unique_ptr<AggregateState> start_count() { return std::make_unique<Count>(); }

Result<Aggregate> find_aggregate(const std::string& name, const TypeRef& argument) {
  using Kind = AggregateKind;
  if (name == "count")
    return Aggregate{Kind::count, native_type(TypeKind::bigint), [](const TypeRef&) { return start_count(); }};
  if (name == "min") return Aggregate{Kind::min, argument, start<Extreme<false>>};
  if (name == "max") return Aggregate{Kind::max, argument, start<Extreme<true>>};
  if (name == "first") return Aggregate{Kind::first, argument, start<AtEnd<false>>};
  if (name == "last") return Aggregate{Kind::last, argument, start<AtEnd<true>>};
  if (!is_number(argument->kind))
    return fail(Errc::invalid, "Invalid call to function " + name +
                                   ", none of its type signatures match (known type signatures: " + "system." + name +
                                   " : (number) -> number)");
  if (const auto of_series = find_series_aggregate(name, argument)) return *of_series;
  if (argument->kind == TypeKind::float_ || argument->kind == TypeKind::double_)
    return Aggregate{Kind::sum, argument, name == "sum" ? start<FloatingSum<false>> : start<FloatingSum<true>>};
  if (name == "sum") return Aggregate{Kind::sum, argument, start<Sum>};
  return Aggregate{Kind::sum, argument, argument->kind == TypeKind::decimal ? start<DecimalAverage> : start<Average>};
}

}  // namespace ringlet::cql
