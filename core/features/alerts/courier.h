// Courier: decides what to send to one destination, and when. Pure.
//
// Always holds
//   - one request is open at a time, and none is made before the time that a Retry-After names
//   - a rate limit only delays changes, which then share a message. Neither a flapping alert nor one rule's flood delays another
//   - all waits are in running time
#pragma once

#include <list>

#include "core/features/alerts/batcher.h"
#include "core/features/alerts/held_alerts.h"
#include "core/features/alerts/messages.h"

namespace ringlet::alerts {

class Courier {
 public:
  struct Situation {
    Now now;
    std::span<const Rule> rules;
    Origin origin{};
    uint64_t released = UINT64_MAX;  // changes with a higher revision have not been stored yet
    bool is_healthy = true;
  };

  explicit Courier(Ledger& ledger) : ledger_(ledger) {}
  void configure(Destination destination);  // a change ends the wait for a retry
  const Destination& destination() const { return destination_; }

  // Call finish() after a request. Without one, ask again at due(), and when the ledger changes.
  std::optional<Request> next(const Situation& situation);
  Instant due() const { return due_; }
  void finish(Attempt attempt, Instant now, const Reply& reply = {});

  Request test_request(const Origin& origin, Now now) const;
  void add_attempt(Attempt attempt);
  bool note_date(const Reply& reply, Instant now);  // returns whether the receiver's clock was not as expected

  DestinationStatus status() const;
  std::string problem() const;  // empty unless it keeps failing

 private:
  // A mail that some of its recipients have yet to get.
  struct Deferred {
    Request request;
    Instant due{};
    uint32_t attempts = 0;
  };

  std::vector<ChangeRef> announced(const Rule& rule) const;
  int64_t receiver_ahead_ms(Now now) const;
  Instant allowed_at(const Batcher::Batch& candidates) const;
  void take_changes(const Situation& situation);
  void summarize(std::span<const Rule> rules);
  void take_repeats(const Situation& situation);
  std::optional<Request> take_deferred(Instant now);
  void charge(Instant now);
  void on_accepted(Instant now);
  bool suspects_content(uint32_t status, const Reply& reply) const;
  void on_rejected(uint32_t status, Instant now);
  void back_off(Instant now);
  void pass_repeats(Instant now);
  void defer(Recipients recipients, Instant now);

  Ledger& ledger_;
  Destination destination_;
  Batcher batcher_;
  Instant due_ = kNever, retry_at_{}, repeat_at_{};
  uint32_t failures_ = 0;  // in a row
  std::string problem_;
  bool has_gaps_ = false;  // changes were dropped since the queue was last empty
  std::vector<Attempt> attempts_;
  std::list<Deferred> deferred_;

  // The open request.
  bool is_sending_ = false, is_outdated_ = false;  // the second: the destination has been changed since it began
  Message message_;
  Batcher::Batch batch_;
  Deferred mail_;
  uint64_t reported_drops_ = 0;

  // When the allowance of messages will be whole again: the destination's, and each rule's and alert's by its hash.
  Instant rested_at_{};
  std::map<uint64_t, Instant> rules_rested_at_, alerts_rested_at_;

  // For Alertmanager.
  HeldAlerts held_;
  std::optional<Now> receiver_time_;        // at its last response
  size_t repeated_ = 0, repeat_count_ = 0;  // alerts in this round of repeats
};

}  // namespace ringlet::alerts
