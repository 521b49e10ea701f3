// ringlet verify: is every file whole?
#include "cli/commands/table_work.h"

namespace ringlet::cli {

void add_verify(CommandLine& line) {
  add_table_work(line, {.verb = "verify",
                        .done = "verified",
                        .description = "verify the checksums of all sstables; exit with 1 if any is corrupt",
                        .fails_on_damage = true});
}

}  // namespace ringlet::cli
