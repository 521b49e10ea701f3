// What the log tells of requests: few lines, whatever happens.
#include "core/query/trouble_log.h"

#include <doctest/doctest.h>

#include "core/base/error_payload.h"
#include "core/env/task_group.h"
#include "tests/sim/sim_world.h"

namespace ringlet {
namespace {

constexpr TroubleLog::Asked kInsert = {"INSERT INTO t (k) VALUES (?)", "ada", "10.0.0.7"};

// Runs `work` beside a log's minutes, and returns what was logged until two of them have passed.
template <class Work>
std::vector<std::string> told(Work work) {
  std::vector<std::string> texts;
  sim::run_sim(1, [&](sim::SimWorld& world) -> Task<void> {
    TroubleLog log(world.env, millis(500));
    TaskGroup behind;
    behind.spawn(log.keep());
    work(log, world.clock.now());
    co_await Executor::current()->sleep_until(world.clock.now() + seconds(121));
    log.stop();
    co_await behind.join();
    for (const LogLine& line : world.log.lines) texts.push_back(line.text);
  });
  return texts;
}

}  // namespace

TEST_SUITE("the log of troubles") {
  TEST_CASE("a slow statement is told with its text and who asked, a quick one not at all") {
    const auto lines = told([](TroubleLog& log, Instant now) {
      log.ended(now - millis(499), kInsert, nullptr);
      log.ended(now - millis(1234), kInsert, nullptr);
      log.ended(now - seconds(2), {"ALTER ROLE a WITH PASSWORD = 'secret'", "ada", "::1"}, nullptr);
    });
    REQUIRE_EQ(lines.size(), 2);
    CHECK_EQ(lines[0], "took 1.2 s, requested by ada from 10.0.0.7: INSERT INTO t (k) VALUES (?)");
    CHECK_FALSE(lines[1].contains("secret"));
  }

  TEST_CASE(
      "a slow statement that comes again is told once a minute with its count, and in which keyspace it was asked") {
    const auto lines = told([](TroubleLog& log, Instant now) {
      const TroubleLog::Asked poll = {
          .statement = "SELECT * FROM t", .name = "ada", .address = "::1", .keyspace = "shop"};
      for (int i = 1; i <= 8; ++i) log.ended(now - seconds(i), poll, nullptr);
    });
    REQUIRE_EQ(lines.size(), 2);
    CHECK_EQ(lines[0], "took 1.0 s, requested by ada from ::1: in shop: SELECT * FROM t");
    CHECK_EQ(
        lines[1],
        "took up to 8.0 s, 7 times within the last minute, last requested by ada from ::1: in shop: SELECT * FROM t");
  }

  TEST_CASE("slow statements that differ in their constants alone are one that comes again") {
    const auto lines = told([](TroubleLog& log, Instant now) {
      for (const char* constant :
           {"'x1'", "'it''s 2'", "17", "-1.5e3", "0xCAFE", "e29b8400-e29b-11d4-a716-446655440000"}) {
        const std::string statement = std::string("SELECT * FROM t1 WHERE a = ") + constant;
        log.ended(now - seconds(1), {.statement = statement, .name = "ada", .address = "::1"}, nullptr);
      }
    });
    CHECK_EQ(lines.size(), 3);  // minus is a mark of its own
  }

  TEST_CASE("a thousand slow statements are a few lines, long ones are cut, and what is left out is counted") {
    const auto lines = told([](TroubleLog& log, Instant now) {
      const std::string endless(100000, 'x');
      for (int i = 0; i < 1000; ++i)
        log.ended(now - seconds(1), {"t" + std::to_string(i) + endless, "ada", "::1"}, nullptr);
    });
    REQUIRE_EQ(lines.size(), kSlowStatementsTold + 1);
    CHECK_LT(lines.front().size(), 2 * kLogStatementBytesMax);
    CHECK(lines.back().contains(std::to_string(1000 - kSlowStatementsTold)));
  }

  TEST_CASE("timeouts and refusals are told once a minute with their number") {
    const auto lines = told([](TroubleLog& log, Instant now) {
      const Error late{Errc::timeout, "too late", {}}, full{Errc::overloaded, "too much", {}};
      for (int i = 0; i < 70; ++i) log.ended(now, kInsert, &late);
      log.ended(now, kInsert, &full);
    });
    REQUIRE_EQ(lines.size(), 2);
    CHECK(lines[0].starts_with("70 requests timed out"));
    CHECK(lines[1].starts_with("1 request rejected"));
  }

  TEST_CASE("who did not answer in time is named") {
    std::string of_late;
    const auto lines = told([&](TroubleLog& log, Instant now) {
      const Error one{Errc::timeout, "too late", Timeout{.received = 1, .required = 2, .late_nodes = "10.0.0.8"}};
      const Error two{Errc::timeout, "too late", Timeout{.required = 2, .late_nodes = "10.0.0.8, 10.0.0.9"}};
      log.ended(now - seconds(2), kInsert, &one);
      for (const Error* error : {&one, &two, &two}) log.ended(now, kInsert, error);
      of_late = log.late_nodes(seconds(300));
    });
    REQUIRE_EQ(lines.size(), 2);
    CHECK(lines[0].starts_with("took 2.0 s and failed, with no response in time from 10.0.0.8, requested by ada"));
    CHECK_EQ(lines[1],
             "4 requests timed out within the last minute, 2 of them without a response from 10.0.0.8, 2 without a "
             "response from 10.0.0.8, 10.0.0.9");
    CHECK_EQ(of_late, "10.0.0.8, 10.0.0.9");
  }

  TEST_CASE("damage that reads meet is told once for each file") {
    const auto lines = told([](TroubleLog& log, Instant now) {
      for (const char* what : {"sstables/aa/1.sst at offset 5: damaged", "sstables/aa/1.sst at offset 9: damaged",
                               "sstables/aa/2.sst: cut"}) {
        const Error damage{Errc::corrupt, what, {}};
        log.ended(now, kInsert, &damage);
      }
    });
    REQUIRE_EQ(lines.size(), 2);
    CHECK(lines[0].contains("1.sst"));
    CHECK(lines[1].contains("2.sst"));
  }
}

}  // namespace ringlet
