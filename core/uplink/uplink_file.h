// Files that wait for an uplink: `uplinks/NAME/TABLE ID/FILE ID.sst`, links to what memtables became, and `uplinks/NAME/copy-TABLE ID/...`,
// to what the table had before. Everything here blocks its thread: for the background executor, and for the start.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/storage/sstable/sstable.h"
#include "core/uplink/lane.h"
#include "core/uplink/route.h"

namespace ringlet {

inline constexpr std::string_view kUplinksFolder = "uplinks";

std::string uplink_folder(const std::string& uplink);
std::string uplink_table_folder(const std::string& uplink, const TableId& table, bool is_copy = false);
std::string uplink_file_path(const std::string& uplink, const UplinkLane::WaitingFile& file);

UplinkLane::WaitingFile waiting_file(const TableId& table, const SstableReader& file);

// What earlier runs have left for the uplink, oldest first, each with its table as it was then. Files that cannot be read are told in
// `damaged`, and passed over.
struct LeftFile {
  UplinkLane::WaitingFile file;
  std::string keyspace, table;
};
Result<std::vector<LeftFile>> find_left_files(Disk& disk, const std::string& uplink, std::vector<std::string>& damaged);
Status remove_uplink_folder(Disk& disk, const std::string& uplink);
// Links a file that the table has now.
Result<UplinkLane::WaitingFile> copy_file(Disk& disk, const std::string& uplink, const TableId& table, FileId id);

// Rows that the target refuses, as statements: a file for each shard, `uplinks/NAME/refused-SHARD`.
inline constexpr size_t kUplinkRefusedBytesMax = 256u << 10;  // of each: later ones are only counted
Status keep_refused(Disk& disk, const std::string& uplink, ShardId shard, BytesView line);
Result<Bytes> read_refused(Disk& disk, const std::string& uplink);
Status remove_refused(Disk& disk, const std::string& uplink);

// Reads such a file as statements for the other table.
class UplinkFile {
 public:
  static Result<std::unique_ptr<UplinkFile>> open(Disk& disk, const std::string& path, FileId id,
                                                  const UplinkRoute& route);
  Result<bool> next(Seconds now, std::vector<cassandra::Statement>& out);  // adds the next piece's; false: that was all
  const RouteTeller& teller() const { return teller_; }

 private:
  UplinkFile(std::shared_ptr<SstableReader> reader, RouteTeller teller)
      : reader_(std::move(reader)), teller_(std::move(teller)), stream_(reader_->stream(everything_)) {}

  const std::shared_ptr<SstableReader> reader_;
  RouteTeller teller_;
  const ReadRange everything_;
  const std::unique_ptr<FragmentStream> stream_;
};

}  // namespace ringlet
