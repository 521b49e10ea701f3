// Logins against a catalog in a simulated world: what many at once cost, and who is kept out for how long.
#include "core/catalog/logins/logins.h"

#include <doctest/doctest.h>

#include "core/base/limits.h"
#include "core/catalog/logins/password_hash.h"
#include "core/env/task_group.h"
#include "tests/sim/sim_world.h"

using namespace ringlet;

namespace {

constexpr const char* kHere = "10.0.0.7";
constexpr const char* kImportedHash = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW";  // of U*U

LoginRequest device(int number) { return {"device" + std::to_string(number), "U*U", kHere}; }

struct Door {
  sim::SimWorld& world;
  Catalog& catalog;
  Logins& logins;

  // How many of so many logins at once are let in, refused, and sent away.
  struct Counts {
    int in = 0, wrong = 0, overloaded = 0;
  };
  Task<Counts> log_in_at_once(int count, const std::function<LoginRequest(int)>& request) {
    Counts counts;
    TaskGroup all;
    const auto one = [](Logins& at, LoginRequest asked, Counts& sum) -> Task<void> {
      const auto done = co_await at.log_in(std::move(asked));
      if (done)
        ++sum.in;
      else
        ++(done.error().code == Errc::overloaded ? sum.overloaded : sum.wrong);
    };
    for (int i = 0; i < count; ++i) all.spawn(one(logins, request(i), counts));
    co_await all.join();
    co_return counts;
  }
  Task<void> import_devices(int count) {
    REQUIRE((co_await logins.make_administrator("admin", "secret")).has_value());
    for (int i = 0; i < count; ++i) {
      const SchemaRef schema = catalog.schema();
      Role role{.id = schema->access->next_role, .name = device(i).name, .login = true, .password = kImportedHash};
      CatalogCommand command{schema->version, {PutRole{std::move(role)}}};
      REQUIRE((co_await catalog.propose(std::move(command))).has_value());
    }
  }
  std::string stored_hash(int number) const { return catalog.schema()->access->find(device(number).name)->password; }
  Task<void> pass(Duration time) {
    Event nothing;
    co_await nothing.wait_until(world.clock.now() + time);
  }
};

void with_logins(const std::function<Task<void>(Door&)>& work) {
  const sim::Scenario scenario = [&](sim::SimWorld& world) -> Task<void> {
    auto local = co_await LocalStore::open(world.env);
    REQUIRE(local.has_value());
    auto catalog = co_await Catalog::open(world.env, **local, NodeId{});
    REQUIRE(catalog.has_value());
    (*catalog)->on_change([](CatalogState, CatalogState) -> Task<void> { co_return; });
    Logins logins(world.env, **catalog, true);
    Door door{world, **catalog, logins};
    co_await work(door);
    logins.stop();
    co_await logins.join();
    CHECK((co_await (*local)->close()).has_value());
  };
  sim::run_sim(1, scenario);
}

}  // namespace

