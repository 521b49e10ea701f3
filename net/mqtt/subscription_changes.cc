// Each request has one filter, because some brokers limit their number in a packet.
#include "net/mqtt/subscription_changes.h"

#include <algorithm>

namespace ringlet::mqtt {
namespace {

bool is_refusal(uint8_t code) { return code >= static_cast<uint8_t>(Reason::unspecified); }

}  // namespace

bool SubscriptionChanges::request(const ingest::Filters& wanted, uint8_t version, Bytes& out) {
  if (is_waiting()) return false;
  const auto ask = [&](PacketType type, PacketType answer, const std::string& filter) {
    last_id_ = static_cast<uint16_t>(last_id_ % UINT16_MAX + 1);
    requests_[last_id_] = {answer, filter};
    encode_subscription(type, version, last_id_, filter, out);
  };
  std::erase_if(answers_, [&wanted](const auto& answer) { return !wanted.contains(answer.first); });
  for (const std::string& filter : wanted) {
    if (answers_.contains(filter)) continue;
    recorded_.insert(filter);
    ask(PacketType::subscribe, PacketType::suback, filter);
  }
  if (is_waiting()) return true;
  for (const std::string& filter : recorded_) {
    const auto needs_it = [&filter](const auto& answer) {
      return is_refusal(answer.second) && ingest::filters_overlap(answer.first, filter);
    };
    if (!wanted.contains(filter) && std::ranges::none_of(answers_, needs_it))
      ask(PacketType::unsubscribe, PacketType::unsuback, filter);
  }
  return is_waiting();
}

Status SubscriptionChanges::take_answer(const Packet& packet, uint8_t version) {
  TRY(const SubscriptionAck ack, decode_subscription_ack(packet, version));
  const auto asked = requests_.find(ack.id);
  if (asked == requests_.end() || asked->second.answer != packet.type)
    return fail(Errc::protocol, "a subscription was answered that nobody had requested");
  if (packet.type == PacketType::suback)
    answers_[asked->second.filter] = ack.code;
  else
    recorded_.erase(asked->second.filter);
  requests_.erase(asked);
  return {};
}

void SubscriptionChanges::retry_refused() {
  std::erase_if(answers_, [](const auto& answer) { return is_refusal(answer.second); });
}

void SubscriptionChanges::repeat_granted() {
  std::erase_if(answers_, [](const auto& answer) { return !is_refusal(answer.second); });
}

std::string SubscriptionChanges::warning() const {
  for (const auto& [filter, code] : answers_)
    if (is_refusal(code))
      return "the broker refused the subscription to " + filter +
             ": let the source's user read these topics (its reason code is " + std::to_string(code) + ")";
  for (const auto& [filter, code] : answers_)
    if (code == 0)
      return "the broker grants " + filter + " only at QoS 0, so an outage loses messages: allow QoS 1 there";
  return "";
}

}  // namespace ringlet::mqtt
