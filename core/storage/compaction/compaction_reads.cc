// Finds the deepest merge that the reads' credits pay for, and what the cheapest one would cost.
#include "core/storage/compaction/compaction_reads.h"

#include <map>

#include "core/storage/compaction/compaction_levels.h"

namespace ringlet {

// A look at a filter in memory takes about as much CPU time as reading, merging, writing and verifying so many bytes.
const uint64_t kRewrittenBytesPerLook = 16;
const uint64_t kMergeForReadsBytesLeast = 128u << 10;

namespace {

// Soon to be dropped without being rewritten: in less time than a window takes.
bool expires_soon(const PlanFile& file, const CompactionOptions& options, const PlanContext& context) {
  return is_dead_by(file, context, options.window_micros / 1000000);
}

// Groups the idle files by what may be merged together: all of them, or those of one time window.
std::map<int64_t, PlanFiles> mergeable(const std::vector<PlanFile>& files, const CompactionOptions& options,
                                       const PlanContext& context) {
  const bool windows = options.strategy == CompactionStrategy::time_window;
  std::map<int64_t, PlanFiles> groups;
  for (const PlanFile& file : files) {
    if (file.busy || file.damaged || (windows && expires_soon(file, options, context))) continue;
    groups[windows ? window_of(file, options) : 0].push_back(&file);
  }
  return groups;
}

// Whole levels, from the lowest one up to each that a merge may stop at.
std::vector<PlanFiles> from_below(const PlanFiles& files, const CompactionOptions& options,
                                  const PlanContext& context) {
  std::map<uint32_t, PlanFiles> levels;
  for (const PlanFile* file : files) levels[level_of(density_of({file}), options, context.flush_bytes)].push_back(file);
  std::vector<PlanFiles> all;
  PlanFiles below;
  for (const auto& [level, members] : levels) {
    const double run = below.empty() ? 0 : density_of(below);
    // Rather together with the next level than to be rewritten with it soon.
    const auto is_larger = [run](const PlanFile* file) { return density_of({file}) >= run; };
    if (!below.empty() && std::ranges::all_of(members, is_larger)) all.push_back(below);
    below.insert(below.end(), members.begin(), members.end());
  }
  all.push_back(std::move(below));
  return all;
}

}  // namespace

ReadPlan plan_for_reads(const std::vector<PlanFile>& files, const CompactionOptions& options,
                        const PlanContext& context, uint64_t looks) {
  ReadPlan plan;
  if (!options.enabled || !options.adapt_to_reads) return plan;
  PlanFiles all, best;
  for (const PlanFile& file : files) all.push_back(&file);
  const size_t depth = depth_of(all);  // files that a read looks into
  size_t best_depth = 0;
  const auto consider = [&](PlanFiles chosen) {
    chosen = at_most_deep(std::move(chosen), options.max_runs);
    const size_t chosen_depth = depth_of(chosen);
    if (chosen_depth < 2) return;
    // The share of the looks that this merge would have spared: of the ring, and of the files over a token.
    const double spared = static_cast<double>(chosen_depth - 1) / static_cast<double>(depth - 1);
    const double cost = std::max(density_of(chosen), static_cast<double>(kMergeForReadsBytesLeast));
    const auto needed = static_cast<uint64_t>(cost / spared / kRewrittenBytesPerLook) + 1;
    plan.looks_needed = std::min(plan.looks_needed, needed);
    if (needed > looks || chosen_depth <= best_depth) return;
    best_depth = chosen_depth;
    best = std::move(chosen);
  };
  for (const auto& [window, members] : mergeable(files, options, context))
    for (const PlanFiles& levels : from_below(members, options, context))
      for (OverlapSet& set : overlap_sets(levels)) consider(std::move(set.files));
  if (!best.empty())
    plan.job = merge_of(best, options, context, std::to_string(best.size()) + " files that reads have to search");
  return plan;
}

}  // namespace ringlet
