// Each request has one filter, because some brokers limit their number in a packet.
#include "net/mqtt/subscription_changes.h"

#include <algorithm>

namespace ringlet::mqtt {
namespace {

constexpr Duration kCloseFollowsRefusalWithin = seconds(5);
constexpr size_t kNamedRefusalsMax = 5;

bool is_refusal(uint8_t code) { return code >= static_cast<uint8_t>(Reason::unspecified); }

// Not authorized, topic filter invalid, and shared or wildcard subscriptions not supported.
bool is_about_filter(uint8_t code) { return code == 0x87 || code == 0x8F || code == 0x9E || code == 0xA2; }

// It ends with the reasons, because the broker's own words may follow.
std::string refusals_in_words(const std::map<std::string, uint8_t>& refusals) {
  const bool is_single = refusals.size() == 1;
  std::string filters, reasons;
  size_t named = 0;
  for (const auto& [filter, code] : refusals) {
    if (named++ == kNamedRefusalsMax) break;
    filters.append(filters.empty() ? "" : " and ").append(filter);
    reasons.append(reasons.empty() ? "" : "; ");
    reasons += code == kClosedWithoutCode ? "it closes the connection" : "its reason code is " + std::to_string(code);
    if (!is_single) reasons.append(" for ").append(filter);
  }
  if (refusals.size() > kNamedRefusalsMax)
    filters += " and " + std::to_string(refusals.size() - kNamedRefusalsMax) + " more";
  return "the broker refused the subscription to " + filters + ": bind " + (is_single ? "its rule" : "their rules") +
         " to other sources with `ringlet mqtt set FILTER --source NAME`, or let the source's user read these topics "
         "(" +
         reasons + ")";
}

}  // namespace

// A withheld filter counts as refused without a request.
std::vector<std::string> SubscriptionChanges::due_filters(const ingest::Filters& wanted, Instant now) {
  std::erase_if(answers_, [&wanted](const auto& answer) { return !wanted.contains(answer.first); });
  closing_.keep_only(wanted);
  answers_.merge(closing_.withheld(now));
  std::vector<std::string> due;
  for (const std::string& filter : wanted)
    if (!answers_.contains(filter)) due.push_back(filter);
  has_more_ = closing_.has_suspects() && due.size() > 1;
  if (!has_more_) return due;
  return {std::ranges::min(due, {}, [this](const std::string& filter) { return closing_.closes_at(filter); })};
}

bool SubscriptionChanges::request(const ingest::Filters& wanted, uint8_t version, Instant now, Bytes& out) {
  if (!requests_.empty()) return false;
  const auto ask = [&](PacketType type, PacketType answer, const std::string& filter) {
    last_id_ = static_cast<uint16_t>(last_id_ % UINT16_MAX + 1);
    requests_[last_id_] = {answer, filter};
    encode_subscription(type, version, last_id_, filter, out);
  };
  for (const std::string& filter : due_filters(wanted, now)) {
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

Status SubscriptionChanges::take_answer(const Packet& packet, uint8_t version, Instant now) {
  TRY(const SubscriptionAck ack, decode_subscription_ack(packet, version));
  const auto asked = requests_.find(ack.id);
  if (asked == requests_.end() || asked->second.answer != packet.type)
    return fail(Errc::protocol, "a subscription was answered that nobody had requested");
  const std::string filter = std::move(asked->second.filter);
  requests_.erase(asked);
  if (packet.type == PacketType::unsuback) {
    recorded_.erase(filter);
    return {};
  }
  answers_[filter] = ack.code;
  if (is_refusal(ack.code))
    last_refusal_ = {filter, ack.code, now};
  else
    closing_.note_granted(filter);
  return {};
}

// The cause may be a filter that was just refused, or else the first one without an answer.
bool SubscriptionChanges::note_close(std::optional<Reason> reason, Instant now) {
  if (reason == Reason::taken_over || reason == Reason::shutting_down) return false;
  if (last_refusal_ && now < last_refusal_->at + kCloseFollowsRefusalWithin)
    return closing_.note_close(last_refusal_->filter, last_refusal_->code, now);
  if (requests_.empty() || requests_.begin()->second.answer != PacketType::suback) return false;
  const auto code = static_cast<uint8_t>(reason.value_or(Reason::success));
  const bool is_certain = is_about_filter(code) && requests_.size() == 1;
  return closing_.note_close(requests_.begin()->second.filter, is_certain ? std::optional(code) : std::nullopt, now);
}

void SubscriptionChanges::retry_refused() {
  std::erase_if(answers_, [](const auto& answer) { return is_refusal(answer.second); });
}

void SubscriptionChanges::repeat_granted() {
  std::erase_if(answers_, [](const auto& answer) { return !is_refusal(answer.second); });
}

std::string SubscriptionChanges::warning() const {
  std::map<std::string, uint8_t> refusals = answers_;
  std::erase_if(refusals, [](const auto& answer) { return !is_refusal(answer.second); });
  if (!refusals.empty()) return refusals_in_words(refusals);
  for (const auto& [filter, code] : answers_)
    if (code == 0)
      return "the broker grants " + filter + " only at QoS 0, so an outage loses messages: allow QoS 1 there";
  return "";
}

}  // namespace ringlet::mqtt
