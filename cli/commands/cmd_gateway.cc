// ringlet gateway: what the start of a gateway's own image runs, as root (firmware/image/root/etc). People use ringlet firmware.
#include <unistd.h>

#include "cli/command.h"
#include "cli/gateway/boot_file.h"
#include "cli/gateway/name_server.h"
#include "cli/gateway/orders.h"
#include "cli/gateway/progress_watch.h"
#include "cli/gateway/self_test.h"
#include "cli/gateway/stored_settings.h"
#include "cli/gateway/time_client.h"

namespace ringlet::cli {
namespace {

constexpr unsigned kAttemptPeriodUs = 500'000;

struct GatewayWork {
  std::string action, what, name;
  uint32_t within_s = 120;
};

// Whoever runs this starts a system that is on trial again where it fails: the program itself may be what does not work.
Status keep_if_well(uint32_t within_s) {
  TRY(const Firmware firmware, read_firmware());
  (void)tell(firmware,
             "looking whether this system works");  // a data partition that takes no word fails the test itself
  Status well = run_self_test({});
  for (uint64_t us = 0; !well && us < uint64_t{within_s} * 1'000'000; us += kAttemptPeriodUs) {
    usleep(kAttemptPeriodUs);
    well = run_self_test({});
  }
  if (well) well = keep(firmware);
  if (const auto after = read_firmware()) (void)tell(*after, "", well ? "" : well.error().detail);
  return well;
}

Status run(const GatewayWork& work) {
  if (work.action == "grow") return grow_data("/data");
  if (work.action == "erase") return erase_data();
  if (work.action == "take") return take_boot_file(work.what, work.name);
  if (work.action == "mend") return mend_settings();
  if (work.action == "keep") return keep_if_well(work.within_s);
  if (work.action == "obey") return obey_orders();
  if (work.action == "watch") return watch_progress();
  if (work.action == "name") return answer_for_name();
  return follow_time(work.what);
}

}  // namespace

void add_gateway(CommandLine& line) {
  Verb* command = line.add_verb("gateway", "what a gateway's own start runs, and nobody else needs");
  auto work = std::make_shared<GatewayWork>();
  command
      ->add_option(
          "action", &work->action,
          "grow: the data partition's file system fills its partition; erase: nothing is left on that partition; take: "
          "a file of the boot partition, once it is checked; mend: damaged settings, from their spare copies; "
          "keep: test the system that was started, "
          "and keep it; obey: do what `ringlet firmware` asks the node for; watch: feed the board's watchdog "
          "while the node works; name: answer for NAME.local in this network; time: set the clock by time servers")
      ->one_of({"grow", "erase", "take", "mend", "keep", "obey", "watch", "name", "time"})
      ->required();
  command->add_option("what", &work->what, "time: HOST or HOST:PORT, with commas between several; take: the file");
  command->add_option("--as", &work->name, "take: the file's name in the boot partition's README.txt")
      ->type_name("NAME");
  command->add_option("--within", &work->within_s, "keep: the time until everything has to work")->type_name("SECONDS");
  command->runs([work] {
    const Status done = run(*work);
    return done ? kDone : fail_with(done.error());
  });
}

}  // namespace ringlet::cli
