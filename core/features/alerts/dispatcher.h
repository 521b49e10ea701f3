// Dispatcher: makes the requests that the couriers decide on, from this node or through a peer. On shard 0's executor.
//
// Always holds
//   - a destination waits for another only if there are many (delivery_places.h), and then they take turns
//   - only the evaluating node starts a delivery
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>

#include "core/env/periodic_task.h"
#include "core/features/alerts/courier.h"
#include "core/features/alerts/delivery_places.h"
#include "core/features/alerts/peers.h"

namespace ringlet::alerts {

class Dispatcher {
 public:
  // `task` calls step(). `on_progress` is called when a request may have changed the ledger.
  Dispatcher(Node& node, Ledger& ledger, Peers& peers, std::shared_ptr<Sender> sender, PeriodicTask& task,
             std::function<void()> on_progress)
      : node_(node),
        ledger_(ledger),
        peers_(peers),
        sender_(std::move(sender)),
        task_(task),
        on_progress_(std::move(on_progress)) {}

  void configure(const std::vector<Destination>& destinations);
  void step(std::span<const Rule> rules, uint64_t released);  // changes with a higher revision wait
  Task<Result<Attempt>> test(Destination destination);
  Relay serve_relay(Relay& asked);
  void stop();
  Task<void> join();

  bool has_destinations() const { return !couriers_.empty(); }
  std::vector<DestinationStatus> statuses() const;
  std::vector<std::string> problems() const;

 private:
  // A courier, and the state of its requests through other nodes.
  struct Route : Courier {
    using Courier::Courier;
    size_t turn = 0;  // selects the peer that tries when this node gets no response
    Relay relayed;    // the last request that this node made for another
  };

  Now now() const { return now_on(clock_); }
  Origin origin() const;
  Task<Attempt> send(Request request, Duration timeout, Reply& reply);
  Task<void> carry(std::shared_ptr<Route> courier, Request request);
  Task<void> carry_for_peer(std::shared_ptr<Route> route, Request request);

  Node& node_;
  const Clock& clock_ = node_.env().clock;
  Ledger& ledger_;
  Peers& peers_;
  const std::shared_ptr<Sender> sender_;
  PeriodicTask& task_;
  const std::function<void()> on_progress_;
  std::map<std::string, std::shared_ptr<Route>> couriers_;
  std::string site_;
  Bytes heartbeats_;              // their settings, encoded
  std::set<std::string> tested_;  // the destinations whose test is running
  DeliveryPlaces places_;
  std::string last_started_;  // the destination after it has the next turn
  TaskGroup requests_;
};

}  // namespace ringlet::alerts