TEST_SUITE("logins") {
  TEST_CASE("a node that others reach lets nobody in until the claim code has made an administrator, once") {
    with_logins([](Door& door) -> Task<void> {
      CHECK(door.logins.wanted(*door.catalog.schema()));
      const auto early = co_await door.logins.log_in({"admin", "a long secret", kHere});
      REQUIRE_FALSE(early.has_value());
      CHECK(early.error().detail.contains("no administrator yet"));
      CHECK_FALSE((co_await door.logins.claim("ABCD", {"admin", "a long secret", kHere})).has_value());
      std::string typed = door.logins.claim_code();
      for (char& c : typed) c = c == '-' ? ' ' : static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
      CHECK((co_await door.logins.claim(typed, {"admin", "short", kHere})).error().detail.contains("at least 10"));
      CHECK((co_await door.logins.claim(typed, {"admin", "a long secret", kHere})).has_value());
      const Status again = co_await door.logins.claim(door.logins.claim_code(), {"evil", "a long secret", kHere});
      REQUIRE_FALSE(again.has_value());
      CHECK_EQ(again.error().code, Errc::exists);
      const auto admin = co_await door.logins.log_in({"admin", "a long secret", kHere});
      REQUIRE(admin.has_value());
      CHECK(is_superuser(*door.catalog.schema(), admin->role));
      CHECK(is_current(*admin, *door.catalog.schema()));
    });
  }

  TEST_CASE("who guesses is kept out for a while, and only from where he guesses") {
    with_logins([](Door& door) -> Task<void> {
      const std::string code = door.logins.claim_code();
      for (uint32_t i = 0; i < kWrongPasswordsMax; ++i)
        CHECK_FALSE((co_await door.logins.claim("WRONG", {"admin", "a long secret", kHere})).has_value());
      CHECK((co_await door.logins.claim(code, {"admin", "a long secret", kHere})).error().detail.contains("too many"));
      co_await door.pass(seconds(kWrongPasswordSeconds));  // one guess is forgiven
      CHECK((co_await door.logins.claim("WRONG", {"admin", "a long secret", kHere}))
                .error()
                .detail.contains("wrong claim code"));
      CHECK((co_await door.logins.claim(code, {"admin", "a long secret", kHere})).error().detail.contains("too many"));
      CHECK((co_await door.logins.claim(code, {"admin", "a long secret", "10.0.0.8"})).has_value());
    });
  }

  TEST_CASE("who knows the password gets in beside somebody who guesses from the same address, and guesses stay few") {
    with_logins([](Door& door) -> Task<void> {
      REQUIRE((co_await door.logins.make_administrator("admin", "secret")).has_value());
      int guesses = 0, heard = 0;
      bool over = false;
      TaskGroup guesser;
      const auto guess = [&]() -> Task<void> {
        while (!over) {
          const auto refused = co_await door.logins.log_in({"admin", "guess " + std::to_string(++guesses), kHere});
          heard += refused.error().detail.contains("too many") ? 0 : 1;
        }
      };
      guesser.spawn(guess());
      co_await door.pass(seconds(60));
      int tries = 1;
      while (!(co_await door.logins.log_in({"admin", "secret", kHere})).has_value()) ++tries;
      CHECK_LE(tries, 10);
      over = true;
      co_await guesser.join();
      CHECK_LE(heard, int{kWrongPasswordsMax} + (60 + 10 * kLoginTurnSecondsMax) / kWrongPasswordSeconds);
    });
  }

  TEST_CASE("a service that goes on with an old password keeps nobody else of its address out") {
    with_logins([](Door& door) -> Task<void> {
      REQUIRE((co_await door.logins.make_administrator("admin", "secret")).has_value());
      for (uint32_t i = 0; i < 10 * kWrongPasswordsMax; ++i)
        CHECK_FALSE((co_await door.logins.log_in({"admin", "old", kHere})).has_value());
      const Instant began = door.world.clock.now();
      CHECK((co_await door.logins.log_in({"admin", "secret", kHere})).has_value());
      CHECK_LT((door.world.clock.now() - began).nanos, seconds(1).nanos);
    });
  }

  TEST_CASE("whoever is refused again and again does not fill the log") {
    with_logins([](Door& door) -> Task<void> {
      REQUIRE((co_await door.logins.make_administrator("admin", "secret")).has_value());
      for (int i = 0; i < 1000; ++i) (void)co_await door.logins.log_in({"admin", "old", kHere});
      const std::vector<LogLine> lines = door.world.env.log.lines_after(0);
      const auto refused = [](const LogLine& line) {
        return line.text.starts_with("login refused: 'admin' from 10.0.0.7");
      };
      CHECK_EQ(std::ranges::count_if(lines, refused), 12);
      CHECK(lines.back().text.ends_with("(1000 times so far)"));
    });
  }

  TEST_CASE("one address that asks for many hashes delays another one by a single hash") {
    with_logins([](Door& door) -> Task<void> {
      HashingTurns turns;
      std::string order;
      TaskGroup all;
      const auto take = [&](char who) -> Task<void> {
        co_await turns.take(std::string(1, who));
        order += who;
        co_await door.pass(millis(200));
        turns.pass_on();
      };
      for (const char who : std::string("aaaaaabc")) all.spawn(take(who));
      co_await all.join();
      CHECK_EQ(order, "aabcaaaa");
    });
  }

  TEST_CASE(
      "names tried from one address, and guesses at one name from many, are few; who was in before notices nothing") {
    with_logins([](Door& door) -> Task<void> {
      REQUIRE((co_await door.logins.make_administrator("admin", "secret")).has_value());
      REQUIRE((co_await door.logins.log_in({"admin", "secret", kHere})).has_value());
      const auto heard = [&](int tries, const std::function<LoginRequest(int)>& guess) -> Task<int> {
        int count = 0;
        for (int i = 0; i < tries; ++i) {  // each that is heard costs a hash
          const auto refused = co_await door.logins.log_in(guess(i));
          count += refused.error().detail.contains("too many") ? 0 : 1;
        }
        co_return count;
      };
      const Instant began = door.world.clock.now();
      const auto name = [](int i) { return LoginRequest{"name" + std::to_string(i), "x", "10.0.0.8"}; };
      const int names = co_await heard(kWrongPasswordsOfAddressMax + 30, name);
      const int guesses = co_await heard(kWrongPasswordsOfNameMax + 30, [](int i) {
        return LoginRequest{"admin", std::to_string(i), "10.0.1." + std::to_string(i)};
      });
      const auto forgiven = (door.world.clock.now() - began).nanos / seconds(kWrongPasswordSeconds).nanos;
      CHECK_LE(names, int{kWrongPasswordsOfAddressMax} + forgiven + 1);
      CHECK_LE(guesses, int{kWrongPasswordsOfNameMax} + forgiven + 1);
      const Instant asked = door.world.clock.now();
      CHECK((co_await door.logins.log_in({"admin", "secret", kHere})).has_value());
      CHECK_LT((door.world.clock.now() - asked).nanos, seconds(1).nanos);
    });
  }

  TEST_CASE("who has to wait for what others did is not told that it was him") {
    with_logins([](Door& door) -> Task<void> {
      REQUIRE((co_await door.logins.make_administrator("admin", "secret")).has_value());
      std::vector<std::string> kept_out;
      const auto one = [&](int i) -> Task<void> {
        const auto refused = co_await door.logins.log_in({"name" + std::to_string(i), "x", "10.0.0.8"});
        if (refused.error().detail.contains("too many wrong")) kept_out.push_back(refused.error().detail);
      };
      for (int round = 0; round < 6; ++round) {  // so many at once as are not sent away
        TaskGroup some;
        for (int i = 0; i < 15; ++i) some.spawn(one(round * 15 + i));
        co_await some.join();
      }
      REQUIRE_FALSE(kept_out.empty());
      for (const std::string& told : kept_out) CHECK(told.starts_with("too many wrong passwords from 10.0.0.8: wait"));
    });
  }

  TEST_CASE("a hundred connections that log in alike share one hash; a crowd of other names gets few guesses") {
    with_logins([](Door& door) -> Task<void> {
      REQUIRE((co_await door.logins.make_administrator("admin", "secret")).has_value());
      const auto alike = co_await door.log_in_at_once(100, [](int) { return LoginRequest{"admin", "secret", kHere}; });
      CHECK_EQ(alike.in, 100);
      const auto other = [](int i) { return LoginRequest{"name" + std::to_string(i), "x", kHere}; };
      const auto flood = co_await door.log_in_at_once(100, other);
      CHECK_LE(flood.wrong, kWrongPasswordsOfAddressMax + 1);
      CHECK_EQ(flood.overloaded, 100 - flood.wrong);
    });
  }

  TEST_CASE("devices with their own passwords all wait for their turn, and no renewal delays them") {
    with_logins([](Door& door) -> Task<void> {
      constexpr int kDevices = kLoginsHashingMax + 6;
      co_await door.import_devices(kDevices);
      const SchemaVersion before = door.catalog.schema()->version;
      CHECK_EQ((co_await door.log_in_at_once(kDevices, device)).in, kDevices);
      CHECK_EQ(door.catalog.schema()->version, before);
    });
  }

  TEST_CASE("an imported hash is renewed once, after its logins are answered, and they stay valid") {
    with_logins([](Door& door) -> Task<void> {
      co_await door.import_devices(1);
      const SchemaVersion before = door.catalog.schema()->version;
      const auto first = co_await door.logins.log_in(device(0));
      REQUIRE(first.has_value());
      CHECK_EQ(door.stored_hash(0), kImportedHash);
      CHECK_EQ((co_await door.log_in_at_once(60, [](int) { return device(0); })).in, 60);
      co_await door.logins.join();
      CHECK(door.stored_hash(0).starts_with("$pbkdf2"));
      CHECK(is_password("U*U", door.stored_hash(0), kHashRoundsLeast));
      CHECK(is_current(*first, *door.catalog.schema()));
      CHECK((co_await door.logins.log_in(device(0))).has_value());
      co_await door.logins.join();
      CHECK_EQ(door.catalog.schema()->version.raw, before.raw + 1);
    });
  }

  TEST_CASE("a renewal does not undo a change of password") {
    with_logins([](Door& door) -> Task<void> {
      co_await door.import_devices(1);
      REQUIRE((co_await door.logins.log_in(device(0))).has_value());
      PutRole put{*door.catalog.schema()->access->find(device(0).name)};
      put.role.password = door.catalog.schema()->access->find("admin")->password;
      CatalogCommand command{door.catalog.schema()->version, {std::move(put)}};
      const bool is_changed = (co_await door.catalog.propose(std::move(command))).has_value();
      co_await door.logins.join();
      REQUIRE(is_changed);
      CHECK_FALSE((co_await door.logins.log_in(device(0))).has_value());
    });
  }

  TEST_CASE("a hash is never renewed to one that is quicker to guess") {
    const auto with_cost = [](const char* cost) { return std::string(kImportedHash).replace(4, 2, cost); };
    CHECK(wants_new_hash(with_cost("10"), kHashRoundsLeast));
    CHECK_FALSE(wants_new_hash(with_cost("11"), kHashRoundsLeast));
    CHECK_FALSE(wants_new_hash(with_cost("12"), 399000));
    CHECK(wants_new_hash(with_cost("12"), 400000));
    const std::string own = "$pbkdf2-sha256$i=400000$" + std::string(32, '0') + "$" + std::string(64, '0');
    CHECK_FALSE(wants_new_hash(own, kHashRoundsLeast));
    CHECK(wants_new_hash(own, 900000));
  }

  TEST_CASE("pauses of the thread do not change the measured rounds") {
    struct ThrottledClock final : Clock {  // a sample takes 0.5 ms, and all but each fifth include a pause
      mutable int64_t nanos = 0, calls = 0;
      Instant now() const override { return {nanos += ++calls % 10 == 0 ? 500'000 : 80'000'000}; }
      Timestamp wall() const override { return {}; }
      uint64_t boot() const override { return 0; }
    };
    CHECK_EQ(measured_hash_rounds(ThrottledClock()), 500000);
  }

  TEST_CASE("a closed connection stops waiting for its hash, and its wrong password still counts") {
    with_logins([](Door& door) -> Task<void> {
      co_await door.import_devices(1);
      const std::atomic<bool> is_closed{true};
      const auto guess = [&](int i) { return LoginRequest{"device0", std::to_string(i), kHere, true, &is_closed}; };
      CHECK_EQ((co_await door.log_in_at_once(kWrongPasswordsMax + 2, guess)).overloaded, kWrongPasswordsMax + 2);
      co_await door.logins.join();
      const Instant began = door.world.clock.now();
      (void)co_await door.logins.log_in(device(0));
      CHECK_GE((door.world.clock.now() - began).nanos, seconds(kWrongPasswordSeconds).nanos);
    });
  }

  TEST_CASE("the queue of logins has a limit, and a stop ends it") {
    with_logins([](Door& door) -> Task<void> {
      co_await door.import_devices(0);
      const std::atomic<bool> is_closed{true};
      const auto fill = [&](int i) { return LoginRequest{std::to_string(i), "x", kHere, true, &is_closed}; };
      co_await door.log_in_at_once(kQueuedLoginsOfAddressMax, fill);
      const auto beyond = co_await door.logins.log_in({"admin", "secret", kHere});
      CHECK((!beyond && beyond.error().code == Errc::overloaded));
      CHECK((co_await door.logins.log_in({"admin", "secret", "10.0.0.8"})).has_value());
    });
  }
}
