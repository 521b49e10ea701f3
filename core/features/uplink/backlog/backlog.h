// UplinkBacklog: the backlogs of one uplink's tables on one shard, and their common checkpoint. It outlives the senders, which come and go
// with the settings. It is used on the shard's executor.
//
// Always holds
//   - a wildcard's new table has its backlog before its first write
//   - a file is unlinked only when the checkpoint has its ranges and losses, or lists the file. A listed file that is missing at a start
//     is a loss, and its range is sent again
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/features/uplink/backlog/file_limits.h"

namespace ringlet {

class UplinkBacklog {
 public:
  UplinkBacklog(UplinkShard& here, std::shared_ptr<UplinkShared> shared, UplinkSettingsRef settings,
                UplinkProgress progress);

  UplinkAccount& account() { return account_; }
  const std::vector<TableBacklogRef>& tables() const { return tables_; }
  uint64_t tables_version() const { return tables_version_; }  // changes with tables()
  TableBacklog* find(const Table& table) const;
  UplinkReport report() const;

  void start();  // the engine runs
  Task<void> stop();
  Task<Status> checkpoint();
  void change(UplinkSettingsRef settings, bool replaces_sender);
  void adopt(const Table& table);  // if a wildcard covers it
  void follow_schema();

  void add(const LeftFile& left);
  void add_missing_file(const RowSpan& rows, const UplinkFileKey& key);  // the checkpoint does not name its table
  void written(const TableRef& table, const Memtable* memtable, BytesView mutation, LogPosition end);
  void check_limits_now();
  Instant flush_spilled(const TableBacklogRef& table);  // not too often; returns when to call again

  void resend(uint64_t id, Duration ago);  // REQUIRES: the sender is replaced next
  bool is_resend_stored() const { return stored_resend_id_ == account_.progress.resend_id; }

 private:
  TableBacklog* find_or_add(const std::string& name);  // null: the uplink does not forward the table
  void share_memory();
  void publish_holds();
  void age();
  Task<void> maintain();
  Task<void> unlink_discarded();

  UplinkAccount account_;
  UplinkShard& here_;
  std::vector<TableBacklogRef> tables_;
  FileLimits limits_{account_, tables_};
  std::set<UplinkFileKey> listed_;     // in the stored checkpoint
  std::vector<WaitingFile> unlisted_;  // discarded files that wait until a checkpoint can be stored
  uint64_t tables_version_ = 0, unchecked_bytes_ = 0, stored_resend_id_;
  TaskGroup flushes_;
};

}  // namespace ringlet
