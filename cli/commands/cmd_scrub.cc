// ringlet scrub: what can still be read of each file.
#include "cli/commands/table_work.h"

namespace ringlet::cli {

void add_scrub(CommandLine& line) {
  add_table_work(line, {"scrub", "scrubbed",
                        "rewrite sstables with the data that is still readable; move corrupt files to quarantine/"});
}

}  // namespace ringlet::cli
