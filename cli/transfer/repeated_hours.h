// RepeatedHours: decides from the order of a file whether a local time that the clocks show twice is the first or the second. Pure.
//
// The second pass begins where the times of a series step back. If they never do, the other series of a file that is sorted by time decide.
//
// Always holds
//   - a file may run forwards or backwards, and may interleave its series or list them one by one
//   - of two different rows of a series that get the same moment, one is marked as a collision
//   - a choice that the order does not support is marked as a guess
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <unordered_map>
#include <vector>

#include "cli/transfer/file_zone.h"
#include "core/base/result.h"

namespace ringlet::cli {

class RepeatedHours {
 public:
  static constexpr size_t kRowsMax = 1'000'000, kSeriesMax = 250'000;

  struct Reading {
    uint64_t place = 0;                // in the file; it grows from row to row
    uint64_t series = 0, content = 0;  // hashes of the rest of the key, and of the whole row
    ZonedTime time;
    int32_t nanos = 0;
  };
  struct Choice {
    bool is_second = false, is_guess = false, collides = false;
  };

  Status add(const Reading& reading);  // every local time of one column, in the order of the file
  void decide();
  std::optional<Choice> choice_at(uint64_t place) const;  // after decide(), for a repeated time

 private:
  struct Row {
    uint64_t place = 0, series = 0, content = 0;
    int64_t change_ms = 0, ns = 0;  // `ns` is its first moment, counted from the change
    Choice choice;
    std::optional<bool> is_second_in_file;
  };
  // Which way a sequence of times runs. Steps within a repeated hour count only if there are no others.
  struct Order {
    void add(const ZonedTime& time);
    int64_t trend() const { return rises != falls ? rises - falls : inner_trend; }

    int64_t rises = 0, falls = 0, inner_trend = 0;
    int64_t last_ms = 0, earliest_ms = INT64_MAX, latest_ms = INT64_MIN;
    bool was_repeated = false;
  };
  static std::optional<size_t> only_step_back(std::span<const Row> rows);
  static void decide_series(std::span<Row> rows, const Order& order);
  void follow_file();

  std::vector<Row> rows_;
  std::unordered_map<uint64_t, Order> series_;
  Order file_;
};

}  // namespace ringlet::cli
