// Neighbours are merged in tiers until they fill a slice, so each byte is rewritten only a few times.
#include "core/storage/retention/slice_plan.h"

#include <algorithm>
#include <span>

namespace ringlet {
namespace {

constexpr uint64_t kSliceBytesLeast = 32u << 10;
constexpr size_t kTierFiles = 4;

// Neighbouring files that fit into one slice.
class Neighbours {
 public:
  explicit Neighbours(const SliceContext& context) : context_(context) {}

  // Returns false, and changes nothing, if the file does not fit. The first file always fits.
  bool add(const SliceFile& file) {
    const int64_t floor = std::max<int64_t>(context_.horizon.raw, 0), now = std::max(context_.now.raw, floor);
    const int64_t from = std::clamp(file.oldest.raw, floor, now), to = std::clamp(file.newest.raw, floor, now);
    const int64_t widest = std::max(widest_, to - from), span = std::max(to_, to) - std::min(from_, from);
    // Files that each cover a long time already, as those of a backfill do, may be merged if that makes nothing much wider.
    const bool fits = count_ < context_.files_max && bytes_ + file.bytes <= context_.bounds.bytes &&
                      (span <= context_.bounds.micros || span - widest <= widest / 4);
    if (count_ > 0 && !fits) return false;
    ++count_;
    bytes_ += file.bytes;
    largest_ = std::max(largest_, file.bytes);
    from_ = std::min(from_, from);
    to_ = std::max(to_, to);
    widest_ = widest;
    return true;
  }

  size_t count() const { return count_; }
  bool is_full_tier() const { return count_ >= kTierFiles && 3 * largest_ <= bytes_; }
  double evenness() const { return static_cast<double>(bytes_) / static_cast<double>(largest_ + 1); }
  bool is_worth_closing() const { return count_ >= 2 && 4 * largest_ <= 3 * bytes_; }

