// Parsers: fills batches, on other shards too while several writers are at work. It is called on shard 0's executor.
//
// Always holds
//   - calls of fill() return in the order in which they were made, so a batch that is quick to parse overtakes no earlier one
//   - a shard parses one batch at a time, with its own series cache
#pragma once

#include "core/env/event.h"
#include "core/env/task.h"
#include "core/features/ingest/point_source.h"

namespace ringlet {
class Shards;
}

namespace ringlet::ingest {

class Parsers {
 public:
  Parsers(Shards& shards, size_t cache_bytes);  // of all caches together

  // Begins the batch and fills it. A writer that `is_alone` would gain nothing from another shard.
  Task<void> fill(Batch& batch, Batch::Context context, PointSource& source, bool is_alone);

 private:
  struct Parser {
    SeriesCache series;
    bool is_busy = false;
  };

  Shards& shards_;
  std::vector<Parser> parsers_;  // by shard
  uint64_t begun_ = 0, ended_ = 0;
  Event has_ended_;
};

}  // namespace ringlet::ingest
