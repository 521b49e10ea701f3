// Subscriber: one connection to a broker, which opens or resumes a source's session and receives its messages.
//
// Always holds
//   - the session is never started clean and never deleted, so what was not acknowledged comes again
//   - it announces no limit on a packet's size, because the broker would drop larger messages without a trace
//   - a node whose rules may be outdated acknowledges no message that matches none of them
//   - a live message never has the retain flag. With Retain As Published it could be taken for a replay, and be skipped
#pragma once

#include <memory>
#include <string>

#include "core/features/ingest/service/held_source.h"
#include "net/mqtt/broker_window.h"
#include "net/mqtt/queue_probe.h"
#include "net/mqtt/receiver.h"
#include "net/mqtt/subscription_changes.h"

namespace ringlet::mqtt {

inline constexpr Duration kStableAfter = seconds(120);  // no other client with the same ID has displaced it

struct ConnectionEnd {
  std::string error;
  bool was_accepted = false, was_closed_by_broker = false, is_version_refused = false;
  bool has_withheld_filter = false;  // which explains the close
};

class Subscriber final : public Receiver {
 public:
  // `is_contested`: the last connections ended as if another client had the same ID.
  Subscriber(Node& node, std::unique_ptr<Stream> stream, ingest::HeldSource& held, uint8_t version, bool is_contested,
             ClosingFilters& closing_filters, Bytes& read_buffer);

  Task<ConnectionEnd> run();

 private:
  bool has_current_login() override { return true; }
  void before_storing() override;
  Reason on_settled(const ingest::Message& message) override;

  Task<Status> read_packets();
  Status handle(const Packet& packet);
  Status open_session(const Packet& packet);
  Status receive(const Packet& packet);
  void follow_filters();
  Task<void> keep_time();
  void request_what_is_due();
  void update_status();
  void report_progress();
  Task<void> leave();

  const Node& own_node_;
  ingest::HeldSource& held_;
  Session unreleased_;
  SubscriptionChanges changes_;
  // Before the last subscriptions, these were: wanted; in the session since before this connection; delivering without a queue.
  ingest::Filters known_filters_, resumed_filters_, unbroken_filters_;
  Instant ask_retained_at_ = kNever;
  Duration ask_retained_after_ = seconds(2);
  BrokerWindow window_;
  QueueProbe probe_;
  ConnectionEnd end_;
  std::optional<Reason> close_reason_;  // that the broker gave
  std::string expiry_warning_;
  std::string refusal_words_;  // of the last answer to a subscription that had a reason string
  Duration between_pings_{};
  Instant contested_until_{}, next_ping_{}, next_retry_{};
  bool is_reading_ = true, has_timed_out_ = false, has_settled_any_ = false;
  TaskGroup tasks_;
};

}  // namespace ringlet::mqtt
