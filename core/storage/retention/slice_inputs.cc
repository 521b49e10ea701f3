// A file's size includes its index files, since the limit does.
#include "core/storage/retention/slice_inputs.h"

#include <algorithm>

namespace ringlet {
namespace {

// nullopt if the file has only inherited the index files of its inputs, which also cover rows that are gone.
std::optional<uint64_t> own_index_bytes(const TableStore& store, FileId file) {
  const auto found = store.index_files.by_data_file.find(file);
  if (found == store.index_files.by_data_file.end()) return std::nullopt;
  uint64_t bytes = 0;
  for (const auto& index : found->second) {
    if (index->file->compacted_from().front() != file) return std::nullopt;
    bytes += index->file->statistics().file_bytes;
  }
  return bytes;
}

double index_bytes_per_data_byte(const TableStore& store) {
  uint64_t index_bytes = 0, data_bytes = 1;
  for (const auto& file : *store.files) {
    const auto own = own_index_bytes(store, file->id());
    index_bytes += own.value_or(0);
    data_bytes += own ? file->statistics().file_bytes : 0;
  }
  return static_cast<double>(index_bytes) / static_cast<double>(data_bytes);
}

SliceFiles free_slices(const ShardStore& shard, const TableStore& store, const std::vector<PlanFile>& files,
                       Timestamp now) {
  SliceFiles slices = slice_files(shard, store, now);
  for (SliceFile& slice : slices) {
    const auto found = std::ranges::find(files, slice.id, &PlanFile::id);
    slice.is_idle = found != files.end() && !found->busy && !found->damaged;
  }
  return slices;
}

// Each open file takes memory and a descriptor. Together they may take about as much memory as the memtables.
size_t files_for_each_table(const ShardStore& shard) {
  constexpr size_t kBytesPerFile = 1280, kNodeFilesMax = 32768, kFilesLeast = 3;
  const size_t files = std::min(shard.options.memtable_bytes / kBytesPerFile, kNodeFilesMax / shard.shard_count);
  return std::max(files / (shard.tables.size() + 1), kFilesLeast);
}

}  // namespace

SliceContext slice_context(const ShardStore& shard, const TableStore& store) {
  SliceBounds bounds = slice_bounds(store.retention.limits, shard.shard_count);
  if (store.retention.limits.is_shared) {
    uint64_t bytes = 0;
    for (const auto& file : *store.files) bytes += file->statistics().file_bytes;
    bounds = shared_slice_bounds(bounds, bytes, files_for_each_table(shard));
  }
  return {.bounds = bounds, .horizon = store.retention.cut_horizon(), .now = shard.env.clock.wall()};
}

SliceFiles slice_files(const ShardStore& shard, const TableStore& store, Timestamp now) {
  const double index_share = store.index ? index_bytes_per_data_byte(store) : 0;
  uint64_t heads = 1;
  for (const auto& file : *store.files) heads += file->statistics().partitions;
  const double series_bytes_each = static_cast<double>(store.series.bytes()) / static_cast<double>(heads);
  SliceFiles slices;
  for (const auto& file : *store.files) {
    const SstableStatistics& s = file->statistics();
    const RetainedFile& state = store.retention.files.at(file->id());
    const auto estimate = static_cast<uint64_t>(static_cast<double>(s.file_bytes) * index_share);
    const uint64_t bytes = s.file_bytes + own_index_bytes(store, file->id()).value_or(estimate) +
                           static_cast<uint64_t>(series_bytes_each * static_cast<double>(s.partitions));
    const bool is_foreign = shard.is_foreign(*file);  // every shard lists such a file
    slices.push_back(
        {.id = file->id(),
         .bytes = is_foreign ? bytes / shard.shard_count : bytes,
         .oldest = s.min_timestamp,
         .newest = s.max_timestamp,
         .arrival = state.arrival,
         .is_idle =
             !is_foreign && !store.retention.is_later(state.written_under) && !store.damaged.contains(file->id()),
         .is_carried = !state.needs_cut && (state.was_evicted || s.min_timestamp < store.retention.cut_horizon())});
  }
  sort_slices(slices, now);
  return slices;
}

bool is_cutting(const TableStore& store) {
  const TableRetention& retention = store.retention;
  if (retention.is_split() || retention.eviction) return true;
  if (retention.horizon == kNoTimestamp) return false;
  return std::ranges::any_of(
      retention.files, [&](const auto& file) { return file.second.needs_cut && !store.damaged.contains(file.first); });
}

size_t shared_tables_behind(const ShardStore& shard) {
  const size_t files_each = files_for_each_table(shard);
  size_t behind = 0, without_room = 0;
  bool is_any_split = false;
  for (const auto& [id, store] : shard.tables) {
    const TableRetention& retention = store->retention;
    if (!retention.limits.is_shared || retention.is_failing || !retention.is_synced) continue;
    const bool awaits_cut = (retention.is_split() || retention.eviction) && store->frozen.empty();
    if (awaits_cut || (store->compaction.wanted && retention.files.size() > files_each)) ++behind;
    if (retention.room_bytes <= 0) ++without_room;
    is_any_split |= retention.is_split();
  }
  // Over the limit and before any cut, the node is still looking for the horizon.
  return is_any_split ? behind : std::max(behind, without_room);
}

void keep_to_slices(const ShardStore& shard, const TableStore& store, const std::vector<PlanFile>& files,
                    const CompactionOptions& options, const PlanContext& context, std::vector<CompactionJob>& jobs) {
  if (is_cutting(store) || store.retention.wants_comparison) return jobs.clear();
  if (!store.retention.limits.any() || !options.enabled) return;
  std::erase_if(jobs, [](const CompactionJob& job) { return job.kind == CompactionJob::Kind::merge; });
  SliceContext slices = slice_context(shard, store);
  slices.files_max = context.merge_files_max;
  // A slice of max_age has no size of its own, but its cut must fit into a full disk's reserve.
  slices.bounds.bytes = std::min({slices.bounds.bytes, context.merge_bytes_max, context.file_bytes_max});
  // The caller runs the first job and then plans again, so a merge may share files with the others.
  if (auto merge = plan_slice_merge(free_slices(shard, store, files, slices.now), slices))
    jobs.push_back(*std::move(merge));
}

std::vector<CompactionJob> plan_major_of_slices(const ShardStore& shard, const TableStore& store,
                                                const std::vector<PlanFile>& files, const PlanContext& context) {
  SliceContext slices = slice_context(shard, store);
  slices.files_max = context.merge_files_max;
  slices.bounds.bytes = std::min(slices.bounds.bytes, context.file_bytes_max);
  return plan_major_slices(free_slices(shard, store, files, slices.now), slices);
}

}  // namespace ringlet
