// Each grain gathers samples until they cover its step, and makes a point of them.
#include "core/features/health/history.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>
#include <utility>

#include "core/base/fields.h"
#include "core/base/must.h"

namespace ringlet {
namespace {

constexpr uint8_t kVersion = 1;

float float_of(const std::optional<uint64_t>& value) { return value ? static_cast<float>(*value) : NAN; }

std::array<float, kSeries> point_of(const History::Sample& sample, uint32_t seconds) {
  const StatementCounts::Histogram& times = sample.times;
  const auto rate = [seconds](uint64_t count) { return static_cast<float>(count) / static_cast<float>(seconds); };
  const auto failures = [&](FailureKind kind) { return rate(sample.failures[static_cast<size_t>(kind)]); };
  const auto quantile = [&times](double part) {
    return times.count() == 0 ? NAN : static_cast<float>(times.quantile_ms(part));
  };
  return {rate(times.count()),
          quantile(0.5),
          quantile(0.99),
          rate(std::accumulate(sample.failures.begin(), sample.failures.end(), uint64_t{0})),
          failures(FailureKind::timeout),
          failures(FailureKind::refused),
          float_of(sample.memory_bytes),
          float_of(sample.disk_used_bytes)};
}

}  // namespace

void History::Grain::push(const Point& point) {
  if (points.size() < kPoints) {
    points.push_back(point);
    return;
  }
  points[next] = point;
  next = (next + 1) % kPoints;
}

void History::add(const Sample& sample, uint32_t seconds) {
  MUST(seconds > 0);
  for (Grain& grain : grains_) {
    grain.gathered.times.merge(sample.times);
    for (size_t i = 0; i < kFailureKinds; ++i) grain.gathered.failures[i] += sample.failures[i];
    grain.gathered.memory_bytes = sample.memory_bytes;
    grain.gathered.disk_used_bytes = sample.disk_used_bytes;
    grain.seconds += seconds;
    if (grain.seconds < grain.step) continue;
    const Point point = point_of(grain.gathered, grain.seconds);
    for (uint32_t i = 0; i < std::min<uint32_t>(grain.seconds / grain.step, kPoints); ++i) grain.push(point);
    grain.seconds %= grain.step;
    grain.gathered = {};
  }
}

const History::Grain& History::grain(uint32_t step) const {
  const auto found = std::ranges::find(grains_, step, &Grain::step);
  MUST(found != grains_.end());
  return *found;
}

std::vector<float> History::points(Series series, uint32_t step, size_t most) const {
  const Grain& from = grain(step);
  const size_t count = std::min(most, from.points.size());
  std::vector<float> values(count);
  for (size_t i = 0; i < count; ++i) values[i] = from.at(from.points.size() - count + i)[static_cast<size_t>(series)];
  return values;
}

uint32_t History::seconds_since_point(uint32_t step) const { return grain(step).seconds; }

uint64_t History::sum_of_late(Series series) const {
  double sum = 0;
  for (const float value : points(series, kSteps.front())) sum += std::isnan(value) ? 0 : static_cast<double>(value);
  return static_cast<uint64_t>(std::llround(sum));
}

std::optional<double> History::disk_bytes_per_second() const {
  constexpr uint32_t kStep = 288;
  const std::vector<float> used = points(Series::disk, kStep);
  const auto is_known = [](float value) { return !std::isnan(value); };
  const auto first = std::ranges::find_if(used, is_known);
  const auto last = std::find_if(used.rbegin(), std::reverse_iterator(first), is_known);
  const auto passed = last.base() - first;  // in points, those between that nobody knows included
  if (passed * int64_t{kStep} < int64_t{kPaceSecondsLeast}) return std::nullopt;
  const double grown = static_cast<double>(*last) - static_cast<double>(*first);
  if (grown <= 0) return std::nullopt;
  return grown / (static_cast<double>(passed - 1) * kStep);
}

void History::fields(Fields& f, Timestamp& stored_at) {
  f.version(kVersion);
  f(stored_at);
  for (Grain& grain : grains_) {
    uint64_t count = grain.points.size();
    f(grain.seconds, count);
    f.require(grain.seconds < grain.step && count <= kPoints);
    if (!f.is_valid()) return;
    if (f.is_reading()) grain.points.resize(count);
    for (size_t series = 0; series < kSeries; ++series) {
      uint32_t bits = 0;
      for (size_t i = 0; i < count; ++i) {
        uint32_t change = std::bit_cast<uint32_t>(grain.at(i)[series]) ^ bits;
        f(change);
        bits ^= change;
        if (f.is_reading()) grain.points[i][series] = std::bit_cast<float>(bits);
      }
    }
  }
}

Bytes History::encode(Timestamp now) const {
  return encode_record(*this, [&now](Fields& f, History& history) { history.fields(f, now); });
}

Result<History> History::decode(BytesView bytes, Timestamp now) {
  Timestamp then{0};
  const auto list = [&then](Fields& f, History& history) { history.fields(f, then); };
  TRY(History history, decode_record<History>(bytes, list, "metadata.db: the stored chart history"));
  const uint64_t passed = now > then ? static_cast<uint64_t>(now.raw - then.raw) / 1000000 : 0;
  Point unknown;
  unknown.fill(NAN);
  for (Grain& grain : history.grains_) {
    const uint64_t missed = (std::exchange(grain.seconds, 0) + passed + grain.step / 2) / grain.step;
    for (uint64_t i = 0; i < std::min<uint64_t>(missed, kPoints); ++i) grain.push(unknown);
  }
  return history;
}

}  // namespace ringlet
