// What now(), uuid() and their family see during one statement, and the memory that its values are made in.
#pragma once

#include "core/cql/expr/terms.h"
#include "core/env/request_context.h"
#include "core/env/rng.h"
#include "core/time/stamps.h"

namespace ringlet {

class StatementEvaluation final : public cql::EvaluationContext {
 public:
  // `node` goes into time uuids, so that two nodes never make the same one. `requests`: the memory of all of them; null: nobody counts
  // it. One value is made at a time, and may take as much once more.
  StatementEvaluation(const Clock& clock, Stamps& stamps, Rng& dice, uint64_t node, const MemoryBudget* requests)
      : clock_(clock),
        stamps_(stamps),
        dice_(dice),
        node_(node),
        memory_(requests == nullptr ? SIZE_MAX : requests->bytes()) {}
  Timestamp now() override {  // looked up when first asked for: most statements never do
    if (now_ == kNoTimestamp) now_ = clock_.wall();
    return now_;
  }
  Uuid time_uuid() override { return ringlet::time_uuid(ticks_of(stamps_.next()), node_); }
  Uuid random_uuid() override {
    const uint64_t high = dice_.next(), low = dice_.next();
    return ringlet::random_uuid(high, low);
  }
  size_t memory() const override { return memory_; }

 private:
  const Clock& clock_;
  Timestamp now_ = kNoTimestamp;
  Stamps& stamps_;
  Rng& dice_;
  const uint64_t node_;
  const size_t memory_;
};

}  // namespace ringlet
