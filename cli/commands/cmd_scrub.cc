// ringlet scrub: what can still be read of each file.
#include "cli/commands/table_work.h"

namespace ringlet::cli {

void add_scrub(CommandLine& line) {
  add_table_work(
      line, {"scrub", "scrubbed", "write anew what can still be read of each file; damaged ones go to quarantine/"});
}

}  // namespace ringlet::cli
