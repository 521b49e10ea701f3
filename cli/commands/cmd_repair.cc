// ringlet repair: brings the replicas of this node's ranges to hold the same.
#include "cli/commands/table_work.h"

namespace ringlet::cli {

void add_repair(CommandLine& line) {
  add_table_work(
      line, {"repair", "repaired", "compare this node's data with the other replicas and synchronize any differences"});
}

}  // namespace ringlet::cli
