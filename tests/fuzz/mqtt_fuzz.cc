// Any bytes as an MQTT connection, in pieces (the first byte says how large) and at once: both must give the same packets. The messages
// among them go through rules for each kind of payload, and the first one through their previews.
// The bytes are also tried as a filter, a stored rule and a stored token.
#include <cstdint>

#include "core/base/must.h"
#include "core/catalog/logins/api_tokens.h"
#include "core/features/ingest/mqtt/message_source.h"
#include "core/features/ingest/mqtt/preview.h"
#include "core/features/ingest/rejection_log.h"
#include "net/mqtt/packet.h"
#include "tests/fuzz/ingest_tables.h"

using namespace ringlet;
using namespace ringlet::mqtt;

namespace {

Status decode(const Packet& packet, uint8_t& version, std::vector<ingest::Message>& messages, Bytes& responses) {
  if (packet.type == PacketType::connect) {
    TRY(const Connect connect, decode_connect(packet));
    version = connect.version;
    encode_connack(version, Reason::success, connect.is_clean, {}, responses);
  } else if (packet.type == PacketType::publish) {
    TRY(const Publish publish, decode_publish(packet, version));
    messages.push_back({Bytes(publish.topic), Bytes(publish.payload), publish.payload.size() + packet.skipped_bytes});
    messages.back().may_repeat = publish.is_retained;
    messages.back().has_marked_rounds = publish.qos == 1;
    messages.back().replay = static_cast<ingest::Replay>(publish.is_retained ? publish.id % 3 : 0);
    encode_ack(PacketType::puback, version, publish.id, Reason::success, responses);
  } else if (packet.type == PacketType::pubrel) {
    TRY_STATUS(decode_release(packet));
  } else if (packet.type == PacketType::subscribe || packet.type == PacketType::unsubscribe) {
    TRY(const Subscription subscription, decode_subscription(packet, version));
    encode_subscription_ack(packet.type, version, subscription, responses);
  }
  return {};
}

Bytes responses_to(BytesView bytes, size_t piece, std::vector<ingest::Message>& messages) {
  PacketReader reader;
  uint8_t version = 4;
  Bytes responses;
  messages.clear();
  while (true) {
    const auto packet = reader.next();
    if (!packet || (*packet && !decode(**packet, version, messages, responses))) return responses + "closed";
    if (*packet) continue;
    if (bytes.empty()) return responses;
    reader.feed(bytes.substr(0, piece));
    bytes.remove_prefix(std::min(piece, bytes.size()));
  }
}

void check_preview(const ingest::MqttRule& rule, const std::string& table, const ingest::Message& message) {
  const auto wanted = [&](const ingest::MqttRule& /*former*/) {
    ingest::MqttRule moved = rule;
    moved.table = table;
    return moved;
  };
  const ingest::RuleChange change{rule.filter, wanted, !rule.column.empty(), false, true};
  if (const auto preview = ingest::preview_message(fuzz::ingest_schema(), {}, {}, change, message))
    MUST(preview->rows.size() <= std::min(preview->points, ingest::kPreviewRowsMax));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const BytesView bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  std::vector<ingest::Message> messages;
  const Bytes at_once = responses_to(bytes, bytes.size(), messages);
  MUST(at_once == responses_to(bytes, data[0] % 32 + size_t{1}, messages));

  const ingest::MqttRule rules[] = {
      {.filter = "m/{t}", .keyspace = "k", .table = "m", .column = "f", .unknown = ingest::UnknownNames::add},
      {.filter = "o/{a}/{d}",
       .keyspace = "k",
       .table = "own",
       .column = "value",
       .unknown = ingest::UnknownNames::ignore},
      {.filter = "l/{a}", .keyspace = "k", .table = "latest", .column = "value", .time_unit_ns = 1'000'000'000},
      {.filter = "f/{t}",
       .keyspace = "k",
       .table = "m",
       .column = "f",
       .unknown = ingest::UnknownNames::add,
       .flatten = true,
       .time_zone = "Europe/Berlin",
       .keys = {"id"},
       .points = "a_b",
       .arrival_time = data[0] % 3 == 0,
       .source_column = data[0] % 5 == 0 ? "source" : ""},
      {.filter = "g/{a}",
       .keyspace = "k",
       .table = "own",
       .column = "value",
       .unknown = ingest::UnknownNames::ignore,
       .flatten = true},
      {.filter = "#", .keyspace = "k"}};
  for (const ingest::MqttRule& rule : rules)
    if (!messages.empty()) check_preview(rule, data[0] % 2 == 0 ? rule.table : "missing", messages.front());
  ingest::MessageSource source(messages, rules);
  fuzz::store_all(source, size_t{1} << (data[0] / 16 + 6));
  MUST(source.committed() == messages.size());

  if (const auto log = ingest::RejectionLog::decode(bytes))
    MUST(ingest::RejectionLog::decode(log->encode())->encode() == log->encode());
  std::vector<ingest::Tag> tags;
  if (ingest::check_filter(bytes)) (void)ingest::match_topic(bytes, "a/b/c", tags);
  if (const auto rule = ingest::decode_rule("a", bytes)) MUST(ingest::decode_rule("a", encode_rule(*rule)) == *rule);
  if (const auto token = decode_token("a", bytes)) MUST(decode_token("a", encode_token(*token))->hash == token->hash);
  return 0;
}
