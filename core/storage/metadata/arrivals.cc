// With ordinary timestamps, only the first flush of a period changes the record.
#include "core/storage/metadata/arrivals.h"

#include <algorithm>

#include "core/base/fields.h"

namespace ringlet {
namespace {

constexpr int64_t kArrivalPeriodSeconds = int64_t{3} * 3600;
constexpr size_t kArrivalPeriodsMax = 32;  // a day more than lies between two repairs

void arrivals_fields(Fields& f, Arrivals& arrivals) {
  f.version(1);
  f.until_end(arrivals);
}

}  // namespace

void add_arrival(Arrivals& arrivals, const Arrival& arrival) {
  Seconds end{((std::max<int64_t>(arrival.at.raw, 0) / kArrivalPeriodSeconds) + 1) * kArrivalPeriodSeconds};
  if (!arrivals.empty()) end = std::max(end, arrivals.rbegin()->first);
  const auto [period, is_new] = arrivals.try_emplace(end, arrival.oldest);
  period->second = std::min(period->second, arrival.oldest);
  if (!is_new) return;
  arrivals.erase(arrivals.begin(), arrivals.lower_bound(std::min(arrival.repaired_through, end)));
  while (arrivals.size() > kArrivalPeriodsMax) {
    const Timestamp oldest = arrivals.begin()->second;
    Timestamp& next = arrivals.erase(arrivals.begin())->second;
    next = std::min(next, oldest);
  }
}

Timestamp oldest_arrival_since(const Arrivals& arrivals, Seconds since) {
  Timestamp oldest{INT64_MAX};
  for (auto period = arrivals.lower_bound(since); period != arrivals.end(); ++period)
    oldest = std::min(oldest, period->second);
  return oldest;
}

std::string arrivals_setting(const TableId& table) { return "arrivals-" + to_string(table); }

Bytes encode_arrivals(const Arrivals& arrivals) { return encode_record(arrivals, arrivals_fields); }

Arrivals decode_arrivals(BytesView bytes) {
  if (bytes.empty()) return {};
  return decode_record<Arrivals>(bytes, arrivals_fields, "")
      .value_or(Arrivals{{Seconds{INT64_MAX}, Timestamp{INT64_MIN}}});
}

}  // namespace ringlet
