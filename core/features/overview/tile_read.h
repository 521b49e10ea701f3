// Reads the lines of a tile with the node's own permissions. On shard 0's executor.
//
// Always holds
//   - a line's time is that of its own column's newest value, so a dead probe ages while its device still reports
//   - a reading from the future is shown only if the line has no other
//   - it reads at QUORUM, and at ONE if too few replicas respond
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/data/tag_limit.h"
#include "core/env/task.h"
#include "core/features/overview/tile_plan.h"

namespace ringlet {
class Node;
}

namespace ringlet::overview {

struct Point {  // a reading or a window; its numbers are finite
  int64_t time_ms = 0;
  double value = 0, low = 0, high = 0;
};

struct Line {
  std::string subject{}, column{};  // the first names its series or group
  std::vector<Point> points{};      // oldest first: the last readings, or the windows

  // Only for Part::latest.
  std::optional<int64_t> time_ms{};
  std::optional<double> value{};
  std::optional<std::string> text{};  // of a value that is no number, or a boolean
  int64_t pace_ms = 0;                // the usual time between its readings
  std::vector<uint64_t> members{};    // the sorted hash64() of its series' names in alerts
};

struct Lines {
  std::vector<Line> all{};
  int64_t read_ms = 0;
  bool has_more_groups = false, lacks_replicas = false;
  std::vector<std::string> warnings{};  // of its statements
};

enum class Part : uint8_t { latest, windows };

// If `only` is set, the lines have just those series.
Task<Result<Lines>> read_tile(Node& node, const TilePlan& plan, Part part, const std::atomic<bool>& is_stopping,
                              const TagLimit& only);

std::string subject_name(const Equalities& which);
// The hashes of a series' names in alerts. A long one has two, because an alert from release 0.3.0 keeps its shorter name.
std::set<uint64_t> member_hashes(const TilePlan& plan, const Equalities& series);

}  // namespace ringlet::overview
