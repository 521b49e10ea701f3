// Courier: decides what to send to one destination, and when. Pure.
//
// Always holds
//   - one request is open at a time, and changes go out in their order
//   - a rate limit only delays changes, which then share a message. A flapping alert never delays another one
//   - all waits are in running time
#pragma once

#include "core/features/alerts/messages.h"

namespace ringlet::alerts {

class Courier {
 public:
  struct Situation {
    Now now;
    std::span<const Rule> rules;
    std::string node{};
    uint64_t released = UINT64_MAX;  // changes with a higher revision belong to a pass that has not ended
    bool is_healthy = true;
  };

  explicit Courier(Ledger& ledger) : ledger_(ledger) {}
  void configure(Destination destination);  // a change ends the wait for a retry
  const Destination& destination() const { return destination_; }

  // Call finish() after a request. Without one, ask again at due(), and when the ledger changes.
  std::optional<Request> next(const Situation& situation);
  Instant due() const { return due_; }
  void finish(Attempt attempt, Instant now);
  void add_attempt(Attempt attempt);

  DestinationStatus status() const;
  std::string problem() const;  // empty unless it keeps failing

 private:
  std::vector<ChangeRef> announced(std::span<const Rule> rules) const;
  void take_changes(const Situation& situation);
  void take_repeats(const Situation& situation);
  void charge(Instant now);

  Ledger& ledger_;
  Destination destination_;
  Instant due_ = kNever, retry_at_{}, repeat_at_{};
  uint32_t failures_ = 0;  // in a row
  std::string error_;
  size_t changes_max_ = kWaitingMax;
  std::vector<Attempt> attempts_;

  // The open request.
  bool is_sending_ = false;
  Message message_;
  std::vector<Queue::Place> places_;
  uint64_t reported_drops_ = 0;

  // When the allowance of messages will be whole again: the destination's, and each alert's by its hash.
  Instant rested_at_{};
  std::map<uint64_t, Instant> alerts_rested_at_;

  // For Alertmanager.
  std::map<uint64_t, std::pair<Instant, ChangeRef>> resolved_;
  size_t repeated_ = 0, repeat_count_ = 0;  // alerts in this round of repeats
};

}  // namespace ringlet::alerts
