// A session over a stream of the test's own: what is done about clients that do not go on.
#include "net/cql/session.h"

#include <doctest/doctest.h>

#include "core/base/answer_too_large.h"
#include "core/query/trace.h"
#include "net/cql/refused_connection.h"
#include "net/transport/tls_channel.h"
#include "tests/sim/sim_world.h"
#include "tests/unit/net_cql/wire_test_help.h"

using namespace ringlet;
using namespace ringlet::wire;
using namespace ringlet::wire_test;

namespace {

// The one role is `ada`, her password `s3cret`.
class NoQueries final : public QueryProcessor {
 public:
  explicit NoQueries(bool passwords = false) : passwords_(passwords) {}
  bool wants_login() override { return passwords_; }
  Task<Result<Identity>> log_in(LoginRequest request) override {
    if (request.name != "ada" || request.password != "s3cret") co_return fail(Errc::bad_credentials, "wrong");
    co_return Identity{RoleId{1}, "ada", {}};
  }
  bool is_current(const Identity& identity) override { return identity.role != ended; }
  std::optional<Identity> log_in_by_certificate(const std::string& certificate) override {
    if (certificate != "spiffe://ring/app") return std::nullopt;
    return Identity{RoleId{2}, "app", {}, certificate};
  }
  RoleId ended{UINT32_MAX};
  std::vector<std::string> warnings;
  std::optional<Error> refuses;  // each query, in a later turn

  std::vector<DirectWaiter*> entered;  // each execution is a write that waits for the log
  size_t answer_needs_bytes = 0;       // of the memory that a query is given

  Task<Result<QueryResult>> query(std::string_view, const QueryOptions&, ClientState&,
                                  const RequestContext& context) override {
    if (context.memory->bytes() < answer_needs_bytes) {
      MemoryShare partial_answer(context.memory);
      partial_answer.set(context.memory->bytes() / 2);
      co_await Executor::current()->sleep_until(context.clock.now() + millis(1));  // as for the disk
      co_return answer_too_large("too large");
    }
    if (refuses) {
      co_await Executor::current()->yield();
      co_return fail(*refuses);
    }
    co_return QueryResult{{}, warnings};
  }
  Task<Result<QueryResult>> prepare(std::string_view, std::optional<std::string_view>, ClientState&,
                                    const RequestContext&) override {
    co_return QueryResult{};
  }
  Task<Result<QueryResult>> execute(BytesView, const QueryOptions&, ClientState&, const RequestContext&) override {
    co_return QueryResult{};
  }
  Task<Result<QueryResult>> batch(const ringlet::BatchRequest&, ClientState&, const RequestContext&) override {
    co_return QueryResult{};
  }
  bool finish_read(DirectWaiter&, BytesView, const ClientState&, RowsResult&) override { return false; }
  Task<Result<QueryResult>> continue_read(DirectWaiter&, const ClientState&, const RequestContext&) override {
    co_return fail(Errc::invalid, "this processor has no reads");
  }
  void count_failed(const DirectWaiter&, const Error&) override {}
  bool is_limited(const Identity&) override { return false; }
  Direct execute_directly(BytesView, const QueryOptions&, ClientState&, DirectWaiter& waiter, RowsResult&) override {
    entered.push_back(&waiter);
    return Direct::entered;
  }
  std::unique_ptr<Trace> begin_trace(const ClientState&) override { return nullptr; }
  void end_trace(std::unique_ptr<Trace>) override {}

