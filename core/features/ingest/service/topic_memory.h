// TopicMemory: the payloads that the topics of one broker connection have had (mqtt/seen_payloads.h). From format version 5 on, they are
// in the table ringlet_mqtt.topics, which outlasts the connection and the readings, and which every node reads. On shard 0's executor.
//
// Always holds
//   - a payload is noted only after its points are stored, so a crash can repeat a reading but never lose one
//   - a stored record that may lack later payloads says so, before the first of them is acknowledged
//   - changes are written before their acknowledgement while a credit lasts, and then every ten minutes and when the connection ends.
//     Beyond that, a topic costs one write for each connection and one for each new retained message
//   - all connections together cache topics in a 64th of the node's memory. The others are read for each batch
//   - if the table fails, messages are still stored, and the session or the stored rows decide about replays
#pragma once

#include <map>
#include <set>
#include <span>

#include "core/env/clock.h"
#include "core/env/task_group.h"
#include "core/features/ingest/mqtt/message_source.h"

namespace ringlet {
class Node;
}

namespace ringlet::ingest {

class TopicMemory {
 public:
  TopicMemory(Node& node, size_t& cached_topics);  // of all connections. Both outlive it
  TopicMemory(const TopicMemory&) = delete;
  ~TopicMemory() { cached_topics_ -= topics_.size(); }

  // One batch at a time: recall() sets each message's `replay`, and remember() takes those that have an outcome.
  Task<void> recall(std::span<Message> messages, std::span<const MqttRule> rules, std::string_view source);
  Task<void> remember(std::span<const Message> messages);
  Task<void> close();  // after the last batch
  bool may_use_table() const;

 private:
  struct Topic {
    SeenPayloads seen;
    bool is_stored_open = false;
  };

  bool has_table() const;
  Task<void> ensure_table();
  Task<void> create_table();
  Task<void> load(uint64_t key);
  Task<void> write(std::set<uint64_t> keys, bool leaves_open);
  Task<void> write_one(uint64_t key, bool leaves_open);
  void pause_after_failure();

  Node& node_;
  size_t& cached_topics_;
  std::map<uint64_t, Topic> topics_;       // by Message::topic_key
  std::set<uint64_t> changed_, uncached_;  // of those; the latter go after this batch
  int64_t credit_;                         // batches whose changes may be written
  Instant credited_at_, paused_until_ = {};
  TaskGroup creating_;
  Event created_;
};

}  // namespace ringlet::ingest
