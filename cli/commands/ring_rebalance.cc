// Polls the ring for as long as the rebalance can make progress.
#include "cli/commands/ring_rebalance.h"

#include <unistd.h>

#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/answer.h"
#include "core/base/json.h"

namespace ringlet::cli {
namespace {

constexpr const char* kRoute = "/api/v1/ring/rebalance";
constexpr unsigned kPollMicros = 250'000;

struct RebalanceProgress {
  bool is_running = false;
  std::string mover, obstacle;  // addresses
  double moved = 0;
};

RebalanceProgress progress_of(const Json& ring) {
  RebalanceProgress progress;
  progress.is_running = ring.value("rebalancing", false);
  for (const Json& node : ring.at("nodes")) {
    const std::string address = printable(node.at("address").get<std::string>()), state = node.at("state");
    if (node.at("owns") > 0 && (state == "down" || state == "full" || node.contains("trouble")))
      progress.obstacle = address;
    if (!node.contains("moves_tokens")) continue;
    progress.mover = address;
    progress.moved = node.value("progress", 0.0);
  }
  return progress;
}

}  // namespace

int rebalance_ring(const AdminOptions& options) {
  const bool shows_progress = isatty(STDERR_FILENO) == 1 && !options.json;
  Result<std::string> answer = ask_admin(options.address, "POST", kRoute, "{}");
  for (RebalanceProgress progress;; answer = ask_admin(options.address, "GET", "/api/v1/ring")) {
    if (shows_progress) std::fputs("\r\033[K", stderr);
    if (!answer && progress.is_running)
      answer.error().detail += ". The rebalance continues by itself when every node is up";
    const int code = print_answer(answer, false, [&](const Json& ring) { progress = progress_of(ring); });
    if (code != kDone) return code;
    if (!progress.is_running) break;
    if (!progress.obstacle.empty())
      return fail_with(
          {Errc::unavailable,
           "the rebalance is paused, because node " + progress.obstacle +
               " is down or full. It continues by itself afterwards; `ringlet ring rebalance --cancel` stops it",
           {}});
    if (shows_progress && !progress.mover.empty())
      std::fprintf(stderr, "moving the tokens of %s: %.0f %%", progress.mover.c_str(), 100 * progress.moved);
    usleep(kPollMicros);
  }
  return print_answer(answer, options.json, [](const Json& ring) {
    std::printf("Every node's share of the rows is within %.1f %% of even.\n", 100 * ring.value("imbalance", 0.0));
  });
}

int cancel_ring_rebalance(const AdminOptions& options) {
  return print_answer(ask_admin(options.address, "POST", kRoute, R"({"cancel": true})"), options.json,
                      [](const Json&) { std::puts("No further tokens will move."); });
}

}  // namespace ringlet::cli
