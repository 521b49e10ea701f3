// MqttIngest: the ring's MQTT rules, and what became of the messages that this node has received. On shard 0's executor.
//
// Always holds
//   - a message that is not skipped is counted once, as stored or as rejected
//   - the newest kRejectedMessagesKept rejected messages are kept in memory, shortened
#pragma once

#include <deque>
#include <map>

#include "core/features/ingest/mqtt/message_source.h"
#include "core/features/ingest/service/ingest.h"

namespace ringlet::ingest {

struct Publisher {
  Writer writer;
  std::string client_id;
};

struct MessageCounts {
  uint64_t stored = 0, rejected = 0;
};

struct RejectedMessage {
  Timestamp at;
  std::string client_id, role, address, topic, payload, reason;
  size_t payload_bytes = 0;
};

struct ListenerState {
  std::optional<uint16_t> port;  // nullopt: this node has no listener
  size_t connections = 0;
};

class MqttIngest final : public Service {
 public:
  using Rules = std::shared_ptr<const std::vector<MqttRule>>;

  MqttIngest(Node& node, Ingest& ingest) : node_(node), ingest_(ingest) {}  // the node owns both

  // Sets each message's outcome. After an error, which is temporary, only the first `done` messages have one.
  Task<Status> store(std::span<Message> messages, const Publisher& publisher, size_t& done);
  void count_rejected(const Message& message, const Publisher& publisher, const std::string& reason);

  Rules rules();
  // Creates the keyspace and the table if they are missing, and returns whether it created the table. `unknown` and an empty `column`
  // get defaults that depend on the table.
  Task<Result<bool>> add_rule(MqttRule rule, std::optional<UnknownNames> unknown, const Writer& administrator);
  Task<Status> remove_rule(std::string filter);

  ListenerState& listener() { return listener_; }
  const MessageCounts& counts() const { return counts_; }
  MessageCounts counts_of(const MqttRule& rule) const;
  const std::deque<RejectedMessage>& rejected() const { return rejected_; }  // newest first

 private:
  Node& node_;
  Ingest& ingest_;
  CatalogEntriesRef entries_;  // that rules_ was read from
  Rules rules_;
  ListenerState listener_;
  MessageCounts counts_;
  std::map<std::string, MessageCounts> by_filter_;
  std::deque<RejectedMessage> rejected_;
  Instant next_warning_{};
};

}  // namespace ringlet::ingest
