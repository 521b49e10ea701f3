// What worn flash does to a simulated machine's files, and how a test sees that its node has healed.
#pragma once

#include "tests/sim/sim_cluster.h"

namespace ringlet::sim {

// These change the disk of a machine without power, which then stays as a power cut with the seed 0 leaves it. They return false if
// there was nothing to corrupt.
// Flips a bit in `percent` of the log's records, but at least in one, and never in the last sync, whose loss cannot be told from a torn write.
bool flip_log_records(SimDisk& disk, Dice& dice, uint64_t percent);
bool truncate_log(SimDisk& disk, Dice& dice);
bool truncate_sstable(SimDisk& disk, Dice& dice, const TableId& table);
void flip_metadata_bit(SimDisk& disk, Dice& dice);
void truncate_metadata(SimDisk& disk, Dice& dice);

// These two work on a running machine as well.
std::vector<std::string> sstable_paths(SimDisk& disk, const TableId& table);  // oldest first
bool flip_sstable_bit(SimDisk& disk, Dice& dice, const TableId& table);

// Reads all files of the node's tables, as its background verification does within a month.
Task<Status> verify_all_files(Node& node);
Task<Status> check_healed(Node& node);  // fails while it has a gap, or a file that is known to be corrupt

}  // namespace ringlet::sim
