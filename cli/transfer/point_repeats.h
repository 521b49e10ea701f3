// PointRepeats: which points of a file may have the series, a field and the time of an earlier one. An export has such points where
// InfluxDB had not yet merged a correction, and the later one must win. Pure.
//
// Always holds
//   - no repeat is missed, and a field whose times only rise or only fall has none, up to kFieldsMax fields of all series
#pragma once

#include <algorithm>
#include <unordered_map>

#include "core/base/checksum.h"
#include "core/features/ingest/line_protocol.h"

namespace ringlet::cli {

class PointRepeats {
 public:
  static constexpr size_t kFieldsMax = 256u << 10;

  // REQUIRES: the point has a time.
  bool may_repeat(std::string_view keyspace, const ingest::SeriesParser& series, const ingest::Point& point) {
    uint64_t hash = hash64(series.measurement(), hash64(keyspace));
    for (const ingest::Tag& tag : series.tags()) hash += hash64(tag.value, hash64(tag.name));  // in any order
    const int64_t time = *point.time_ns;
    bool may = false;
    for (const ingest::Field& field : point.fields) {
      const uint64_t key = hash64(field.name, hash);
      if (const auto seen = times_.find(key); seen != times_.end()) {
        auto& [oldest, newest] = seen->second;
        may |= time >= oldest && time <= newest;
        oldest = std::min(oldest, time);
        newest = std::max(newest, time);
      } else if (times_.size() < kFieldsMax) {
        times_[key] = {time, time};
      } else {
        may = true;
      }
    }
    return may;
  }

 private:
  std::unordered_map<uint64_t, std::pair<int64_t, int64_t>> times_;
};

}  // namespace ringlet::cli
