// The aggregate functions: values in, one value out. Nulls are skipped, as are empty numbers.
#pragma once

#include <memory>

#include "core/base/must.h"
#include "core/cql/expr/functions.h"
#include "core/series/summary.h"

namespace ringlet::series {
class TimeWeightedMean;
}

namespace ringlet::cql {

class AggregateState {
 public:
  virtual ~AggregateState() = default;
  virtual Status add(BytesView value) = 0;
  virtual Status add_at(BytesView /*position*/, BytesView value) {
    return add(value);
  }  // the position of the value's row
  // Like add() for each value, which is the lowest `width` bytes of its word, big-endian.
  virtual Status add_words(std::span<const uint64_t> words, size_t width);
  virtual void add_count(uint64_t) { MUST(false); }                         // of count() only: so many values
  virtual void merge(const series::Summary&) { MUST(false); }               // of sum(), avg() and stddev()
  virtual void add_numbers(std::span<const series::Word>) { MUST(false); }  // where takes_points()
  virtual void add_step(double /*increase*/) { MUST(false); }               // of increase()
  virtual series::TimeWeightedMean* weighted_mean() { return nullptr; }     // of time_weighted_avg()
  virtual bool is_mean_of_nothing() const { return false; }                 // whose result is 0, as in Cassandra
  virtual bool has_wrapped() const { return false; }                        // a sum that its type cannot hold
  virtual void set_percent(double) { MUST(false); }
  virtual Result<FunctionValue> result() const = 0;  // may be asked before anything was added
  virtual size_t bytes() const { return 0; }         // held of what was added, where it may be much

  bool has_value = false;  // set by the table of groups, which needs to know
};

// sum: avg too. rank: percentile and median.
enum class AggregateKind : uint8_t { count, min, max, sum, first, last, deviation, rank, increase, time_weighted };
inline bool is_at_end(AggregateKind kind) { return kind == AggregateKind::first || kind == AggregateKind::last; }
inline bool takes_steps(AggregateKind kind) {
  return kind == AggregateKind::increase || kind == AggregateKind::time_weighted;
}
inline bool takes_points(AggregateKind kind) { return kind == AggregateKind::rank || takes_steps(kind); }
inline bool needs_group_plan(AggregateKind kind) { return kind == AggregateKind::deviation || takes_points(kind); }

struct Aggregate {
  AggregateKind kind;
  TypeRef result;
  std::unique_ptr<AggregateState> (*start)(const TypeRef& argument);
};

// Errors: an argument that cannot be summed.
Result<Aggregate> find_aggregate(const std::string& name, const TypeRef& argument);
std::unique_ptr<AggregateState> start_count();
std::optional<Aggregate> find_series_aggregate(const std::string& name, const TypeRef& argument);  // of a number

// Numbers and timestamps as the words of core/series. A varint or a decimal becomes a double.
series::Kind word_kind(const Type& type);
series::Word to_word(const Type& type, BytesView value);  // REQUIRES: it is not empty
Result<Bytes> from_word(const Type& type, series::Word word);

}  // namespace ringlet::cql
