// Ranges race first, where there are any; then all sources walk until they stand at the same key.
#include "core/storage/index/value_search.h"

#include <algorithm>
#include <cmath>

#include "core/storage/index/filter_slices.h"
#include "core/storage/stream/merge_stream.h"

namespace ringlet {
namespace {

constexpr uint64_t kStepsAtOnce = 512;     // of each condition, before others in the shard have their turn
constexpr uint64_t kStepsBeforeSeek = 32;  // a search in the files costs as much
constexpr uint64_t kEntriesAlways = 1024;  // worth walking in the smallest table
constexpr uint64_t kRowsOfPage = 4096;
constexpr char kBehind = '\xFF';

// For entries that stand for partitions: the partition that a key of its rows is in.
Bytes with_its_partition(BytesView key) {
  const size_t prefix = key.empty() ? 0 : partition_prefix_bytes(key.substr(1));
  const size_t tag = prefix + 1;
  if (prefix == 0 || key.size() <= tag || key[tag] != static_cast<char>(KeyTag::rows)) return Bytes(key);
  return Bytes(key.substr(0, tag)) + static_cast<char>(KeyTag::static_row);
}

Slice keys_for(const ValueCondition& condition, const Slice& keys) {
  return {condition.of_partition ? with_its_partition(keys.start) : keys.start, keys.end};
}

// Entries of one condition, value after value.
class ValueWalk final : public KeySource {
 public:
  ValueWalk(const PinnedEntries& entries, const ValueCondition& condition, const Slice& keys)
      : entries_(entries), condition_(condition) {
    range_.static_row = false;
    range_.slices = {keys};
  }

  Result<Step> next(BytesView from, BytesView& key) override {
    const Bytes of_partition = condition_.of_partition ? with_its_partition(from) : Bytes();
    if (condition_.of_partition) from = of_partition;
    for (uint64_t passed = 0;;) {
      if (!stream_ && !open_next()) return Step::end;
      Fragment entry;
      TRY(const Step step, stream_->next(entry));
      if (step == Step::blocked) return step;
      if (step == Step::end) stream_.reset();
      if (step == Step::end || entry.kind != Fragment::Kind::row) continue;
      key = entry.position;
      if (key >= from) return Step::fragment;
      if (++passed != kStepsBeforeSeek || !condition_.is_one_value()) continue;
      range_.slices[0].start = from;
      stream_ = open();
    }
  }
  Task<Status> load(const RequestContext& context) override { return stream_->load(context); }
  bool of_partitions() const override { return condition_.of_partition; }

 private:
  bool open_next() {
    if (opened_ == condition_.ranges.size()) return false;
    const ValueRange& values = condition_.ranges[opened_++];
    range_.first_prefix = values.first;
    range_.last_prefix = values.last;
    range_.one_partition = values.is_one();
    stream_ = open();
    return true;
  }
  std::unique_ptr<FragmentStream> open() {
    stream_.reset();
    std::vector<std::unique_ptr<FragmentStream>> sources;
    for (const auto& memtable : entries_.memtables)
      if (auto stream = memtable->values()->stream(range_, entries_.at)) sources.push_back(std::move(stream));
    const size_t ahead_bytes = ahead_bytes_of(entries_.files.size());
    for (const auto& file : entries_.files) sources.push_back(file->stream(range_, ahead_bytes));
    return merge_streams(std::move(sources), false);
  }

  const PinnedEntries& entries_;
  const ValueCondition& condition_;
  ReadRange range_;
  size_t opened_ = 0;
  std::unique_ptr<FragmentStream> stream_;
};

class SortedKeys final : public KeySource {
 public:
  SortedKeys(std::vector<Bytes> keys, bool of_partitions) : keys_(std::move(keys)), of_partitions_(of_partitions) {}
  Result<Step> next(BytesView from, BytesView& key) override {
    const Bytes wanted = of_partitions_ ? with_its_partition(from) : Bytes(from);
    while (at_ < keys_.size() && keys_[at_] < wanted) ++at_;
    if (at_ == keys_.size()) return Step::end;
    key = keys_[at_++];
    return Step::fragment;
  }
  Task<Status> load(const RequestContext&) override { co_return Status{}; }
  bool of_partitions() const override { return of_partitions_; }

 private:
  const std::vector<Bytes> keys_;
  const bool of_partitions_;
  size_t at_ = 0;
};

// A source that stands for a partition stays there while others are at its rows.
bool reaches(BytesView at, bool of_partitions, BytesView target) {
  if (at >= target || !of_partitions || at.empty()) return at >= target;
  const size_t tag = at.size() - 1;
  return target.size() > tag && target[tag] == static_cast<char>(KeyTag::rows) &&
         target.substr(0, tag) == at.substr(0, tag);
}

}  // namespace

uint64_t entries_worth_walking(uint64_t rows) {
  // With so many matches a page of a scan reads as many rows as a page by the index walks entries.
  const auto as_dear = static_cast<uint64_t>(std::sqrt(static_cast<double>(rows) * kRowsOfPage));
  return std::max(kEntriesAlways, std::min(rows / 8, as_dear));
}

bool are_wide(uint64_t rows, uint64_t partitions) {
  constexpr uint64_t kReadAtOnce = 512;
  return rows / std::max<uint64_t>(partitions, 1) > kReadAtOnce;
}

// One condition in the race. Of several values and ranges it keeps the first keys: a heap with the last of them on top.
struct ValueSearch::Runner {
  std::unique_ptr<KeySource> walk;
  bool sorts = false, all_kept = true;
  uint64_t steps = 0;
  std::vector<Bytes> keys;
  size_t bytes = 0;

