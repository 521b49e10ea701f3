// Any bytes as what a broker sends, in pieces (the first byte says how large) and at once: both must give the same answers.
// The bytes are also tried as a stored source, as a peer's report, as a topic's payloads, and as lines with the filters of rules.
#include <algorithm>
#include <cstdint>
#include <ranges>
#include <vector>

#include "core/base/must.h"
#include "core/features/ingest/mqtt/seen_payloads.h"
#include "core/features/ingest/mqtt/topic_levels.h"
#include "core/features/ingest/sources/holders.h"
#include "core/features/ingest/sources/source.h"
#include "core/peer/peer_envelope.h"
#include "net/mqtt/subscription_changes.h"

using namespace ringlet;
using namespace ringlet::mqtt;

namespace {

Status take(const Packet& packet, uint8_t version, SubscriptionChanges& changes, Bytes& answers) {
  if (packet.type == PacketType::connack) {
    TRY_STATUS(decode_connack(packet, version));
  } else if (packet.type == PacketType::publish) {
    TRY(const Publish publish, decode_forwarded_publish(packet, version));
    answers.append(publish.topic).append(publish.payload).append(publish.defect);
  } else if (packet.type == PacketType::pubrel) {
    TRY_STATUS(decode_release(packet));
  } else if (packet.type == PacketType::disconnect) {
    answers += static_cast<char>(decode_disconnect(packet)) + Bytes(decode_reason_string(packet, 5));
    changes.note_close(decode_disconnect(packet), Instant{});
  } else if (packet.type == PacketType::pingresp) {
    changes.retry_refused();
  } else {
    TRY_STATUS(changes.take_answer(packet, version, Instant{}));
  }
  changes.request({"a/#", "b"}, version, Instant{}, answers);
  answers += changes.warning();
  return {};
}

Bytes answers_to(BytesView bytes, size_t piece, uint8_t version) {
  PacketReader reader(Peer::broker);
  ingest::Filters recorded{"a/+", "c"};
  ClosingFilters closing;
  SubscriptionChanges changes(recorded, closing);
  for (Bytes answers;;) {
    const auto packet = reader.next();
    if (!packet || (*packet && !take(**packet, version, changes, answers))) return answers + "closed";
    if (*packet) continue;
    if (bytes.empty()) return answers;
    reader.feed(bytes.substr(0, piece));
    bytes.remove_prefix(std::min(piece, bytes.size()));
  }
}

// Without the prefix of a shared subscription, a filter is also a topic that its rule matches.
void check_subscriptions(BytesView lines) {
  std::vector<ingest::MqttRule> rules;
  for (const auto line : std::views::split(lines.substr(0, 512), '\n'))
    if (ingest::check_filter(BytesView(line))) rules.push_back({Bytes(BytesView(line))});
  const ingest::Filters filters = ingest::subscriptions_for(rules);
  for (const std::string& filter : filters) MUST(ingest::is_subscription(filter));
  std::vector<ingest::Tag> tags;
  for (const ingest::MqttRule& rule : rules) {
    const BytesView topic = ingest::without_share(rule.filter);
    const auto matches = [&](const std::string& filter) { return ingest::match_topic(filter, topic, tags); };
    MUST(std::ranges::count_if(filters, matches) == 1);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (auto seen = ingest::decode_seen_payloads({reinterpret_cast<const char*>(data), size})) {
    seen->note(static_cast<uint32_t>(size), seen->judge(static_cast<uint32_t>(size), size % 2 == 0));
    MUST(ingest::decode_seen_payloads(ingest::encode_seen_payloads(*seen)).value() == *seen);
  }
  if (size == 0) return 0;
  const BytesView bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  const uint8_t version = data[0] < 128 ? 4 : 5;
  MUST(answers_to(bytes, bytes.size(), version) == answers_to(bytes, data[0] % 32 + size_t{1}, version));
  check_subscriptions(bytes);
  if (const auto source = ingest::decode_source(bytes)) MUST(ingest::decode_source(encode_source(*source)) == *source);
  Bytes envelope = begin_envelope(PeerTag::mqtt_sources).append(bytes);
  seal_envelope(envelope);
  if (const auto all = ingest::decode_source_progresses(bytes))
    MUST(ingest::decode_source_progresses(ingest::encode_source_progresses(*all)).has_value());
  if (const auto report = ingest::decode_sources_report(envelope))
    MUST(ingest::decode_sources_report(encode_sources_report(*report)).has_value());
  return 0;
}
