// Counts while rows are written, and puts the three components together once they are; each has its checksum behind it.
#include "core/formats/cassandra/statistics.h"

#include <algorithm>
#include <bit>
#include <span>

#include "core/base/crc32.h"
#include "core/formats/cassandra/items.h"

namespace ringlet::cassandra {
namespace {

// The greatest value of each entry but the last one: 1, 2, 3 and so on, each a fifth more than the one before.
uint64_t next_offset(uint64_t offset) { return std::max(offset + 1, (offset * 12 + 5) / 10); }

void count(std::span<uint64_t> entries, uint64_t value) {
  size_t entry = 0;
  for (uint64_t offset = 1; offset < value && entry + 1 < entries.size(); offset = next_offset(offset)) ++entry;
  ++entries[entry];
}

void encode_histogram(std::span<const uint64_t> entries, ByteWriter& out) {
  out.big(static_cast<int32_t>(entries.size()));
  uint64_t offset = 1;
  for (size_t i = 0; i < entries.size(); ++i) {  // each with the offset before its own
    if (i > 1) offset = next_offset(offset);
    out.big(offset);
    out.big(entries[i]);
  }
}

void no_log_position(ByteWriter& out) {
  out.big(int64_t{-1});
  out.big(int32_t{0});
}

void checked(ByteWriter& out, const Bytes& component) {
  out.bytes(component);
  out.big(crc32_of(component));
}

}  // namespace

void Statistics::wrote(Timestamp at) {
  timestamp_least_ = std::min(timestamp_least_, at.raw);
  timestamp_most_ = std::max(timestamp_most_, at.raw);
}

void Statistics::local(int64_t seconds) {
  const auto bounded = static_cast<int32_t>(std::clamp<int64_t>(seconds, 0, kLastSecond));
  local_least_ = std::min(local_least_, bounded);
  local_most_ = std::max(local_most_, bounded);
}

void Statistics::deleted(const Deletion& deletion) {
  wrote(deletion.at);
  local(deletion.local.raw);
}

void Statistics::expires(uint32_t ttl, Seconds when) {
  ttl_least_ = std::min(ttl_least_, static_cast<int32_t>(ttl));
  ttl_most_ = std::max(ttl_most_, static_cast<int32_t>(ttl));
  local(when.raw);
}

void Statistics::partition(uint64_t bytes) {
  count(partition_bytes_, bytes);
  count(partition_cells_, cells_ - std::exchange(cells_before_, cells_));
}

void Statistics::encode_counts(ByteWriter& out) const {
  encode_histogram(partition_bytes_, out);
  encode_histogram(partition_cells_, out);
  no_log_position(out);
  const bool is_empty = timestamp_least_ > timestamp_most_;
  out.big(is_empty ? int64_t{0} : timestamp_least_);
  out.big(is_empty ? int64_t{0} : timestamp_most_);
  out.big(local_least_);
  out.big(std::max(local_least_ == INT32_MAX ? INT32_MAX : 0, local_most_));
  out.big(ttl_least_ == INT32_MAX ? int32_t{0} : ttl_least_);
  out.big(ttl_most_);
  out.big(std::bit_cast<uint64_t>(ratio_));
  out.big(int64_t{0});  // no tombstones by time: compaction then has no reason to rewrite the file alone
  out.big(int32_t{0});  // level
  out.big(int64_t{0});  // repaired at
  out.big(int64_t{0});  // bounds of clusterings: none, so that no query skips the file
  out.u8(0);
  out.big(cells_);
  out.big(rows_);
  no_log_position(out);
  out.big(int32_t{0});
  out.bytes(BytesView("\0\0\0", 3));  // repair, transient, host
}

void Statistics::encode(const Table& table, const Bases& bases, ByteWriter& out) const {
  constexpr BytesView kPartitioner = "org.apache.cassandra.dht.Murmur3Partitioner";
  Bytes components[3];
  ByteWriter validation(components[0]);
  validation.big(static_cast<uint16_t>(kPartitioner.size()));
  validation.bytes(kPartitioner);
  validation.big(std::bit_cast<uint64_t>(table.options.bloom_filter_fp_chance));
  ByteWriter counts(components[1]);
  encode_counts(counts);
  ByteWriter header(components[2]);
  encode_header(table, bases, header);

  Bytes count, list;
  ByteWriter(count).big(int32_t{3});
  ByteWriter entries(list);
  size_t offset = 4 + 4 + 3 * 8 + 4;
  for (size_t i = 0; i < 3; ++i) {
    entries.big(static_cast<int32_t>(i == 0 ? 0 : i + 1));
    entries.big(static_cast<int32_t>(offset));
    offset += components[i].size() + 4;
  }
  checked(out, count);
  out.bytes(list);
  out.big(crc32_of(list, crc32_of(count)));
  for (const Bytes& component : components) checked(out, component);
}

}  // namespace ringlet::cassandra
