// ringlet flush: memtables to sstables.
#include "cli/commands/table_work.h"

namespace ringlet::cli {

void add_flush(CommandLine& line) {
  add_table_work(
      line, {.verb = "flush", .done = "flushed", .description = "write memtables to sstables", .takes_ring = false});
}

}  // namespace ringlet::cli
