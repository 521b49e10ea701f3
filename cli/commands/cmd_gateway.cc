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
  bool is_witness = false;
};

// Whoever runs this starts a system that is on trial again where it fails: the program itself may be what does not work.
Status keep_if_well(const SelfTest& test, uint32_t within_s) {
  TRY(const Firmware firmware, read_firmware());
  (void)tell(firmware,
             "running the self-test");  // a data partition that takes no word fails the test itself
  Status well = run_self_test(test);
  for (uint64_t us = 0; !well && us < uint64_t{within_s} * 1'000'000; us += kAttemptPeriodUs) {
    usleep(kAttemptPeriodUs);
    well = run_self_test(test);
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
  if (work.action == "keep") return keep_if_well(work.is_witness ? SelfTest{.cql_port = 0} : SelfTest{}, work.within_s);
  if (work.action == "obey") return obey_orders();
  if (work.action == "watch") return watch_progress();
  if (work.action == "name") return answer_for_name();
  return follow_time(work.what);
}

}  // namespace

void add_gateway(CommandLine& line) {
  Verb* command = line.add_verb("gateway", "internal tasks run by the gateway image's boot scripts");
  auto work = std::make_shared<GatewayWork>();
  command
      ->add_option("action", &work->action,
                   "grow: expand the data file system to fill its partition; erase: wipe the data partition; take: "
                   "validate and apply a file from the boot partition; mend: restore corrupt settings from their "
                   "backup copies; keep: run the self-test and confirm the booted slot; obey: carry out requests from "
                   "`ringlet firmware`; watch: feed the hardware watchdog while the node makes progress; name: answer "
                   "mDNS queries for NAME.local; time: set the clock from time servers")
      ->one_of({"grow", "erase", "take", "mend", "keep", "obey", "watch", "name", "time"})
      ->required();
  command->add_option("what", &work->what, "for time, a comma-separated list of HOST or HOST:PORT; for take, the file");
  command->add_option("--as", &work->name, "for take: the file's name as listed in README.txt on the boot partition")
      ->type_name("NAME");
  command->add_option("--within", &work->within_s, "for keep: time limit for the self-test")->type_name("SECONDS");
  command->add_flag("--witness", work->is_witness, "for keep: the node is a witness, so do not test CQL");
  command->runs([work] {
    const Status done = run(*work);
    return done ? kDone : fail_with(done.error());
  });
}

}  // namespace ringlet::cli
