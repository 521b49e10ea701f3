#include "core/replication/paxos/turn_lines.h"

#include <doctest/doctest.h>

#include <string>

#include "core/env/task_group.h"
#include "tests/sim/sim_world.h"

namespace ringlet {
namespace {

using paxos::Request;

struct Scene {
  sim::SimWorld& world;
  TurnLines lines{};
  std::string called{};  // by name, as their turns came

  Task<bool> ask(Request::Kind kind, char name, Duration patience, const char* key = "k") {
    Mutation partition;
    partition.partition_key = key;
    partition.token = Token{key[0]};
    const Request request{kind, {{{name, 0}, {name, 0}}, std::move(partition)}, {}};
    RequestContext context{world.clock};
    context.deadline = world.clock.now() + patience;
    const auto answer = co_await lines.answer(request, context);
    co_return answer->agrees;
  }
  Task<void> leave(char name) { (void)co_await ask(Request::Kind::leave, name, millis(1)); }

  // Who asks again for as long as it is told to, and leaves after its turn unless it dies with it.
  Task<void> take_turn(char name, bool dies = false) {
    while (!co_await ask(Request::Kind::wait, name, millis(10))) {
    }
    called += name;
    if (dies) co_return;
    co_await Executor::current()->sleep_until(world.clock.now() + millis(30));
    co_await leave(name);
  }
};

TEST_SUITE("turn_lines") {
  TEST_CASE("turns come one after the other, in the order in which they were asked for") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      Scene scene{world};
      TaskGroup clients;
      for (const char name : {'a', 'b', 'c', 'd'}) clients.spawn(scene.take_turn(name));
      CHECK(co_await scene.ask(Request::Kind::wait, 'e', millis(10), "another"));
      CHECK_EQ(scene.called, "a");
      co_await clients.join();
      CHECK_EQ(scene.called, "abcd");
      CHECK_EQ(scene.lines.size(), 1);  // the other partition's
      scene.lines.forget_overdue(world.clock.now() + millis(kTurnMillisMax));
      CHECK_EQ(scene.lines.size(), 0);
    });
  }

  TEST_CASE("a wait with one nanosecond left reaches its deadline") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      Scene scene{world};
      CHECK(co_await scene.ask(Request::Kind::wait, 'a', millis(10)));
      const Instant before = world.clock.now();
      CHECK_FALSE(co_await scene.ask(Request::Kind::wait, 'b', Duration{1}));
      CHECK_GT(world.clock.now().nanos, before.nanos);
    });
  }

  TEST_CASE("nobody waits for long behind one who has died, with a turn or without") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      Scene scene{world};
      TaskGroup clients;
      clients.spawn(scene.take_turn('a', true));
      CHECK_FALSE(co_await scene.ask(Request::Kind::wait, 'b', millis(10)));  // and never again
      const Instant begun = world.clock.now();
      for (const char name : {'c', 'd'}) clients.spawn(scene.take_turn(name));
      co_await clients.join();
      CHECK_EQ(scene.called, "acd");
      CHECK_LT((world.clock.now() - begun).nanos, 2 * millis(kTurnMillisMax).nanos);
      CHECK_EQ(scene.lines.size(), 0);
    });
  }

  TEST_CASE("who leaves while it waits holds up nobody") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      Scene scene{world};
      TaskGroup clients;
      clients.spawn(scene.take_turn('a'));
      clients.spawn(scene.take_turn('b', true));
      clients.spawn(scene.take_turn('c'));
      co_await scene.leave('b');
      co_await clients.join();
      CHECK_EQ(scene.called, "abc");
      CHECK_EQ(scene.lines.size(), 0);
    });
  }
}

}  // namespace
}  // namespace ringlet
