// The hash of a key is seeded with its partition and its kind. Only mix() depends on the fragments before.
#include "core/storage/sstable/given_content.h"

#include <array>
#include <bit>
#include <numeric>
#include <optional>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/storage/columns/column_block.h"
#include "core/storage/columns/row_columns.h"

namespace ringlet {
namespace {

constexpr uint64_t kOddMultiplier = 0x9E3779B97F4A7C15;

// A bijection of the state for each word, and of the word for each state: one differing word always changes the result.
uint64_t mixed(uint64_t state, uint64_t word) { return std::rotl((state ^ word) * kOddMultiplier, 29) + 1; }

[[gnu::always_inline]] inline uint64_t with_key(uint64_t state, BytesView position, int64_t timestamp) {
  const size_t size = position.size();
  state = mixed(state + size * kOddMultiplier, static_cast<uint64_t>(timestamp));
  if (size < 8 || size > 16) return hash64(position, state);
  return mixed(mixed(state, load_little<uint64_t>(&position.front())), load_little<uint64_t>(&position[size - 8]));
}

uint64_t with_expiry(uint64_t state, uint32_t ttl, uint32_t boot, int64_t expiry) {
  return mixed(mixed(state, uint64_t{ttl} << 32 | boot), static_cast<uint64_t>(expiry));
}

uint64_t salt_of(ColumnId column, size_t bytes) { return (uint64_t{column.raw} << 8 | bytes) * kOddMultiplier; }

uint64_t with_value(uint64_t state, ColumnId column, BytesView value) {
  return mixed(state + salt_of(column, value.size()),
               value.size() <= 8 ? columns::load_field(value.data(), value.size()) : hash64(value));
}

std::optional<uint64_t> hash_of_plain(uint64_t state, BytesView position, BytesView row) {
  RowReader reader(row);
  if (!has_plain_head(reader)) return std::nullopt;
  const Liveness& liveness = reader.liveness();
  state = with_key(state, position, liveness.at.raw);
  if (liveness.ttl != 0) state = with_expiry(state, liveness.ttl, liveness.boot, liveness.expires.raw);
  for (CellView cell; reader.next(cell);) {
    if (!is_plain_cell(cell, liveness)) return std::nullopt;
    state = with_value(state, cell.column, cell.value);
  }
  return reader.bad() ? std::nullopt : std::optional(state);
}

void hash_cells(const RowColumns& rows, const RowColumns::Column& column, size_t first, std::span<uint64_t> hashes) {
  if (column.width != 0 && column.absent.empty()) {
    const uint64_t salt = salt_of(column.id, column.width), mask = UINT64_MAX >> (64 - 8 * column.width);
    for (size_t i = 0; i < hashes.size(); ++i) hashes[i] = mixed(hashes[i] + salt, column.words[first + i] & mask);
    return;
  }
  char buffer[8];
  for (size_t i = 0; i < hashes.size(); ++i)
    if (column.has(first + i)) hashes[i] = with_value(hashes[i], column.id, rows.value(column, first + i, buffer));
}

}  // namespace

void ContentDigest::add_columns(const RowColumns& rows) {
  MUST(takes_columns_);
  const uint64_t partition = partition_;
  std::array<uint64_t, 128> buffer;
  for (size_t first = 0; first < rows.rows(); first += buffer.size()) {
    const std::span hashes(buffer.data(), std::min(buffer.size(), rows.rows() - first));
    const size_t stride = rows.position_bytes;
    const char* const positions = rows.positions.data() + first * stride;
    const int64_t* const timestamps = &rows.timestamps[first];
    for (size_t i = 0; i < hashes.size(); ++i)
      hashes[i] = with_key(partition, {positions + i * stride, stride}, timestamps[i]);
    for (size_t i = 0; rows.ttl != 0 && i < hashes.size(); ++i)
      hashes[i] = with_expiry(hashes[i], rows.ttl, rows.boot, rows.expiries[first + i]);
    for (const RowColumns::Column& column : rows.columns) hash_cells(rows, column, first, hashes);
    value_ = std::accumulate(hashes.begin(), hashes.end(), value_,
                             [](uint64_t state, uint64_t hash) { return mixed(state, hash); });
  }
}

void ContentDigest::add(const Fragment& fragment) {
  const uint64_t seed = partition_ + static_cast<uint64_t>(fragment.kind);
  switch (fragment.kind) {
    case Fragment::Kind::partition:
      partition_ = hash64(fragment.prefix);
      if (fragment.deletion.none()) break;
      mix(partition_);
      mix(fragment.deletion);
      break;
    case Fragment::Kind::static_row:
      mix(hash64(fragment.row, seed));
      break;
    case Fragment::Kind::row:
      add_row(fragment.position, fragment.row);
      break;
    case Fragment::Kind::marker:
      mix(hash64(fragment.position, seed));
      mix(fragment.before);
      mix(fragment.after);
      break;
  }
}

void ContentDigest::add_row(BytesView position, BytesView row) {
  if (const auto hash = takes_columns_ ? hash_of_plain(partition_, position, row) : std::nullopt) return mix(*hash);
  mix(hash64(position, partition_ + static_cast<uint64_t>(Fragment::Kind::row)));
  mix(hash64(row));
}

void ContentDigest::add_block(BytesView prepared) {
  mix(hash64(prepared.substr(columns::head_of(prepared).key_at), partition_));
}

void ContentDigest::mix(uint64_t hash) { value_ = mixed(value_, hash); }

void ContentDigest::mix(const Deletion& deletion) {
  mix(static_cast<uint64_t>(deletion.at.raw));
  if (!deletion.none()) mix(static_cast<uint64_t>(deletion.local.raw));
}

}  // namespace ringlet
