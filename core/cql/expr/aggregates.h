// count, min, max, sum, avg, first, last: values in, one value out. Nulls are skipped, as are empty numbers.
#pragma once

#include <memory>

#include "core/base/must.h"
#include "core/cql/expr/functions.h"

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
  virtual void add_count(uint64_t) { MUST(false); }  // of count() only: so many values
  virtual Result<FunctionValue> result() const = 0;  // may be asked before anything was added
  virtual size_t bytes() const { return 0; }         // held of what was added, where it may be much
};

enum class AggregateKind : uint8_t { count, extreme, sum, first, last };  // extreme: min and max; sum: avg too

struct Aggregate {
  AggregateKind kind;
  TypeRef result;
  std::unique_ptr<AggregateState> (*start)(const TypeRef& argument);
};

// Errors: an argument that cannot be summed.
Result<Aggregate> find_aggregate(const std::string& name, const TypeRef& argument);
std::unique_ptr<AggregateState> start_count();

}  // namespace ringlet::cql
