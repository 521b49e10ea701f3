// A request owns its courier, because the destination may be removed while it runs.
#include "core/features/alerts/dispatcher.h"

#include "core/features/health/health_monitor.h"

namespace ringlet::alerts {
namespace {

constexpr Duration kSendTimeout = seconds(10);

void set_status(Attempt& attempt, unsigned status) {
  attempt.status = status;
  attempt.error.clear();
  if (status / 100 == 2) return;
  attempt.error = "the response had the status " + std::to_string(status) +
                  (status / 100 == 3   ? ", and redirects are not followed: use the final URL"
                   : status / 100 == 4 ? ": check the URL, its credentials and the format"
                                       : ": check the receiver's log");
}

}  // namespace

void Dispatcher::configure(const std::vector<Destination>& destinations) {
  auto former = std::exchange(couriers_, {});
  for (const Destination& destination : destinations) {
    std::shared_ptr<Route>& courier = couriers_[destination.name] = former[destination.name];
    if (!courier || courier->destination().id != destination.id) courier = std::make_shared<Route>(ledger_);
    courier->configure(destination);
  }
}

void Dispatcher::stop() {
  if (sender_) sender_->stop();
}

Task<void> Dispatcher::join() { co_await requests_.join(); }

std::vector<DestinationStatus> Dispatcher::statuses() const {
  std::vector<DestinationStatus> all;
  for (const auto& [name, courier] : couriers_) all.push_back(courier->status());
  return all;
}

std::vector<std::string> Dispatcher::problems() const {
  std::vector<std::string> problems;
  for (const auto& [name, courier] : couriers_)
    if (peers_.is_evaluating() && !courier->problem().empty()) problems.push_back(courier->problem());
  return problems;
}

Task<Result<Attempt>> Dispatcher::test(Destination destination) {
  const std::string& name = destination.name;
  if (std::exchange(is_testing_, true)) co_return fail(Errc::busy, "another test is running: try again in 10 seconds");
  requests_.enter();
  const Attempt attempt = co_await send(request_for(destination, test_message(destination, node_name(), now().ms)));
  if (couriers_.contains(name)) couriers_[name]->add_attempt(attempt);
  task_.wake();
  is_testing_ = false;
  requests_.leave();
  co_return attempt;
}

Task<Attempt> Dispatcher::send(Request request) {
  const Now began = now();
  Attempt attempt{.time_ms = began.ms, .key = request.key};
  Result<unsigned> status = fail(Errc::unavailable, "this node cannot send requests");
  if (sender_) status = co_await sender_->send(std::move(request), began.running + kSendTimeout);
  attempt.took_ms = (clock_.now() - began.running).nanos / millis(1).nanos;
  if (!status)
    attempt.error = status.error().detail.empty() ? "no response" : one_line(status.error().detail, 400);
  else
    set_status(attempt, *status);
  co_return attempt;
}

Task<void> Dispatcher::carry_for_peer(std::shared_ptr<Route> route, Request request) {
  const Attempt attempt = co_await send(std::move(request));
  route->relayed.status = attempt.status;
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
  requests_.spawn(carry_for_peer(found->second, std::move(request)));
  return relayed;
}

Task<void> Dispatcher::carry(std::shared_ptr<Route> courier, Request request) {
  Relay relay{0, Relay::Stage::start, 0, request.to.name, request.content_type, request.body, request.key};
  Attempt attempt = co_await send(std::move(request));
  if (attempt.status == 0 && !courier->destination().is_paused) {
    const uint32_t status =
        co_await peers_.relay(std::move(relay), courier->turn, clock_.now() + kSendTimeout, task_.stop_flag());
    if (status / 100 != 2) ++courier->turn;
    if (status != 0) set_status(attempt, status);
  }
  courier->finish(std::move(attempt), clock_.now());
  on_progress_();
  task_.wake();
}

void Dispatcher::step(std::span<const Rule> rules, uint64_t released) {
  if (!peers_.is_evaluating()) return;
  const HealthMonitor& health = node_.service<HealthMonitor>();
  const Courier::Situation situation{now(), rules, node_name(), released,
                                     health.healthy() && health.latest().healthy()};
  for (const auto& [name, courier] : couriers_) {
    if (auto request = courier->next(situation)) requests_.spawn(carry(courier, *std::move(request)));
    task_.run_by(courier->due());
  }
}

}  // namespace ringlet::alerts
