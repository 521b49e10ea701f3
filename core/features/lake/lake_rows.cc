// Opens the files as a merge would, and shows their rows as a read would.
#include "core/features/lake/lake_rows.h"

#include <algorithm>

#include "core/data/json_value.h"
#include "core/data/keys.h"
#include "core/data/row_position.h"
#include "core/env/executor.h"
#include "core/storage/compaction/compaction_input.h"
#include "core/storage/stream/hidden_columns.h"
#include "core/storage/stream/merge_stream.h"

namespace ringlet {
namespace {

constexpr uint64_t kStepBytes = 64u << 10;  // between looks at the clock
constexpr uint64_t kTurnBytes = 1u << 10;   // between offers of the processor to others

// Keeps to the budget, and tells errors by the file's true name.
class Input final : public FragmentStream {
 public:
  Input(std::unique_ptr<FragmentStream> source, const std::string& folder, const LakeReading& reading)
      : source_(std::move(source)), folder_(folder), reading_(reading) {}

  Result<Step> next(Fragment& out) override {
    if (unpaid_bytes_ >= kStepBytes) return Step::blocked;
    auto step = source_->next(out);
    if (!step) return fail(error_in_folder(std::move(step).error(), folder_));
    const uint64_t bytes = *step == Step::fragment ? out.position.size() + out.row.size() + 8 : 0;
    unpaid_bytes_ += bytes;
    if (reading_.give_way && reading_.bytes_read % kTurnBytes + bytes >= kTurnBytes) reading_.give_way();
    reading_.bytes_read += bytes;
    return step;
  }
  Task<Status> load(const RequestContext&) override {
    const Instant now = reading_.clock.now(), until = reading_.budget.take(std::exchange(unpaid_bytes_, 0), now);
    if (until > now) co_await Executor::current()->sleep_until(until);
    co_return Status{};
  }
  void skip_partition() override { source_->skip_partition(); }
  Timestamp newest_timestamp() const override { return source_->newest_timestamp(); }

 private:
  const std::unique_ptr<FragmentStream> source_;
  const std::string& folder_;
  const LakeReading reading_;
  uint64_t unpaid_bytes_ = 0;
};

}  // namespace

Result<LakeFiles> open_lake_files(const LakeReading& reading, const LakeSnapshot& snapshot, const TableId& table,
                                  const std::vector<FileId>& files, const ReadRange& range) {
  LakeFiles all{snapshot_disk(reading.disk, snapshot.folder)};
  auto opened = open_inputs(*all.disk, table, files, range);
  if (!opened) return fail(error_in_folder(std::move(opened).error(), snapshot.folder));
  for (auto& run : opened->runs) all.runs.push_back(std::make_unique<Input>(std::move(run), snapshot.folder, reading));
  return all;
}

LakeRows::LakeRows(TableRef table, const LakeTask& task)
    : table_(std::move(table)), task_(task), range_(task.range()), shape_(table_) {
  for (const auto* columns : {&table_->statics, &table_->regulars})
    for (const Column& column : *columns) shape_.slot_of(column);
  input_.emplace(shape_);
}

Result<std::unique_ptr<LakeRows>> LakeRows::open(const LakeReading& reading, const std::vector<LakeSnapshot>& snapshots,
                                                 const TableRef& table, const LakeTask& task) {
  std::unique_ptr<LakeRows> rows(new LakeRows(table, task));
  for (const LakeSnapshot& snapshot : snapshots) TRY_STATUS(rows->open_inputs_of(reading, snapshot));
  rows->merged_ = merge_streams(std::move(rows->inputs_), false);
  if (!table->dropped.empty())
    rows->merged_ = without_hidden(std::move(rows->merged_),
                                   std::make_shared<const std::vector<HiddenColumn>>(hidden_columns(*table)));
  rows->live_.begin(*rows->merged_, rows->now_, false, UINT32_MAX, nullptr);
  return rows;
}

Status LakeRows::open_inputs_of(const LakeReading& reading, const LakeSnapshot& snapshot) {
  now_ = std::max(now_, to_seconds(snapshot.manifest.taken_at));
  std::vector<FileId> files;
  for (const SnapshotFile& file : snapshot.files_of(table_->id)) files.push_back(file.id);
  TRY(LakeFiles opened, open_lake_files(reading, snapshot, table_->id, files, range_));
  disks_.push_back(std::move(opened.disk));
  std::ranges::move(opened.runs, std::back_inserter(inputs_));
  return {};
}

Result<Step> LakeRows::next() {
  while (true) {
    LiveItem item;
    TRY(const Step step, live_.next(item));
    if (step != Step::fragment) return step;
    switch (item.kind) {
      case LiveItem::Kind::partition:
        TRY_STATUS(begin_partition(item.prefix));
        break;
      case LiveItem::Kind::static_row:
        static_ = item.row;
        had_static_ = true;
        TRY_STATUS(input_->static_row(static_, now_));
        break;
      case LiveItem::Kind::row:
        if (task_.is_past(prefix_, item.position)) return Step::end;
        if (task_.is_before(prefix_, item.position)) break;
        had_row_ = true;
        TRY_STATUS(take_row(item));
        return Step::fragment;
      case LiveItem::Kind::partition_end:
        if (!had_static_ || had_row_ || task_.begins_inside(prefix_)) break;
        input_->no_row();
        fill(true);
        return Step::fragment;
    }
  }
}

Status LakeRows::begin_partition(BytesView prefix) {
  TRY(PartitionPrefix read, read_partition_prefix(prefix));
  prefix_ = prefix;
  partition_key_ = std::move(read.partition_key);
  key_parts_ = split_partition_key(*table_, partition_key_);
  input_->partition(key_parts_);
  input_->no_static_row();
  had_static_ = had_row_ = false;
  return {};
}

Status LakeRows::take_row(const LiveItem& item) {
  TRY_STATUS(split_position(*table_, item.position, RowReader(item.row).clustering_as_written(), clustering_));
  clustering_parts_.assign(clustering_.begin(), clustering_.end());
  TRY_STATUS(input_->row(clustering_parts_, item.row, now_));
  row_.position = item.position;
  fill(false);
  return {};
}

void LakeRows::fill(bool is_static) {
  row_.prefix = prefix_;
  row_.is_static = is_static;
  if (is_static) row_.position = {};
  row_.values.clear();
  for (const BytesView part : key_parts_) row_.values.emplace_back(part);
  for (size_t i = 0; i < table_->clustering.size(); ++i)  // rows WITH COMPACT STORAGE may lack the last ones
    row_.values.push_back(i < input_->clustering().size() ? std::optional(input_->clustering()[i]) : std::nullopt);
  for (size_t slot = 0; slot < shape_.columns().size(); ++slot) row_.values.push_back(input_->whole_value(slot));
}

bool LakeRows::has_key_as_written(const LakeRow& other) const {
  for (size_t i = 0; i < table_->clustering.size(); ++i) {
    const size_t at = table_->partition_key.size() + i;
    const auto &mine = row_.values[at], &theirs = other.values[at];
    const Type& type = *table_->clustering[i].type;
    if (mine != theirs && mine && theirs && to_json(type, *mine) != to_json(type, *theirs)) return false;
  }
  return true;
}

}  // namespace ringlet
