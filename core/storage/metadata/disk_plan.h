// DiskPlan: how much of a disk the commit log, the memtables and the reserve may take. Pure.
//
// Always holds
//   - the reserve is large enough to flush all memtables, up to kReserveBytesMost
//   - if the disk limits the plan, a compaction's output file fits into half of the reserve, so it can be rewritten on a full disk
#pragma once

#include <cstdint>

namespace ringlet {

inline constexpr uint64_t kDiskBytesLeast = 32u << 20;  // a smaller disk gets the plan of this size
inline constexpr uint64_t kReserveBytesLeast = 32u << 20, kReserveBytesMost = 256u << 20;  // where the disk is large
inline constexpr uint64_t kReserveShareOfDisk = 8;

struct DiskPlan {
  uint64_t usable_bytes = 0;  // the free space plus what the node's sstables, log and reserve take
  uint64_t reserve_bytes = 0;
  uint64_t memtable_bytes = 0;  // of all shards together
  uint64_t log_bytes = 0;       // beyond this the log asks for flushes
  uint64_t segment_bytes = 0;
  uint64_t file_bytes_max = 0;  // compactions cut their outputs to about this size
};

// `memtable_bytes` and `log_bytes` are what the memory budget allows. The plan never exceeds them.
DiskPlan plan_disk(uint64_t usable_bytes, uint64_t memtable_bytes, uint64_t log_bytes);

// How much a job may write on a full disk that has `free_bytes`. The rest stays for metadata and for logging deletions.
uint64_t workspace_bytes(uint64_t free_bytes);

}  // namespace ringlet
