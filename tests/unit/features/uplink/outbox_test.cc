// Which failures count against a row, and which against the target.
#include "core/features/uplink/outbox.h"

#include <doctest/doctest.h>

#include <functional>

namespace ringlet {
namespace {

struct OutboxScene {
  void add(const std::string& value, const std::string& partition = "p", bool has_values = true) {
    UplinkRow row{.statements = {{"INSERT", {value}}}, .partition_key = partition, .times = {.has_values = has_values}};
    row.bytes = row.measure();
    outbox.add(std::move(row));
  }
  // For ten minutes, the target gives each batch this answer.
  void run(const std::function<Status(const UplinkBatch&)>& answer) {
    for (const Instant end = now + seconds(600); now < end; now = now + millis(500)) {
      Outbox::Exchange exchange = outbox.prepare(outbox.select(now), now, Seconds{0});
      if (exchange.batches.empty()) continue;
      for (UplinkBatch& batch : exchange.batches) {
        batch.answer = answer(batch);
        statements += batch.statements.size();
      }
      const Outbox::Outcome outcome = outbox.settle(exchange, {}, now);
      sent += outcome.sent.size();
      refused += outcome.refused.size();
    }
  }
  void reject_bad(const Error& error) {
    run([&](const UplinkBatch& batch) -> Status {
      for (const cassandra::Statement& statement : batch.statements)
        if (statement.values.front() == "bad") return fail(error);
      return {};
    });
  }

  Outbox outbox{1};
  Instant now;
  size_t sent = 0, refused = 0, statements = 0;
};

}  // namespace

TEST_SUITE("uplink outbox") {
  TEST_CASE("an invalid row is set aside once the target has accepted others") {
    OutboxScene scene;
    scene.add("bad");
    scene.reject_bad({Errc::invalid, "no"});
    CHECK_EQ(scene.refused, 0);
    scene.add("good");
    scene.reject_bad({Errc::invalid, "no"});
    CHECK_EQ(scene.sent, 1);
    CHECK_EQ(scene.refused, 1);
  }

  TEST_CASE("an accepted deletion is no evidence against a row, because a full target accepts deletions") {
    OutboxScene scene;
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
      OutboxScene scene;
      scene.add("bad");
      scene.add("good", "q");
      scene.reject_bad(error);
      CHECK_EQ(scene.sent, 1);
      CHECK_EQ(scene.refused, 0);
      CHECK_EQ(scene.outbox.failed_rows(), 1);
      CHECK(scene.outbox.room().any());
    }
  }

  TEST_CASE("a target that rejects everything gets few rows a minute, and all of them when it recovers") {
    OutboxScene scene;
    for (int i = 0; i < 1000; ++i) scene.add("bad");
    scene.reject_bad({Errc::invalid, "no"});
    CHECK_FALSE(scene.outbox.room().any());
    CHECK_LT(scene.statements, 2600);
    scene.run([](const UplinkBatch&) { return Status{}; });
    CHECK_EQ(scene.sent, 1000);
  }

  TEST_CASE("a target that limits the size of batches gets every row") {
    OutboxScene scene;
    for (int i = 0; i < 400; ++i) scene.add("good");
    scene.run([](const UplinkBatch& batch) {
      return batch.statements.size() > 30 ? fail(Errc::invalid, "too large") : Status{};
    });
    CHECK_EQ(scene.sent, 400);
  }
}

}  // namespace ringlet
