// ringlet compact: each table's files into one; or how fast any compaction may be.
#include "cli/commands/table_work.h"

namespace ringlet::cli {

void add_compact(CommandLine& line) {
  add_table_work(line, {.verb = "compact",
                        .done = "compacted",
                        .description = "merge each table's sstables and purge deleted data",
                        .takes_rate = true});
}

}  // namespace ringlet::cli
