// ringlet upgradesstables: files of older versions written anew.
#include "cli/commands/table_work.h"

namespace ringlet::cli {

void add_upgrade(CommandLine& line) {
  add_table_work(line, {.verb = "upgradesstables",
                        .done = "upgraded",
                        .description = "rewrite sstables of an older format in the current format",
                        .takes_all = true,
                        .path = "upgrade"});
  add_table_work(
      line, {.verb = "upgrade",
             .done = "upgraded",
             .description = "an older name for upgradesstables; it does not install a new release",
             .takes_all = true,
             .note = "This is `ringlet upgradesstables`. To install a new release, see `ringlet manual upgrade`."});
}

}  // namespace ringlet::cli
