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

int exit_code(const Status& done) { return done ? kDone : fail_with(done.error()); }

int confirm_slot(const GatewayWork& work) {
  return exit_code(keep_if_well(work.is_witness ? SelfTest{.cql_port = 0} : SelfTest{}, work.within_s));
}

}  // namespace

void add_gateway(CommandLine& line) {
  Verb* command = line.add_verb("gateway", "internal tasks run by the gateway image's boot scripts");
  auto work = std::make_shared<GatewayWork>();
  command->add_option(
      "what", &work->what,
      "for time, SERVERS is a comma-separated list of HOST or HOST:PORT; for take, FILE is the file to apply");
  command->add_option("--as", &work->name, "the file's name as listed in README.txt on the boot partition")
      ->type_name("NAME");
  command->add_option("--within", &work->within_s, "time limit for the self-test")->type_name("SECONDS");
  command->add_flag("--witness", work->is_witness, "the node is a witness, so do not test CQL");
  command->add_actions(
      work, {{"grow", "", "expand the data file system to fill its partition",
              [](const GatewayWork&) { return exit_code(grow_data("/data")); }},
             {"erase", "", "wipe the data partition", [](const GatewayWork&) { return exit_code(erase_data()); }},
             {"take", "[FILE --as]", "validate and apply a file from the boot partition",
              [](const GatewayWork& given) { return exit_code(take_boot_file(given.what, given.name)); }},
             {"mend", "", "restore corrupt settings from their backup copies",
              [](const GatewayWork&) { return exit_code(mend_settings()); }},
             {"keep", "[--within --witness]", "run the self-test and confirm the booted slot", confirm_slot},
             {"obey", "", "carry out requests from `ringlet firmware`",
              [](const GatewayWork&) { return exit_code(obey_orders()); }},
             {"watch", "", "feed the hardware watchdog while the node makes progress",
              [](const GatewayWork&) { return exit_code(watch_progress()); }},
             {"name", "", "answer mDNS queries for NAME.local",
              [](const GatewayWork&) { return exit_code(answer_for_name()); }},
             {"time", "[SERVERS]", "set the clock from time servers",
              [](const GatewayWork& given) { return exit_code(follow_time(given.what)); }}});
  command->tolerate(kEveryArgument);
}

}  // namespace ringlet::cli
