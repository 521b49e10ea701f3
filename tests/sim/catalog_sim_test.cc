// The catalogs of three machines, which agree by Raft while machines lose power and the network fails in all of its ways.
#include <doctest/doctest.h>

#include "core/base/ring_limits.h"
#include "core/catalog/catalog.h"
#include "core/env/seeded_rng.h"
#include "tests/sim/replay_note.h"
#include "tests/sim/sim_world.h"

namespace ringlet::sim {
namespace {

constexpr size_t kMachines = 3;

NodeId node_of(size_t number) {
  NodeId id;
  id.raw[15] = static_cast<uint8_t>(number + 1);
  return id;
}

std::string name_of(size_t number) { return "node " + std::to_string(number); }

// What every catalog has said of each version: the same, whoever says it.
struct Said {
  std::map<SchemaVersion, Uuid> schemas;
  void hear(const Schema& schema) {
    const auto [known, is_new] = schemas.try_emplace(schema.version, schema.version_uuid);
    if (known->second != schema.version_uuid) FAIL("two nodes have different schemas of one version");
  }
};

class Machine final : public PeerService {
 public:
  // The dice of its later lives follow the seed: no other machine may have those.
  Machine(uint64_t seed, SimScheduler& scheduler, SimNetwork& network, size_t number, Said& said)
      : world(seed * 1'000'000 + number * 1000, {.steps_max = 100'000'000}, scheduler, network, name_of(number)),
        number_(number),
        said_(said) {}

  Task<Bytes> answer(PeerRequest request) override { return catalog->hear(std::move(request)); }

  Task<void> start() {
    Executor& caller = *Executor::current();
    co_await world.shards.front()->hop();
    auto opened = co_await LocalStore::open(world.env);
    REQUIRE(opened);
    local_ = *std::move(opened);
    const auto first = number_ == 0 ? Catalog::FirstStart::own_ring : Catalog::FirstStart::joining;
    auto made = co_await Catalog::open(world.env, *local_, node_of(number_), first);
    REQUIRE(made);
    catalog = *std::move(made);
    catalog->on_change([this](CatalogState, CatalogState after) -> Task<void> {
      said_.hear(*after.schema);
      co_return;
    });
    world.net.listen_on(world.env.shards);
    std::vector<PeerAddress> peers;
    for (size_t i = 0; i < kMachines; ++i)
      if (i != number_) peers.push_back({node_of(i), name_of(i) + ":7000"});
    world.net.set_peers(std::move(peers));
    world.net.serve(node_of(number_), *this);
    catalog->begin();
    up = true;
    co_await caller.hop();
  }

  Task<void> stop() {
    up = false;
    Executor& caller = *Executor::current();
    co_await world.shards.front()->hop();
    co_await world.net.stop();
    co_await catalog->stop();
    co_await caller.hop();
    co_await clients.join();
    co_await world.shards.front()->hop();
    (void)co_await local_->close();
    catalog.reset();
    local_.reset();
    co_await caller.hop();
  }

  Task<void> lose_power(uint64_t survivor) {
    world.net.lose_power();
    world.disk.crash();
    co_await stop();
    world.restart(survivor);
    world.net.power_up();
  }

  SimWorld world;
  std::unique_ptr<Catalog> catalog;
  TaskGroup clients;
  bool up = false;

 private:
  const size_t number_;
  Said& said_;
  std::unique_ptr<LocalStore> local_;
};

class Ring3 {
 public:
  explicit Ring3(uint64_t seed) : scheduler(seed), rng(seed), network(scheduler, rng), dice(seed) {
    for (size_t i = 0; i < kMachines; ++i)
      machines.push_back(std::make_unique<Machine>(seed, scheduler, network, i, said_));
  }

  Task<void> sleep(Duration time) { co_await Executor::current()->sleep_until(scheduler.now() + time); }

  // The first machine takes in the others: each learns the log, and then votes.
  Task<void> form() {
    for (const auto& machine : machines) co_await machine->start();
    raft::Members members{{node_of(0)}, {}};
    for (size_t i = 1; i < kMachines; ++i) {
      members.learners.insert(node_of(i));
      co_await change(members);
      members.learners.clear();
      members.voters.insert(node_of(i));
      co_await change(members);
    }
  }

