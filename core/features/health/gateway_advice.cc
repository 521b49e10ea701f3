// Findings that are not listed here already give advice that works from another machine.
#include "core/features/health/gateway_advice.h"

#include <string_view>

namespace ringlet {
namespace {

constexpr const char* kFreeSpace =
    "Delete old snapshots with `ringlet snapshot remove NAME`, limit a table with the `retention` option, or "
    "`TRUNCATE` or `DROP` one. If rows have expired and the time is right, run `ringlet clock trust`.";
constexpr const char* kFailingCard =
    "Save the tables with `ringlet export`, then switch the gateway off and on. If the error returns, replace the "
    "card.";
constexpr const char* kSetTime =
    "Name a time server in the gateway's network settings, in the console or with `ringlet firmware network`. If "
    "`ringlet clock` shows the correct time, confirm it with `ringlet clock trust`.";
constexpr const char* kMoreMemory =
    "If the disk has free space, send fewer concurrent requests, or raise `memory` with a `ringlet.toml` on the boot "
    "partition.";

struct GatewayAdvice {
  std::string_view code;
  const char* todo;
};
constexpr GatewayAdvice kGatewayAdvice[] = {
    {"disk_full", kFreeSpace},
    {"disk_guardrail", kFreeSpace},
    {"disk_nearly_full", kFreeSpace},
    {"disk_silent", kFailingCard},
    {"writes_fail", kFailingCard},
    {"flush_fails", kFailingCard},
    {"data_moved", kFailingCard},
    {"clock_behind", kSetTime},
    {"clock_untrusted", kSetTime},
    {"clocks_differ", "Give every node a time server. On a gateway, name it in the network settings."},
    {"clock_overruled", "Give that node a time server. On a gateway, name it in the network settings."},
    {"ring_of_two",
     "Add a third node, or a witness. A gateway joins as one with `witness = true` in its `ringlet.toml`."},
    {"node_rejected",
     "If that node is a gateway and has rows that you need, set `export-only = true` in its `ringlet.toml` and export "
     "them. Then erase it with `reset.txt`."},
    {"requests_refused", kMoreMemory},
    {"memory_near_cap", "Connect fewer clients, or raise `memory` with a `ringlet.toml` on the boot partition."},
    {"flash_over_budget", "Write less, or raise `flash-write-budget` with a `ringlet.toml` on the boot partition."},
    {"disk_slow", "Back up to a USB stick or to S3 with `ringlet backup now --to`, and replace the card."},
    {"card_worn", "Back up to a USB stick or to S3 with `ringlet backup now --to`, and replace the card soon."},
    {"quarantined_files", "If rows are missing, restore a snapshot. Then run `ringlet firmware clear-quarantine`."},
    {"left_ring",
     "If this gateway has rows that you need, set `export-only = true` in its `ringlet.toml` and export them first. "
     "To rejoin the ring, put `reset.txt` on the boot partition, with a `ringlet.toml` that sets `join` and a new "
     "`token`. This erases the gateway."},
    {"ring_looks_here",
     "Put the original card back if you have it. Otherwise run `ringlet invite --replace ADDRESS` against another "
     "node, and set `join` and that `token` in this gateway's `ringlet.toml`. If it already has tables, keep its card "
     "for an export and use a new one. If it is an unrelated gateway, run `ringlet status --dismiss "
     "ring_looks_here`."}};

}  // namespace

void advise_for_gateway(Verdict& verdict) {
  for (Finding& finding : verdict.findings) {
    for (const GatewayAdvice& advice : kGatewayAdvice)
      if (advice.code == finding.code) finding.todo = advice.todo;
    if (finding.todo.contains("ringlet ring recover"))
      finding.todo += " On a gateway, `recover-ring.txt` on the boot partition runs that command.";
  }
}

}  // namespace ringlet
