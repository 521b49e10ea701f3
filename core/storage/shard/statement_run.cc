// The runs of a shard are a list, linked through themselves: nothing is allocated for it.
#include "core/storage/shard/statement_run.h"

#include "core/base/error_payload.h"

namespace ringlet {

Errc counted_code(const Error& error) {
  const auto* timeout = error.payload.get<Timeout>();
  return timeout != nullptr && !timeout->broken_replicas.empty() ? Errc::io : error.code;
}

StatementRun::StatementRun(RequestCounts* requests, const Clock& clock, std::string_view text)
    : requests_(requests), clock_(clock), text_(text), begun_(requests != nullptr ? clock.now() : Instant{}) {
  if (requests == nullptr) return;
  next_ = requests->newest_run;
  if (next_ != nullptr) next_->previous_ = this;
  requests->newest_run = this;
}

StatementRun::~StatementRun() {
  if (requests_ == nullptr) return;
  (previous_ != nullptr ? previous_->next_ : requests_->newest_run) = next_;
  if (next_ != nullptr) next_->previous_ = previous_;
  StatementCounts& counts = requests_->statements;
  counts.count(kind_);
  counts.add_time(kind_, clock_.now() - begun_);
  if (failure_) counts.add_failure(kind_, *failure_);
}

}  // namespace ringlet
