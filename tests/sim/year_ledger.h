// Ledger: what became of each reading of a simulated year, and the uplink target that enters arrivals in it. The target keeps a count
// for each reading instead of the row, so that a year of rows takes little memory and every duplicate shows.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/base/checksum.h"
#include "core/features/uplink/targets/cql_target.h"
#include "tests/sim/sim_world.h"
#include "tests/sim/year_calendar.h"

namespace ringlet::sim::year {

inline constexpr int kSensors = 12;

struct Reading {
  uint64_t sample_hash = 0;
  uint32_t arrivals = 0;
  bool was_written = false, was_acknowledged = false;
  bool was_cut = false;  // a read has missed it
};

// Each sensor writes one reading in each round.
class Ledger {
 public:
  Ledger(int rounds, int64_t first_ms, int64_t round_ms)
      : readings_(static_cast<size_t>(rounds) * kSensors), first_ms_(first_ms), round_ms_(round_ms) {}

  Reading& at(int round, int sensor) { return readings_.at((static_cast<size_t>(round) * kSensors) + sensor); }
  int64_t time_of(int round) const { return first_ms_ + (round * round_ms_); }
  int round_of(int64_t time_ms) const { return static_cast<int>((time_ms - first_ms_) / round_ms_); }

  // A broken rule is reported once, with its count and its first example.
  void violate(const std::string& rule, const std::string& example) {
    Violation& violation = violations[rule];
    if (violation.count++ == 0) violation.first = "on day " + std::to_string(today) + ": " + example;
  }

  // INSERT INTO k.t (sensor, at, ...)
  void arrive(const cassandra::Statement& statement) {
    if (!statement.text.starts_with("INSERT") || statement.expires != kNoExpiry) {
      violate("nothing is deleted or expires at the target", statement.text);
      return;
    }
    const auto sensor = ByteReader(statement.values.at(0).value_or(Bytes())).big<int32_t>();
    const int round = round_of(ByteReader(statement.values.at(1).value_or(Bytes())).big<int64_t>());
    Reading& reading = at(round, sensor);
    const auto is_sample = [&](const std::optional<Bytes>& value) {
      return value && hash64(*value) == reading.sample_hash;
    };
    if (reading.was_written && std::ranges::any_of(statement.values, is_sample))
      ++reading.arrivals;
    else
      violate("a row arrives as it was written", "round " + std::to_string(round));
  }

  struct Violation {
    uint64_t count = 0;
    std::string first;
  };
  std::map<std::string, Violation> violations;
  double today = 0;
  TargetState target = TargetState::fine;
  uint64_t unanswered = 0;  // arrivals that the sender did not hear of

 private:
  std::vector<Reading> readings_;
  const int64_t first_ms_, round_ms_;
};

class LedgerTarget final : public CqlTarget {
 public:
  LedgerTarget(Ledger& ledger, SimWorld& sender, uint64_t seed) : ledger_(ledger), sender_(sender), dice_(seed) {}

  Task<Status> connect() override { return travel(); }
  Task<Status> create(TableRef /*table*/) override { return travel(); }
  Task<Status> check(TableRef /*table*/) override {
    CO_TRY_STATUS(co_await travel());
    if (ledger_.target == TargetState::lacks_table) co_return fail(Errc::not_found, "table t does not exist");
    co_return Status{};
  }
  Task<Status> send(std::vector<UplinkBatch>& batches, Instant /*deadline*/) override {
    CO_TRY_STATUS(co_await travel());
    for (UplinkBatch& batch : batches) {
      Status answer = verdict();
      if (answer) {
        for (const cassandra::Statement& statement : batch.statements) ledger_.arrive(statement);
        if (ledger_.target == TargetState::loses_answers && dice_.below(8) == 0) {
          ledger_.unanswered += batch.statements.size();
          co_return fail(Errc::io, "the connection was reset");
        }
      }
      batch.answer = std::move(answer);
    }
    co_return Status{};
  }
  void stop() override { is_stopped_ = true; }

 private:
  Task<Status> travel() {
    co_await Executor::current()->sleep_until(sender_.clock.now() + micros(static_cast<int64_t>(dice_.below(4000))));
    if (is_stopped_ || sender_.disk.crashed() || ledger_.target == TargetState::offline)
      co_return fail(Errc::io, "the network is unreachable");
    co_return Status{};
  }
  // Apache Cassandra answers Invalid when its disk is full, as it does for a bad row.
  Status verdict() const {
    switch (ledger_.target) {
      case TargetState::full:
        return fail(Errc::invalid, "Write request failed because disk usage exceeds failure threshold");
      case TargetState::rejects_rows:
        return fail(Errc::invalid, "a guardrail rejects this write");
      case TargetState::lacks_table:
        return fail(Errc::config, "table t does not exist");
      default:
        return {};
    }
  }

  Ledger& ledger_;
  SimWorld& sender_;
  SeededRng dice_;
  bool is_stopped_ = false;
};

}  // namespace ringlet::sim::year
