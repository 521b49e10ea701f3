// Env: the world, passed down by reference; there is no global one. cli/ builds it from core/os, tests/sim from its own.
#pragma once

#include <vector>

#include "core/env/clock.h"
#include "core/env/disk.h"
#include "core/env/executor.h"
#include "core/env/log.h"
#include "core/env/net.h"
#include "core/env/rng.h"

namespace ringlet {

struct Env {
  Clock& clock;
  Disk& disk;
  Net& net;
  RngSource& rng;
  Log& log;
  std::vector<Executor*> shards;  // one a shard, in ShardId order
  Executor& background;           // flushes, and whatever else may block on the disk
  Executor& merges;   // compactions: runs only while the processor is idle, so nothing urgent may wait for it
  Executor& local;    // SQLite's; may block on the disk
  Executor& hashing;  // of passwords, each a fraction of a second of work
  // Long work that a person asked for and waits for: compact, scrub, verify, restore. It never waits for an idle processor.
  Executor& asked = background;
};

}  // namespace ringlet
