// ringlet verify: is every file whole?
#include "cli/commands/table_work.h"

namespace ringlet::cli {

void add_verify(CommandLine& line) {
  add_table_work(line, {.verb = "verify",
                        .done = "verified",
                        .description = "check every byte of each file; fails where one is damaged",
                        .fails_on_damage = true});
}

}  // namespace ringlet::cli
