// ringlet cleanup: files without what this node does not own.
#include "cli/commands/table_work.h"

namespace ringlet::cli {

void add_cleanup(CommandLine& line) {
  add_table_work(line, {"cleanup", "cleaned up", "rewrite sstables without the data that this node does not own"});
}

}  // namespace ringlet::cli
