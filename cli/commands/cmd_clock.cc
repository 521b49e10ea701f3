// ringlet clock: what the node knows of the time, an operator's word for it, and data from a future that was none.
#include <cstdio>
#include <ranges>

#include "cli/client/text_table.h"
#include "cli/commands/answer.h"
#include "cli/commands/snapshot_watch.h"
#include "cli/commands/table_work.h"
#include "core/base/json.h"
#include "core/base/numbers.h"

namespace ringlet::cli {
namespace {

struct ClockWork {
  AdminOptions admin;
  std::string action = "status";
};

void print_clock(const Json& json) {
  const bool trusted = json.at("trusted").get<bool>();
  std::printf("the node's clock reads %s\n", utc_time(json.at("now_ms").get<int64_t>()).c_str());
  if (json.value("uses_ring_time", false))
    std::printf("that is the time of the ring's trusted majority: correct this machine's clock, which reads %s\n",
                utc_time(json.at("system_ms").get<int64_t>()).c_str());
  else if (json.at("vouched").get<bool>())
    std::puts("it is trusted: an operator confirmed it");
  else if (json.value("agrees_with_hub", false))
    std::puts("it is trusted: it agrees with the trusted clock of this site's hub");
  else
    std::puts(trusted ? "it is trusted: the kernel reports it as synchronized"
                      : "it is not trusted: it is neither synchronized nor confirmed by an operator");
  if (json.at("behind_data").get<bool>())
    std::printf(
        "THE CLOCK OR THE DATA IS WRONG: there are writes dated %s, and new timestamps continue from there. Set the "
        "clock or, if it is correct, run `ringlet clock trust` and then `ringlet clock repair`\n",
        utc_time(json.at("newest_write_ms").get<int64_t>()).c_str());
  if (const auto files = json.at("future_sstables").get<uint64_t>(); files > 0)
    std::printf(
        "%s with timestamps in the future, which override newer writes: `ringlet clock repair` resets them to the "
        "current time\n",
        counted(files, "sstable").c_str());
}

// Returns whether there was anything to warn of.
bool warn_of_uplinks(const Json& clock) {
  const std::string warning = clock.value("uplink_warning", "");
  if (warning.empty() || !clock.value("trusted", false)) return false;  // without trust, the node rejects the repair
  std::fputs("warning: ", stderr);
  for (const auto line : std::views::split(warning, '\n'))
    std::fprintf(stderr, "%s\n", printable(std::string(line.begin(), line.end())).c_str());
  return true;
}

int repair(const ClockWork& work) {
  bool has_warned = false;
  const auto clock = ask_admin(work.admin.address, "GET", "/api/v1/clock?uplinks=true");
  const int code = print_answer(clock, false, [&has_warned](const Json& json) { has_warned = warn_of_uplinks(json); });
  if (code != kDone) return code;
  if (has_warned && !work.admin.json && !operator_confirms("Are steps 1 to 3 done?"))
    return fail_with({Errc::cancelled, "nothing was repaired: run this command again after step 3", {}});
  return work_on_tables(work.admin, {"timestamps", "checked for future timestamps in"});
}

int show(const ClockWork& work) {
  return print_answer(ask_admin(work.admin.address, "GET", "/api/v1/clock"), work.admin.json, print_clock);
}

int set_trust(const ClockWork& work) {
  const auto answer =
      ask_admin(work.admin.address, "POST", "/api/v1/clock", Json{{"trusted", work.action == "trust"}}.dump());
  return print_answer(answer, work.admin.json, print_clock);
}

}  // namespace

void add_clock(CommandLine& line) {
  Verb* command = line.add_verb("clock", "show the node's clock, mark it as trusted, or repair future timestamps");
  auto work = std::make_shared<ClockWork>();
  add_admin_options(*command, work->admin);
  command->add_actions(
      work, {{"status", "", "show the clock", show},
             {"trust", "", "declare the clock correct", set_trust},
             {"distrust", "", "withdraw the declaration that the clock is correct", set_trust},
             {"repair", "", "reset future timestamps to the current time, so that newer writes take effect", repair}});
}

}  // namespace ringlet::cli
