#include "tests/sim/sim_cluster.h"

#include <doctest/doctest.h>

#include "core/membership/missed_node.h"
#include "core/membership/peer_port.h"
#include "core/membership/peers.h"
#include "core/membership/readmission.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/ring_keys.h"
#include "core/node/set_aside.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/figures.h"
#include "tests/sim/replay_note.h"

namespace ringlet::sim {
namespace {

constexpr size_t kTokensEach = 4;
constexpr uint64_t kSeedsApart = 1000;  // a machine's dice take those after its own at each start

// Tokens of the machines take turns around the ring.
Token token_of_turn(size_t turn, size_t turns) {
  const uint64_t step = UINT64_MAX / turns;
  return Token{static_cast<int64_t>((step * turn + step / 2) ^ (uint64_t{1} << 63))};
}

}  // namespace

// A machine's peer port, without TLS. A guest without a name reaches only the node that it was told to join through, which is the first machine.
// Keys are texts that survive a power cut. A node in the rack "keyless" holds no signing key.
class SimCluster::Port final : public PeerPort, public GuestNet, public PeerService {
 public:
  Port(SimCluster& cluster, Machine& machine) : cluster_(cluster), machine_(machine) {}
  bool is_listening() const { return guests_ != nullptr; }
  void close() {
    guests_ = nullptr;
    machine_.world.net.set_open_to_guests(false);
  }

  GuestNet& guest_net() override { return *this; }
  Task<void> set_clock_from(std::string, JoinToken) override { co_return; }
  bool may_sign(const RingNode& node) const override { return holds_signing_key(node) && node.rack != "keyless"; }
  Task<Result<std::string>> store_node_key() override { co_return key_of(machine_.node.node().info().host_id); }
  Task<Result<RingAuthority>> create_authority(uint64_t) override {
    const std::string name = "CA " + std::to_string(++created_) + " of " + machine_.world.net.name();
    co_return RingAuthority{name, "key of " + name, fingerprint()};
  }
  Task<Status> store_authorities(RingAuthority current, RingAuthority next) override {
    if (machine_.world.disk.crashed()) co_return fail(Errc::io, "the machine has lost power");
    current.fingerprint = fingerprint();
    current_ = std::move(current);
    next_ = std::move(next);
    co_return Status{};
  }
  Task<Result<HeldKeys>> issue_certificate(NodeId self, bool) override {
    self_ = self;
    co_return HeldKeys{key_of(self), current_, next_};
  }
  // Puts this port between the network and the node, where it routes requests as net/peer does.
  void trust(const KeyList& keys, PeerService& outsiders) override {
    keys_ = keys;
    outsiders_ = &outsiders;
    members_ = machine_.node.node().membership().peers();
    if (members_ != nullptr && keys.ring) machine_.world.net.serve(machine_.node.node().info().host_id, *this);
  }
  Task<Bytes> answer(PeerRequest request) override {
    const auto signs_with_same_ca = [&](const auto& other) {
      return other->port->self_ == request.from && !current_.key.empty() && other->port->current_.key == current_.key;
    };
    const bool is_signed = std::ranges::any_of(cluster_.machines_, signs_with_same_ca);
    const PeerStanding standing = keys_.standing_of({request.from, key_of(request.from), is_signed});
    if (standing == PeerStanding::member) co_return co_await members_->answer(std::move(request));
    if (standing == PeerStanding::outsider) co_return co_await outsiders_->answer(std::move(request));
    co_return Bytes();
  }
  Status listen(PeerService& guests) override {
    guests_ = &guests;
    machine_.world.net.set_open_to_guests(machine_.is_named());
    machine_.join_progress.notify_all();
    return {};
  }

