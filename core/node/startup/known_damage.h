// KnownDamage: what was found to be wrong with the node's data, kept in metadata.db: no restart mends it.
//
//   damaged files   sstables that somebody could not read; until scrub, a verify that finds them whole, or the end of their table
//   losses          what starts could not bring back: writes of a damaged commit log, a metadata.db that was lost; and what scrub could not
//                   read of a table's files. Until somebody has taken a snapshot of everything, and so accepts what is there, or
//                   has restored the table. What other replicas can give back is a gap instead (known_gaps.h), and becomes a loss only
//                   if they cannot
// On shard 0's executor. What cannot be stored is tried again at the next look. What a read meets is stored at once, what merges and verifies
// find within seconds.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "core/env/periodic_task.h"
#include "core/node/startup/rebuild.h"
#include "core/storage/metadata/local_store.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

class KnownGaps;

using DamagedFiles = std::set<std::pair<TableId, FileId>>;

struct DataLoss {
  enum class Kind : uint8_t { log_hole, rebuild, scrub };
  Kind kind = Kind::log_hole;
  Timestamp at;      // of the start, or of the scrub
  std::string what;  // the place in the log, why metadata.db was made anew, or how much scrub could not read
  TableId table{};   // of a scrub
  bool operator==(const DataLoss&) const = default;
};
inline constexpr size_t kDataLossesKept = 20;  // the oldest: what came of the first trouble says most

// Malformed entries, and what follows them, are passed over.
Bytes encode_damaged_files(const DamagedFiles& files);
DamagedFiles decode_damaged_files(BytesView bytes);
Bytes encode_losses(const std::vector<DataLoss>& losses);
std::vector<DataLoss> decode_losses(BytesView bytes);

class KnownDamage final : public PeriodicService {
 public:
  KnownDamage(Env& env, LocalStore& local, KnownGaps& gaps);

  // At the start: once the tables are open and before the shards run; then, with what that start found.
  Task<Status> load(Shards& shards);
  Task<void> add_losses(const LogReplayReport& log, const RebuildReport& rebuild);
  void tell(const Schema& schema) const;  // the log, of damaged files from earlier runs

  const std::vector<DataLoss>& losses() const { return losses_; }
  // Of a table's damaged files, a line for each; where there is none, nothing was lost.
  Task<void> add_scrub(TableId table, const std::vector<std::string>& damage);
  Task<Status> add_doubt(DataLoss loss);  // of a gap; the same one is stored only once
  Task<void> accept_losses();
  Task<void> restored(TableId table);

  void look_soon() { task().wake(); }
  void on_damaged_files(std::function<void()> listener) { on_damaged_files_ = std::move(listener); }
  Task<Status> join() override;  // stores what was found since the last run

 private:
  Task<void> run() override;
  Task<Status> add(std::vector<DataLoss> found);

  Env& env_;
  LocalStore& local_;
  KnownGaps& gaps_;
  std::function<void()> on_damaged_files_ = [] {};
  Shards* shards_ = nullptr;
  DamagedFiles files_;  // as metadata.db has them
  std::vector<DataLoss> losses_;
};

}  // namespace ringlet
