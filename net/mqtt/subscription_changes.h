// SubscriptionChanges: the requests that give a session the wanted filters, during one connection. Pure.
//
// Always holds
//   - each connection subscribes to every wanted filter that is not withheld, because a broker may have started from an older copy of its sessions
//   - an old filter ends only after the new ones that overlap it were granted, so a change of rules leaves no gap
//   - a filter is in `recorded` from its request until the broker has confirmed its end
//   - after a close that a filter may have caused, filters are requested one at a time and suspects last, so the next close shows which
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/features/ingest/sources/subscriptions.h"
#include "net/mqtt/closing_filters.h"
#include "net/mqtt/packet.h"

namespace ringlet::mqtt {

class SubscriptionChanges {
 public:
  SubscriptionChanges(ingest::Filters& recorded, ClosingFilters& closing) : recorded_(recorded), closing_(closing) {}

  // Appends the requests that are due, unless earlier ones are unanswered. Returns whether there were any.
  bool request(const ingest::Filters& wanted, uint8_t version, Instant now, Bytes& out);
  Status take_answer(const Packet& packet, uint8_t version, Instant now);  // SUBACK or UNSUBACK. Errc::protocol
  void retry_refused();                                                    // with the next request()
  void repeat_granted();  // likewise. The broker then replays its retained messages
  // The broker has closed the connection, perhaps with a reason. Returns whether that makes a filter withheld.
  bool note_close(std::optional<Reason> reason, Instant now);
  bool is_waiting() const { return !requests_.empty() || has_more_; }
  std::string warning() const;  // about a filter that was refused or granted only at QoS 0

 private:
  struct Request {
    PacketType answer;
    std::string filter;
  };

  struct Refusal {
    std::string filter;
    uint8_t code = 0;
    Instant at = {};
  };
  std::vector<std::string> due_filters(const ingest::Filters& wanted, Instant now);

  ingest::Filters& recorded_;
  ClosingFilters& closing_;
  std::map<std::string, uint8_t> answers_;  // the granted QoS, or a code of failure
  std::map<uint16_t, Request> requests_;
  std::optional<Refusal> last_refusal_;
  uint16_t last_id_ = 0;
  bool has_more_ = false;  // filters wait for their turn
};

}  // namespace ringlet::mqtt
