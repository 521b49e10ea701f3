// Sizes are planned from samples of the rows' ages.
#include "core/features/retention/horizon_plan.h"

#include <algorithm>

namespace ringlet {
namespace {

constexpr uint64_t kSizeTargetPercent = 92;

// Bytes below the horizon are old cells of rows that stay. They go when those rows do, so the other samples stand for them too.
void prepare_samples(AgeSamples& samples, const SizeFacts& facts) {
  std::erase_if(samples, [&](const AgeSample& sample) { return sample.at < facts.horizon; });
  std::ranges::sort(samples, {}, &AgeSample::at);
  uint64_t sum = 1;
  for (const AgeSample& sample : samples) sum += sample.bytes;
  const double scale = static_cast<double>(facts.bytes) / static_cast<double>(sum);
  for (AgeSample& sample : samples) sample.bytes = static_cast<uint64_t>(static_cast<double>(sample.bytes) * scale);
}

}  // namespace

SizePlan plan_for_size(AgeSamples samples, SizeFacts facts) {
  SizePlan plan{.horizon = facts.horizon};
  for (const AgeSample& sample : samples)
    if (facts.is_stuck && sample.at < facts.horizon) facts.bytes -= std::min(facts.bytes, sample.bytes);
  if (facts.bytes <= facts.max_bytes) return plan;
  prepare_samples(samples, facts);
  const uint64_t excess = facts.bytes - facts.max_bytes / 100 * kSizeTargetPercent;
  uint64_t future = 0;
  for (; !samples.empty() && samples.back().at >= facts.now; samples.pop_back()) future += samples.back().bytes;
  if (future > facts.max_bytes / 2) {
    const uint64_t over_half = future - facts.max_bytes / 2 + facts.max_bytes / 100 * (100 - kSizeTargetPercent);
    plan.eviction = {.keep_through = Timestamp{facts.now.raw - 1}, .bytes = std::min(excess, over_half)};
    return plan;
  }
  uint64_t freed = 0;
  for (size_t next = 0; next < samples.size() && freed < excess;) {
    const Timestamp at = samples[next].at;
    uint64_t tied = 0;
    for (; next < samples.size() && samples[next].at == at; ++next) tied += samples[next].bytes;
    // Writers may still be using the newest timestamp.
    const bool takes_too_much = next == samples.size() || freed + tied + facts.max_bytes / 2 > facts.bytes;
    if (takes_too_much && tied > facts.max_bytes / 4) {
      // Older rows go first, by the horizon. The next plan evicts if that was not enough.
      if (freed == 0) plan.eviction = {.keep_from = Timestamp{at.raw + 1}, .bytes = excess};
      break;
    }
    freed += tied;
    if (at < facts.horizon_limit)
      plan.horizon = Timestamp{at.raw + 1};
    else
      plan.evict_below = Timestamp{at.raw + 1};
  }
  return plan;
}

Timestamp latest_cut(AgeSamples samples, const SizeFacts& facts) {
  prepare_samples(samples, facts);
  uint64_t left = facts.bytes;
  for (const AgeSample& sample : samples) {
    left -= std::min(left, sample.bytes);
    if (left <= facts.max_bytes / 100 * kSizeTargetPercent) return sample.at;
  }
  return facts.now;
}

void thin_samples(AgeSamples& samples, uint64_t bytes) {
  std::ranges::sort(samples, {}, &AgeSample::at);
  size_t kept = 0;
  for (const AgeSample& sample : samples) {
    AgeSample* const last = kept == 0 ? nullptr : &samples[kept - 1];
    if (last != nullptr && (last->at == sample.at || (last->at != kNoTimestamp && last->bytes + sample.bytes <= bytes)))
      last->bytes += sample.bytes;
    else
      samples[kept++] = sample;
  }
  samples.resize(kept);
}

}  // namespace ringlet
