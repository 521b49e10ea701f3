// A request owns its courier, because the destination may be removed while it runs.
#include "core/features/alerts/dispatcher.h"

#include <algorithm>
#include <map>
#include <string_view>

#include "core/catalog/catalog.h"
#include "core/features/health/health_monitor.h"
#include "core/features/uplink/records.h"
#include "core/replication/rules/node_info.h"

namespace ringlet::alerts {
namespace {

constexpr size_t kListedAttemptsMax = 2000;

// The mail client limits each step as RFC 5321 says, so this limits only their sum. Somebody waits for a test.
Duration timeout_for(Format format) { return seconds(format == Format::email ? 1800 : 10); }
Duration test_timeout_for(Format format) { return std::min(timeout_for(format), seconds(120)); }

void set_outcome(Attempt& attempt, const Reply& reply, Format format) {
  attempt.status = reply.status;
  attempt.error = error_of(reply, format);
  if (reply.is_from_body) attempt.error += " (the service reported that inside a 2xx response)";
}

std::string site_in(const CatalogEntries& entries) {
  for (const auto& [name, bytes] : entries_under(entries, kUplinkEntryPrefix))
    if (const auto uplink = decode_uplink_entry(bytes); uplink && !uplink->site.empty()) return uplink->site;
  return {};
}

}  // namespace

void Dispatcher::configure(const std::vector<Destination>& destinations) {
  site_ = site_in(*node_.catalog().entries());
  Bytes heartbeats;
  auto former = std::exchange(couriers_, {});
  // Otherwise a correction would wait for minutes behind a silent mail server.
  std::map<std::string_view, std::string_view> urls;
  for (const Destination& destination : destinations) urls[destination.name] = destination.url;
  for (const auto& [name, courier] : former)
    if (sender_ && urls[name] != courier->destination().url) sender_->abandon(name);
  for (const Destination& destination : destinations) {
    std::shared_ptr<Route>& courier = couriers_[destination.name] = former[destination.name];
    if (!courier || courier->destination().id != destination.id) courier = std::make_shared<Route>(ledger_);
    courier->configure(destination);
    if (destination.format == Format::heartbeat) heartbeats += encode(destination);
  }
  if (std::exchange(heartbeats_, heartbeats) != heartbeats && sender_) sender_->close_idle();
}

Origin Dispatcher::origin() const {
  const NodeInfo& info = node_.info();
  std::string name = site_;
  if (name.empty() && sender_ && info.name == NodeInfo().name) name = sender_->host_name();
  if (name.empty()) name = info.name;
  const bool is_shared = !site_.empty() || peers_.is_alone();
  return {one_line(name, 64), one_line(info.name, 64), one_line(is_shared ? name : info.cluster_name, 64)};
}

void Dispatcher::stop() {
  if (sender_) sender_->stop();
}

Task<void> Dispatcher::join() { co_await requests_.join(); }

std::vector<DestinationStatus> Dispatcher::statuses() const {
  std::vector<DestinationStatus> all;
  // The evaluating node sends these to a peer in one message.
  const size_t attempts_max = std::max<size_t>(1, kListedAttemptsMax / std::max<size_t>(1, couriers_.size()));
  for (const auto& [name, courier] : couriers_) {
    auto& attempts = all.emplace_back(courier->status()).attempts;
    if (attempts.size() > attempts_max) attempts.resize(attempts_max);
  }
  return all;
}

std::vector<std::string> Dispatcher::problems() const {
  std::vector<std::string> problems;
  for (const auto& [name, courier] : couriers_)
    if (peers_.is_evaluating() && !courier->problem().empty()) problems.push_back(courier->problem());
  return problems;
}

Task<Result<Attempt>> Dispatcher::test(Destination destination) {
  if (!tested_.insert(destination.name).second)
    co_return fail(Errc::busy, "another test of " + destination.name + " is running: try again when it has ended");
  requests_.enter();
  Courier tester(ledger_);
  tester.configure(destination);
  Reply reply;
  Attempt attempt = co_await send(tester.test_request(origin(), now()), test_timeout_for(destination.format), reply);
  if (rejects_content(reply.status, destination.format) && tester.note_date(reply, clock_.now()))
    attempt = co_await send(tester.test_request(origin(), now()), test_timeout_for(destination.format), reply);
  attempt.error = with_reason(std::move(attempt.error), reply);
  if (couriers_.contains(destination.name)) couriers_[destination.name]->add_attempt(attempt);
  task_.wake();
  tested_.erase(destination.name);
  requests_.leave();
  co_return attempt;
}

Task<Attempt> Dispatcher::send(Request request, Duration timeout, Reply& reply) {
  const Now began = now();
  const Format format = request.to.format;
  Attempt attempt{.time_ms = began.ms, .key = request.key};
  Result<Reply> received = fail(Errc::unavailable, "this node cannot send requests");
  if (sender_) received = co_await sender_->send(std::move(request), began.running + timeout);
  attempt.took_ms = (clock_.now() - began.running).nanos / millis(1).nanos;
  reply = received.value_or(Reply{});
  if (!received)
    attempt.error = received.error().detail.empty() ? "no response" : one_line(received.error().detail, 400);
  else
    set_outcome(attempt, reply, format);
  co_return attempt;
}

Task<void> Dispatcher::carry_for_peer(std::shared_ptr<Route> route, Request request) {
  Reply reply;
  const Duration timeout = timeout_for(request.to.format);
  route->relayed.status = (co_await send(std::move(request), timeout, reply)).status;
  if (node_.catalog().format() >= kDeliveryFormat) route->relayed.reply = reply;
  route->relayed.stage = Relay::Stage::done;
}

Relay Dispatcher::serve_relay(Relay& asked) {
  const auto found = couriers_.find(asked.destination);
  if (found == couriers_.end()) return {};
  Relay& relayed = found->second->relayed;
  if (asked.id == relayed.id) return relayed;
  if (asked.stage != Relay::Stage::start || relayed.stage != Relay::Stage::done) return {};
  relayed = {asked.id, Relay::Stage::running, 0, asked.destination};
  Request request = empty_request(found->second->destination());
  request.content_type.swap(asked.content_type);
  request.body.swap(asked.body);
  request.key.swap(asked.key);
  request.only = asked.only;
  requests_.spawn(carry_for_peer(found->second, std::move(request)));
  return relayed;
}

Task<void> Dispatcher::carry(std::shared_ptr<Route> courier, Request request) {
  Relay relay{0, Relay::Stage::start, 0, request.to.name, request.content_type, request.body, request.key};
  relay.only = request.only;
  const Format format = request.to.format;
  const std::string url = courier->destination().url;
  places_.take(url);
  Reply reply;
  Attempt attempt = co_await send(std::move(request), timeout_for(format), reply);
  // A peer would repeat a refused login. After a change of the URL, the next request comes sooner.
  const bool may_relay = reply.retry_after_s == 0 && courier->destination().url == url;
  if (attempt.status == 0 && may_relay && !courier->destination().is_paused) {
    const std::string own_reason = std::move(reply.reason);
    reply =
        co_await peers_.relay(std::move(relay), courier->turn, clock_.now() + timeout_for(format), task_.stop_flag());
    if (reply.status / 100 != 2 && !rejects_content(reply.status, format)) ++courier->turn;
    if (reply.status != 0)
      set_outcome(attempt, reply, format);
    else
      reply.reason = own_reason;
  }
  places_.give_back(url);
  courier->finish(std::move(attempt), clock_.now(), reply);
  on_progress_();
  task_.wake();
}

void Dispatcher::step(std::span<const Rule> rules, uint64_t released) {
  if (!peers_.is_evaluating() || couriers_.empty()) return;
  const HealthMonitor& health = node_.service<HealthMonitor>();
  const Courier::Situation situation{now(), rules, origin(), released, health.healthy() && health.latest().healthy()};
  auto turn = couriers_.upper_bound(last_started_);
  for (size_t left = couriers_.size(); left > 0; --left, ++turn) {
    if (turn == couriers_.end()) turn = couriers_.begin();
    const auto& [name, courier] = *turn;
    if (!places_.has_place_for(courier->destination().url)) continue;  // the end of a delivery wakes the task
    if (auto request = courier->next(situation)) {
      last_started_ = name;
      requests_.spawn(carry(courier, *std::move(request)));
    }
    task_.run_by(courier->due());
  }
}

}  // namespace ringlet::alerts
