// How far a commit log is durable, as one position that a power cut never takes back. Peers remember it, and so notice a node that
// starts from an older copy of its directory.
#pragma once

#include "core/storage/log/commit_log.h"

namespace ringlet {

struct LogProgress {
  LogPosition found;   // at the start: at or above all that earlier runs on this directory have synced
  LogPosition synced;  // in this run; zero before its first sync
};

LogProgress progress_of(const CommitLog& log);  // from any thread. REQUIRES: CommitLog::open() made it

}  // namespace ringlet
