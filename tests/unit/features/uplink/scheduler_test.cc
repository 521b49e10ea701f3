// Which failures count against a row, and which against the target.
#include "core/features/uplink/scheduler/scheduler.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <functional>

namespace ringlet {
namespace {

struct SchedulerScene {
  void add(const std::string& value, const std::string& partition = "p", bool has_values = true) {
    scheduler.add(
        {{.partition_key = partition, .cells = value, .times = {.has_values = has_values}, .writes = 1, .bytes = 40}});
  }
  // For ten minutes, the target gives each batch this answer.
  void run(const std::function<Status(const RowBatch&)>& answer) {
    for (const Instant end = now + seconds(600); now < end; now = now + millis(500)) {
      UplinkScheduler::Exchange exchange = scheduler.prepare(scheduler.due(now), {}, now);
      if (exchange.batches.empty()) continue;
      for (RowBatch& batch : exchange.batches) {
        batch.answer = answer(batch);
        if (!*batch.answer) batch.blame = blame_for(batch.answer->error());
        statements += batch.rows.size();
      }
      const UplinkScheduler::Outcome outcome = scheduler.settle(exchange, {.now = now});
      sent += static_cast<size_t>(std::ranges::count(outcome.fates, RowFate::delivered));
      refused += static_cast<size_t>(std::ranges::count(outcome.fates, RowFate::rejected));
    }
  }
  void reject_bad(const Error& error) {
    run([&](const RowBatch& batch) -> Status {
      for (const TargetRow* row : batch.rows)
        if (row->cells == "bad") return fail(error);
      return {};
    });
  }

  UplinkScheduler scheduler{seconds(60)};
  Instant now;
  size_t sent = 0, refused = 0, statements = 0;
};

}  // namespace

TEST_SUITE("uplink scheduler") {
  TEST_CASE("an invalid row is set aside once the target has accepted others") {
    SchedulerScene scene;
    scene.add("bad");
    scene.reject_bad({Errc::invalid, "no"});
    CHECK_EQ(scene.refused, 0);
    scene.add("good");
    scene.reject_bad({Errc::invalid, "no"});
    CHECK_EQ(scene.sent, 1);
    CHECK_EQ(scene.refused, 1);
  }

  TEST_CASE("an accepted deletion is no evidence against a row, because a full target accepts deletions") {
    SchedulerScene scene;
    for (int i = 0; i < 3; ++i) {
      scene.add("bad");
      scene.add("delete", "q", false);
      scene.reject_bad({Errc::invalid, "no"});
    }
    CHECK_EQ(scene.refused, 0);
  }

  TEST_CASE("rows stay while one of the target's nodes is full or failing, though other partitions are accepted") {
    for (const Error& error :
         {Error{Errc::invalid, "Guardrail replica_disk_usage violated"}, Error{Errc::io, "WriteFailure"},
          Error{Errc::timeout, "WriteTimeout"}, Error{Errc::overloaded, "Unavailable"}}) {
      SchedulerScene scene;
      scene.add("bad");
      scene.add("good", "q");
      scene.reject_bad(error);
      CHECK_EQ(scene.sent, 1);
      CHECK_EQ(scene.refused, 0);
      CHECK_EQ(scene.scheduler.failed_rows(), 1);
      CHECK(scene.scheduler.room().any());
    }
  }

  TEST_CASE("a target that rejects everything gets few rows a minute, and all of them when it recovers") {
    SchedulerScene scene;
    for (int i = 0; i < 1000; ++i) scene.add("bad");
    scene.reject_bad({Errc::invalid, "no"});
    CHECK_FALSE(scene.scheduler.room().any());
    CHECK_LT(scene.statements, 2600);
    scene.run([](const RowBatch&) { return Status{}; });
    CHECK_EQ(scene.sent, 1000);
  }

  TEST_CASE("a target that limits the size of batches gets every row") {
    SchedulerScene scene;
    for (int i = 0; i < 400; ++i) scene.add("good");
    scene.run(
        [](const RowBatch& batch) { return batch.rows.size() > 30 ? fail(Errc::invalid, "too large") : Status{}; });
    CHECK_EQ(scene.sent, 400);
  }
}

}  // namespace ringlet
