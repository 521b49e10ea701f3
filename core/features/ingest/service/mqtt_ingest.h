// MqttIngest: the ring's MQTT rules, and what became of the messages that this node has received. On shard 0's executor.
//
// Always holds
//   - a message that is not skipped is counted once, as stored, as rejected or as a repeat
//   - a message that was rejected or had members skipped goes to Ingest::kept_rejections()
#pragma once

#include <map>

#include "core/features/ingest/mqtt/message_source.h"
#include "core/features/ingest/service/ingest.h"
#include "core/features/ingest/service/topic_memory.h"

namespace ringlet::ingest {

struct Publisher {
  Writer writer;
  std::string client_id;
  std::string source{kListenerName};
};

struct MessageCounts {
  uint64_t stored = 0, rejected = 0, repeats = 0;
  uint64_t skipped_members = 0;
  uint64_t missing_values = 0;  // stored messages that had some
  bool has_objects_as_text = false;
  bool has_warned_of_unit = false;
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
  // `memory` is that of their connection, if it has one.
  Task<Status> store(std::span<Message> messages, const Publisher& publisher, size_t& done,
                     TopicMemory* memory = nullptr);
  TopicMemory new_topic_memory() { return {node_, cached_topics_}; }
  void count_lost(const Message& message, const Publisher& publisher, const Error& error);  // at QoS 0

  Rules rules();
  // Creates the keyspace and the table if they are missing, and returns whether it created the table. `unknown` and an empty `column`
  // get defaults that depend on the table. A name that differs from an existing one only in case means that one.
  Task<Result<bool>> add_rule(MqttRule rule, std::optional<UnknownNames> unknown, const Writer& administrator);
  Task<Result<bool>> change_rule(RuleChange change, const Writer& administrator);  // likewise
  Task<Status> remove_rule(std::string filter);

  CatalogState catalog_state() const;  // its schema and its entries
  std::string mixed_series();  // see MixedSeries::places(). It starts again whenever a rule changes or a source goes
  size_t source_count() const;
  ListenerState& listener() { return listener_; }
  const MessageCounts& counts() const { return counts_; }
  MessageCounts counts_of(const MqttRule& rule) const;
  std::vector<std::string> suggestions();  // each begins with its rule's filter

 private:
  void keep(const Message& message, const Publisher& publisher, const std::string& table, const std::string& reason,
            size_t skipped_members);
  void warn_of_unmarked_bridge(const Publisher& publisher);
  void warn_of_doubtful_unit(const Message& message, const MqttRule& rule);  // once for each rule
  Task<Result<bool>> prepare_table(const MqttRule& rule, const Writer& administrator);

  Node& node_;
  Ingest& ingest_;
  CatalogEntriesRef entries_;  // that rules_ was read from
  Rules rules_;
  std::vector<std::string> source_names_;  // likewise
  ListenerState listener_;
  MessageCounts counts_;
  size_t cached_topics_ = 0;
  std::map<std::string, MessageCounts> by_filter_;
  std::map<std::string, Suggestions> suggestions_;  // by filter
  Instant next_warning_{}, next_bridge_warning_{};
};

}  // namespace ringlet::ingest
