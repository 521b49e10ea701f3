// A login is checked again whenever the schema has changed, so a revoked one ends its connections.
#include "net/mqtt/connection.h"

#include "core/catalog/logins/api_tokens.h"
#include "core/catalog/logins/logins.h"
#include "core/node/node.h"
#include "core/query/processor.h"
#include "net/mqtt/limits.h"
#include "net/transport/peer_host.h"

namespace ringlet::mqtt {

Connection::Connection(ConnectionHost& host, std::unique_ptr<Stream> stream)
    : Receiver(host.node, std::move(stream), Peer::publisher, host.read_buffer), host_(host) {
  publisher_.writer.address = host_of(stream_->peer());
}

Reason Connection::on_settled(const ingest::Message& message) {
  if (!message.rejection) return Reason::success;
  if (message.rejection->code == Errc::unauthorized) return Reason::not_authorized;
  return message.rejection->code == Errc::not_found ? Reason::bad_topic : Reason::bad_payload;
}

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
  co_await finish_storing();
  co_await topic_memory_.close();
  if (has_given_up()) warn("its messages could not be stored: " + last_store().error().detail);
  if (is_logged_in()) {
    if (ending_) encode_disconnect(version_, *ending_, output_);
    host_.sessions.close(session_key_, keeps_session_);
    session_ = nullptr;
    host_.connection_ended.notify_all();
  }
  co_await send();
  stream_->end_write();
}

void Connection::abandon() {
  is_abandoned_ = true;
  close();
}

void Connection::check_deadlines() {
  if (is_overdue()) abandon();
  if (is_logged_in() && (!has_current_login() || has_limited_login())) end(Reason::not_authorized);
}

bool Connection::has_limited_login() const {
  return is_limited(*host_.node.catalog().schema(), publisher_.writer.identity.role);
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
  while (!has_given_up()) {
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
  if (reason == Reason::success && has_limited_login()) {
    warn("its role is limited to tag values, and such a role never writes: use another one");
    reason = Reason::not_authorized;
  }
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
    request.is_abandoned = &is_abandoned_;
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
  if (packet.type == PacketType::publish) return receive(packet);
  if (packet.type == PacketType::pubrel) return release(packet);
  if (packet.type == PacketType::pingreq) {
    encode_pingresp(output_);
  } else {
    TRY(const Subscription subscription, decode_subscription(packet, version_));
    encode_subscription_ack(packet.type, version_, subscription, output_);
  }
  return {};
}

Status Connection::receive(const Packet& packet) {
  TRY(const Publish publish, decode_publish(packet, version_));
  const Instant arrived = now();
  const Duration waited = is_idle() ? arrived - idle_since_ : Duration{};
  ingest::Message& message = enqueue(publish);
  message.may_repeat = repeats_.may_repeat(publish, waited, arrived);
  message.has_marked_rounds = repeats_.has_marked_rounds();
  message.may_be_retained = message.has_marked_rounds && publish.is_retained;
  const bool may_wait =
      publish.qos == 0 || (ingest_.settings().shares_syncs && ingest::has_paused(arrived - answered_at_));
  if (!may_wait || repeats_.is_catching_up()) hurry();  // waiting would hide the pace of a bridge
  return {};
}

}  // namespace ringlet::mqtt
