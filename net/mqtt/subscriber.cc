// keep_time() never waits for the peer, so it can close a connection on which the other tasks are stuck.
#include "net/mqtt/subscriber.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/numbers.h"
#include "core/catalog/catalog.h"
#include "core/features/ingest/sources/rule_binding.h"
#include "core/features/spec/excerpt.h"
#include "core/node/node.h"
#include "net/mqtt/limits.h"

namespace ringlet::mqtt {
namespace {

constexpr uint16_t kKeepAliveSeconds = 60;
constexpr uint32_t kUsefulExpirySeconds = 3600;
constexpr Duration kSubscriberTick = seconds(1), kBetweenSubscriptionRetries = seconds(60);
constexpr Duration kAskRetainedAfterMax = seconds(6 * 3600);
constexpr int64_t kAskRetainedBackoff = 8;

bool matches_any_filter(const ingest::Filters& filters, BytesView topic) {
  std::vector<ingest::Tag> tags;
  return std::ranges::any_of(filters, [&](const auto& filter) { return ingest::match_topic(filter, topic, tags); });
}

std::string explanation_of(Reason reason) {
  switch (reason) {
    case Reason::bad_credentials:
    case Reason::not_authorized:
      return "it rejects the login. Check the user, the password and the certificate";
    case Reason::bad_client_id:
      return "it rejects the client ID. Choose another with --client-id";
    case Reason::unsupported_version:
      return "it lacks this version of MQTT. Choose another with --protocol";
    case Reason::taken_over:
      return "another client has connected with the same client ID";
    case Reason::server_busy:
    case Reason::shutting_down:
      return "it is busy or shutting down";
    default:
      break;
  }
  constexpr std::pair<uint8_t, const char*> kMeanings[] = {{0x81, "malformed packet"},
                                                           {0x82, "protocol error"},
                                                           {0x88, "server unavailable"},
                                                           {0x8A, "banned"},
                                                           {0x8C, "bad authentication method"},
                                                           {0x8D, "keep-alive timeout"},
                                                           {0x8F, "topic filter invalid"},
                                                           {0x95, "packet too large"},
                                                           {0x96, "message rate too high"},
                                                           {0x97, "quota exceeded"},
                                                           {0x98, "administrative action"},
                                                           {0x9C, "use another server"},
                                                           {0x9D, "server moved"},
                                                           {0x9E, "shared subscriptions not supported"},
                                                           {0x9F, "connection rate exceeded"},
                                                           {0xA0, "maximum connect time"},
                                                           {0xA2, "wildcard subscriptions not supported"}};
  const std::string text = "its reason code is " + std::to_string(static_cast<int>(reason));
  for (const auto& [code, meaning] : kMeanings)
    if (code == static_cast<uint8_t>(reason)) return text + " (" + meaning + ")";
  return text;
}

// To be appended to an error.
std::string brokers_words(const Packet& packet, uint8_t version, const ingest::SourceSettings& settings) {
  Excerpt excerpt;
  excerpt.hide_login(settings.user, settings.password);
  const std::string words = excerpt.of(decode_reason_string(packet, version));
  return words.empty() ? "" : ". It said: " + words;
}

}  // namespace

Subscriber::Subscriber(Node& node, std::unique_ptr<Stream> stream, ingest::HeldSource& held, uint8_t version,
                       bool is_contested, ClosingFilters& closing_filters, Bytes& read_buffer)
    : Receiver(node, std::move(stream), Peer::broker, read_buffer),
      own_node_(node),
      held_(held),
      changes_(held.source.session.filters, closing_filters) {
  version_ = version;
  publisher_.writer.identity = {kNodeItself, "ringlet"};
  publisher_.writer.address = held.source.settings.broker.host;
  publisher_.client_id = "source " + held.source.name;
  publisher_.source = held.source.name;
  if (is_contested) contested_until_ = now() + kStableAfter;
}

// The connection of a renamed source is ending, but its last messages must meet the rules that are bound to the new name.
void Subscriber::before_storing() {
  if (std::string name = ingest::new_name_of(*own_node_.catalog().entries(), held_.source); !name.empty())
    publisher_.source = std::move(name);
}

Task<ConnectionEnd> Subscriber::run() {
  const ingest::MqttSource& source = held_.source;
  encode_connect({.version = version_,
                  .is_clean = false,
                  .keeps_session = true,
                  .keep_alive_s = kKeepAliveSeconds,
                  .client_id = source.client_id(),
                  .user = source.settings.user,
                  .password = source.settings.password},
                 output_);
  tasks_.spawn(keep_time());
  const Status read = co_await read_packets();
  if (read && !ending_ && !has_timed_out_) end_.was_closed_by_broker = true;
  if (end_.was_closed_by_broker) end_.has_withheld_filter = changes_.note_close(close_reason_, now());
  const bool lacked_memory = ending_ == Reason::server_busy;
  held_.status.is_subscribed = false;
  end(Reason::success);
  co_await finish_storing();
  close();
  is_reading_ = false;
  held_.changed.notify_all();
  co_await tasks_.join();
  held_.on_progress(std::nullopt);
  co_await topic_memory_.close();

  if (!last_store())
    end_.error = "messages cannot be stored: " + last_store().error().detail;
  else if (!read)
    end_.error = (read.error().code == Errc::unavailable ? "" : "the answer is not valid MQTT, so check the URL: ") +
                 read.error().detail;
  else if (lacked_memory)
    end_.error = "other writers are using the memory that a large message needs";
  else if (has_timed_out_)
    end_.error = "the broker did not answer in time";
  else if (end_.was_accepted)
    end_.error = "the connection was closed";
  else
    end_.error =
        "the broker closed the connection before the login: check whether this port needs mqtts:// or a client "
        "certificate";
  co_return end_;
}

Task<Status> Subscriber::read_packets() {
  while (!has_given_up()) {
    CO_TRY(const std::optional<Packet> packet, reader_.next());
    if (packet) {
      CO_TRY_STATUS(handle(*packet));
    } else if (!co_await read_more()) {
      break;
    }
  }
  co_return Status{};
}

Status Subscriber::handle(const Packet& packet) {
  packet_deadline_ = kNever;
  switch (packet.type) {
    case PacketType::publish:
      return receive(packet);
    case PacketType::pubrel:  // a session that another program opened may have subscriptions at QoS 2
      return release(packet);
    case PacketType::pingresp:
      probe_.note_pong();
      report_progress();
      return {};
    case PacketType::disconnect:
      end_.was_closed_by_broker = true;
      close_reason_ = decode_disconnect(packet);
      return fail(Errc::unavailable, "the broker closed the connection: " + explanation_of(*close_reason_) +
                                         brokers_words(packet, version_, held_.source.settings));
    case PacketType::connack:
      TRY_STATUS(open_session(packet));
      break;
    default:
      TRY_STATUS(changes_.take_answer(packet, version_, now()));
      if (std::string words = brokers_words(packet, version_, held_.source.settings); !words.empty())
        refusal_words_ = std::move(words);
      if (!changes_.is_waiting()) held_.on_session_change(false);
  }
  request_what_is_due();
  update_status();
  return {};
}

Status Subscriber::open_session(const Packet& packet) {
  TRY(const Connack answer, decode_connack(packet, version_));
  end_.is_version_refused = answer.reason == Reason::unsupported_version;
  if (answer.reason != Reason::success)
    return fail(Errc::unavailable, "the broker refused the connection: " + explanation_of(answer.reason) +
                                       brokers_words(packet, version_, held_.source.settings));
  end_.was_accepted = true;
  session_ = &unreleased_;
  if (!ending_) end_deadline_ = kNever;
  silence_max_ = seconds(kKeepAliveSeconds);
  const uint16_t keep_alive_s = answer.keep_alive_s == 0 ? kKeepAliveSeconds : answer.keep_alive_s;
  between_pings_ = millis(int64_t{std::min(keep_alive_s, kKeepAliveSeconds)} * 500);
  next_ping_ = now() + between_pings_;
  const bool needs_session = !held_.source.settings.is_session_optional;
  if (needs_session && answer.session_expiry_s.value_or(UINT32_MAX) < kUsefulExpirySeconds)
    expiry_warning_ = "the broker keeps a session for only " + counted(*answer.session_expiry_s, "second") +
                      ", so a longer outage loses messages: raise its session expiry";

  ingest::SessionRecord& record = held_.source.session;
  const bool was_lost = needs_session && !answer.has_session && record.version != 0 && !record.filters.empty();
  if (!answer.has_session) record.filters.clear();
  known_filters_ = resumed_filters_ = record.filters;
  held_.status.version = record.version = version_;
  held_.on_session_change(was_lost);
  return {};
}

Status Subscriber::receive(const Packet& packet) {
  TRY(const Publish publish, decode_forwarded_publish(packet, version_));
  if (ending_ && publish.qos > 0) return {};  // the next connection gets it again
  if (!held_.has_current_rules() && publish.defect.empty()) {
    std::vector<ingest::Tag> tags;
    if (ingest::rule_for(*messages_.rules(), publisher_.source, publish.topic, tags) == nullptr)
      return fail(Errc::unavailable,
                  "a message may belong to a rule that this node has not received: bring the ring's other nodes back");
  }
  if (publish.qos > 0) window_.note_arrival(acks_owed(), now());
  ingest::Message& message = enqueue(publish);
  probe_.note_message(publish.qos > 0, acks_owed().messages);
  message.is_from_source = true;
  message.may_repeat = publish.is_retained;  // a broker sets that flag only on what it sends because of a SUBSCRIBE
  message.may_be_retained = true;
  message.was_connected = publish.is_retained && matches_any_filter(unbroken_filters_, publish.topic);
  message.was_subscribed = message.was_connected || (publish.is_retained && publish.qos > 0 &&
                                                     matches_any_filter(resumed_filters_, publish.topic));
  if (publish.qos == 0 && !publish.is_retained)
    ask_retained_at_ = std::min(ask_retained_at_, now() + ask_retained_after_);
  if (!window_.may_wait(acks_queued(), now())) hurry();
  return {};
}

// Notes what the replays of the next subscriptions will prove. An old filter ends only after the new one was granted, so it still
// vouches for those.
//
// Messages at QoS 0 are not queued, so after an outage a replay may or may not be new. While nothing can have been missed, it is not.
// Subscribing again then shows which payloads the broker retains, and TopicMemory keeps that for the next connection.
void Subscriber::follow_filters() {
  if (changes_.is_waiting()) return;
  const bool has_missed_nothing = probe_.is_caught_up(now()) && changes_.warning().empty();
  if (known_filters_ == held_.wanted) {
    if (now() < ask_retained_at_ || !has_missed_nothing || !topic_memory_.may_use_table()) return;
    ask_retained_at_ = kNever;
    ask_retained_after_ = std::min(Duration{kAskRetainedBackoff * ask_retained_after_.nanos}, kAskRetainedAfterMax);
    changes_.repeat_granted();
  }
  std::erase_if(resumed_filters_, [this](const std::string& filter) { return !known_filters_.contains(filter); });
  unbroken_filters_ = has_missed_nothing ? known_filters_ : ingest::Filters();
  known_filters_ = held_.wanted;
}

// A broker has no use for the reason of a rejection, and some close the connection if they get one.
Reason Subscriber::on_settled(const ingest::Message& message) {
  ingest::SourceStatus& status = held_.status;
  if (message.is_skipped)
    ++status.ignored;
  else if (message.is_repeat)
    ++status.repeats;
  else
    ++(message.rejection ? status.rejected : status.stored);
  if (!std::exchange(has_settled_any_, true)) update_status();
  probe_.note_settled();
  report_progress();
  return Reason::success;
}

Task<void> Subscriber::keep_time() {
  while (is_reading_) {
    if (held_.is_ending && !ending_) tasks_.spawn(leave());
    if (is_overdue()) {
      has_timed_out_ = !ending_;
      close();
    }
    request_what_is_due();
    update_status();
    if (!probe_.is_caught_up(now())) held_.on_progress(std::nullopt);
    if (!output_.empty()) tasks_.spawn(send());
    co_await held_.changed.wait_until(now() + kSubscriberTick);
  }
}

void Subscriber::request_what_is_due() {
  if (!is_logged_in() || ending_) return;
  if (now() >= next_retry_) {
    changes_.retry_refused();
    next_retry_ = now() + kBetweenSubscriptionRetries;
  }
  // Without pings, the limit on silence also ends a connection whose requests get no answer.
  const bool wants_probe = !changes_.is_waiting() && probe_.is_due(now(), held_.confirm_pause);
  if (wants_probe || (now() >= next_ping_ && (!changes_.is_waiting() || !is_idle()))) {
    encode_pingreq(output_);
    probe_.note_ping(now(), acks_owed().messages, !changes_.is_waiting());
    next_ping_ = now() + between_pings_;
  }
  follow_filters();
  if (changes_.request(held_.wanted, version_, now(), output_)) held_.on_session_change(false);
}

// A connection that is ending has skipped messages.
void Subscriber::report_progress() {
  if (const auto confirmed = probe_.take_confirmation(now()); confirmed && !ending_) held_.on_progress(confirmed);
}

// A new connection alone does not end an error, which may have been a full disk.
void Subscriber::update_status() {
  if (!is_logged_in() || ending_ || held_.is_ending) return;
  ingest::SourceStatus& status = held_.status;
  if (!last_store()) status.error = "messages cannot be stored: " + last_store().error().detail;
  if (changes_.is_waiting()) return;
  if (last_store() && (has_settled_any_ || is_idle())) status.error.clear();
  status.is_subscribed = true;
  status.warning = changes_.warning();
  status.warning += status.warning.empty() ? expiry_warning_ : refusal_words_;
  if (now() < contested_until_)
    status.warning =
        "the connection keeps being closed. If the link is sound, another client has the same ID and takes a part of "
        "the "
        "messages, such as a copy of this node's disk: give one of them another --client-id";
}

// The broker closes first, because closing a socket with unread input can discard the last acknowledgements.
Task<void> Subscriber::leave() {
  begin_ending(Reason::success);
  if (!is_logged_in()) co_return close();
  co_await finish_storing();
  encode_client_disconnect(output_);
  co_await send();
}

}  // namespace ringlet::mqtt
