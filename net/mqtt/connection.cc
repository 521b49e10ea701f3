// All messages that arrive while earlier ones are being stored become the next batch.
#include "net/mqtt/connection.h"

#include "core/base/checksum.h"
#include "core/catalog/logins/api_tokens.h"
#include "core/catalog/logins/logins.h"
#include "core/features/ingest/limits.h"
#include "core/node/node.h"
#include "core/query/processor.h"
#include "net/mqtt/limits.h"
#include "net/transport/peer_host.h"

namespace ringlet::mqtt {
namespace {

constexpr Duration kEndWithin = seconds(1), kFirstRetry = millis(50), kLongestRetry = seconds(2);

Reason reason_of(const std::optional<Error>& rejection) {
  if (!rejection) return Reason::success;
  if (rejection->code == Errc::unauthorized) return Reason::not_authorized;
  return rejection->code == Errc::not_found ? Reason::bad_topic : Reason::bad_payload;
}

}  // namespace

Connection::Connection(ConnectionHost& host, std::unique_ptr<Stream> stream)
    : host_(host),
      stream_(std::move(stream)),
      queues_memory_(&host.ingest.buffers()),
      packet_memory_(&host.ingest.buffers()) {
  publisher_.writer = {.address = host_of(stream_->peer()), .protocol = ingest::Protocol::mqtt};
  end_deadline_ = now() + seconds(kConnectSecondsMax);
}

Instant Connection::now() const { return host_.node.env().clock.now(); }

void Connection::warn(const std::string& text) {
  if (host_.warnings.may(now()))
    host_.node.env().log.warning("mqtt", "closed the connection from " + stream_->peer() + ": " + text);
}

Task<void> Connection::run() {
  const Status read = co_await read_packets();
  if (!read) {
    warn(read.error().detail);
    end(read.error().code == Errc::overloaded ? Reason::too_large : Reason::malformed);
  }
  if (is_logged_in() && !is_storing_) storing_.spawn(store_queued());
  co_await storing_.join();
  if (is_logged_in()) {
    if (ending_) encode_disconnect(version_, *ending_, output_);
    host_.sessions.close(session_key_, keeps_session_);
    session_ = nullptr;
    host_.connection_ended.notify_all();
  }
  co_await send();
  stream_->end_write();
}

void Connection::end(Reason reason) {
  if (ending_) return;
  ending_ = reason;
  hurry();
  end_deadline_ = std::min(end_deadline_, now() + kEndWithin);
  stream_->end_read();
  progress_.notify_all();
}

void Connection::check_deadlines() {
  if (now() > std::min({read_deadline_, send_deadline_, end_deadline_})) close();
  if (is_logged_in() && !has_current_login()) end(Reason::not_authorized);
}

bool Connection::has_current_login() {
  const Catalog& catalog = host_.node.catalog();
  const SchemaRef schema = catalog.schema();
  Identity& identity = publisher_.writer.identity;
  if (token_.empty() || identity.since == schema->version) return is_current(identity, *schema);
  auto renewed = log_in_by_token(*schema, *catalog.entries(), token_, AcceptedTokens::any);
  if (!renewed) return false;
  identity = *std::move(renewed);
  return true;
}

Task<Status> Connection::read_packets() {
  while (!has_given_up_) {
    CO_TRY(const std::optional<Packet> packet, reader_.next());
    if (!packet) {
      if (!co_await read_more()) break;
    } else if (packet->type == PacketType::disconnect) {
      break;
    } else if (packet->type == PacketType::connect) {
      CO_TRY(const Reason reason, co_await connect(*packet));
      if (reason != Reason::success) break;
    } else {
      CO_TRY_STATUS(handle(*packet));
    }
  }
  co_return Status{};
}

// Starts to store what was read, sends what is due, waits for memory, and reads. False: the connection has ended.
Task<bool> Connection::read_more() {
  MemoryBudget& memory = host_.ingest.buffers();
  queues_memory_.set(queued_.bytes + taken_.bytes);
  if (!queued_.messages.empty() && (queued_.messages.size() >= kQueuedMessagesMax || queued_.bytes >= kQueuedBytesMax ||
                                    memory.short_of(kReadBytes)))
    hurry();
  if (!is_storing_ && !queued_.messages.empty()) storing_.spawn(store_queued());
  co_await send();
  co_await Executor::current()->yield_if_due();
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
    if (!co_await host_.ingest.reserve(packet_memory_, needed)) {
      end(Reason::server_busy);
      co_return false;
    }
    packet_deadline_ = now() + seconds(kPacketSecondsMax);
  }
  read_deadline_ = std::min(packet_deadline_, silence_max_.nanos == 0 ? kNever : now() + silence_max_);
  for (host_.read_buffer.resize(kReadBytes);;) {
    const size_t bytes = is_logged_in() && !memory.short_of(kReadBytes) ? kReadBytes : kUnchargedBytes;
    const auto got = stream_->try_read(std::span(host_.read_buffer).first(bytes));
    if (got && !*got && co_await stream_->wait_readable()) continue;
    read_deadline_ = kNever;
    if (!got || got->value_or(0) == 0) co_return false;
    reader_.feed(BytesView(host_.read_buffer).substr(0, **got));
    co_return true;
  }
}

