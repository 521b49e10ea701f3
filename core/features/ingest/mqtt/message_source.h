// MessageSource: the points in MQTT messages, by the first rule that matches each topic. Pure.
//
// A payload is a bare value, a JSON object, an array of objects or line protocol. Of several lines or objects, the valid ones are stored even
// if the message is rejected.
#pragma once

#include "core/features/ingest/mqtt/mqtt_rule.h"
#include "core/features/ingest/mqtt/seen_payloads.h"
#include "core/features/ingest/mqtt/suggestions.h"
#include "core/features/ingest/point_source.h"

namespace ringlet::ingest {

struct Message {
  std::string topic, payload;
  size_t payload_bytes = 0;  // as sent: more than `payload` has if the packet was too large
  int64_t arrival_ns = 0;
  bool is_skipped = false;         // it is acknowledged, but neither stored nor counted
  bool may_repeat = false;         // it is retained, and from a source or a bridge that is catching up
  bool has_marked_rounds = false;  // its bridge does, so a live reading is not taken for a repeat
  bool is_from_source = false;     // whose subscriptions may be wider than the rules
  bool may_be_retained = false;    // by a broker whose replays can be told from live messages
  bool was_subscribed = false;     // see SeenPayloads::judge()
  bool was_connected = false;      // and the connection has lasted since before it was published or first replayed
  std::string_view defect = {};    // a constant text: what is wrong with the packet that a broker sent

  // Set by TopicMemory.
  std::optional<uint64_t> topic_key = {};
  Replay replay = Replay::unknown;

  // The outcome. Errc::not_found: no rule matches.
  std::optional<Error> rejection;
  size_t rule = SIZE_MAX;  // index of the matching one
  size_t skipped_members = 0;
  std::string skip_reason = {};  // of the first of them
  bool is_repeat = false;        // so it was not stored
  bool has_object_as_text = false;
  bool has_missing_value = false;  // see is_missing_state()
  bool has_doubtful_unit = false;  // of a time: see is_doubtful_guess()
};

class MessageSource final : public PointSource {
 public:
  // The arguments outlive it. It sets each message's `rule` at once, and its `rejection` at the latest when it is committed.
  MessageSource(std::span<Message> messages, std::span<const MqttRule> rules, std::string_view source = kListenerName);

  size_t bytes_left() const override;
  void fill(Batch& batch) override;
  void commit(const Batch& batch) override;

  // By the index of their message. Of a burst, only the first JSON messages are examined.
  const std::map<size_t, PayloadClues>& clues() const { return clues_; }
  size_t committed() const { return committed_.message; }  // so many messages are done
  Consistency level() const { return level_; }             // the highest of their rules

 private:
  struct Position {
    size_t message = 0;
    std::optional<LinePosition> lines;  // set if a batch ended within the message
    size_t objects = 0;                 // likewise: so many of its array are done
    ObjectRows rows = {};               // of those objects
  };
  // These two return false if the batch is full before the message's end.
  bool add_message(Message& message, Batch& batch);
  Result<bool> add_json(Message& message, Destination to, Batch& batch);
  Status add_object(Message& message, const JsonPoints& points, Destination to, Batch& batch);
  Status add_keys(const MqttRule& rule, std::span<const JsonMember> members, Destination& to);
  void open_table(const MqttRule& rule, const Schema& schema);

  const std::span<Message> messages_;
  const std::span<const MqttRule> rules_;
  const std::string_view source_name_;
  Consistency level_ = Consistency::one;
  Position committed_, filled_;
  const MqttRule* opened_ = nullptr;
  TableRef table_;                // of that rule, if it exists
  const Column* time_ = nullptr;  // of that table
  std::vector<Tag> tags_, tags_with_keys_;
  Bytes key_values_;
  std::map<size_t, PayloadClues> clues_;
  PayloadClues* examined_ = nullptr;  // those of the current JSON message, or null
  std::vector<Field> fields_;
  LineParser parser_;
};

}  // namespace ringlet::ingest