  Result<std::string> fingerprint_of(const std::string&) const override { return fingerprint(); }
  Task<Result<Bytes>> ask_as_guest(std::string address, std::string, Bytes question, Instant deadline) override {
    if (machine_.is_named()) co_return co_await ask_key_holder(std::move(address), {}, std::move(question), deadline);
    const Port& host = *cluster_.machines_.front()->port;
    if (!machine_.up || address != machine_.node.options().join.through || !host.is_listening())
      co_return fail(Errc::unavailable, "nobody answers there");
    Bytes answer;
    const auto deliver = [&](Node&) -> Task<Status> {
      PeerRequest request{.bytes = std::move(question), .deadline = deadline};
      answer = co_await host.guests_->answer(std::move(request));
      co_return Status{};
    };
    CO_TRY_STATUS(co_await cluster_.ask(0, deliver));
    co_return answer;
  }
  Task<Result<Bytes>> ask_key_holder(std::string address, std::string key, Bytes question, Instant deadline) override {
    SimNetwork& network = cluster_.network;
    SimNet* const there = network.machine_at(address);
    const Error silence{Errc::unavailable, "nobody answers there", {}};
    if (there == nullptr || !co_await network.carry_for_guest(machine_.world.net, *there, question.size()))
      co_return fail(silence);
    size_t number = 0;
    while (&cluster_.world(number).net != there) ++number;
    const Port& host = *cluster_.machines_[number]->port;
    Bytes answer;
    const auto deliver = [&](Node& node) -> Task<Status> {
      if (!host.is_listening() || (!key.empty() && key != key_of(node.info().host_id))) co_return fail(silence);
      PeerRequest request{.bytes = std::move(question), .deadline = deadline};
      answer = co_await host.guests_->answer(std::move(request));
      co_return Status{};
    };
    CO_TRY_STATUS(co_await cluster_.ask(number, deliver));
    if (!co_await network.carry_for_guest(*there, machine_.world.net, answer.size())) co_return fail(silence);
    co_return answer;
  }
  Task<Result<std::vector<std::string>>> resolve(std::string host) override {
    return cluster_.network.resolve(std::move(host));
  }

 private:
  static std::string fingerprint() { return std::string(64, 'a'); }
  static std::string key_of(const NodeId& node) { return "key of " + to_string(node); }