  // A new keyspace, by a client of that machine.
  Task<Result<SchemaRef>> make(size_t machine, std::string name) {
    Machine& at = *machines[machine];
    if (!at.up) co_return fail(Errc::unavailable, "the machine has no power");
    at.clients.enter();
    CatalogCommand command{at.catalog->schema()->version, {PutKeyspace{std::move(name), {{"class", "X"}}, true}}};
    auto done = co_await at.catalog->propose(std::move(command));
    at.clients.leave();
    co_return done;
  }

  // Soon after the trouble ends all have one schema, with everything in it that was acknowledged.
  Task<void> agree(const std::set<std::string>& acknowledged) {
    network.mend();
    for (const auto& machine : machines)
      if (!machine->up) co_await machine->start();
    co_await sleep(seconds(5));
    const auto last = co_await make(0, "last");
    REQUIRE_MESSAGE(last, last.error().detail);
    co_await sleep(seconds(1));
    for (const auto& machine : machines) {
      const SchemaRef schema = machine->catalog->schema();
      CHECK_EQ(schema->version, (*last)->version);
      CHECK_EQ(schema->version_uuid, (*last)->version_uuid);
      for (const std::string& name : acknowledged) CHECK_MESSAGE(schema->keyspace(name), name);
    }
  }

  Task<void> stop() {
    for (const auto& machine : machines)
      if (machine->up) co_await machine->stop();
    co_await network.settle();
  }

  SimScheduler scheduler;
  SeededRngSource rng;
  SimNetwork network;
  SeededRng dice;
  std::vector<std::unique_ptr<Machine>> machines;

