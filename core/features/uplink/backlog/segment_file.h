// Files that wait for an uplink: `uplinks/NAME/TABLE ID/FILE ID.sst`, links to what memtables became, and `uplinks/NAME/copy-TABLE ID/...`,
// to what the table had before. Everything here blocks its thread: for the background executor, and for the start.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/features/uplink/backlog/shown_rows.h"
#include "core/features/uplink/backlog/write_queue.h"
#include "core/features/uplink/route.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet {

inline constexpr std::string_view kUplinksFolder = "uplinks";

std::string uplink_folder(const std::string& uplink);
std::string uplink_table_folder(const std::string& uplink, const TableId& table, bool is_copy = false);
std::string uplink_file_path(const std::string& uplink, const WaitingFile& file);

WaitingFile waiting_file(const TableId& table, const SstableReader& file);

// What earlier runs have left for the uplink, oldest first, each with its table as it was then. Files that cannot be read are skipped,
// and listed in `damaged`.
struct LeftFile {
  WaitingFile file;
  std::string keyspace, table;
  uint16_t shard = 0, shard_count = 0;  // under which it was written
  bool is_recorded = false;             // a stored record of progress lists it
};
Result<std::vector<LeftFile>> find_left_files(Disk& disk, const std::string& uplink, std::vector<std::string>& damaged);
Status remove_uplink_folder(Disk& disk, const std::string& uplink);
// Links a file that the table has now.
Result<WaitingFile> copy_file(Disk& disk, const std::string& uplink, const TableId& table, FileId id);

// Rows that the target has rejected, as text: a file for each shard, `uplinks/NAME/refused-SHARD`.
inline constexpr size_t kUplinkRefusedBytesMax = 256u << 10;  // of each: later ones are only counted
Status keep_refused(Disk& disk, const std::string& uplink, ShardId shard, const std::vector<std::string>& rows);
Result<Bytes> read_refused(Disk& disk, const std::string& uplink);
Status remove_refused(Disk& disk, const std::string& uplink);

// Reads the changes that a file still owes to the target.
class SegmentFile {
 public:
  // `current`: the table's present definition, which is used if the file belongs to it, so that renamed columns have their new names.
  // Only then is anything `withheld` (route.h).
  static Result<std::unique_ptr<SegmentFile>> open(Disk& disk, const std::string& uplink, const WaitingFile& file,
                                                   const UplinkRoute& route, const TableRef& current,
                                                   std::span<const std::string> withheld = {});

  // Passes owed changes to `take` until that returns false or a bounded part of the file was read. Returns false at the end of the file.
  Result<bool> read(const TakeChange& take);
  uint64_t position() const { return shown_.held_position().value_or(position_); }  // changes passed, owed or not
  RowMapper& mapper() { return mapper_; }

 private:
  SegmentFile(std::shared_ptr<SstableReader> reader, RowMapper mapper, const UplinkFileProgress& owed)
      : reader_(std::move(reader)), mapper_(std::move(mapper)), owed_(owed), stream_(reader_->stream(everything_)) {}

  const std::shared_ptr<SstableReader> reader_;
  RowMapper mapper_;
  const UplinkFileProgress owed_;
  const ReadRange everything_;
  const std::unique_ptr<FragmentStream> stream_;
  FragmentChanges changes_;
  ShownRows shown_;
  bool takes_partition_ = false;
  uint64_t position_ = 0;
};

// The definition for rows from before a TRUNCATE, DROP or restore. Nobody adds a column to the target that `current` has dropped since.
TableRef without_dropped_columns(TableRef earlier, const TableRef& current);

}  // namespace ringlet