Task<Result<Reason>> Connection::connect(const Packet& packet) {
  CO_TRY(const Connect request, decode_connect(packet));
  const bool is_known = request.version >= 3 && request.version <= 5;
  if (is_known) version_ = request.version;
  if (!ending_) end_deadline_ = kNever;  // the node's own waits have limits
  const bool needs_id = request.client_id.empty();
  Reason reason = Reason::success;
  if (!is_known)
    reason = Reason::unsupported_version;
  else if (request.client_id.size() > kClientIdBytesMax || (needs_id && version_ < 5 && !request.is_clean))
    reason = Reason::bad_client_id;
  else if (request.has_authentication_method)
    reason = Reason::bad_authentication_method;
  else
    reason = co_await log_in(request);
  constexpr size_t kIdRandomBytes = 8;
  publisher_.client_id =
      needs_id ? "ringlet" + to_hex(host_.node.env().rng.secret(kIdRandomBytes)) : std::string(request.client_id);
  bool is_resumed = false;
  if (reason == Reason::success && !co_await open_session(request, is_resumed)) reason = Reason::server_busy;
  encode_connack(version_, reason, is_resumed,
                 needs_id && is_logged_in() ? BytesView(publisher_.client_id) : BytesView(), output_);
  silence_max_ = millis(int64_t{request.keep_alive_s} * 1500);
  idle_since_ = answered_at_ = now();
  repeats_.connect(request, now());
  co_return reason;
}

Task<Reason> Connection::log_in(const Connect& connect) {
  Node& node = host_.node;
  const BytesView secret = connect.password.empty() ? connect.user : connect.password;
  const bool is_plain_device = host_.tls.is_plain_device(*stream_);
  if (host_.tls.refuses(*stream_) && !(is_plain_device && looks_like_token(secret))) {
    warn(is_plain_device ? "only device tokens work without TLS: run `ringlet token add --device`"
                         : "clients on other machines must use TLS, or a device token from within --device-subnet");
    co_return Reason::not_authorized;
  }
  if (!is_plain_device && !node.logins().wanted(*node.catalog().schema())) co_return Reason::success;
  Identity& identity = publisher_.writer.identity;
  if (const TlsFacts* facts = stream_->tls())
    if (auto certified = node.processor(ShardId{0}).log_in_by_certificate(facts->identity)) {
      identity = *std::move(certified);
      co_return Reason::success;
    }
  if (secret.empty()) co_return Reason::not_authorized;
  Result<Identity> who;
  if (looks_like_token(secret)) {
    token_ = secret;
    who = log_in_by_token(*node.catalog().schema(), *node.catalog().entries(), secret,
                          is_plain_device ? AcceptedTokens::device : AcceptedTokens::any);
    if (!who) warn(who.error().detail);
  } else {
    LoginRequest request{std::string(connect.user), std::string(connect.password), publisher_.writer.address};
    who = co_await node.logins().log_in(std::move(request));
  }
  if (!who && who.error().code == Errc::unauthorized) co_return Reason::not_authorized;
  if (!who) co_return who.error().code == Errc::bad_credentials ? Reason::bad_credentials : Reason::server_busy;
  identity = *std::move(who);
  co_return Reason::success;
}

// An earlier connection of the same client ends first, so that its messages stay ahead and are not stored twice.
Task<bool> Connection::open_session(const Connect& connect, bool& is_resumed) {
  session_key_ = std::to_string(publisher_.writer.identity.role.raw) + "/" + publisher_.client_id;
  const Instant deadline = now() + seconds(kConnectSecondsMax);
  const Session* earlier = nullptr;
  while ((earlier = host_.sessions.find(session_key_)) != nullptr && earlier->connection != nullptr) {
    earlier->connection->end(Reason::taken_over);
    if (!co_await host_.connection_ended.wait_until(deadline)) co_return false;
  }
  is_resumed = earlier != nullptr && !connect.is_clean;
  keeps_session_ = connect.keeps_session;
  session_ = &host_.sessions.open(session_key_, *this, connect.is_clean);
  co_return true;
}

Status Connection::handle(const Packet& packet) {
  packet_deadline_ = kNever;
  if (packet.type == PacketType::publish) return enqueue(packet);
  if (packet.type == PacketType::pingreq) {
    encode_pingresp(output_);
  } else if (packet.type == PacketType::pubrel) {
    TRY(const uint16_t id, decode_release(packet));
    session_->release(id);
    answered_at_ = now();
    encode_ack(PacketType::pubcomp, version_, id, Reason::success, output_);
  } else {
    TRY(const Subscription subscription, decode_subscription(packet, version_));
    encode_subscription_ack(packet.type, version_, subscription, output_);
  }
  return {};
}

