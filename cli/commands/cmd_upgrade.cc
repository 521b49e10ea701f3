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
      line,
      {.verb = "upgrade", .done = "upgraded", .description = "another name for upgradesstables", .takes_all = true});
}

}  // namespace ringlet::cli
