// A simulated receiver of alerts, and a model of a rule with a limit. The model shares no code with the product.
#pragma once

#include "core/data/json.h"
#include "core/data/time_of_day.h"
#include "core/data/time_text.h"
#include "core/features/alerts/alerts.h"
#include "tests/sim/sim_cluster.h"

namespace ringlet::sim {

// Active hours that begin with the minute of that time, and last for an hour.
inline std::string hours_from(int64_t time_ms, std::string_view zone) {
  const auto text = [zone](int64_t ms) {
    return time_text(minute_of_day(zone, ms / 1000) * 60'000'000'000).substr(0, 5);
  };
  return text(time_ms) + '-' + text(time_ms + 3'600'000);
}

struct ReceivedChange {
  std::string rule, series, state;
  int64_t time_ms = 0;
  bool is_past = false, is_unconfirmed = false;
  std::string shown_state() const { return (is_past ? "past " : is_unconfirmed ? "unconfirmed " : "") + state; }
  // A change is the same whether it is reported at once or as a past event.
  auto identity() const { return std::tie(rule, series, state, time_ms); }
  auto operator<=>(const ReceivedChange& other) const { return identity() <=> other.identity(); }
  bool operator==(const ReceivedChange& other) const { return identity() == other.identity(); }
};

// Takes JSON at the destination "ops". The destination "dead" never responds, and all others only count their requests.
class AlertReceiver {
 public:
  enum class Link : uint8_t { works, down, loses_responses, throttles, takes_one_change };

  void connect(SimCluster& cluster) {
    for (size_t m = 0; m < cluster.size(); ++m) connect(cluster.node(m), cluster.world(m));
  }
  void connect(NodeDriver& node, SimWorld& world) {
    node.enable_services().alert_sender = std::make_shared<Port>(*this, world);
  }

  Link link = Link::works;
  const SimWorld* only_from = nullptr;  // if set, no other machine has a route
  std::vector<ReceivedChange> changes;  // each key once
  std::map<std::string, size_t> requests;
  size_t duplicates = 0, dropped = 0;
  std::string last_text;

 private:
  class Port final : public alerts::Sender {
   public:
    Port(AlertReceiver& receiver, SimWorld& world) : receiver_(receiver), world_(world) {}
    Task<Result<alerts::Reply>> send(alerts::Request request, Instant deadline) override {
      const bool hangs = request.to.name == "dead";
      if (co_await stopped_.wait_until(hangs ? deadline : world_.clock.now() + millis(20)) || hangs ||
          world_.disk.crashed() || receiver_.link == Link::down ||
          (receiver_.only_from != nullptr && receiver_.only_from != &world_))
        co_return fail(Errc::unavailable, "no route");
      if (receiver_.link == Link::throttles) co_return alerts::Reply{.status = 429, .retry_after_s = 45};
      if (receiver_.link == Link::takes_one_change && request.body.contains(R"(},{"rule")"))
        co_return alerts::Reply{400};
      receiver_.take(request);
      co_return alerts::Reply{receiver_.link == Link::loses_responses ? 504U : 200U};
    }
    void stop() override { stopped_.notify_all(); }

   private:
    AlertReceiver& receiver_;
    SimWorld& world_;
    Event stopped_;
  };

  static const JsonValue& member(const JsonValue& object, const char* name) {
    return object.items.at(static_cast<size_t>(std::ranges::find(object.names, name) - object.names.begin()));
  }

  void take(const alerts::Request& request) {
    ++requests[request.to.name];
    if (request.to.name != "ops") return;
    const auto body = parse_json(request.body);
    MUST(body);
    last_text = member(*body, "text").text;
    dropped += std::stoul(member(*body, "dropped").text);
    for (const JsonValue& change : member(*body, "changes").items)
      if (keys_.insert(member(change, "key").text).second)
        changes.push_back({member(change, "rule").text, member(change, "series").text, member(change, "state").text,
                           parse_timestamp_ms(member(change, "time").text).value_or(0),
                           member(change, "text").text.contains("(past event)"),
                           member(change, "text").text.contains("(unconfirmed")});
      else
        ++duplicates;
  }

  std::set<std::string> keys_;
};

// The rule "hot": above 90, clear at 80. Rows are added in the order of their times.
class LimitModel {
 public:
  static alerts::Rule rule(std::string keyspace) {
    return {.name = "hot",
            .to = {"ops"},
            .keyspace = std::move(keyspace),
            .table = "t",
            .column = "v",
            .limit = 90,
            .clear = 80,
            .every_ms = 2000};
  }

  void add_row(const std::string& sensor, int64_t time_ms, double value) {
    if (value > 80 && value <= 90) return;
    const ReceivedChange change{"hot", "s=" + sensor, value > 90 ? "firing" : "resolved", time_ms};
    causes_.insert(change);
    if (std::exchange(is_firing_[sensor], value > 90) != (value > 90)) expected_.push_back(change);
  }

  // Each returns an example, or "". With `is_exact`, a row is a cause only if the state was different before it.
  std::string without_cause(const AlertReceiver& receiver, bool is_exact) const {
    for (const ReceivedChange& change : receiver.changes)
      if (change.rule == "hot" && change.series != alerts::kFailureSeries &&
          (is_exact ? std::ranges::count(expected_, change) != std::ranges::count(receiver.changes, change)
                    : !causes_.contains(change)))
        return text_of(change);
    return {};
  }
  std::string unaccounted(const AlertReceiver& receiver) const {
    size_t missing = 0;
    for (const ReceivedChange& change : expected_)
      if (std::ranges::count(receiver.changes, change) == 0 && ++missing > receiver.dropped) return text_of(change);
    return {};
  }

 private:
  static std::string text_of(const ReceivedChange& change) {
    return change.series + ' ' + change.state + " at " + timestamp_text(change.time_ms);
  }

  std::map<std::string, bool> is_firing_;
  std::set<ReceivedChange> causes_;
  std::vector<ReceivedChange> expected_;
};

}  // namespace ringlet::sim