 private:
  Task<void> change(raft::Members members) {
    Status done = fail(Errc::schema_conflict, "");
    while (!done) {
      done = co_await machines[0]->catalog->change_members(members);
      co_await sleep(millis(100));
    }
  }
  Said said_;
};

void with_ring(uint64_t seed, const std::function<Task<void>(Ring3&)>& scenario) {
  Ring3 ring(seed);
  const ReplayNote note(seed, [&ring] { ring.network.timeline().print_once(); });
  INFO(note.text());
  auto all = [](Ring3& r, const std::function<Task<void>(Ring3&)>& run) -> Task<void> {
    co_await r.form();
    co_await run(r);
    co_await r.stop();
  };
  ring.machines[0]->world.run(all(ring, scenario));
}

// Stands in the place of nodes that have stopped, and hears what they are answered when they ask for a vote.
class Candidates final : public PeerService {
 public:
  Task<Bytes> answer(PeerRequest request) override {
    const auto message = raft::decode_message(request.bytes);
    const auto* vote = message ? std::get_if<raft::Vote>(&message->body) : nullptr;
    if (vote != nullptr) granted.push_back(vote->granted);
    co_return Bytes{};
  }
  std::vector<bool> granted;
};

Task<void> ask_for_vote(Ring3& ring, size_t candidate, size_t voter) {
  Bytes question;
  ByteWriter out(question);
  const raft::AskVote ask{.last = {raft::LogIndex{1'000}, raft::Term{99}}};
  raft::encode_message({raft::Term{100}, ask}, out);
  SimNet& net = ring.machines[candidate]->world.net;
  (void)co_await net.call(node_of(voter), Traffic::control, std::move(question), ring.scheduler.now() + seconds(1));
  co_await ring.sleep(seconds(1));
}

struct Trouble {
  std::set<std::string> acknowledged;
  int made = 0;
  bool ending = false;
};

Task<void> be_client(Ring3& ring, Trouble& trouble, int changes) {
  for (; changes > 0; --changes) {
    const std::string name = "k" + std::to_string(++trouble.made);
    if (co_await ring.make(ring.dice.below(kMachines), name)) trouble.acknowledged.insert(name);
    co_await ring.sleep(millis(static_cast<int64_t>(ring.dice.below(300))));
  }
}

Task<void> make_trouble(Ring3& ring, Trouble& trouble) {
  while (!trouble.ending) {
    co_await ring.sleep(millis(static_cast<int64_t>(ring.dice.below(3000))));
    const size_t one = ring.dice.below(kMachines), other = (one + 1 + ring.dice.below(kMachines - 1)) % kMachines;
    switch (ring.dice.below(5)) {
      case 0:
        co_await ring.machines[one]->lose_power(ring.dice.below(100));
        co_await ring.sleep(millis(static_cast<int64_t>(ring.dice.below(3000))));
        co_await ring.machines[one]->start();
        break;
      case 1:
        ring.network.cut(ring.machines[one]->world.net, ring.machines[other]->world.net);
        break;
      case 2:
        ring.network.weather = {.late_percent = 20, .lost_percent = 10, .twice_percent = 10};
        break;
      default:
        ring.network.mend();
    }
  }
}

}  // namespace

TEST_SUITE("catalog_sim") {
  TEST_CASE(
      "sim: a change made at any node of a ring is the schema of all, and one without a majority changes nothing") {
    const auto scenario = [](Ring3& ring) -> Task<void> {
      for (size_t i = 0; i < kMachines; ++i) {
        const auto done = co_await ring.make(i, "k" + std::to_string(i));
        REQUIRE_MESSAGE(done, done.error().detail);
        co_await ring.sleep(seconds(1));
      }
      for (const size_t other : {size_t{0}, size_t{1}}) {
        ring.network.cut(ring.machines[2]->world.net, ring.machines[other]->world.net);
        ring.network.cut(ring.machines[other]->world.net, ring.machines[2]->world.net);
      }
      const Instant begun = ring.scheduler.now();
      const auto cut_off = co_await ring.make(2, "lonely");
      REQUIRE_FALSE(cut_off);
      CHECK_NE(cut_off.error().detail.find("a majority of the ring's nodes"), std::string::npos);
      CHECK_LE(ring.scheduler.now() - begun, seconds(kCatalogSecondsMax + 1));
      CHECK(co_await ring.make(1, "majority"));
      const std::set<std::string> made{"k0", "k1", "k2", "majority"};
      co_await ring.agree(made);
    };
    with_ring(1, scenario);
  }

  TEST_CASE("sim: a node votes once in a term, though it loses power before it is asked again") {
    Candidates candidates;
    const auto scenario = [&](Ring3& ring) -> Task<void> {
      for (const size_t candidate : {size_t{0}, size_t{1}}) {
        co_await ring.machines[candidate]->stop();
        ring.machines[candidate]->world.net.serve(node_of(candidate), candidates);
      }
      co_await ring.sleep(seconds(10));  // whoever hears from a leader does not vote
      co_await ask_for_vote(ring, 0, 2);
      co_await ring.machines[2]->lose_power(0);
      co_await ring.machines[2]->start();
      co_await ask_for_vote(ring, 1, 2);
      co_await ask_for_vote(ring, 0, 2);
    };
    with_ring(1, scenario);
    CHECK((candidates.granted == std::vector{true, false, true}));
  }

  TEST_CASE("sim: a node whose disk has failed for a moment, at any operation of a change, follows the others again") {
    for (const FaultKind kind : {FaultKind::no_space, FaultKind::io_error})
      for (uint64_t nth = 1; nth <= 16; ++nth)
        with_ring(nth, [&](Ring3& ring) -> Task<void> {
          co_await ring.sleep(seconds(1));
          ring.machines[2]->world.disk.plan({.kind = kind, .nth = nth, .for_good = true});
          CHECK(co_await ring.make(0, "first"));
          co_await ring.sleep(seconds(1));
          ring.machines[2]->world.disk.clear_faults();
          co_await ring.agree({"first"});
          co_await ring.machines[2]->lose_power(0);
          co_await ring.machines[2]->start();
          CHECK(ring.machines[2]->catalog->schema()->keyspace("last"));
        });
  }

  TEST_CASE("sim: whatever happens to machines and network, no acknowledged change is lost, and all have one schema") {
    size_t acknowledged = 0, runs = 0;
    for (const uint64_t seed : seeds(20)) {
      const auto scenario = [&](Ring3& ring) -> Task<void> {
        Trouble trouble;
        TaskGroup clients, troubles;
        troubles.spawn(make_trouble(ring, trouble));
        for (int client = 0; client < 3; ++client) clients.spawn(be_client(ring, trouble, 20));
        co_await clients.join();
        trouble.ending = true;
        co_await troubles.join();
        co_await ring.agree(trouble.acknowledged);
        acknowledged += trouble.acknowledged.size();
        ++runs;
      };
      with_ring(seed, scenario);
    }
    CHECK_GT(acknowledged, runs * 10);
  }
}

}  // namespace ringlet::sim
