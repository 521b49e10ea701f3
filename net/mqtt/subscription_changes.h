// SubscriptionChanges: the requests that give a session the wanted filters, during one connection. Pure.
//
// Always holds
//   - each connection subscribes to every wanted filter, because a broker may have started from an older copy of its sessions
//   - an old filter ends only after the new ones that overlap it were granted, so a change of rules leaves no gap
//   - a filter is in `recorded` from its request until the broker has confirmed its end
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/features/ingest/sources/subscriptions.h"
#include "net/mqtt/packet.h"

namespace ringlet::mqtt {

class SubscriptionChanges {
 public:
  explicit SubscriptionChanges(ingest::Filters& recorded) : recorded_(recorded) {}

  // Appends the requests that are due, unless earlier ones are unanswered. Returns whether there were any.
  bool request(const ingest::Filters& wanted, uint8_t version, Bytes& out);
  Status take_answer(const Packet& packet, uint8_t version);  // SUBACK or UNSUBACK. Errc::protocol
  void retry_refused();                                       // with the next request()
  void repeat_granted();                                      // likewise. The broker then replays its retained messages
  bool is_waiting() const { return !requests_.empty(); }
  std::string warning() const;  // about a filter that was refused or granted only at QoS 0

 private:
  struct Request {
    PacketType answer;
    std::string filter;
  };

  ingest::Filters& recorded_;
  std::map<std::string, uint8_t> answers_;  // the granted QoS, or a code of failure
  std::map<uint16_t, Request> requests_;
  uint16_t last_id_ = 0;
};

}  // namespace ringlet::mqtt
