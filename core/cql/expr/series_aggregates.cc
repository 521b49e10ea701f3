// The aggregates that Cassandra lacks, on the operators of core/series. Each gives null for no values.
#include <algorithm>

#include "core/cql/expr/aggregates.h"
#include "core/cql/expr/number.h"
#include "core/series/ranks.h"
#include "core/series/scan.h"
#include "core/series/steps.h"

namespace ringlet::cql {
namespace {

using series::Word;

class OfNumbers : public AggregateState {
 public:
  explicit OfNumbers(const Type& type) : type_(type), kind_(word_kind(type)) {}
  Status add(BytesView value) override {
    if (value.empty()) return {};
    const Word word = to_word(type_, value);
    add_numbers({&word, 1});
    return {};
  }

 protected:
  const Type& type_;  // the plan's
  series::Kind kind_;
};

class Rank : public OfNumbers {
 public:
  using OfNumbers::OfNumbers;
  void set_percent(double percent) override { percent_ = percent; }
  void add_numbers(std::span<const Word> words) override { values_.insert(values_.end(), words.begin(), words.end()); }
  size_t bytes() const override { return values_.capacity() * sizeof(Word); }
  Result<FunctionValue> result() const override {
    if (values_.empty()) return FunctionValue{};
    if (!percent_) return double_bytes(series::median(kind_, values_));
    const double lowest_rank = 100 / static_cast<double>(values_.size());
    const Word word = *series::percentile(kind_, values_, std::max(*percent_, lowest_rank));
    return from_word(series::kind_of(type_) == series::Kind::bytes ? *native_type(TypeKind::double_) : type_, word);
  }

 private:
  mutable std::vector<Word> values_;  // their order does not matter
  std::optional<double> percent_;     // none: the median
};

class Deviation : public OfNumbers {
 public:
  using OfNumbers::OfNumbers;
  void add_numbers(std::span<const Word> words) override { moments_.add(kind_, series::kNeedsMoments, {}, words); }
  void merge(const series::Summary& summary) override { moments_.merge(kind_, series::kNeedsMoments, summary); }
  size_t bytes() const override { return sizeof moments_; }
  Result<FunctionValue> result() const override {
    return moments_.count > 1 ? double_bytes(moments_.standard_deviation()) : FunctionValue{};
  }

 private:
  series::Summary moments_;
};

class Increase : public OfNumbers {
 public:
  using OfNumbers::OfNumbers;
  void add_numbers(std::span<const Word>) override {}
  void add_step(double increase) override { sum_.add(increase); }
  Result<FunctionValue> result() const override { return has_value ? double_bytes(sum_.value()) : FunctionValue{}; }

 private:
  series::RealSum sum_;
};

class TimeWeighted : public OfNumbers {
 public:
  using OfNumbers::OfNumbers;
  void add_numbers(std::span<const Word> words) override {
    for (const Word word : words) mean_.add_reading(series::real_of(kind_, word));
  }
  series::TimeWeightedMean* weighted_mean() override { return &mean_; }
  size_t bytes() const override { return sizeof mean_; }
  Result<FunctionValue> result() const override {
    return mean_.empty() ? FunctionValue{} : double_bytes(mean_.value());
  }

 private:
  series::TimeWeightedMean mean_;
};

template <class State>
std::unique_ptr<AggregateState> start_of_numbers(const TypeRef& type) {
  return std::make_unique<State>(*type);
}

}  // namespace

series::Kind word_kind(const Type& type) {
  return type.kind == TypeKind::varint || type.kind == TypeKind::decimal ? series::Kind::real : series::kind_of(type);
}

Word to_word(const Type& type, BytesView value) {
  if (word_kind(type) == series::Kind::real) return series::word_of(to_double(type.kind, value));
  Word word = (value[0] & 0x80) != 0 ? UINT64_MAX : 0;
  for (const char byte : value) word = word << 8 | static_cast<uint8_t>(byte);
  return word;
}

Result<Bytes> from_word(const Type& type, Word word) {
  Bytes bytes;
  ByteWriter(bytes).big<uint64_t>(word);
  using enum TypeKind;
  if (type.kind == double_ || type.kind == bigint || type.kind == timestamp || type.kind == counter) return bytes;
  return convert_number(word_kind(type) == series::Kind::real ? double_ : bigint, bytes, type.kind);
}

std::optional<Aggregate> find_series_aggregate(const std::string& name, const TypeRef& argument) {
  const TypeRef real = native_type(TypeKind::double_);
  if (name == "percentile")
    return Aggregate{AggregateKind::rank, series::kind_of(*argument) == series::Kind::bytes ? real : argument,
                     start_of_numbers<Rank>};
  if (name == "median") return Aggregate{AggregateKind::rank, real, start_of_numbers<Rank>};
  if (name == "stddev") return Aggregate{AggregateKind::deviation, real, start_of_numbers<Deviation>};
  if (name == "increase") return Aggregate{AggregateKind::increase, real, start_of_numbers<Increase>};
  if (name == "time_weighted_avg") return Aggregate{AggregateKind::time_weighted, real, start_of_numbers<TimeWeighted>};
  return std::nullopt;
}

}  // namespace ringlet::cql