 private:
  const SliceContext& context_;
  size_t count_ = 0;
  uint64_t bytes_ = 0, largest_ = 0;
  int64_t from_ = INT64_MAX, to_ = 0, widest_ = 0;
};

CompactionJob slice_job(std::span<const SliceFile> files, const char* reason) {
  CompactionJob job{.level = 1, .deepest = files.size(), .reason = reason};
  for (const SliceFile& file : files) {
    job.inputs.push_back(file.id);
    job.bytes += file.bytes;
  }
  std::ranges::sort(job.inputs);
  return job;
}

// Takes the three neighbours that are most alike in size, so that a large file is rarely rewritten for a small one.
std::optional<CompactionJob> plan_early_merge(const SliceFiles& files, const SliceContext& context) {
  constexpr size_t kInputs = 3;
  const auto is_small = [&](const SliceFile& file) { return file.bytes <= context.bounds.bytes / kInputs; };
  if (static_cast<size_t>(std::ranges::count_if(files, is_small)) <= context.bounds.small_files) return std::nullopt;
  std::optional<CompactionJob> best;
  double best_evenness = 0;
  for (size_t first = 0; first + kInputs <= files.size(); ++first) {
    const auto inputs = std::span(files).subspan(first, kInputs);
    Neighbours run(context);
    const auto joins = [&run](const SliceFile& file) { return file.is_idle && run.add(file); };
    if (!std::ranges::all_of(inputs, joins) || run.evenness() <= best_evenness) continue;
    best_evenness = run.evenness();
    best = slice_job(inputs, "too many files for a shard with many tables");
  }
  return best;
}

bool exceeds_two_slices(uint64_t bytes, const SliceBounds& bounds) { return bytes / 2 > bounds.bytes; }

}  // namespace

SliceBounds slice_bounds(const RetentionLimits& limits, uint16_t shard_count) {
  SliceBounds bounds;
  if (limits.max_bytes != 0)
    bounds.bytes = std::max(limits.max_bytes / kSlicesPerTable / shard_count, kSliceBytesLeast);
  if (limits.max_age_seconds != 0)
    bounds.micros =
        static_cast<int64_t>(std::max<uint64_t>(limits.max_age_seconds * 1'000'000 / kSlicesPerTable, 1'000'000));
  return bounds;
}

SliceBounds shared_slice_bounds(SliceBounds of_limits, uint64_t table_bytes, size_t files_each) {
  constexpr uint64_t kSharedSlices = 8, kSharedBytesLeast = 256u << 10, kCrowdedBytesLeast = 16u << 20;
  const bool is_crowded = files_each < kSlicesPerTable;
  const uint64_t bytes = table_bytes / kSharedSlices, least = is_crowded ? kCrowdedBytesLeast : kSharedBytesLeast;
  return {std::min(of_limits.bytes, std::max(bytes, least)), bytes < least ? INT64_MAX : of_limits.micros,
          is_crowded ? files_each : SIZE_MAX};
}

void sort_slices(SliceFiles& files, Timestamp now) {
  std::ranges::sort(files, [now](const SliceFile& a, const SliceFile& b) {
    const Timestamp of_a = std::min(a.newest, now), of_b = std::min(b.newest, now);
    if (of_a != of_b) return of_a < of_b;
    return a.arrival != b.arrival ? a.arrival < b.arrival : a.id < b.id;
  });
}

std::optional<CompactionJob> plan_slice_merge(const SliceFiles& files, const SliceContext& context) {
  size_t best_first = 0, best_count = 0;
  for (size_t first = 0; first < files.size(); ++first) {
    Neighbours run(context);
    for (size_t next = first; next < files.size() && files[next].is_idle; ++next) {
      const bool is_closed = !run.add(files[next]);
      if ((is_closed ? run.is_worth_closing() : run.is_full_tier()) && run.count() > best_count) {
        best_first = first;
        best_count = run.count();
      }
      if (is_closed) break;
    }
  }
  if (best_count == 0) return plan_early_merge(files, context);
  return slice_job(std::span(files).subspan(best_first, best_count), "neighbours that fit into one slice");
}

std::vector<CompactionJob> plan_major_slices(const SliceFiles& files, const SliceContext& context) {
  std::vector<CompactionJob> jobs;
  for (size_t first = 0; first < files.size();) {
    Neighbours run(context);
    size_t end = first;
    while (end < files.size() && files[end].is_idle && run.add(files[end])) ++end;
    if (end > first) jobs.push_back(slice_job(std::span(files).subspan(first, end - first), "requested: each slice"));
    first = std::max(end, first + 1);
  }
  return jobs;
}

std::vector<FileId> plan_cut(const SliceFiles& files, const SliceContext& context) {
  std::vector<FileId> chosen;
  uint64_t to_write = 0;
  for (const SliceFile& file : files) {
    if (!file.is_idle || file.is_carried || file.oldest >= context.horizon) continue;
    // A file that is wholly below the horizon usually leaves nothing. It counts a little, because its rows may have been updated.
    to_write += file.newest < context.horizon ? file.bytes / 4 : file.bytes;
    if (!chosen.empty() && (to_write > context.bounds.bytes || chosen.size() >= context.files_max)) break;
    chosen.push_back(file.id);
  }
  return chosen;
}

EvictionPlan plan_eviction(const SliceFiles& files, const KeptRange& kept, uint64_t bytes,
                           const SliceContext& context) {
  EvictionPlan plan;
  uint64_t freed = 0, to_write = 0;
  const SliceFile* first_alone = nullptr;
  for (const SliceFile& file : files) {
    if (!file.is_idle || (kept.contains(file.oldest) && kept.contains(file.newest))) continue;
    plan.files.push_back(file.id);
    if (!file.is_carried) freed += file.bytes;
    if (kept.contains(file.newest)) {
      to_write += file.bytes;
      if (first_alone == nullptr && !file.is_carried) first_alone = &file;
    }
    if (freed >= bytes) break;
  }
  if (bytes == UINT64_MAX && first_alone != nullptr && exceeds_two_slices(to_write, context.bounds))
    return {.files = {first_alone->id}, .is_partial = true};
  if (freed > bytes && exceeds_two_slices(freed - bytes, context.bounds))
    plan.share = static_cast<double>(bytes) / static_cast<double>(freed);
  return plan;
}

bool has_one_age(const SliceFiles& files, size_t index, const SliceContext& context) {
  const SliceFile& file = files[index];
  if (file.oldest == file.newest) return true;
  if (file.newest > context.now || file.is_carried || exceeds_two_slices(file.bytes, context.bounds)) return false;
  uint64_t beside = 0;
  for (const SliceFile& other : files)
    if (other.id != file.id && other.oldest <= file.newest && file.oldest <= other.newest) beside += other.bytes;
  return !exceeds_two_slices(beside, context.bounds);
}

}  // namespace ringlet
