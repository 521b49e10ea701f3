// StatementRun: one statement that goes the long way, for as long as it runs: counted and timed when this ends, and listed until then.
// On the shard's thread.
//
// What ends before ended() counts as the client's mistake: most of it is a statement that makes no sense.
#pragma once

#include <optional>
#include <string_view>

#include "core/storage/shard/request_counts.h"

namespace ringlet {

// Disk errors of replicas reach the coordinator as Errc::timeout, but nothing was late: they count as Errc::io.
Errc counted_code(const Error& error);

class StatementRun {
 public:
  // `requests`: null for the node's own statements, which nobody counts. The text outlives this.
  StatementRun(RequestCounts* requests, const Clock& clock, std::string_view text);
  ~StatementRun();
  StatementRun(const StatementRun&) = delete;

  void is(StatementKind kind) { kind_ = kind; }
  Status passed(Status step) {  // one of several; passes it on
    if (!step) failure_ = counted_code(step.error());
    return step;
  }
  template <class T>
  Result<T> ended(Result<T> result) {  // passes it on
    failure_ = result ? std::nullopt : std::optional(counted_code(result.error()));
    return result;
  }

  // The others that run on this shard, from RequestCounts::newest_run on.
  const StatementRun* next() const { return next_; }
  std::string_view text() const { return text_; }
  Instant begun() const { return begun_; }

 private:
  RequestCounts* const requests_;
  const Clock& clock_;
  const std::string_view text_;
  const Instant begun_;
  StatementKind kind_ = StatementKind::other;
  std::optional<Errc> failure_ = Errc::invalid;
  StatementRun *next_ = nullptr, *previous_ = nullptr;
};

}  // namespace ringlet
