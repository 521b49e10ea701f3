// Joins the edges and the runs into chains of levels, which meter_verdicts.h judges.
#include "core/series/meter_track.h"

#include <utility>

namespace ringlet::series {
namespace {

constexpr size_t kRunLevelsMax = 3 * kContextLevels + 32;
constexpr uint64_t kDepthFactor = 16;

bool is_due_for_thinning(size_t size, size_t thinned) { return size >= std::max<size_t>(thinned + thinned / 2, 32); }

// Equal levels at the seam become one. Nothing is counted between them, so the later one's owner has nothing to wait for.
void append_levels(std::span<const Level> later, std::vector<Level>& levels) {
  if (!levels.empty() && levels.back().value == later.front().value) {
    levels.back().last = later.front().last;
    later = later.subspan(1);
  }
  levels.insert(levels.end(), later.begin(), later.end());
}

// A plain step may still begin at a false value, such as one that was held until the meter had caught up with it.
bool waits_for_verdict(const std::vector<Level>& levels, size_t step) {
  return step == 1 || !levels[step - 1].is_plain;
}

Word without_negative_zero(Kind kind, Word value) { return real_of(kind, value) == 0 ? 0 : value; }

// Times in the order in which a search meets them.
bool is_nearer(EdgeSide side, Time a, Time b) { return side == EdgeSide::before ? a > b : a < b; }
Time nearest_time(EdgeSide side, const std::vector<Level>& levels) {
  return side == EdgeSide::before ? levels.back().last : levels.front().first;
}
Time farthest_time(EdgeSide side, const std::vector<Level>& levels) {
  return side == EdgeSide::before ? levels.front().first : levels.back().last;
}

}  // namespace

size_t MeterTrack::bytes_of(const Gap& gap) {
  size_t bytes = gap.capacity() * sizeof(Piece);
  for (const Piece& piece : gap) bytes += piece.levels.capacity() * sizeof(Level);
  return bytes;
}

size_t MeterTrack::bytes_of(const Run& run) { return (run.head.capacity() + run.levels.capacity()) * sizeof(Level); }

uint32_t MeterTrack::keep_key(const Bytes& key) {
  if (free_keys_.empty()) {
    free_keys_.push_back(static_cast<uint32_t>(keys_.size()));
    keys_.emplace_back();
  }
  const uint32_t owner = free_keys_.back();
  free_keys_.pop_back();
  keys_[owner] = key;
  bytes_ += key.size();
  return owner;
}

void MeterTrack::free_key(Level& level) {
  bytes_ -= std::exchange(keys_[level.owner], {}).size();
  free_keys_.push_back(std::exchange(level.owner, Level::kNoOwner));
}

size_t MeterTrack::runs_before(Time time) const {
  return static_cast<size_t>(std::ranges::lower_bound(runs_, time, {}, &Run::first) - runs_.begin());
}

// Later readings may have shown that a step which had to wait is plain.
void MeterTrack::thin(const Context& context, Levels& levels) {
  const MeterSteps steps(levels, context.rules);
  for (size_t i = 1; i < levels.size(); ++i) {
    Level& level = levels[i];
    if (!level.is_plain && !steps.is_plain(i)) continue;
    level.is_plain = true;
    if (level.owner == Level::kNoOwner || waits_for_verdict(levels, i)) continue;
    context.sink->add_step(context.call, keys_[level.owner], steps.rise(i));
    free_key(level);
  }
  thin_out(levels, context.rules);
}

void MeterTrack::begin_run(const Context& context, uint64_t bucket, Time time) {
  if (!runs_.empty()) {
    Run& ended = runs_[open_run_];
    bytes_ -= bytes_of(ended);
    thin(context, ended.levels);
    ended.levels.shrink_to_fit();
    bytes_ += bytes_of(ended);
  }
  open_bucket_ = bucket;
  open_run_ = runs_before(time);
  if (runs_.size() == runs_.capacity()) runs_.reserve(runs_.size() + runs_.size() / 8 + 1);
  runs_.emplace(runs_.begin() + static_cast<ptrdiff_t>(open_run_));
}

double MeterTrack::add(const Context& context, uint64_t bucket, const Bytes* key, std::span<const Time> times,
                       std::span<const Word> values) {
  if (runs_.empty() || open_bucket_ != bucket) begin_run(context, bucket, times[0]);
  Run& run = runs_[open_run_];
  Levels& levels = run.levels;
  bytes_ -= bytes_of(run);
  double sum = 0;
  for (size_t i = 0; i < times.size(); ++i) {
    const Word value = without_negative_zero(context.rules.kind, values[i]);
    if (!levels.empty() && levels.back().value == value) {
      levels.back().last = times[i];
      continue;
    }
    if (is_due_for_thinning(levels.size(), run.thinned)) {
      thin(context, levels);
      if (levels.size() >= kRunLevelsMax) drop_middle(context, run);
      run.thinned = std::min(levels.size(), kRunLevelsMax * 3 / 4);
    }
    Level& level = levels.emplace_back(value, times[i], times[i]);
    const MeterSteps steps(levels, context.rules);
    const size_t step = levels.size() - 1;
    level.is_plain = step != 0 && (steps.keeps_rising(step) || steps.is_plain(step));
    if (level.is_plain && !waits_for_verdict(levels, step))
      sum += steps.rise(step);
    else if (key != nullptr)
      level.owner = keep_key(*key);
  }
  bytes_ += bytes_of(run);
  return sum;
}

void MeterTrack::drop_middle(const Context& context, Run& run) {
  Levels& levels = run.levels;
  const std::vector<Verdict> verdicts = judge_steps(levels, context.rules, Beginning::closed);
  const size_t begin = run.head.empty() ? kContextLevels : 0, end = levels.size() - kContextLevels;
  for (size_t i = begin; i < end; ++i) count_step(context, levels, verdicts, i);
  for (size_t i = begin; i < end; ++i)
    if (levels[i].owner != Level::kNoOwner) free_key(levels[i]);
  if (run.head.empty()) run.head.assign(levels.begin(), levels.begin() + 2 * kContextLevels);
  levels.erase(levels.begin(), levels.end() - 2 * kContextLevels);
}

void MeterTrack::count_step(const Context& context, const Levels& levels, const std::vector<Verdict>& verdicts,
                            size_t i) const {
  if (levels[i].owner == Level::kNoOwner) return;
  const Bytes& key = keys_[levels[i].owner];
  const Verdict& verdict = verdicts[i];
  context.sink->add_step(context.call, key, verdict.amount);
  if (verdict.doubt == Doubt::none) return;
  // These two doubts come from another step. A group that has that step too is right, or has that step's own doubt.
  const bool is_borrowed = verdict.partner != 0 && (verdict.doubt == Doubt::shifted || verdict.doubt == Doubt::noise);
  if (const uint32_t other = levels[verdict.partner].owner;
      is_borrowed && other != Level::kNoOwner && keys_[other] == key)
    return;
  const MeterSteps steps(levels, context.rules);
  context.sink->add_doubt(context.call, key, {verdict.doubt, levels[i].first, steps.value(i - 1), steps.value(i)});
}

size_t MeterTrack::pieces_needed(const Gap& gap, EdgeSide side) const {
  uint64_t count = 0;
  size_t thinned = 0;
  for (size_t i = 0; i < gap.size(); ++i) {
    const Levels &own = gap[i].levels, &nearer = gap[i == 0 ? 0 : i - 1].levels;
    const bool continues_level = i != 0 && (side == EdgeSide::before ? own.back().value == nearer.front().value
                                                                     : own.front().value == nearer.back().value);
    count += gap[i].count - (continues_level ? 1 : 0);
    // A piece keeps its ends even if they are plain, and those do not count.
    thinned += gap[i].thinned - std::min(gap[i].thinned, 2 * kNearSteps + 2);
    if (count >= searches_[static_cast<size_t>(side)].depth || thinned >= kContextLevels) return i + 1;
  }
  return 0;
}

bool MeterTrack::wants(EdgeSide side, Time time) const {
  if (!is_reading(side)) return false;
  const size_t next = runs_before(time);
  if (side == EdgeSide::after ? time < runs_.back().levels.back().last : next == runs_.size()) return false;
  if (side == EdgeSide::before && next != 0 && time < runs_[next - 1].levels.back().last) return false;
  const Gap& gap = side == EdgeSide::after ? after_ : runs_[next].before;
  const size_t needed = pieces_needed(gap, side);
  return needed == 0 || is_nearer(side, time, farthest_time(side, gap[needed - 1].levels));
}

void MeterTrack::add_edge(const Context& context, EdgeSide side, uint64_t bucket, Sample sample) {
  if (!wants(side, sample.time)) return;
  const bool is_before = side == EdgeSide::before;
  Gap& gap = is_before ? runs_[runs_before(sample.time)].before : after_;
  bytes_ -= bytes_of(gap);
  auto piece = std::ranges::find(gap, bucket, &Piece::bucket);
  if (piece == gap.end()) {
    const auto is_farther = [&](const Piece& one) {
      return is_nearer(side, sample.time, nearest_time(side, one.levels));
    };
    piece = gap.insert(std::ranges::find_if(gap, is_farther), {.bucket = bucket});
  }
  Levels& levels = piece->levels;
  const Word value = without_negative_zero(context.rules.kind, sample.value);
  if (!levels.empty() && (is_before ? levels.front() : levels.back()).value == value) {
    (is_before ? levels.front().first : levels.back().last) = sample.time;
  } else {
    levels.insert(is_before ? levels.begin() : levels.end(), {value, sample.time, sample.time});
    ++piece->count;
    if (is_due_for_thinning(levels.size(), piece->thinned)) {
      thin(context, levels);
      piece->thinned = levels.size();
    }
  }
  if (const size_t needed = pieces_needed(gap, side); needed != 0) gap.resize(needed);
  bytes_ += bytes_of(gap);
}

void MeterTrack::append_gap(const Gap& gap, EdgeSide side, Levels& levels) {
  for (size_t i = 0; i < gap.size(); ++i) {
    const Levels& piece = gap[side == EdgeSide::before ? gap.size() - 1 - i : i].levels;
    if (levels.empty() || levels.back().last <= piece.front().first) append_levels(piece, levels);
  }
}

void MeterTrack::for_each_chain(const std::function<void(const Chain&)>& take) const {
  Chain chain{.beginning = Beginning::of_series};
  const auto begin_next = [&](Beginning beginning) {
    if (!chain.levels.empty()) take(chain);
    chain = {.beginning = beginning};
  };
  for (const Run& run : runs_) {
    if (pieces_needed(run.before, EdgeSide::before) != 0) {
      chain.ends_at_gap = true;
      begin_next(searches_[0].depth < kContextChanges ? Beginning::open : Beginning::closed);
    } else if (!chain.levels.empty() && chain.levels.back().last >= run.first()) {
      begin_next(Beginning::closed);
    }
    append_gap(run.before, EdgeSide::before, chain.levels);
    if (!run.head.empty()) {
      append_levels(run.head, chain.levels);
      begin_next(Beginning::closed);
    }
    append_levels(run.levels, chain.levels);
  }
  append_gap(after_, EdgeSide::after, chain.levels);
  chain.has_later = searches_[1].depth == 1 || pieces_needed(after_, EdgeSide::after) != 0;
  begin_next(Beginning::closed);
}

void MeterTrack::deepen(const Context& context) {
  std::array<bool, 2> is_wanted{};
  for_each_chain([&](const Chain& chain) {
    const std::vector<Verdict> verdicts = judge_steps(chain.levels, context.rules, chain.beginning);
    for (size_t i = 0; i < verdicts.size(); ++i) {
      if (chain.levels[i].owner == Level::kNoOwner) continue;
      is_wanted[0] |= (verdicts[i].wants_earlier && chain.beginning == Beginning::open) ||
                      (verdicts[i].wants_later && chain.ends_at_gap);
      is_wanted[1] |= verdicts[i].wants_later && chain.has_later;
    }
  });
  for (size_t side = 0; side < searches_.size(); ++side) {
    Search& search = searches_[side];
    search.is_on = is_wanted[side] && search.depth < kContextChanges;
    if (search.is_on) search.depth = std::min(search.depth * kDepthFactor, kContextChanges);
  }
  if (is_reading(EdgeSide::before))
    for (Run& run : runs_) bytes_ -= bytes_of(std::exchange(run.before, {}));
  if (is_reading(EdgeSide::after)) bytes_ -= bytes_of(std::exchange(after_, {}));
}

void MeterTrack::finish(const Context& context) const {
  for_each_chain([&](const Chain& chain) {
    const std::vector<Verdict> verdicts = judge_steps(chain.levels, context.rules, chain.beginning);
    for (size_t i = 1; i < verdicts.size(); ++i) count_step(context, chain.levels, verdicts, i);
  });
}

}  // namespace ringlet::series