  SimCluster& cluster_;
  Machine& machine_;
  PeerService *guests_ = nullptr, *members_ = nullptr, *outsiders_ = nullptr;
  NodeId self_;
  KeyList keys_;
  RingAuthority current_{"certificate", "key", fingerprint()}, next_;
  uint64_t created_ = 0;
};

SimCluster::Machine::Machine(uint64_t seed, WorldOptions options, SimScheduler& scheduler, SimNetwork& network,
                             const std::string& name)
    : world(seed, options, scheduler, network, name), node(world) {}

SimCluster::Machine::~Machine() = default;

SimCluster::SimCluster(uint64_t seed, ClusterOptions options)
    : scheduler(seed), rng(seed), network(scheduler, rng), options_(options) {
  for (size_t m = 0; m < options.machines; ++m)
    machines_.push_back(std::make_unique<Machine>(
        (seed * 64 + m) * kSeedsApart, WorldOptions{.shards = options.shards, .steps_max = options.steps_max},
        scheduler, network, "node " + std::to_string(m)));
  for (const auto& machine : machines_) {
    machine->port = std::make_unique<Port>(*this, *machine);
    if (options.services) machine->node.enable_services();
  }
  for (size_t m = 0; m < options.machines && options.centers > 1; ++m)
    node(m).options().info.data_center = "dc" + std::to_string(m % options.centers);
  for (size_t m = 0; m < options.machines; ++m)
    world(m).log.on_line = [this, m](std::string_view text) {
      network.timeline().add("LOG of " + world(m).net.name() + ": " + std::string(text));
    };
  wish({.factor = options.factor, .level = Consistency::quorum, .patience = seconds(2)});
}

SimCluster::~SimCluster() = default;

void SimCluster::wish(NodeDriver::Wishes wishes) {
  for (const auto& machine : machines_) machine->node.wish(wishes);
}

// On the machine's own first shard, as everything that starts or stops a node.
Task<void> SimCluster::run_node(Machine& machine) {
  Executor& caller = *Executor::current();
  co_await machine.world.shards.front()->hop();
  machine.node.options().info.address = machine.world.net.address();
  Status started = co_await machine.node.start(machine.shards);
  if (std::exchange(machine.may_be_corrupt, false) && !started && started.error().code == kMembershipLost) {
    require_ok(co_await set_directory_aside(machine));
    started = co_await machine.node.start(machine.shards);
  }
  const bool is_no_member =
      !started && (started.error().code == Errc::config || started.error().code == kMembershipLost);
  if (!machine.may_have_left || !is_no_member) require_ok(started);
  if (ring_) require_ok(co_await machine.node.node().membership().take_part(ring_));
  machine.wants_restart = false;
  machine.is_waiting =
      started && (machine.node.node().membership().is_forming() ||
                  (machine.node.node().membership().has_member_list() && machine.node.node().is_alone()));
  if (started && machine.is_named() && !machine.node.node().membership().entry().has_to_ask() &&
      !machine.node.node().info().is_export_only)
    (void)co_await machine.node.node().membership().open_peer_port(*machine.port);
  else if (started && !ring_ && !machine.node.node().is_alone())
    (void)co_await machine.node.node().membership().keys().open(*machine.port);  // fails where the power does
  if (started) machine.node.node().ring_keeper().set_serves_clients(true);
  co_await caller.hop();
  machine.up = started.has_value();
  if (machine.is_waiting) machine.joining.spawn(run_formation(machine));
}

Task<Status> SimCluster::set_directory_aside(Machine& machine) {
  const NodeOptions& options = machine.node.options();
  Readmission readmission(machine.node.env(), *machine.port, options.members, options.info, options.versions.supported);
  const auto explain = [&](const std::string& reason) {
    network.timeline().add(machine.world.net.name() + " waits for the ring: " + reason);
  };
  CO_TRY_STATUS(co_await readmission.wait(explain));
  CO_TRY_STATUS(begin_setting_aside(machine.world.disk));
  add_figure("directories set aside");
  co_return finish_setting_aside(machine.world.disk);
}

Task<void> SimCluster::run_formation(Machine& machine) {
  Executor& caller = *Executor::current();
  co_await machine.world.shards.front()->hop();
  Status joined = fail(Errc::cancelled, "the machine has no power");
  if (machine.up) joined = co_await machine.node.node().membership().join_ring(*machine.port, "");
  machine.clients.enter();
  if (joined && machine.up) joined = co_await machine.node.start_services();
  machine.clients.leave();
  machine.is_waiting = !joined;
  machine.wants_restart = !joined && machine.up;
  co_await caller.hop();
}

void SimCluster::give_names() {
  for (size_t m = 0; m < size(); ++m) {
    node(m).options().info.advertised_name = name_of(m);
    network.dns[name_of(m)] = world(m).net.address();
  }
}

void SimCluster::give_member_list() {
  give_names();
  MemberList list{.secret = "the secret of the simulated members"};
  for (size_t m = 0; m < size(); ++m) list.names.push_back(peer_address(name_of(m), 7000));
  for (size_t m = 0; m < size(); ++m) node(m).options().members = list;
}

void SimCluster::move(size_t machine, const std::string& address) {
  world(machine).net.move_to(address);
  network.dns[name_of(machine)] = address;
}

Task<void> SimCluster::power_on(size_t machine) { return run_node(*machines_[machine]); }

bool SimCluster::serves(size_t number) const {
  Machine& machine = *machines_[number];
  return machine.up && !machine.is_waiting && !machine.node.node().missed_node().is_closed();
}

Task<Status> SimCluster::end_node(Machine& machine, Instant deadline) {
  co_await machine.clients.join();
  Executor& caller = *Executor::current();
  co_await machine.world.shards.front()->hop();
  Status ended = co_await machine.node.stop(deadline);
  machine.port->close();
  co_await caller.hop();
  co_await machine.joining.join();
  co_return ended;
}

Task<Status> SimCluster::make_tables(Machine& machine, const std::vector<Table>& tables) {
  if (options_.centers > 1) {
    PutKeyspace keyspace{tables.front().keyspace, {{"class", "NetworkTopologyStrategy"}}, true};
    for (size_t center = 0; center < options_.centers; ++center)
      keyspace.replication["dc" + std::to_string(center)] = std::to_string(options_.factor);
    Catalog& catalog = machine.node.node().catalog();
    CatalogCommand command{catalog.schema()->version, {std::move(keyspace)}};
    CO_TRY_STATUS(co_await catalog.propose(std::move(command)));
  }
  co_return co_await machine.node.make(tables);
}

Task<void> SimCluster::start(std::vector<Table> tables) {
  Executor& caller = *Executor::current();
  std::vector<RingNode> nodes;
  for (size_t m = 0; m < size(); ++m) {
    Machine& machine = *machines_[m];
    co_await run_node(machine);
    co_await machine.world.shards.front()->hop();
    require_ok(co_await make_tables(machine, tables));
    co_await caller.hop();
    RingNode node;
    node.id = machine.node.node().info().host_id;
    node.address = machine.world.net.address();
    node.data_center = machine.node.node().info().data_center;
    node.rack = machine.node.node().info().rack;
    for (size_t t = 0; t < kTokensEach; ++t) node.tokens.push_back(token_of_turn(t * size() + m, kTokensEach * size()));
    nodes.push_back(std::move(node));
  }
  auto ring = Ring::make(RingVersion{1}, std::move(nodes));
  MUST(ring.has_value());
  ring_ = *std::move(ring);
  for (const auto& machine : machines_) {
    co_await machine->world.shards.front()->hop();
    require_ok(co_await machine->node.node().membership().take_part(ring_));
  }
  co_await caller.hop();
}

Task<void> SimCluster::found(std::vector<Table> tables) {
  Executor& caller = *Executor::current();
  Machine& first = *machines_.front();
  co_await run_node(first);
  co_await first.world.shards.front()->hop();
  require_ok(co_await make_tables(first, tables));
  co_await caller.hop();
}

Task<void> SimCluster::join(size_t number) {
  Machine& machine = *machines_[number];
  machine.node.options().join = {.through = peer_address(machines_.front()->world.net.address(), 7000),
                                 .token = "a token"};
  co_await run_node(machine);
  co_await let_in(machine);
}

// What an operator gets from `ringlet invite` on the first machine.
Task<Result<std::string>> SimCluster::invite(const Machine& guest) {
  Port& port = *machines_.front()->port;
  std::string token;
  const auto run = [&](Node& host) -> Task<Status> {
    if (!port.is_listening()) CO_TRY_STATUS(co_await host.membership().open_peer_port(port));
    CO_TRY(token, co_await host.invitations().invite(1, 1, guest.replaced));
    co_return Status{};
  };
  CO_TRY_STATUS(co_await ask(0, run));
  co_return token;
}

// Runs the production join sequence. After a rejection it is repeated with a new token, as an operator would.
Task<void> SimCluster::run_join(Machine& machine) {
  Executor& caller = *Executor::current();
  co_await machine.world.shards.front()->hop();
  while (machine.up) {
    auto token = co_await invite(machine);
    if (token && machine.up) {
      Membership& membership = machine.node.node().membership();
      const Status joined = co_await membership.join_ring(*machine.port, *std::move(token));
      if (!membership.entry().has_to_ask()) {
        machine.clients.enter();
        if (joined && machine.up) (void)co_await machine.node.start_services();  // fails where the power does
        machine.clients.leave();
        break;
      }
    }
    if (machine.up) co_await Executor::current()->sleep_until(scheduler.now() + millis(100));
  }
  co_await caller.hop();
  machine.join_progress.notify_all();
}

// Returns as soon as the node is admitted, so that tests can interfere with the rest of its join.
Task<void> SimCluster::let_in(Machine& machine) {
  if (!machine.up || machine.is_waiting || !machine.node.node().membership().entry().has_to_ask()) co_return;
  machine.joining.spawn(run_join(machine));
  if (machine.joining.running() > 0) co_await machine.join_progress.wait();
}

Task<void> SimCluster::stop() {
  for (const auto& machine : machines_) {
    if (!std::exchange(machine->up, false)) continue;
    require_ok(co_await end_node(*machine, kNever));
  }
  co_await network.settle();
}

Task<void> SimCluster::crash(size_t number) {
  Machine& machine = *machines_[number];
  if (!std::exchange(machine.up, false)) {
    MUST(machine.may_have_left);
    co_return;
  }
  machine.world.net.lose_power();
  machine.world.disk.crash();
  (void)co_await end_node(machine, scheduler.now());
}

Task<void> SimCluster::shut_down(size_t number) {
  Machine& machine = *machines_[number];
  if (!std::exchange(machine.up, false)) {
    MUST(machine.may_have_left);
    co_return;
  }
  (void)co_await end_node(machine, scheduler.now() + seconds(10));
  machine.world.net.lose_power();
  machine.world.disk.crash();
}

Task<void> SimCluster::wake(size_t number, uint64_t survivor) {
  Machine& machine = *machines_[number];
  MUST(!machine.up);
  machine.world.restart(survivor);
  machine.world.net.power_up();
  co_await run_node(machine);
  network.timeline().add(machine.world.net.name() + " runs again");
  co_await let_in(machine);
}

Task<void> SimCluster::wake_corrupt(size_t number) {
  machines_[number]->may_be_corrupt = true;
  return wake(number, 0);
}

Task<Status> SimCluster::ask(size_t number, std::function<Task<Status>(Node&)> work) {
  Machine& machine = *machines_[number];
  if (!machine.up) co_return fail(Errc::unavailable, "the machine has no power");
  Executor& caller = *Executor::current();
  machine.clients.enter();
  co_await machine.world.shards.front()->hop();
  Status said = co_await work(machine.node.node());
  co_await caller.hop();
  machine.clients.leave();
  if (!machine.up) co_return fail(Errc::timeout, "the machine has lost power");
  co_return said;
}

Task<Status> SimCluster::let_go(size_t asked, std::string which) {
  if (which.empty()) machines_[asked]->may_have_left = true;
  for (const auto& machine : machines_) machine->may_have_left |= machine->up && machine->world.net.name() == which;
  const auto leave = [&which](Node& node) { return node.ring_keeper().let_go(which, true, {}); };
  co_return co_await ask(asked, leave);
}

void SimCluster::lose_disk(size_t number) {
  MUST(!is_up(number));
  machines_[number]->world.disk.restart(DiskState());
  if (std::string& through = node(number).options().join.through; machines_[number]->is_named() && !through.empty())
    through = peer_address(world(0).net.address(), 7000);  // the inviting machine may have moved
}

Task<void> SimCluster::replace(size_t number) {
  MUST(number != 0);  // who invites it
  lose_disk(number);
  machines_[number]->replaced = machines_[number]->is_named() ? name_of(number) : world(number).net.name();
  co_await wake(number, 0);
}

Task<void> SimCluster::heal() {
  network.mend();
  for (size_t m = 0; m < size(); ++m)
    if (!is_up(m)) co_await wake(m, scheduler.steps());
  co_await Executor::current()->sleep_until(scheduler.now() + seconds(3));
}

Task<Status> SimCluster::write(size_t number, Mutation mutation) {
  Machine& machine = *machines_[number];
  if (!machine.up) co_return fail(Errc::unavailable, "the machine has no power");
  machine.clients.enter();
  Status written = co_await machine.node.write(std::move(mutation));
  machine.clients.leave();
  if (!machine.up) co_return fail(Errc::timeout, "the machine has lost power");
  co_return written;
}

Task<Result<QueryResult>> SimCluster::query(size_t number, std::string text, std::optional<Consistency> level,
                                            Consistency serial) {
  Machine& machine = *machines_[number];
  if (!machine.up) co_return fail(Errc::unavailable, "the machine has no power");
  if (!serves(number)) co_return fail(Errc::unavailable, "the CQL port is closed");
  CqlClient client(machine.world, machine.node);
  machine.clients.enter();
  auto answer = co_await client.run(std::move(text), 0, level, serial);
  machine.clients.leave();
  if (!machine.up) co_return fail(Errc::timeout, "the machine has lost power");
  co_return answer;
}

Task<Result<Seen>> SimCluster::read(size_t number, const Table& table, const ReadRange& range) {
  Machine& machine = *machines_[number];
  if (!machine.up) co_return fail(Errc::unavailable, "the machine has no power");
  machine.clients.enter();
  auto seen = co_await machine.node.read(table, range, machine.node.now());
  machine.clients.leave();
  if (!machine.up) co_return fail(Errc::timeout, "the machine has lost power");
  co_return seen;
}

void run_cluster(uint64_t seed, ClusterOptions options, const ClusterScenario& scenario) {
  SimCluster cluster(seed, options);
  const ReplayNote note(seed, [&cluster] { cluster.network.timeline().print_once(); });
  INFO(note.text());
  auto all = [](SimCluster& c, const ClusterScenario& run) -> Task<void> {
    co_await run(c);
    co_await c.stop();
  };
  cluster.world(0).run(all(cluster, scenario));
}

}  // namespace ringlet::sim
