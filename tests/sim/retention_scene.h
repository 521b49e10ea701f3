// What the tests of retention share: a table, its rows, and a model of what a reader must see.
#pragma once

#include <doctest/doctest.h>

#include <functional>
#include <map>

#include "core/features/retention/retention.h"
#include "core/features/retention/retention_hold.h"
#include "tests/sim/cql_client.h"

namespace ringlet::sim::retention {

using Numbers = std::vector<int64_t>;

inline constexpr uint64_t kLimitBytes = 1u << 20;
inline constexpr int kSensors = 4;

inline std::string create_table(const std::string& limits) {
  return "CREATE TABLE k.r (p int, c int, s int static, a int, b int, pad blob, PRIMARY KEY (p, c)) WITH retention = "
         "{" +
         limits + "}";
}

// Reading number `n`, with a padding that does not compress. Column a is its number.
inline std::string insert_reading(int n, const std::string& usings = "", size_t pad_bytes = 2000) {
  SeededRng dice(static_cast<uint64_t>(n) + 1);
  Bytes pad;
  while (pad.size() < pad_bytes) ByteWriter(pad).big(dice.next());
  const std::string number = std::to_string(n);
  return "INSERT INTO k.r (p, c, a, pad) VALUES (" + std::to_string(n % kSensors) + ", " + number + ", " + number +
         ", 0x" + to_hex(pad) + ")" + usings;
}
inline std::string using_timestamp(int64_t at) { return " USING TIMESTAMP " + std::to_string(at); }

// Of all sstables on the disk, whether or not they are committed.
inline uint64_t sstable_bytes(const SimDisk& disk) {
  uint64_t bytes = 0;
  for (const auto& [id, folder] : disk.state().inodes)
    for (const auto& [name, file] : folder.names)
      if (name.ends_with(".sst")) bytes += disk.state().inodes.at(file).cache.size();
  return bytes;
}

// Records the most that sstables have taken whenever a directory is synced, as it is for each new file.
inline void watch_peak(SimDisk& disk, uint64_t& peak) {
  disk.on_operation = [&disk, &peak](DiskOp op) {
    if (op == DiskOp::sync_directory) peak = std::max(peak, sstable_bytes(disk));
  };
}

// The horizon of k.r. It rises before any shard applies it.
inline Timestamp horizon_of(Node& node) {
  return node.service<Retention>().holds().horizon(node.catalog().schema()->table("k", "r")->id);
}
// Whether every shard applies that horizon.
inline bool is_in_force(Node& node) {
  return node.shards()[ShardId{0}].horizons.current->of(node.catalog().schema()->table("k", "r")->id) ==
         horizon_of(node);
}

// The readings must be exactly the newest ones up to `end`. Returns how many there are.
inline size_t check_newest(Numbers readings, int end) {
  std::ranges::sort(readings);
  REQUIRE_FALSE(readings.empty());
  CHECK_EQ(readings.back(), end - 1);
  CHECK_EQ(readings.front(), end - static_cast<int64_t>(readings.size()));
  return readings.size();
}

// Random updates of single cells and deletions on a few rows, while max_age passes over them.
class RowHistory {
 public:
  struct Database {
    std::function<Task<Numbers>(std::string)> run;
    std::function<std::optional<Timestamp>()> horizon;  // nullopt while it is on its way to some shard or node
    std::function<Timestamp()> now;
    std::function<Task<void>(Duration)> pass;
  };
  RowHistory(Database database, uint64_t seed) : database_(std::move(database)), dice_(seed) {}

  Task<void> change() {
    const Timestamp horizon = co_await settled_horizon();
    const int p = pick(3), c = pick(8);
    const Timestamp at = database_.now();
    const std::string where = " WHERE p = " + std::to_string(p) + " AND c ", stamp = using_timestamp(at.raw);
    if (pick(8) == 0) {
      co_await database_.run("DELETE FROM k.r" + stamp + where + ">= " + std::to_string(c) + " AND c < " +
                             std::to_string(c + 3));
      for (int i = c; i < c + 3; ++i) rows_.erase({p, i});
      co_return;
    }
    Row& row = rows_[{p, c}];
    const bool is_a = pick(2) == 0;
    (is_a ? row.a : row.b) = ++value_;
    row.newest = at;
    co_await database_.run("UPDATE k.r" + stamp + (is_a ? " SET a = " : " SET b = ") + std::to_string(value_) + where +
                           "= " + std::to_string(c));
    if (database_.horizon() == horizon) co_return;
    // The write raced with the horizon, so it may or may not have kept the row.
    co_await database_.run("DELETE FROM k.r" + using_timestamp(at.raw) + where + "= " + std::to_string(c));
    rows_.erase({p, c});
  }

  Task<void> check() {
    const int p = pick(3);
    const bool reversed = pick(2) == 0;
    const Timestamp horizon = co_await settled_horizon();
    const Numbers found = co_await database_.run("SELECT c, a, b FROM k.r WHERE p = " + std::to_string(p) +
                                                 (reversed ? " ORDER BY c DESC" : ""));
    if (database_.horizon() != horizon) co_return;
    Numbers wanted;
    for (const auto& [key, row] : rows_)
      if (key.first == p) wanted.insert(reversed ? wanted.begin() : wanted.end(), {key.second, row.a, row.b});
    CHECK_MESSAGE(found == wanted, "partition ", p, " shows ", text_of(found), "instead of ", text_of(wanted));
    ++checks;
  }

  int pick(int count) { return static_cast<int>(dice_.next() % static_cast<uint64_t>(count)); }
  int checks = 0, rows_cut = 0;

 private:
  struct Row {
    int64_t a = 0, b = 0;  // 0 is null
    Timestamp newest;
  };

  static std::string text_of(const Numbers& numbers) {
    std::string text;
    for (const int64_t number : numbers) text += std::to_string(number) + " ";
    return text;
  }

  Task<Timestamp> settled_horizon() {
    for (;;) {
      if (const auto horizon = database_.horizon()) {
        rows_cut +=
            static_cast<int>(std::erase_if(rows_, [&](const auto& one) { return one.second.newest < *horizon; }));
        co_return *horizon;
      }
      co_await database_.pass(millis(20));
    }
  }

  const Database database_;
  SeededRng dice_;
  std::map<std::pair<int, int>, Row> rows_;
  int64_t value_ = 0;
};

}  // namespace ringlet::sim::retention
