// A table of fixed size, indexed by the series' hash, remembers the last two sources of each series.
#include "core/features/ingest/mixed_series.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/mqtt/mqtt_rule.h"

namespace ringlet::ingest {
namespace {

constexpr size_t kWatchedSeriesMax = 16384;

}  // namespace

void MixedSeries::note(const Table& table, uint64_t series, std::string_view source, Instant now) {
  auto known = std::ranges::find(sources_, source);
  if (known == sources_.end()) {
    if (sources_.size() == UINT8_MAX) *this = {};
    known = sources_.emplace(sources_.end(), source);
    slots_.resize(kWatchedSeriesMax);
  }
  const auto current = static_cast<uint8_t>(known - sources_.begin() + 1);
  const uint64_t hash = hash64(table.id.bytes(), series);
  Slot& slot = slots_[hash % kWatchedSeriesMax];
  if (const auto check = static_cast<uint32_t>(hash >> 32); slot.last == 0 || slot.series != check)
    slot = {.series = check, .last = current};
  if (slot.last == current) return;
  const bool involves_listener = source == kListenerName || sources_[slot.last - 1] == kListenerName;
  const bool is_mixed = !involves_listener || slot.previous == current;
  slot = {.series = slot.series, .last = current, .previous = slot.last};
  if (is_mixed) report(table, slot, now);
}

void MixedSeries::report(const Table& table, const Slot& slot, Instant now) {
  std::erase_if(places_, [now](const auto& place) { return place.second.until <= now; });
  const std::string name = table.keyspace + "." + table.name;
  if (places_.size() == kRejectionCausesKept && !places_.contains(name)) return;
  Place& place = places_[name];
  place.sources.insert({sources_[slot.last - 1], sources_[slot.previous - 1]});
  place.until = now + seconds(kRejectionRecentSeconds);
}

std::string MixedSeries::places(Instant now) const {
  std::string text;
  for (const auto& [table, place] : places_) {
    if (place.until <= now) continue;
    text.append(text.empty() ? "" : "; ").append(table);
    for (const std::string& source : place.sources)
      text.append(source == *place.sources.begin() ? " from " : " and ").append(source);
  }
  return text;
}

}  // namespace ringlet::ingest
