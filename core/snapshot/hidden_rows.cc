// Two walks over live rows in key order, side by side: each row of the first that the second passes over is hidden.
#include "core/snapshot/hidden_rows.h"

#include <tuple>

#include "core/env/run_on.h"
#include "core/query/live_rows.h"
#include "core/storage/compaction/compaction_input.h"
#include "core/storage/stream/merge_stream.h"

namespace ringlet {
namespace {

constexpr uint64_t kRowsAtOnce = 1000;

class RowWalk {
 public:
  RowWalk(CompactionInputs inputs, Seconds now)
      : stream_(merge_streams(std::move(inputs.runs), false)), rows_(*stream_, now, false, UINT32_MAX) {}

  Status next() {
    for (LiveItem item;;) {
      TRY(const Step step, rows_.next(item));
      if (step == Step::blocked) continue;  // the merge only offers to yield: files read in the background do not wait
      at_end_ = step == Step::end;
      if (at_end_) return {};
      if (item.kind == LiveItem::Kind::partition) prefix_ = item.prefix;
      if (item.kind != LiveItem::Kind::row && item.kind != LiveItem::Kind::static_row) continue;
      is_row_ = item.kind == LiveItem::Kind::row;
      position_ = is_row_ ? item.position : BytesView();
      return {};
    }
  }
  bool at_end() const { return at_end_; }
  const Bytes& partition() const { return prefix_; }
  bool is_row() const { return is_row_; }
  auto place() const { return std::tie(prefix_, is_row_, position_); }

 private:
  std::unique_ptr<FragmentStream> stream_;
  LiveRows rows_;
  bool at_end_ = false, is_row_ = false;
  Bytes prefix_, position_;
};

Result<bool> holds_deletions(Disk& disk, const HiddenRowsWork& work) {
  for (const FileId id : work.held) {
    TRY(const auto file, SstableReader::open(disk, work.table, id, SstableAccess::background, nullptr));
    if (file->statistics().tombstones > 0) return true;
  }
  return false;
}

Task<Result<uint64_t>> count_here(Env& env, const HiddenRowsWork& work) {
  CO_TRY(const bool any, holds_deletions(env.disk, work));
  if (!any) co_return 0;
  const ReadRange everything;
  std::vector<FileId> both = work.held;
  both.insert(both.end(), work.brought.begin(), work.brought.end());
  CO_TRY(auto brought_files, open_inputs(env.disk, work.table, work.brought, everything));
  CO_TRY(auto all_files, open_inputs(env.disk, work.table, both, everything));
  const Seconds now = to_seconds(env.clock.wall());
  RowWalk brought(std::move(brought_files), now), all(std::move(all_files), now);
  CO_TRY_STATUS(all.next());
  uint64_t hidden = 0, looked_at = 0;
  std::optional<Bytes> counted_static;  // the partition of the last item, if that was a hidden static row
  for (;;) {
    CO_TRY_STATUS(brought.next());
    if (brought.at_end()) co_return hidden;
    // SELECT shows a static row by itself only in a partition without rows.
    if (std::exchange(counted_static, std::nullopt) == brought.partition()) --hidden;
    while (!all.at_end() && all.place() < brought.place()) {
      CO_TRY_STATUS(all.next());
      if (++looked_at % kRowsAtOnce == 0) co_await Executor::current()->yield_if_due();
    }
    if (all.at_end() || brought.place() < all.place()) {
      ++hidden;
      if (!brought.is_row()) counted_static = brought.partition();
    }
    if (++looked_at % kRowsAtOnce != 0) continue;
    CO_TRY_STATUS(work.going_on());
    co_await Executor::current()->yield_if_due();
  }
}

}  // namespace

Task<Result<uint64_t>> count_hidden_rows(Env& env, HiddenRowsWork work) {
  if (work.brought.empty() || work.held.empty()) co_return 0;
  const auto count = [&] { return count_here(env, work); };
  co_return co_await run_on(env.asked, count);
}

}  // namespace ringlet