 private:
  const bool passwords_;
};

constexpr size_t kBudget = 4u << 20;

Bytes startup_v4() {
  return request(Version::v4, Opcode::startup, hex("0001 000b 43514c5f56455253494f4e 0005 332e302e30"));
}

// The header of a QUERY of so many bytes, and as much of it as there is.
Bytes begun_query(size_t body_bytes, BytesView body, int16_t stream) {
  Bytes bytes = request(Version::v4, Opcode::query, body, stream);
  store_big(bytes.data() + 5, static_cast<uint32_t>(body_bytes));
  return bytes;
}

Task<void> pass(sim::SimWorld& world, Duration time) {
  Event nothing;
  co_await nothing.wait_until(world.clock.now() + time);
}

// Two sessions of a node that has a turn for large requests, and a request that needs the turn.
struct TwoLargeSenders {
  explicit TwoLargeSenders(SessionHost& of) : host(of) {
    host.large_memory = &large;
    Bytes body;
    ByteWriter(body).big(uint32_t{kBudget});
    query = request(Version::v4, Opcode::query, body + Bytes(kBudget, 'x') + hex("0001 00"));
    for (size_t i = 0; i < streams.size(); ++i) {
      auto stream = std::make_unique<TestStream>();
      streams[i] = stream.get();
      running.spawn(sessions[i].emplace(host, std::move(stream)).run());
    }
  }
  ~TwoLargeSenders() { host.large_memory = nullptr; }

  SessionHost& host;
  ByteSemaphore large{*Executor::current(), 4 * kBudget};
  Bytes query;
  std::array<TestStream*, 2> streams{};
  std::array<std::optional<Session>, 2> sessions;
  TaskGroup running;
};

using SessionWork = std::function<Task<void>(sim::SimWorld&, SessionHost&, TestStream&)>;

void with_session(const SessionWork& work, const Bytes& first = startup_v4(), bool passwords = false,
                  const std::string& certificate = "") {
  const sim::Scenario scenario = [&](sim::SimWorld& world) -> Task<void> {
    NoQueries processor(passwords);
    const NodeInfo node;
    SessionHost host{world.env, processor, node, MemoryBudget(kBudget), {}, 0, {}, 0, Bytes("\x7F\0\0\1", 4)};
    auto owned = std::make_unique<TestStream>();
    TestStream& stream = *owned;
    stream.facts.identity = certificate;
    Session session(host, std::move(owned));
    TaskGroup running;
    running.spawn(session.run());
    stream.send(first);
    co_await pass(world, millis(1));
    co_await work(world, host, stream);
    stream.end();
    co_await running.join();
    CHECK(!host.memory.short_of(kBudget));  // nothing is left taken
  };
  sim::run_sim(1, scenario);
}

}  // namespace

