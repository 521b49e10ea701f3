// History: what the charts of the last minutes show, each series at four grains: a point each 1, 12, 288 and 2016 seconds, 300 of
// each: 38 KB. metadata.db keeps them over restarts (health_monitor.h); the time in which the node did not run is empty.
//
// A point is the mean over its time; of times to answer it is the quantile of all statements in it. What nobody knows is NaN: times
// to answer while there were no statements, memory and disk where the host does not tell.
#pragma once

#include <array>
#include <optional>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/types.h"
#include "core/storage/shard/statement_counts.h"

namespace ringlet {

class Fields;

enum class Series : uint8_t { requests, p50, p99, errors, timeouts, refusals, memory, disk };
inline constexpr size_t kSeries = 8;
inline constexpr const char* kSeriesNames[kSeries] = {"requests", "p50",      "p99",    "errors",
                                                      "timeouts", "refusals", "memory", "disk"};

class History {
 public:
  static constexpr size_t kPoints = 300;
  static constexpr std::array<uint32_t, 4> kSteps = {1, 12, 288, 2016};  // seconds

  struct Sample {
    StatementCounts::Histogram times;  // of the statements since the last sample
    std::array<uint64_t, kFailureKinds> failures{};
    std::optional<uint64_t> memory_bytes, disk_used_bytes;
  };
  void add(const Sample& sample, uint32_t seconds);  // that it covers

  // The newest points, the last one last; fewer where there are fewer. REQUIRES: `step` is one of kSteps.
  std::vector<float> points(Series series, uint32_t step, size_t most = kPoints) const;
  uint32_t seconds_since_point(uint32_t step) const;  // the newest one of that grain

  uint64_t sum_of_late(Series series) const;  // over the last kPoints seconds
  // How fast the disk fills, over the last day; nothing where that is not known for kPaceSecondsLeast, or it does not fill.
  std::optional<double> disk_bytes_per_second() const;
  static constexpr uint32_t kPaceSecondsLeast = 6 * 3600;

  // In metadata.db: u8 version 1, signed vint microseconds of the wall clock, then for each grain, the finest first: vint seconds since its
  // newest point, vint count of points, and for each series in its order the points, the oldest first, each a float as the vint of the bits in
  // which it differs from the one before.
  Bytes encode(Timestamp now) const;
  // As of now, after a time of which nothing is known. A clock that was set back since tells of no such time.
  static Result<History> decode(BytesView bytes, Timestamp now);

 private:
  using Point = std::array<float, kSeries>;
  struct Grain {
    uint32_t step = 1, seconds = 0;  // so many are in `gathered`
    Sample gathered;
    std::vector<Point> points;  // a ring once it is full
    size_t next = 0;
    const Point& at(size_t i) const { return points[(next + i) % points.size()]; }  // 0: the oldest
    void push(const Point& point);
  };
  const Grain& grain(uint32_t step) const;
  void fields(Fields& f, Timestamp& stored_at);

  std::array<Grain, kSteps.size()> grains_{{{.step = 1}, {.step = 12}, {.step = 288}, {.step = 2016}}};
};

}  // namespace ringlet
