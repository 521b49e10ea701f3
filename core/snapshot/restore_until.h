// What `restore --until TIME` keeps of a snapshot: the writes and deletions whose timestamps are not later than TIME. Pure.
//
// A file holds only the newest version of a cell, and compaction erases deleted rows without a trace. So the result is the state at TIME
// only if the snapshot is older than TIME, and the later files are those of incremental backups, which are never compacted.
// A counter is a cell like any other: it returns to its value in the last file in which it was not changed after TIME.
#pragma once

#include <memory>

#include "core/catalog/format_version.h"
#include "core/snapshot/restore_plan.h"
#include "core/storage/stream/fragment.h"

namespace ringlet {

inline constexpr FormatVersion kUntilFormat{3};  // of peer messages and jobs that have the time

// A CQL timestamp, with up to six decimals, or a number of microseconds as WRITETIME() returns it. Errc::invalid.
Result<Timestamp> parse_until(std::string_view text);

// Errc::invalid if the request would merge into the table that has the later writes.
Status check_until(const RestoreRequest& request);
// Errc::invalid if the snapshot is too new. `what`: "the snapshot NAME" or "the backup NAME".
Status check_taken_before(const std::string& what, Timestamp taken_at, const RestoreRequest& request);

// `source` without its later writes and deletions. It applies no deletion, and yields partitions that have become empty too.
std::unique_ptr<FragmentStream> stream_until(std::unique_ptr<FragmentStream> source, Timestamp until);

// The definition with the columns that were dropped after `until`. `earlier` is the table's last known definition before then, or null.
TableRef table_until(const Table& table, const TableRef& earlier, Timestamp until);

}  // namespace ringlet