TEST_SUITE("session") {
  TEST_CASE("a connection that winds down serves until it is idle or time is up, and is not reset by a late request") {
    for (const bool is_urgent : {false, true})
      with_session([is_urgent](sim::SimWorld& world, SessionHost& host, TestStream&) -> Task<void> {
        const auto& entered = static_cast<NoQueries&>(host.processor).entered;
        auto owned = std::make_unique<TestStream>();
        TestStream& stream = *owned;
        Session session(host, std::move(owned));
        TaskGroup running;
        running.spawn(session.run());
        stream.send(startup_v4());
        const auto write_and_wind_down = [&](int16_t id) -> Task<void> {
          stream.send(request(Version::v4, Opcode::execute, hex("0001 07 0001 00"), id));
          co_await pass(world, millis(1));
          session.wind_down(is_urgent);
        };
        co_await write_and_wind_down(1);
        co_await write_and_wind_down(2);
        CHECK_FALSE(stream.is_half_closed);
        for (DirectWaiter* write : entered) write->written({});
        co_await pass(world, millis(1));
        session.wind_down(is_urgent);
        CHECK(stream.is_half_closed);
        co_await write_and_wind_down(3);
        CHECK_FALSE(stream.stopped());
        co_await running.join();  // although the client never closes
        CHECK_EQ(entered.size(), is_urgent ? 1 : 2);
        CHECK_EQ(read_answers(stream.answers, Version::v4, Compression::none, false).size(), 1 + entered.size());
      });
  }

  TEST_CASE("the part of a request is acknowledged at once, for a client that sends the rest only then") {
    with_session([](sim::SimWorld& world, SessionHost&, TestStream& stream) -> Task<void> {
      CHECK_EQ(stream.acknowledgements, 0);
      stream.send(begun_query(5000, Bytes(4000, 'x'), 1));
      co_await pass(world, millis(1));
      CHECK_GT(stream.acknowledgements, 0);
    });
  }

  TEST_CASE("writes that came together are acknowledged together, but none waits long, nor does another answer") {
    with_session([](sim::SimWorld& world, SessionHost& host, TestStream& stream) -> Task<void> {
      const auto& entered = static_cast<NoQueries&>(host.processor).entered;
      const auto answers_after = [&](size_t write, Duration time) -> Task<size_t> {
        if (write < entered.size()) entered[write]->written({});
        co_await pass(world, time);
        co_return read_answers(stream.answers, Version::v4, Compression::none, false).size() - 1;
      };
      for (int16_t first = 0; first < 6; first += 2) {
        const Bytes execute = hex("0001 07 0001 00");
        stream.send(request(Version::v4, Opcode::execute, execute, first) +
                    request(Version::v4, Opcode::execute, execute, first + 1));
        co_await pass(world, millis(1));
      }
      CHECK_EQ(co_await answers_after(0, millis(1)), 0);
      CHECK_EQ(co_await answers_after(1, micros(100)), 2);
      CHECK_EQ(co_await answers_after(2, Duration{2 * kBurstWaitMax.nanos}), 3);
      CHECK_EQ(co_await answers_after(4, millis(1)), 3);
      stream.send(request(Version::v4, Opcode::options, "", 9));
      CHECK_EQ(co_await answers_after(SIZE_MAX, micros(100)), 5);
      CHECK_EQ(co_await answers_after(3, micros(100)), 6);
      CHECK_EQ(co_await answers_after(5, micros(100)), 7);
    });
  }

  TEST_CASE("a large request that stalls is refused in time, and its memory is there for others again") {
    with_session([](sim::SimWorld& world, SessionHost& host, TestStream& stream) -> Task<void> {
      stream.send(begun_query(1u << 20, Bytes(100'000, 'x'), 77));
      co_await pass(world, seconds(kRequestSecondsMax));
      CHECK(host.memory.short_of(kBudget - (2u << 20) + 1));  // twice its size is held
      CHECK_EQ(read_answers(stream.answers, Version::v4, Compression::none, false).size(), 1);
      co_await pass(world, seconds(17));  // a second for each 64 KiB of it
      CHECK(!host.memory.short_of(kBudget));
      const auto answers = read_answers(stream.answers, Version::v4, Compression::none, false);
      REQUIRE_EQ(answers.size(), 2);
      CHECK_EQ(answers[1].header.opcode(), Opcode::error);
      CHECK_EQ(answers[1].header.stream, 77);
      CHECK_EQ(load_big<uint32_t>(answers[1].body.data()), static_cast<uint32_t>(ErrorCode::protocol_error));
      CHECK(answers[1].body.contains("did not arrive completely in time"));
      CHECK_EQ(*stream.try_read({}), std::optional<size_t>(0));  // and the connection has ended
    });
  }

  TEST_CASE("a large request that arrives slowly but in its time is answered, and the next one has a time of its own") {
    with_session([](sim::SimWorld& world, SessionHost&, TestStream& stream) -> Task<void> {
      Bytes query = hex("00100000") + Bytes(1u << 20, 'x') + hex("0001 00");
      for (size_t round = 0; round < 3; ++round) {
        const Bytes whole = request(Version::v4, Opcode::query, query, static_cast<int16_t>(round));
        for (size_t at = 0; at < whole.size(); at += 64u << 10) {
          stream.send(BytesView(whole).substr(at, 64u << 10));
          co_await pass(world, seconds(2));
        }
      }
      const auto answers = read_answers(stream.answers, Version::v4, Compression::none, false);
      REQUIRE_EQ(answers.size(), 4);
      for (size_t i = 1; i < 4; ++i) CHECK_EQ(answers[i].header.opcode(), Opcode::result);
    });
  }

  TEST_CASE(
      "who does not send STARTUP in its time is closed, whatever else he sends; after it an idle client lives on") {
    const SessionWork stranger = [](sim::SimWorld& world, SessionHost& host, TestStream& stream) -> Task<void> {
      co_await pass(world, seconds(kStrangerSecondsMax - 1));
      CHECK_FALSE(stream.ended());
      CHECK_EQ(host.strangers, 1);
      co_await pass(world, seconds(2));
      CHECK(stream.ended());
      CHECK_EQ(host.strangers, 0);
    };
    with_session(stranger, "");
    with_session(stranger, startup_v4().substr(0, 12));
    with_session(stranger, request(Version::v4, Opcode::options, ""));
    with_session([](sim::SimWorld& world, SessionHost&, TestStream& stream) -> Task<void> {
      co_await pass(world, seconds(86400));
      CHECK_FALSE(stream.ended());
    });
  }

  TEST_CASE("a request of which only a few bytes come ends the connection in its time") {
    for (const size_t bytes : {1, 9, 100})
      with_session([bytes](sim::SimWorld& world, SessionHost&, TestStream& stream) -> Task<void> {
        stream.send(begun_query(200, Bytes(150, 'x'), 7).substr(0, bytes));
        co_await pass(world, seconds(kRequestSecondsMax - 1));
        CHECK_FALSE(stream.ended());
        co_await pass(world, seconds(2));
        CHECK(stream.ended());
      });
  }

  TEST_CASE("who takes none of his answers is closed in time, and what they held is free") {
    with_session([](sim::SimWorld& world, SessionHost& host, TestStream& stream) -> Task<void> {
      stream.takes_answers = false;
      for (int i = 0; i < 2000; ++i) stream.send(request(Version::v4, Opcode::options, "", 1));
      co_await pass(world, seconds(kAnswerSecondsMax - 1));
      CHECK_FALSE(stream.stopped());
      CHECK(host.memory.short_of(kBudget));
      co_await pass(world, seconds(2));
      CHECK(stream.stopped());
      CHECK_FALSE(host.memory.short_of(kBudget));
    });
  }

  TEST_CASE(
      "who stalls with a large request or with answers is closed early once another client waits for that memory") {
    for (const bool with_answers : {false, true})
      with_session([with_answers](sim::SimWorld& world, SessionHost& host, TestStream& stalled) -> Task<void> {
        const auto large_query = [](uint32_t bytes) {
          Bytes body;
          ByteWriter(body).big(bytes);
          return request(Version::v4, Opcode::query, body + Bytes(bytes, 'x') + hex("0001 00"));
        };
        stalled.takes_answers = !with_answers;
        if (with_answers) static_cast<NoQueries&>(host.processor).warnings.assign(30, std::string(60'000, 'x'));
        stalled.send(with_answers ? large_query(1) : large_query(1u << 20).substr(0, 100'000));
        co_await pass(world, seconds(2 * kStalledSecondsMax));
        CHECK_FALSE(stalled.ended());  // nobody needs the memory yet
        static_cast<NoQueries&>(host.processor).warnings.clear();

        auto owned = std::make_unique<TestStream>();
        TestStream& stream = *owned;
        Session other(host, std::move(owned));
        TaskGroup running;
        running.spawn(other.run());
        stream.send(startup_v4() + large_query(3u << 19));
        co_await pass(world, seconds(2));
        CHECK(stalled.ended());
        CHECK_EQ(read_answers(stream.answers, Version::v4, Compression::none, false).size(), 2);
        stream.end();
        co_await running.join();
      });
  }

  TEST_CASE(
      "who holds the turn of large requests and sends a trickle loses the turn to the next, but not at a slow line's "
      "pace") {
    for (const size_t bytes_per_second : {size_t{100}, kRequestBytesPerSecond})
      with_session([bytes_per_second](sim::SimWorld& world, SessionHost& host, TestStream&) -> Task<void> {
        TwoLargeSenders scene(host);
        TestStream &slow = *scene.streams[0], &waiting = *scene.streams[1];
        slow.send(startup_v4());
        for (size_t second_number = 0; second_number < 2 * kStalledSecondsMax; ++second_number) {
          slow.send(BytesView(scene.query).substr(second_number * bytes_per_second, bytes_per_second));
          co_await pass(world, seconds(1));
          if (second_number == 0) waiting.send(startup_v4() + scene.query);
        }
        const bool trickles = bytes_per_second == 100;
        CHECK_EQ(slow.ended(), trickles);
        CHECK_EQ(read_answers(waiting.answers, Version::v4, Compression::none, false).size(), trickles ? 2 : 1);
        slow.end();
        waiting.end();
        co_await scene.running.join();
      });
  }

  TEST_CASE("requests too large for their shard take turns, and a holder that stalls or leaves passes the turn on") {
    for (const bool leaves : {false, true})
      with_session([leaves](sim::SimWorld& world, SessionHost& host, TestStream&) -> Task<void> {
        TwoLargeSenders scene(host);
        TestStream &stalled = *scene.streams[0], &waiting = *scene.streams[1];
        stalled.send(startup_v4() + scene.query.substr(0, 100'000));
        co_await pass(world, millis(1));
        waiting.send(startup_v4() + scene.query + scene.query);
        co_await pass(world, seconds(1));
        CHECK(scene.large.has_waiters());
        CHECK_EQ(read_answers(waiting.answers, Version::v4, Compression::none, false).size(), 1);
        if (leaves) stalled.end();
        co_await pass(world, seconds(leaves ? 1 : kStalledSecondsMax + 1));
        const auto answers = read_answers(waiting.answers, Version::v4, Compression::none, false);
        REQUIRE_EQ(answers.size(), 3);
        CHECK_EQ(answers[1].header.opcode(), Opcode::result);
        CHECK_EQ(answers[2].header.opcode(), Opcode::result);
        waiting.end();
        co_await scene.running.join();
        CHECK(scene.large.try_acquire({scene.large.capacity()}));  // nobody kept the turn
      });
  }

  TEST_CASE("a large request gets the memory that another client's oversized response gave up") {
    with_session([](sim::SimWorld& world, SessionHost& host, TestStream&) -> Task<void> {
      TwoLargeSenders scene(host);
      static_cast<NoQueries&>(host.processor).answer_needs_bytes = 2 * kBudget;
      scene.streams[0]->send(startup_v4() + request(Version::v4, Opcode::query, hex("00000001 78 0001 00")));
      co_await pass(world, micros(500));
      scene.streams[1]->send(startup_v4() + scene.query);
      co_await pass(world, seconds(1));
      for (TestStream* stream : scene.streams) {
        CHECK_EQ(read_answers(stream->answers, Version::v4, Compression::none, false).back().header.opcode(),
                 Opcode::result);
        stream->end();
      }
      co_await scene.running.join();
    });
  }

  TEST_CASE("a large answer and a large request of one client do not wait for each other") {
    with_session([](sim::SimWorld& world, SessionHost& host, TestStream&) -> Task<void> {
      ByteSemaphore large(*Executor::current(), 4 * kBudget);
      host.large_memory = &large;
      static_cast<NoQueries&>(host.processor).answer_needs_bytes = 2 * kBudget;
      auto owned = std::make_unique<TestStream>();
      TestStream& stream = *owned;
      Session session(host, std::move(owned));
      TaskGroup running;
      running.spawn(session.run());
      Bytes body;
      ByteWriter(body).big(uint32_t{kBudget});
      stream.send(startup_v4() + request(Version::v4, Opcode::query, hex("00000001 78 0001 00")) +
                  request(Version::v4, Opcode::query, body + Bytes(kBudget, 'x') + hex("0001 00")));
      co_await pass(world, seconds(1));
      const auto answers = read_answers(stream.answers, Version::v4, Compression::none, false);
      REQUIRE_EQ(answers.size(), 3);
      CHECK_EQ(answers[1].header.opcode(), Opcode::result);
      CHECK_EQ(answers[2].header.opcode(), Opcode::result);
      stream.end();
      co_await running.join();
      host.large_memory = nullptr;
    });
  }

  TEST_CASE("an answer too large for its shard is made with the node's memory for large requests, or refused") {
    with_session([](sim::SimWorld& world, SessionHost& host, TestStream& stream) -> Task<void> {
      ByteSemaphore large(*Executor::current(), 4 * kBudget);
      host.large_memory = &large;
      const auto ask =
          [&](size_t needs_bytes) -> Task<Bytes> {  // the first four bytes: a result's kind, an error's code
        static_cast<NoQueries&>(host.processor).answer_needs_bytes = needs_bytes;
        stream.send(request(Version::v4, Opcode::query, hex("00000001 78 0001 00")));
        co_await pass(world, seconds(11));
        co_return read_answers(stream.answers, Version::v4, Compression::none, false).back().body.substr(0, 4);
      };
      CHECK_EQ(co_await ask(2 * kBudget), hex("00000001"));
      CHECK_EQ(co_await ask(5 * kBudget), hex("00002200"));
      const auto permit = large.try_acquire({large.capacity()});
      REQUIRE(permit);
      CHECK_EQ(co_await ask(2 * kBudget), hex("00001001"));
      CHECK_EQ(co_await ask(kBudget), hex("00000001"));
      CHECK_FALSE(large.has_waiters());
      host.large_memory = nullptr;
    });
  }

  TEST_CASE("a client that always has answers to come holds no more than those") {
    with_session([](sim::SimWorld& world, SessionHost& host, TestStream& stream) -> Task<void> {
      static_cast<NoQueries&>(host.processor).warnings = {std::string(60'000, 'x')};
      stream.room = 0;
      const Bytes query = request(Version::v4, Opcode::query, hex("00000001 78 0001 00"));
      for (int i = 0; i < 3; ++i) stream.send(query);
      for (int round = 0; round < 100; ++round) {
        stream.send(query);
        stream.take(60'000);
        co_await pass(world, millis(1));
        REQUIRE_FALSE(host.memory.short_of(kBudget - (1u << 20)));
      }
      stream.take(1u << 20);
      co_await pass(world, millis(1));
      CHECK_EQ(read_answers(stream.answers, Version::v4, Compression::none, false).size(), 1 + 103);
    });
  }

  TEST_CASE("an answer has room for its first warnings, however many there are") {
    with_session([](sim::SimWorld& world, SessionHost& host, TestStream& stream) -> Task<void> {
      static_cast<NoQueries&>(host.processor).warnings = std::vector<std::string>(70'000, "x");
      stream.send(request(Version::v4, Opcode::query, hex("00000001 78 0001 00")));
      co_await pass(world, millis(1));
      const auto answers = read_answers(stream.answers, Version::v4, Compression::none, false);
      REQUIRE_EQ(answers.size(), 2);
      CHECK_EQ(answers[1].header.opcode(), Opcode::result);
    });
  }

  TEST_CASE("requests whose paging state is of a table that was made anew, several at once, end no connection") {
    with_session([](sim::SimWorld& world, SessionHost& host, TestStream& stream) -> Task<void> {
      static_cast<NoQueries&>(host.processor).refuses = Error{Errc::protocol, "Invalid value for the paging state", {}};
      for (int i = 0; i < 5; ++i) stream.send(request(Version::v4, Opcode::query, hex("00000001 78 0001 00")));
      co_await pass(world, millis(1));
      CHECK_EQ(read_answers(stream.answers, Version::v4, Compression::none, false).size(), 1 + 5);
      CHECK_FALSE(stream.ended());
    });
  }

  TEST_CASE("a login whose role changes while its password is judged is none") {
    const SessionWork logs_in = [](sim::SimWorld& world, SessionHost& host, TestStream& stream) -> Task<void> {
      static_cast<NoQueries&>(host.processor).ended = RoleId{1};
      stream.send(request(Version::v4, Opcode::auth_response, hex("0000000b 00 616461 00 733363726574")));
      co_await pass(world, millis(1));
      const auto answers = read_answers(stream.answers, Version::v4, Compression::none, false);
      REQUIRE_EQ(answers.size(), 2);
      CHECK_EQ(load_big<uint32_t>(answers[1].body.data()), static_cast<uint32_t>(ErrorCode::bad_credentials));
    };
    with_session(logs_in, startup_v4(), true);
  }

  TEST_CASE("nothing but a login is taken until one succeeds; then requests are") {
    const SessionWork logs_in = [](sim::SimWorld& world, SessionHost& host, TestStream& stream) -> Task<void> {
      const auto send = [&](Opcode opcode, BytesView body, int16_t at) -> Task<void> {
        stream.send(request(Version::v4, opcode, body, at));
        co_await pass(world, millis(1));
      };
      co_await send(Opcode::query, hex("00000001 78 0001 00"), 2);
      co_await send(Opcode::auth_response, hex("00000005 00 616461 00"), 3);               // no password
      co_await send(Opcode::auth_response, hex("0000000b 00 616461 00 733363726574"), 4);  // ada, s3cret
      co_await send(Opcode::query, hex("00000001 78 0001 00"), 5);
      const auto answers = read_answers(stream.answers, Version::v4, Compression::none, false);
      REQUIRE_EQ(answers.size(), 5);
      const Opcode expected[] = {Opcode::authenticate, Opcode::error, Opcode::error, Opcode::auth_success,
                                 Opcode::result};
      for (size_t i = 0; i < 5; ++i) CHECK_EQ(answers[i].header.opcode(), expected[i]);
      CHECK(answers[0].body.contains("org.apache.cassandra.auth.PasswordAuthenticator"));
      CHECK(answers[1].body.contains("Unexpected message QUERY, expecting SASL_RESPONSE"));
      CHECK_EQ(load_big<uint32_t>(answers[2].body.data()), static_cast<uint32_t>(ErrorCode::bad_credentials));
      CHECK_EQ(answers[3].body, hex("ffffffff"));
      CHECK_EQ(host.strangers, 0);
    };
    with_session(logs_in, startup_v4(), true);
  }

  TEST_CASE("a certificate that a role is bound to is a login, and any other one is not") {
    const auto first_answer = [](Opcode expected) -> SessionWork {
      return [expected](sim::SimWorld&, SessionHost&, TestStream& stream) -> Task<void> {
        CHECK_EQ(read_answers(stream.answers, Version::v4, Compression::none, false).at(0).header.opcode(), expected);
        co_return;
      };
    };
    with_session(first_answer(Opcode::ready), startup_v4(), true, "spiffe://ring/app");
    with_session(first_answer(Opcode::authenticate), startup_v4(), true, "spiffe://ring/other");
  }

  TEST_CASE("a connection ends after a few refused logins, and where none comes") {
    const SessionWork guesses = [](sim::SimWorld& world, SessionHost&, TestStream& stream) -> Task<void> {
      for (uint32_t i = 1; i <= kLoginRefusalsMax; ++i) {
        CHECK_FALSE(stream.ended());
        stream.send(request(Version::v4, Opcode::auth_response, hex("00000006 00 616461 00 78")));
        co_await pass(world, millis(1));
      }
      CHECK(stream.ended());
      CHECK_EQ(read_answers(stream.answers, Version::v4, Compression::none, false).size(), 1 + kLoginRefusalsMax);
    };
    with_session(guesses, startup_v4(), true);
    const SessionWork waits = [](sim::SimWorld& world, SessionHost&, TestStream& stream) -> Task<void> {
      co_await pass(world, seconds(kLoginSecondsMax + 1));
      CHECK(stream.ended());
    };
    with_session(waits, startup_v4(), true);
  }

  TEST_CASE("a connection over the bound hears why in its own version, and one that says nothing does not stay") {
    for (const Version version : kVersions) {
      const sim::Scenario scenario = [version](sim::SimWorld& world) -> Task<void> {
        TestStream stream;
        TaskGroup running;
        running.spawn(refuse_connection(stream, world.clock, Error{Errc::overloaded, "too many", {}}));
        stream.send(request(version, Opcode::options, "", 5));
        co_await running.join();
        const auto answers = read_answers(stream.answers, version, Compression::none, false);
        REQUIRE_EQ(answers.size(), 1);
        CHECK_EQ(answers[0].header.version(), version);
        CHECK_EQ(answers[0].header.stream, 5);
        CHECK_EQ(load_big<uint32_t>(answers[0].body.data()), static_cast<uint32_t>(ErrorCode::overloaded));
        CHECK(answers[0].body.contains("too many"));
        TestStream silent;
        const Instant begun = world.clock.now();
        co_await refuse_connection(silent, world.clock, Error{Errc::overloaded, "too many", {}});
        CHECK(silent.answers.empty());
        CHECK_EQ((world.clock.now() - begun).nanos / 1'000'000'000, kRefusedConnectionSecondsMax);
      };
      sim::run_sim(1, scenario);
    }
  }
}