  static size_t bytes_of(BytesView key) { return sizeof(Bytes) + key.size(); }
  void keep(BytesView key) {
    if (!sorts || (!all_kept && key >= keys.front())) return;
    keys.emplace_back(key);
    std::ranges::push_heap(keys);
    for (bytes += bytes_of(key); bytes > kSortedKeysBytes && keys.size() > 1; all_kept = false) {
      std::ranges::pop_heap(keys);
      bytes -= bytes_of(keys.back());
      keys.pop_back();
    }
  }
};

ValueSearch::ValueSearch(PinnedEntries entries, std::vector<ValueCondition> conditions, Slice keys)
    : entries_(std::move(entries)), conditions_(std::move(conditions)), keys_(std::move(keys)), target_(keys_.start) {}
ValueSearch::~ValueSearch() = default;

Result<Step> ValueSearch::next(BytesView& key) {
  for (;;) {
    if (sources_.empty()) {
      if (!std::ranges::all_of(conditions_, &ValueCondition::is_one_value)) {
        TRY(const Step step, race());
        if (step == Step::blocked) return step;
      }
      open_sources();
      too_many_ = sources_.empty();
      if (too_many_) return Step::end;
    }
    TRY(const Step step, agree(key));
    if (step != Step::end || sorted_through_.empty()) return step;
    keys_.start = std::exchange(sorted_through_, {}) + kBehind;
    target_ = std::max(target_, keys_.start);
    given_ = false;
    sources_.clear();
  }
}

Task<Status> ValueSearch::load(const RequestContext& context) {
  CO_TRY_STATUS(context.check());
  if (blocked_ != nullptr) co_return co_await std::exchange(blocked_, nullptr)->load(context);
  co_await Executor::current()->yield_if_due();
  co_return Status{};
}

// All walk side by side until the entries of one are at their end, which has the fewest, or until there are too many.
Result<Step> ValueSearch::race() {
  if (runners_.empty()) {
    for (const ValueCondition& condition : conditions_) {
      const Slice keys = keys_for(condition, keys_);
      runners_.push_back({.sorts = !condition.is_one_value()});
      if (condition.all_bits.empty())
        runners_.back().walk = std::make_unique<ValueWalk>(entries_, condition, keys);
      else
        runners_.back().walk = walk_filters(entries_, condition, keys);
    }
    turn_ = 0;
    steps_ = kStepsAtOnce;
    fewest_.reset();
  }
  for (; turn_ < runners_.size(); ++turn_) {
    Runner& runner = runners_[turn_];
    for (BytesView key; runner.steps < steps_; ++runner.steps) {
      TRY(const Step step, runner.walk->next({}, key));
      if (step == Step::blocked) blocked_ = runner.walk.get();
      if (step == Step::end) fewest_ = turn_;
      if (step != Step::fragment) return step;
      runner.keep(key);
    }
  }
  if (steps_ >= entries_worth_walking(entries_.rows)) return Step::end;
  turn_ = 0;
  steps_ += kStepsAtOnce;
  return Step::blocked;  // others want to run, too
}

void ValueSearch::open_sources() {
  if (fewest_ && runners_[*fewest_].sorts) {
    Runner& fewest = runners_[*fewest_];
    std::ranges::sort(fewest.keys);
    fewest.keys.erase(std::unique(fewest.keys.begin(), fewest.keys.end()), fewest.keys.end());
    if (!fewest.all_kept) sorted_through_ = fewest.keys.back();
    sources_.push_back(std::make_unique<SortedKeys>(std::move(fewest.keys), conditions_[*fewest_].of_partition));
  }
  runners_.clear();
  for (const ValueCondition& condition : conditions_)
    if (condition.is_one_value())
      sources_.push_back(std::make_unique<ValueWalk>(entries_, condition, keys_for(condition, keys_)));
  at_.assign(sources_.size(), {});
}

Result<Step> ValueSearch::agree(BytesView& key) {
  if (std::exchange(given_, false)) target_.push_back('\0');  // the next one that there can be
  for (size_t i = 0; i < sources_.size();) {
    KeySource& source = *sources_[i];
    if (reaches(at_[i], source.of_partitions(), target_)) {
      ++i;
      continue;
    }
    at_[i] = {};  // the source lets go of what it gave
    TRY(const Step step, source.next(target_, at_[i]));
    if (step == Step::blocked) blocked_ = &source;
    if (step != Step::fragment) return step;
    if (at_[i] <= target_) continue;
    target_ = at_[i];
    i = 0;
  }
  // Nobody stands at the target itself where all have the partition that it is in, of which only the rest is wanted.
  if (std::ranges::find(at_, BytesView(target_)) == at_.end()) target_ = at_[0];
  given_ = true;
  key = target_;
  return Step::fragment;
}

}  // namespace ringlet
