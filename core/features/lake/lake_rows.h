// LakeRows: the live rows of one task, as a SELECT of everything would have them at the moment when the newest of its snapshots was taken.
//
// Files of several snapshots, of a ring's nodes for one, are merged as if they were one node's: by timestamps, so that replicas give each row
// once. A partition that has static columns alone is one row without clustering, told by the task that the partition begins in.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "core/cql/expr/row_input.h"
#include "core/features/lake/lake_snapshot.h"
#include "core/features/lake/lake_tasks.h"
#include "core/query/live_rows.h"
#include "core/storage/compaction/compaction_budget.h"

namespace ringlet {

struct LakeRow {
  BytesView prefix, position;                    // where it stands
  bool is_static = false;                        // static columns alone
  std::vector<std::optional<BytesView>> values;  // of Table::star(), each as the native protocol has it

  auto place() const { return std::tuple(prefix, !is_static, position); }
};

// Where files are read, and how fast: bytes of data, before compression.
struct LakeReading {
  Disk& disk;
  const Clock& clock;
  CompactionBudget& budget;
  uint64_t& bytes_read;
  const std::function<void()>& give_way;  // may be empty
};

// Some files of a snapshot as few streams. Everything given outlives the streams.
struct LakeFiles {
  std::unique_ptr<Disk> disk;
  std::vector<std::unique_ptr<FragmentStream>> runs;
};
Result<LakeFiles> open_lake_files(const LakeReading& reading, const LakeSnapshot& snapshot, const TableId& table,
                                  const std::vector<FileId>& files, const ReadRange& range);

class LakeRows {
 public:
  // Everything given outlives it.
  static Result<std::unique_ptr<LakeRows>> open(const LakeReading& reading, const std::vector<LakeSnapshot>& snapshots,
                                                const TableRef& table, const LakeTask& task);
  Result<Step> next();  // blocked: co_await load(), then again
  Task<Status> load(const RequestContext& context) { return merged_->load(context); }
  const LakeRow& row() const { return row_; }  // until next()
  // `other` stands at the same place. Equal keys may be written differently, as 1.0 and 1.00, and are two keys to a lake's readers then.
  bool has_key_as_written(const LakeRow& other) const;

 private:
  LakeRows(TableRef table, const LakeTask& task);
  Status open_inputs_of(const LakeReading& reading, const LakeSnapshot& snapshot);
  Status begin_partition(BytesView prefix);
  Status take_row(const LiveItem& item);
  void fill(bool is_static);

  const TableRef table_;
  const LakeTask& task_;
  const ReadRange range_;
  std::vector<std::unique_ptr<Disk>> disks_;
  std::vector<std::unique_ptr<FragmentStream>> inputs_;
  std::unique_ptr<FragmentStream> merged_;
  LiveRows live_;
  Seconds now_{INT64_MIN};

  cql::RowShape shape_;
  std::optional<cql::RowInput> input_;
  Bytes prefix_, partition_key_, static_;
  std::vector<BytesView> key_parts_, clustering_parts_;
  std::vector<Bytes> clustering_;
  bool had_static_ = false, had_row_ = false;
  LakeRow row_;
};

}  // namespace ringlet
