// Senders repeat their series in cycles, so evicting the oldest entry would hit no more often than emptying the cache does.
#include "core/features/ingest/series_cache.h"

#include "core/base/must.h"

namespace ringlet::ingest {

void SeriesCache::begin_batch(const SchemaRef& schema) {
  if (++batch_ != 0 && schema_.lock() == schema) return;
  clear();
  schema_ = schema;
  batch_ = 1;
}

void SeriesCache::clear() {
  index_.clear(entries_.size());
  entries_.clear();
  targets_.clear();
  bytes_.clear();
  used_bytes_ = 0;
}

SeriesCache::Entry& SeriesCache::insert(Entry entry, std::string_view keyspace, std::string_view measurement,
                                        BytesView text, BytesView name) {
  constexpr size_t kIndexBytes = 16, kTargetsSearched = 64;
  MUST(text.size() + name.size() <= kEntryBytesMax);
  if (used_bytes_ >= bytes_max_ || targets_.size() == UINT16_MAX) clear();
  const auto oldest = targets_.rbegin() + static_cast<ptrdiff_t>(std::min(targets_.size(), kTargetsSearched));
  auto known = std::find_if(targets_.rbegin(), oldest, [&](const Target& one) {
    return one.measurement == measurement && one.keyspace == keyspace;
  });
  if (known == oldest) {
    targets_.push_back({std::string(keyspace), std::string(measurement)});
    used_bytes_ += sizeof(Target) + keyspace.size() + measurement.size();
    known = targets_.rbegin();
  }
  entry.target = static_cast<uint16_t>(targets_.rend() - known - 1);
  entry.at = static_cast<uint32_t>(bytes_.size());
  entry.text_bytes = static_cast<uint16_t>(text.size());
  entry.name_bytes = static_cast<uint16_t>(name.size());
  bytes_.append(text).append(name);
  used_bytes_ += sizeof entry + kIndexBytes + text.size() + name.size();
  index_.slot(entries_, entry.hash, [](const Entry&) { return false; }) = static_cast<uint32_t>(entries_.size());
  return entries_.emplace_back(entry);
}

}  // namespace ringlet::ingest
