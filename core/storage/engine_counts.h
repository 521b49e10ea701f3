// The statistics of one shard's engine and of its tables.
#pragma once

#include <cstdint>
#include <string>

#include "core/storage/sstable/block_cache.h"

namespace ringlet {

struct TableCounts {
  uint64_t memtable_bytes = 0, memtable_partitions = 0, sstables = 0, sstable_bytes = 0, rows = 0, tombstones = 0;
  uint64_t memtable_rows = 0;
  uint64_t damaged_sstables = 0;    // files that somebody could not read
  uint64_t sstable_partitions = 0;  // a partition counts in each file that has it
  uint64_t largest_sstable_bytes = 0;
  uint64_t flushes = 0, compactions = 0, bytes_flushed = 0;
  uint64_t bytes_compacted_in = 0, bytes_compacted = 0;  // read and written by compactions
  uint64_t index_bytes = 0;
  uint64_t recent_bytes = 0;                // of sstable_bytes, about what was written in the last recent_seconds
  double recent_seconds = 0;                // at most a week (recent_writes.h)
  Timestamp oldest_write{INT64_MAX};        // never below the retention horizon. INT64_MAX: the table is empty
  uint64_t rows_cut = 0, rows_evicted = 0;  // by retention; a row counts in each file that had it

  // Bytes written to sstables for each that a flush wrote.
  double write_amplification() const {
    return bytes_flushed == 0 ? 1 : 1 + static_cast<double>(bytes_compacted) / static_cast<double>(bytes_flushed);
  }
};
struct EngineCounts {
  uint64_t row_cache_hits = 0, row_cache_misses = 0;
  uint64_t writes = 0, reads = 0, memtable_bytes = 0, flushes = 0, compactions = 0;
  uint64_t user_bytes = 0;  // of the mutations behind `writes`, encoded
  uint64_t flush_bytes = 0, compaction_read_bytes = 0, compaction_written_bytes = 0;
  uint64_t merged_for_reads_bytes = 0;  // by merges that only reads asked for (compaction_reads.h)
  uint64_t pending_flushes = 0, pending_compactions = 0;
  uint64_t damaged_sstables = 0;  // files that somebody could not read
  uint64_t lost_sstables = 0;     // that somebody has deleted under the node, and that are not there again yet
  uint64_t write_mismatches = 0;  // new files that did not read back as their rows, and were discarded
  uint64_t future_sstables = 0;   // with timestamps that the clock has not reached; memtables count as files
  // Tables with a merge that waits for the daily budget of flash; merges that did not, for too many files had piled up.
  uint64_t compactions_held = 0, compactions_pressed = 0;
  uint64_t writes_slowed = 0, writes_refused_behind = 0;  // for merges that do not keep up
  uint64_t reads_refused = 0;                             // for want of memory for them
  uint64_t left_batches = 0;  // logged batches that were applied in part only, and are tried again
  std::string flush_error;    // why a table could not be flushed the last time; empty: each could
  BlockCache::Counts cache;
};
// Of several shards, as one (engine_counts.cc).
void add_up(TableCounts& sum, const TableCounts& one);
void add_up(EngineCounts& sum, const EngineCounts& one);

}  // namespace ringlet
