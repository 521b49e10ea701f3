// ringlet flush: memtables to sstables.
#include "cli/commands/table_work.h"

namespace ringlet::cli {

void add_flush(CommandLine& line) { add_table_work(line, {"flush", "flushed", "write memtables to sstables"}); }

}  // namespace ringlet::cli
