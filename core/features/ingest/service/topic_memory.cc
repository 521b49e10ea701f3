// Statements run concurrently, so that they share syncs. The table is created with the first message, which waits only briefly for that.
#include "core/features/ingest/service/topic_memory.h"

#include <algorithm>
#include <utility>

#include "core/base/checksum.h"
#include "core/catalog/catalog.h"
#include "core/node/node.h"
#include "core/node/own_tables.h"

namespace ringlet::ingest {
namespace {

constexpr FormatVersion kTopicMemoryFormat{5};
constexpr const char* kTopicsKeyspace = "ringlet_mqtt";
constexpr const char* kCreateTopics =
    "CREATE TABLE IF NOT EXISTS ringlet_mqtt.topics (topic bigint PRIMARY KEY, payloads blob) "
    "WITH comment = 'Hashes that tell which retained messages were stored' AND retention = {'max_bytes': '16M'}";
constexpr size_t kTopicMemoryParts = 64, kCachedTopicBytes = 400, kTopicStatementsAtOnce = 128;
constexpr int64_t kTopicCreditMax = 32;
constexpr Duration kTopicCreditEvery = seconds(600), kTopicsCreatedWithin = seconds(1), kTopicsRetryAfter = seconds(30);

uint32_t payload_hash(const Message& message) { return static_cast<uint32_t>(hash64(message.payload)); }

// Frozen. A table that is new to the topic has not had its retained message, and neither has the series of another source.
uint64_t topic_key_of(const Schema& schema, const MqttRule& rule, const std::string& topic, std::string_view source) {
  const TableRef table = schema.table(rule.keyspace, rule.table);
  const uint64_t key = hash64(topic, table ? hash64(table->id.bytes()) : hash64(rule.keyspace));
  return rule.source_column.empty() ? key : hash64(source, key);
}

Bytes topic_key_cell(uint64_t key) {
  Bytes bytes;
  ByteWriter(bytes).big(key);
  return bytes;
}

}  // namespace

TopicMemory::TopicMemory(Node& node, size_t& cached_topics)
    : node_(node), cached_topics_(cached_topics), credit_(kTopicCreditMax), credited_at_(node.env().clock.now()) {}

bool TopicMemory::has_table() const { return node_.catalog().schema()->table(kTopicsKeyspace, "topics") != nullptr; }

bool TopicMemory::may_use_table() const { return paused_until_ <= node_.env().clock.now() && has_table(); }

void TopicMemory::pause_after_failure() { paused_until_ = node_.env().clock.now() + kTopicsRetryAfter; }

Task<void> TopicMemory::ensure_table() {
  const Instant now = node_.env().clock.now();
  if (has_table() || creating_.running() > 0 || now < paused_until_) co_return;
  if (!node_.is_alone() && !node_.catalog().leader()) co_return;
  creating_.spawn(create_table());
  if (creating_.running() > 0) co_await created_.wait_until(now + kTopicsCreatedWithin);
}

Task<void> TopicMemory::create_table() {
  if (co_await ensure_own_keyspace(node_, kTopicsKeyspace)) std::ignore = co_await run_as_node(node_, kCreateTopics);
  if (!has_table()) pause_after_failure();
  created_.notify_all();
}

Task<void> TopicMemory::load(uint64_t key) {
  Topic topic;
  if (has_table()) {
    if (!may_use_table()) co_return;
    std::vector<Bytes> values{topic_key_cell(key)};
    const auto cells = co_await run_as_node_on_any(node_, "SELECT payloads FROM ringlet_mqtt.topics WHERE topic = ?",
                                                   std::move(values));
    if (!cells) co_return pause_after_failure();
    if (auto stored = decode_seen_payloads(cells->empty() ? Bytes() : cells->front())) {
      topic.is_stored_open = !stored->newest;
      topic.seen = *std::move(stored);
    }
  }
  topics_.emplace(key, std::move(topic));
  if (++cached_topics_ > node_.info().memory_bytes / kTopicMemoryParts / kCachedTopicBytes) uncached_.insert(key);
}

Task<void> TopicMemory::recall(std::span<Message> messages, std::span<const MqttRule> rules, std::string_view source) {
  if (node_.catalog().format() < kTopicMemoryFormat) co_return;
  const SchemaRef schema = node_.catalog().schema();
  std::set<uint64_t> missing, replayed;
  for (Message& message : messages) {
    message.replay = Replay::unknown;
    message.topic_key.reset();
    if (!message.may_be_retained || message.is_skipped || message.rejection) continue;
    const uint64_t key = message.topic_key.emplace(topic_key_of(*schema, rules[message.rule], message.topic, source));
    if (!topics_.contains(key)) missing.insert(key);
    if (message.may_repeat) replayed.insert(key);
  }
  TaskGroup reads;
  for (const uint64_t key : missing) {
    if (reads.running() >= kTopicStatementsAtOnce) co_await reads.join();
    reads.spawn(load(key));
  }
  co_await reads.join();
  // A replay follows the queue, whose messages may be in this batch. They are noted in copies, because the batch may fail.
  std::map<uint64_t, SeenPayloads> copies;
  for (Message& message : messages) {
    if (message.topic_key && !topics_.contains(*message.topic_key)) {  // its record cannot be read
      message.topic_key.reset();
      if (message.was_subscribed) message.replay = message.was_connected ? Replay::repeat : Replay::delivered;
    }
    if (!message.topic_key || !replayed.contains(*message.topic_key)) continue;
    SeenPayloads& seen = copies.try_emplace(*message.topic_key, topics_[*message.topic_key].seen).first->second;
    if (message.may_repeat) message.replay = seen.judge(payload_hash(message), message.was_subscribed);
    if (message.was_connected && message.replay == Replay::delivered) message.replay = Replay::repeat;
    seen.note(payload_hash(message), message.replay, message.was_subscribed);
  }
}

Task<void> TopicMemory::remember(std::span<const Message> messages) {
  std::set<uint64_t> due;  // whatever the credit
  for (const Message& message : messages) {
    if (!message.topic_key || message.rejection) continue;
    Topic& topic = topics_.at(*message.topic_key);
    const SeenPayloads before = topic.seen;
    topic.seen.note(payload_hash(message), message.replay, message.was_subscribed);
    if (topic.seen == before) continue;
    changed_.insert(*message.topic_key);
    if (!topic.is_stored_open || (message.may_repeat && topic.seen.payloads != before.payloads))
      due.insert(*message.topic_key);
  }
  if (!changed_.empty()) {
    co_await ensure_table();
    const int64_t earned = (node_.env().clock.now() - credited_at_).nanos / kTopicCreditEvery.nanos;
    credited_at_ = credited_at_ + Duration{earned * kTopicCreditEvery.nanos};
    credit_ = std::min(credit_ + earned, kTopicCreditMax);
    if (credit_ > 0 && may_use_table()) {
      --credit_;
      due = changed_;
    }
    co_await write(std::move(due), credit_ == 0);
  }
  for (const uint64_t key : std::exchange(uncached_, {})) {
    cached_topics_ -= topics_.erase(key);
    changed_.erase(key);
  }
}

Task<void> TopicMemory::close() {
  co_await creating_.join();
  for (const auto& [key, topic] : topics_)
    if (topic.is_stored_open && topic.seen.newest) changed_.insert(key);
  co_await write(changed_, false);
}

Task<void> TopicMemory::write(std::set<uint64_t> keys, bool leaves_open) {
  TaskGroup writes;
  for (auto key = keys.begin(); key != keys.end() && may_use_table(); ++key) {
    writes.spawn(write_one(*key, leaves_open));
    if (writes.running() >= kTopicStatementsAtOnce) co_await writes.join();
  }
  co_await writes.join();
}

Task<void> TopicMemory::write_one(uint64_t key, bool leaves_open) {
  Topic& topic = topics_.at(key);
  const SeenPayloads stored = leaves_open ? topic.seen.left_open() : topic.seen;
  std::vector<Bytes> row{topic_key_cell(key), encode_seen_payloads(stored)};
  const auto written = co_await run_as_node_on_any(
      node_, "INSERT INTO ringlet_mqtt.topics (topic, payloads) VALUES (?, ?)", std::move(row));
  topic.is_stored_open = written && !stored.newest;
  if (written)
    changed_.erase(key);
  else
    pause_after_failure();
}

}  // namespace ringlet::ingest
