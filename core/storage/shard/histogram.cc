// Buckets 0 to 3 are single numbers; from there on four make a power of two.
#include "core/storage/shard/histogram.h"

#include <algorithm>
#include <bit>

namespace ringlet {
namespace {

size_t bucket_of(uint64_t number) {
  if (number < 4) return number;
  const auto power = static_cast<size_t>(std::bit_width(number) - 1);
  return (power - 1) * 4 + ((number >> (power - 2)) & 3);
}

// The least number that is past the bucket.
uint64_t bucket_end(size_t bucket) {
  if (bucket < 4) return bucket + 1;
  const uint64_t quarter = uint64_t{1} << (bucket / 4 - 1);
  return quarter * (4 + bucket % 4 + 1);
}

}  // namespace

template <class Count>
void BasicHistogram<Count>::add(uint64_t number, Count times) {
  number = std::min<uint64_t>(number, UINT32_MAX);
  const size_t bucket = bucket_of(number);
  if (bucket >= buckets_.size()) buckets_.resize(bucket + 1);
  buckets_[bucket] += times;
  count_ += times;
  sum_ += number * times;
  max_ = std::max(max_, number);
}

template <class Count>
void BasicHistogram<Count>::merge(const BasicHistogram& other) {
  buckets_.resize(std::max(buckets_.size(), other.buckets_.size()));
  for (size_t i = 0; i < other.buckets_.size(); ++i) buckets_[i] += other.buckets_[i];
  count_ += other.count_;
  sum_ += other.sum_;
  max_ = std::max(max_, other.max_);
}

template <class Count>
BasicHistogram<Count> BasicHistogram<Count>::since(const BasicHistogram& earlier) const {
  BasicHistogram news = *this;
  for (size_t i = 0; i < std::min(buckets_.size(), earlier.buckets_.size()); ++i)
    news.buckets_[i] -= earlier.buckets_[i];
  news.count_ -= earlier.count_;
  news.sum_ -= earlier.sum_;
  return news;
}

template <class Count>
uint64_t BasicHistogram<Count>::quantile(double quantile) const {
  const auto wanted = static_cast<uint64_t>(quantile * static_cast<double>(count_));
  uint64_t seen = 0;
  for (size_t i = 0; i < buckets_.size(); ++i) {
    seen += buckets_[i];
    if (seen > wanted || (seen == count_ && seen != 0)) return std::min(bucket_end(i), std::max<uint64_t>(max_, 1));
  }
  return 0;
}

template <class Count>
uint64_t BasicHistogram<Count>::count_below(unsigned power) const {
  uint64_t count = 0;
  for (size_t i = 0; i < buckets_.size() && bucket_end(i) <= uint64_t{1} << power; ++i) count += buckets_[i];
  return count;
}

template class BasicHistogram<uint32_t>;
template class BasicHistogram<uint64_t>;

}  // namespace ringlet
