// Each grain gathers samples until they cover its step, and makes a point of them.
#include "core/features/health/history.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>
#include <utility>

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

Bytes History::encode(Timestamp now) const {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kVersion);
  out.signed_vint(now.raw);
  for (const Grain& grain : grains_) {
    out.unsigned_vint(grain.seconds);
    out.unsigned_vint(grain.points.size());
    for (size_t series = 0; series < kSeries; ++series) {
      uint32_t before = 0;
      for (size_t i = 0; i < grain.points.size(); ++i) {
        const auto bits = std::bit_cast<uint32_t>(grain.at(i)[series]);
        out.unsigned_vint(bits ^ std::exchange(before, bits));
      }
    }
  }
  return bytes;
}

Result<History> History::decode(BytesView bytes, Timestamp now) {
  ByteReader in(bytes);
  History history;
  bool makes_sense = in.u8() == kVersion;
  const int64_t then = in.signed_vint();
  const uint64_t passed = now.raw > then ? static_cast<uint64_t>(now.raw - then) / 1000000 : 0;
  for (Grain& grain : history.grains_) {
    const uint64_t seconds = in.unsigned_vint(), count = in.unsigned_vint();
    makes_sense = makes_sense && seconds < grain.step && count <= kPoints;
    if (!makes_sense) break;
    grain.points.resize(count);
    for (size_t series = 0; series < kSeries; ++series) {
      uint32_t bits = 0;
      for (Point& point : grain.points) {
        bits ^= static_cast<uint32_t>(in.unsigned_vint());
        point[series] = std::bit_cast<float>(bits);
      }
    }
    Point unknown;
    unknown.fill(NAN);
    const uint64_t missed = (seconds + passed + grain.step / 2) / grain.step;
    for (uint64_t i = 0; i < std::min<uint64_t>(missed, kPoints); ++i) grain.push(unknown);
  }
  if (!makes_sense || in.bad() || !in.done())
    return fail(Errc::corrupt, "metadata.db: the stored chart history is corrupt");
  return history;
}

}  // namespace ringlet
