// The node decides whether the ring can be finalized. This only waits while time alone will remove every obstacle.
#include "cli/commands/ring_finalize.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "core/base/json.h"

namespace ringlet::cli {
namespace {

constexpr unsigned kTrialSecondsMax = 180;  // a gateway's self-test gives up after 120

bool waits_only_for_trials(const Json& format) {
  const Json& blockers = format.at("blockers");
  const auto is_trial = [](const Json& blocker) { return blocker.at("why") == "on_trial"; };
  return !blockers.empty() && std::all_of(blockers.begin(), blockers.end(), is_trial);
}

Status wait_for_trials(const AdminOptions& options) {
  for (unsigned waited_s = 0; waited_s < kTrialSecondsMax; ++waited_s) {
    TRY(const std::string answer, ask_admin(options.address, "GET", "/api/v1/ring"));
    const Json ring = Json::parse(answer, nullptr, false);
    if (!ring.is_object() || !ring.contains("format"))
      return fail(Errc::invalid, "cannot finalize, because the node at " + options.address.host +
                                     " runs release 0.1.0: upgrade every node first");
    if (!waits_only_for_trials(ring.at("format"))) break;
    if (waited_s == 0) std::fputs("waiting until every gateway has kept its new firmware slot\n", stderr);
    sleep(1);
  }
  return {};
}

}  // namespace

int finalize_ring(const AdminOptions& options) {
  if (const Status waited = wait_for_trials(options); !waited) return fail_with(waited.error());
  return print_answer(ask_admin(options.address, "POST", "/api/v1/ring/finalize", "{}"), options.json, print_format);
}

void print_format(const Json& answer) {
  if (!answer.contains("format")) return;
  const Json& format = answer.at("format");
  std::printf("%s\n", printable(format.at("summary").get<std::string>()).c_str());
  for (const Json& blocker : format.at("blockers"))
    std::printf("  %s\n", printable(blocker.at("message").get<std::string>()).c_str());
}

}  // namespace ringlet::cli
