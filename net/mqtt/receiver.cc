// All messages that arrive while earlier ones are being stored become the next batch.
#include "net/mqtt/receiver.h"

#include <algorithm>
#include <utility>

#include "core/base/checksum.h"
#include "core/features/ingest/limits.h"
#include "core/node/node.h"
#include "net/mqtt/limits.h"

namespace ringlet::mqtt {
namespace {

constexpr Duration kEndWithin = seconds(1), kFirstRetry = millis(50), kLongestRetry = seconds(2);

}  // namespace

Receiver::Receiver(Node& node, std::unique_ptr<Stream> stream, Peer peer, Bytes& read_buffer)
    : ingest_(node.service<ingest::Ingest>()),
      messages_(node.service<ingest::MqttIngest>()),
      topic_memory_(messages_.new_topic_memory()),
      stream_(std::move(stream)),
      reader_(peer),
      clock_(node.env().clock),
      read_buffer_(read_buffer),
      queues_memory_(&ingest_.buffers()),
      packet_memory_(&ingest_.buffers()) {
  publisher_.writer.protocol = ingest::Protocol::mqtt;
  end_deadline_ = now() + seconds(kConnectSecondsMax);
}

Instant Receiver::now() const { return clock_.now(); }

bool Receiver::is_overdue() const { return now() >= std::min({read_deadline_, send_deadline_, end_deadline_}); }

void Receiver::end(Reason reason) {
  if (ending_) return;
  begin_ending(reason);
  stream_->end_read();
}

void Receiver::begin_ending(Reason reason) {
  ending_ = reason;
  hurry();
  end_deadline_ = std::min(end_deadline_, now() + kEndWithin);
  progress_.notify_all();
}

Task<void> Receiver::finish_storing() {
  if (!is_storing_) storing_.spawn(store_queued());
  co_await storing_.join();
}

Task<bool> Receiver::read_more() {
  MemoryBudget& memory = ingest_.buffers();
  queues_memory_.set(queued_.bytes + taken_.bytes);
  if (!queued_.messages.empty() && (queued_.messages.size() >= kQueuedMessagesMax || queued_.bytes >= kQueuedBytesMax ||
                                    memory.short_of(kReadBytes)))
    hurry();
  if (!is_storing_ && !queued_.messages.empty()) storing_.spawn(store_queued());
  co_await send();
  co_await Executor::current()->yield_after_turn();
  while ((is_storing_ && (queued_.messages.size() >= kQueuedMessagesMax || queued_.bytes >= kQueuedBytesMax ||
                          (!queued_.messages.empty() && memory.short_of(kReadBytes)))) ||
         (is_sending_ && output_.size() >= kReadBytes))
    co_await progress_.wait();
  if (has_given_up_) co_return false;

  if (const size_t needed = reader_.bytes_needed(); needed <= kUnchargedBytes || !is_logged_in()) {
    packet_memory_.set(0);
    packet_deadline_ = kNever;
  } else if (packet_deadline_ == kNever) {
    packet_memory_.set(0);
    if (!co_await ingest_.reserve(packet_memory_, needed)) {
      end(Reason::server_busy);
      co_return false;
    }
    packet_deadline_ = now() + seconds(kPacketSecondsMax);
  }
  read_deadline_ = std::min(packet_deadline_, silence_max_.nanos == 0 ? kNever : now() + silence_max_);
  for (read_buffer_.resize(kReadBytes);;) {
    const size_t bytes = is_logged_in() && !memory.short_of(kReadBytes) ? kReadBytes : kUnchargedBytes;
    const auto got = stream_->try_read(std::span(read_buffer_).first(bytes));
    if (got && !*got && co_await stream_->wait_readable()) continue;
    read_deadline_ = kNever;
    if (!got || got->value_or(0) == 0) co_return false;
    reader_.feed(BytesView(read_buffer_).substr(0, **got));
    co_return true;
  }
}

ingest::Message& Receiver::enqueue(const Publish& publish) {
  ingest::Message& message = queued_.messages.emplace_back();
  message.topic = publish.topic;
  message.payload =
      publish.payload.substr(0, publish.skipped_bytes > 0 ? ingest::kRejectedTextBytesKept : BytesView::npos);
  message.payload_bytes = publish.payload.size() + publish.skipped_bytes;
  message.defect = publish.defect;
  message.arrival_ns = ingest_.arrival_ns();
  message.is_skipped =
      publish.qos == 2 && !session_->receive(publish.id, checksum32(publish.payload, hash64(publish.topic)));
  queued_.receipts.push_back({publish.qos, publish.id});
  queued_.bytes += 2 * sizeof message + message.topic.size() + message.payload.size();
  if (publish.qos > 0) {
    ++queued_.acks.messages;
    queued_.acks.payload_bytes += message.payload_bytes;
  }
  return message;
}

Status Receiver::release(const Packet& pubrel) {
  TRY(const uint16_t id, decode_release(pubrel));
  session_->release(id);
  answered_at_ = now();
  encode_ack(PacketType::pubcomp, version_, id, Reason::success, output_);
  return {};
}

void Receiver::hurry() {
  queued_.is_urgent = true;
  if (std::exchange(awaits_turn_, false)) ingest_.shared_syncs().release();
}

Task<void> Receiver::store_queued() {
  is_storing_ = true;
  while (!queued_.messages.empty()) {
    awaits_turn_ = !queued_.is_urgent && !ending_;
    co_await ingest_.shared_syncs().take_turn(ingest::Protocol::mqtt, awaits_turn_);
    awaits_turn_ = false;
    taken_ = std::exchange(queued_, {});
    progress_.notify_all();
    size_t acknowledged = 0;
    co_await store_taken(acknowledged);
    if (!last_store_) give_up(acknowledged, last_store_.error());
    taken_ = {};
    queues_memory_.set(queued_.bytes);
    co_await send();
  }
  is_storing_ = false;
  idle_since_ = now();
  progress_.notify_all();
}

Task<void> Receiver::store_taken(size_t& acknowledged) {
  const Instant deadline = now() + seconds(kRetrySecondsMax);
  for (Duration pause = kFirstRetry;; pause = std::min(Duration{2 * pause.nanos}, kLongestRetry)) {
    if (!has_current_login()) {
      last_store_ = fail(Errc::unauthorized, "the client's login is no longer valid");
      co_return;
    }
    before_storing();
    size_t done = 0;
    last_store_ =
        co_await messages_.store(std::span(taken_.messages).subspan(acknowledged), publisher_, done, &topic_memory_);
    const Instant answered = now();
    for (const size_t end = acknowledged + done; acknowledged < end; ++acknowledged) {
      const auto [qos, id] = taken_.receipts[acknowledged];
      const Reason reason = on_settled(taken_.messages[acknowledged]);
      if (qos == 0) continue;
      encode_ack(qos == 1 ? PacketType::puback : PacketType::pubrec, version_, id, reason, output_);
      answered_at_ = answered;
      --taken_.acks.messages;
      taken_.acks.payload_bytes -= taken_.messages[acknowledged].payload_bytes;
      if (qos == 2 && version_ == 5 && reason != Reason::success) session_->release(id);  // no PUBREL follows
    }
    if (last_store_ || ending_ || now() > deadline) co_return;
    co_await send();
    for (const Instant again = now() + pause; !ending_ && co_await progress_.wait_until(again);) continue;
  }
}

// The peer still has its unacknowledged messages. Those at QoS 0 are lost, and are counted.
void Receiver::give_up(size_t acknowledged, const Error& error) {
  for (const Queue* queue : {&taken_, &queued_})
    for (size_t i = queue == &taken_ ? acknowledged : 0; i < queue->messages.size(); ++i) {
      const auto [qos, id] = queue->receipts[i];
      if (qos == 0) messages_.count_lost(queue->messages[i], publisher_, error);
      if (qos == 2 && !queue->messages[i].is_skipped) session_->release(id);
    }
  queued_ = {};
  has_given_up_ = true;
  end(error.code == Errc::unauthorized ? Reason::not_authorized : Reason::server_busy);
}

// If the other task is sending, that one takes the output along.
Task<void> Receiver::send() {
  if (is_sending_ || output_.empty()) co_return;
  is_sending_ = true;
  while (!output_.empty()) {
    const Bytes bytes = std::exchange(output_, {});
    send_deadline_ = now() + seconds(kSendSecondsMax);
    (void)co_await stream_->write_all(bytes);  // the reader finds out that the connection has ended
    send_deadline_ = kNever;
  }
  is_sending_ = false;
  progress_.notify_all();
}

}  // namespace ringlet::mqtt
