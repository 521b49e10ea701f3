// The network between simulated machines: SimNetwork holds the wires, a SimNet is one machine's end of them.
//
// A machine is found at its address, which is its name until it moves. Each message, a request or an answer, takes a time of its own, so that later ones may overtake it; it may be lost or come twice, and
// each direction between two machines can be cut by itself. A machine without power neither hears nor says anything. One whose
// node is stopped refuses at once, or is silent.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/env/event.h"
#include "core/env/net.h"
#include "core/env/rng.h"
#include "core/env/task_group.h"
#include "tests/sim/sim_scheduler.h"
#include "tests/sim/sim_timeline.h"

namespace ringlet::sim {

class SimNetwork;

// One request that somebody waits for. It outlives a caller that gave up.
struct SimCall {
  explicit SimCall(Executor& on) : caller(on) {}
  Executor& caller;
  Event told;
  std::optional<Result<Bytes>> answer;
  void tell(Result<Bytes> what);  // on the caller's executor; the first answer counts
};

class SimNet final : public Net {
 public:
  SimNet(SimNetwork* network, std::string name);  // null: the machine is alone

  Task<Result<Bytes>> call(NodeId to, Traffic traffic, Bytes request, Instant deadline) override;
  void serve(NodeId self, PeerService& service) override;
  Task<void> stop() override;
  void set_peers(std::vector<PeerAddress> peers) override;

  void listen_on(std::vector<Executor*> shards) { shards_ = std::move(shards); }  // where requests arrive
  void lose_power();                                                              // until power_up()
  void power_up() { powered_ = true; }
  const std::string& name() const { return name_; }
  const std::string& address() const { return address_; }
  struct Totals {
    uint64_t messages = 0, bytes = 0;
  };
  const Totals& totals() const { return totals_; }  // of the requests and responses from and to this machine
  // Its peer port is open although it is in no ring, so the nodes that call it meet a stranger.
  void set_open_to_guests(bool is_open) { is_open_to_guests_ = is_open; }
  void move_to(std::string address) { address_ = std::move(address); }

 private:
  friend class SimNetwork;
  SimNetwork* const network_ = nullptr;
  const std::string name_;
  std::string address_ = name_;
  NodeId self_;
  PeerService* service_ = nullptr;  // null: the node does not run
  std::vector<Executor*> shards_;
  std::vector<PeerAddress> peers_;
  std::map<NodeId, size_t> bytes_to_;  // under way
  std::vector<std::shared_ptr<SimCall>> waiting_;
  void fail_calls(const Error& error);
  bool knows(const NodeId& node) const;  // as a peer
  Totals totals_;
  size_t answering_ = 0;
  Event idle_;
  bool powered_ = true, is_open_to_guests_ = false;
};

class SimNetwork {
 public:
  struct Weather {
    Duration usual_max = micros(300);  // each message takes up to this
    unsigned late_percent = 0;         // of messages: they take up to `late_max`
    Duration late_max = millis(800);
    unsigned lost_percent = 0, twice_percent = 0;
  };

  SimNetwork(SimScheduler& scheduler, RngSource& dice);
  Weather weather;
  // From names to addresses. A record stays as it is when its machine moves, until the test changes it.
  std::map<std::string, std::string> dns;
  Duration dns_failure_time = seconds(2);
  Task<Result<std::vector<std::string>>> resolve(std::string host);
  SimNet* machine_at(const std::string& address) const;  // HOST:PORT; a machine without power gives way to another
  Task<bool> carry_for_guest(SimNet& from, SimNet& to, size_t bytes);  // false: the message never arrives
  void cut(const SimNet& from, const SimNet& to);                      // this direction alone
  void mend();                                                         // all cuts, and the weather
  Task<void> settle();                                                 // until nothing is under way; from any executor
  SimTimeline& timeline() { return timeline_; }
  uint64_t faults() const { return faults_; }  // messages that were lost, late, doubled or cut off

 private:
  friend class SimNet;
  struct Parcel {  // what one request is about, for all its copies
    std::shared_ptr<SimCall> call;
    SimNet& from;
    SimNet& to;
    Traffic traffic;
    Bytes bytes;
    Instant deadline;
  };
  Task<void> carry(std::shared_ptr<Parcel> parcel);
  Task<void> carry_copy(std::shared_ptr<Parcel> parcel);
  Task<bool> travel(SimNet& from, SimNet& to, const char* what, size_t bytes);  // false: it never arrives
  Task<std::optional<Result<Bytes>>> knock(const Parcel& parcel);               // nullopt: silence
  void tell(const SimNet& from, const SimNet& to, const char* what, size_t bytes, const char* fate);

  SimScheduler& scheduler_;
  SimExecutor wires_;
  SimTimeline timeline_;
  std::unique_ptr<Rng> dice_;
  std::vector<SimNet*> ends_;
  std::set<std::pair<std::string, std::string>> cuts_;
  TaskGroup under_way_;
  uint64_t faults_ = 0;
};

}  // namespace ringlet::sim