Status Connection::enqueue(const Packet& packet) {
  Result<Publish> decoded = decode_publish(packet, version_);
  if (!decoded && packet.skipped_bytes > 0) decoded = decode_publish(packet, 4);  // its properties may be cut off
  TRY(const Publish publish, std::move(decoded));
  const Instant arrived = now();
  const Duration waited = is_storing_ || !queued_.messages.empty() ? Duration{} : arrived - idle_since_;
  ingest::Message& message = queued_.messages.emplace_back();
  message.may_repeat = repeats_.may_repeat(publish, waited, arrived);
  message.has_marked_rounds = repeats_.has_marked_rounds();
  message.topic = publish.topic;
  message.payload =
      publish.payload.substr(0, packet.skipped_bytes > 0 ? ingest::kRejectedTextBytesKept : BytesView::npos);
  message.payload_bytes = publish.payload.size() + packet.skipped_bytes;
  message.arrival_ns = host_.ingest.arrival_ns();
  message.is_skipped =
      publish.qos == 2 && !session_->receive(publish.id, checksum32(publish.payload, hash64(publish.topic)));
  queued_.receipts.push_back({publish.qos, publish.id});
  queued_.bytes += 2 * sizeof message + message.topic.size() + message.payload.size();
  const bool may_wait =
      publish.qos == 0 || (host_.ingest.settings().shares_syncs && ingest::has_paused(arrived - answered_at_));
  if (!may_wait || repeats_.is_catching_up()) hurry();  // waiting would hide the pace of a bridge
  return {};
}

void Connection::hurry() {
  queued_.is_urgent = true;
  if (std::exchange(awaits_turn_, false)) host_.ingest.shared_syncs().release();
}

Task<void> Connection::store_queued() {
  is_storing_ = true;
  while (!queued_.messages.empty()) {
    awaits_turn_ = !queued_.is_urgent && !ending_;
    co_await host_.ingest.shared_syncs().take_turn(ingest::Protocol::mqtt, awaits_turn_);
    awaits_turn_ = false;
    taken_ = std::exchange(queued_, {});
    progress_.notify_all();
    size_t acknowledged = 0;
    if (const Status stored = co_await store_taken(acknowledged); !stored) give_up(acknowledged, stored.error());
    taken_ = {};
    queues_memory_.set(queued_.bytes);
    co_await send();
  }
  is_storing_ = false;
  idle_since_ = now();
  progress_.notify_all();
}

Task<Status> Connection::store_taken(size_t& acknowledged) {
  const Instant deadline = now() + seconds(kRetrySecondsMax);
  for (Duration pause = kFirstRetry;; pause = std::min(Duration{2 * pause.nanos}, kLongestRetry)) {
    if (!has_current_login()) co_return fail(Errc::unauthorized, "the client's login is no longer valid");
    size_t done = 0;
    Status stored = co_await host_.messages.store(std::span(taken_.messages).subspan(acknowledged), publisher_, done);
    const Instant answered = now();
    for (const size_t end = acknowledged + done; acknowledged < end; ++acknowledged) {
      const auto [qos, id] = taken_.receipts[acknowledged];
      const Reason reason = reason_of(taken_.messages[acknowledged].rejection);
      if (qos > 0) encode_ack(qos == 1 ? PacketType::puback : PacketType::pubrec, version_, id, reason, output_);
      if (qos > 0) answered_at_ = answered;
      if (qos == 2 && version_ == 5 && reason != Reason::success) session_->release(id);  // no PUBREL follows
    }
    if (stored || ending_ || now() > deadline) co_return stored;
    co_await send();
    for (const Instant again = now() + pause; !ending_ && co_await progress_.wait_until(again);) continue;
  }
}

// The client still has its unacknowledged messages. Those at QoS 0 are lost, and are counted.
void Connection::give_up(size_t acknowledged, const Error& error) {
  for (const Queue* queue : {&taken_, &queued_})
    for (size_t i = queue == &taken_ ? acknowledged : 0; i < queue->messages.size(); ++i) {
      const auto [qos, id] = queue->receipts[i];
      if (qos == 0) host_.messages.count_lost(queue->messages[i], publisher_, error);
      if (qos == 2 && !queue->messages[i].is_skipped) session_->release(id);
    }
  queued_ = {};
  has_given_up_ = true;
  warn("its messages could not be stored: " + error.detail);
  end(error.code == Errc::unauthorized ? Reason::not_authorized : Reason::server_busy);
}

// If the other task is sending, that one takes the output along.
Task<void> Connection::send() {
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
