// ProgressWatch: brings a gateway back whose database, kernel or board hangs.
//
// The node tells that all its shards answer, as it does to any service manager (cli/serve/watchdog.h). One that was ready and has told nothing for
// kNodeSilenceSeconds is killed, and init starts it again. The board's own watchdog, where there is one, is fed as long as the node has told
// something within kBoardSilenceSeconds: a start may have a long log to read. A kernel that hangs feeds nobody, and the board starts anew.
// The time that the node has heard from a peer comes the same way, and the clock is set by it.
#pragma once

#include <cstdint>

#include "core/base/result.h"

namespace ringlet::cli {

inline constexpr int64_t kNodeSilenceSeconds = 60, kBoardSilenceSeconds = 900;

struct WatchStep {
  bool feeds_board = true, kills_node = false;

  bool operator==(const WatchStep&) const = default;
};
constexpr WatchStep watch_step(bool node_was_ready, int64_t silent_s) {
  return {silent_s < kBoardSilenceSeconds, node_was_ready && silent_s >= kNodeSilenceSeconds};
}

Status watch_progress();  // for ever, but for an error; at the socket /run/progress

}  // namespace ringlet::cli
