// What the log says of a node's start: whether it is new, had stopped in order or not, and what had to be mended. Pure.
#pragma once

#include <string>
#include <vector>

#include "core/env/log.h"
#include "core/node/startup/rebuild.h"
#include "core/storage/log/commit_log.h"
#include "core/storage/sstable/stray_files.h"

namespace ringlet {

struct StartFacts {
  std::string place;                            // the data directory
  bool is_new = false, ended_in_order = false;  // the last run
  uint64_t replayed_writes = 0;                 // that came back from the commit log
};

// In the order in which a reader wants them; without number and time.
std::vector<LogLine> story_of_start(const StartFacts& facts, const RebuildReport& rebuild, const LogReplayReport& log,
                                    const StrayReport& strays);

}  // namespace ringlet
