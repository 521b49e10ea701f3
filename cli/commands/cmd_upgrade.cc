// ringlet upgradesstables: files of older versions written anew.
#include "cli/commands/table_work.h"

namespace ringlet::cli {

void add_upgrade(CommandLine& line) {
  add_table_work(line, {.verb = "upgradesstables",
                        .done = "upgraded",
                        .description = "write anew the files that an older version of ringlet wrote",
                        .takes_all = true,
                        .path = "upgrade"});
}

}  // namespace ringlet::cli
