// Tables and rows for the tests of column blocks. The generator uses integer arithmetic and exact divisions only, so a seed gives the
// same rows on every processor.
#pragma once

#include <bit>
#include <random>

#include "core/base/murmur3.h"
#include "core/data/keys.h"
#include "core/data/row.h"

namespace ringlet::testing {

template <class T>
Bytes big_endian(T value) {
  Bytes bytes;
  ByteWriter(bytes).big(value);
  return bytes;
}
inline Bytes double_value(double value) { return big_endian(std::bit_cast<uint64_t>(value)); }

inline Bytes prefix_of_series(BytesView series) {
  Bytes prefix;
  append_partition_prefix(token_of(series), series, prefix);
  return prefix;
}

// The regular columns get the IDs 1, 2, ...
inline TableRef series_table(const std::vector<TypeKind>& clustering, const std::vector<TypeKind>& regulars,
                             bool descending = false) {
  auto table = std::make_shared<Table>();
  table->id = uuid_from_bytes("0123456789abcdef");
  table->keyspace = "plant";
  table->name = "readings";
  table->options.compression = {{"class", "org.apache.cassandra.io.compress.LZ4Compressor"}};
  table->partition_key.push_back({.name = "k", .type = native_type(TypeKind::text), .kind = ColumnKind::partition_key});
  for (const TypeKind kind : clustering) {
    const auto position = static_cast<uint16_t>(table->clustering.size());
    table->clustering.push_back(
        {{}, "c" + std::to_string(position), native_type(kind), ColumnKind::clustering, position, descending});
  }
  for (const TypeKind kind : regulars) {
    table->regulars.push_back(
        {table->next_column_id, "v" + std::to_string(100 + table->next_column_id.raw), native_type(kind)});
    ++table->next_column_id.raw;
  }
  return table;
}

// As INSERT writes it.
inline Bytes inserted_row(int64_t timestamp, const std::vector<Bytes>& values, uint32_t ttl = 0) {
  const Timestamp at{timestamp};
  const Seconds expires = ttl == 0 ? kNoExpiry : Seconds{timestamp / 1'000'000 + ttl};
  Bytes row;
  RowBuilder builder(row);
  builder.liveness({at, ttl, expires});
  uint32_t column = 0;
  for (const Bytes& value : values)
    builder.cell({.column = ColumnId{++column},
                  .kind = ttl == 0 ? CellKind::live : CellKind::expiring,
                  .at = at,
                  .ttl = ttl,
                  .local = expires,
                  .value = value});
  builder.finish();
  return row;
}

// A static row, as line protocol writes it.
inline Bytes tag_row(int64_t timestamp, BytesView tag) {
  Bytes row;
  RowBuilder builder(row);
  builder.cell({.column = ColumnId{9}, .at = Timestamp{timestamp}, .value = tag});
  builder.finish();
  return row;
}

// Integers of one shape that the seed picks: constant, a line, a walk, few values, spikes or noise, with rare extremes.
class RandomIntegers {
 public:
  explicit RandomIntegers(std::mt19937_64& rng)
      : rng_(rng),
        shape_(rng() % 7),
        spread_(uint64_t{1} << rng() % 24),
        factor_(rng() % 3 == 0 ? 1 + rng() % 1000 : 1),
        has_extremes_(rng() % 4 == 0) {
    last_ = rng() % 2 == 0 ? rng() : rng() % 5000;
  }
  uint64_t next() {
    constexpr uint64_t kExtremes[] = {0, 1, UINT64_MAX, uint64_t{1} << 63, (uint64_t{1} << 63) - 1};
    if (has_extremes_ && rng_() % 40 == 0) return kExtremes[rng_() % std::size(kExtremes)];
    const uint64_t noise = factor_ * (rng_() % spread_ - spread_ / 2);
    switch (shape_) {
      case 0:
        return last_;
      case 1:
        return last_ += spread_;
      case 2:
        return last_ += noise;
      case 3:
        return last_ + (rng_() % 5) * (rng_() % 2 == 0 ? 977 : 31);
      case 4:
        return rng_() % 20 == 0 ? last_ + noise : last_;
      case 5:
        return (last_ -= 4 * factor_ * spread_) + noise;
      default:
        return rng_();
    }
  }

 private:
  std::mt19937_64& rng_;
  const uint64_t shape_, spread_, factor_;
  const bool has_extremes_;
  uint64_t last_ = 0;
};

class RandomValues {
 public:
  RandomValues(std::mt19937_64& rng, TypeKind kind)
      : rng_(rng), kind_(kind), integers_(rng), places_(rng() % 8), has_odd_ones_(rng() % 3 == 0) {}
  Bytes next() {
    constexpr uint64_t kOddDoubles[] = {0x7FF8000000000000, 0xFFF0000000000001, 0x7FF0000000000000, 0xFFF0000000000000,
                                        0x8000000000000000, 0x0000000000000001, 0x7FEFFFFFFFFFFFFF, 0x3FD3333333333334};
    constexpr double kPowers[] = {1, 10, 100, 1e3, 1e4, 1e6, 1e9, 1e15};
    const uint64_t bits = integers_.next();
    const bool is_odd = has_odd_ones_ && rng_() % 30 == 0;
    const double decimal = static_cast<double>(static_cast<int32_t>(bits)) / kPowers[places_];
    if (is_odd && places_ == 0) return {};
    switch (kind_) {
      case TypeKind::double_:
        if (is_odd) return big_endian(kOddDoubles[rng_() % std::size(kOddDoubles)]);
        return places_ == 7 ? big_endian(bits) : double_value(decimal);
      case TypeKind::float_:
        if (is_odd) return big_endian(static_cast<uint32_t>(kOddDoubles[rng_() % std::size(kOddDoubles)] >> 32));
        return big_endian(places_ == 7 ? static_cast<uint32_t>(bits)
                                       : std::bit_cast<uint32_t>(static_cast<float>(decimal)));
      case TypeKind::decimal: {
        Bytes unscaled = big_endian(places_ == 7 ? bits : bits % 100000 - 500);
        while (unscaled.size() > 1 && unscaled[0] == (static_cast<int8_t>(unscaled[1]) < 0 ? '\xFF' : '\0'))
          unscaled.erase(0, 1);
        return big_endian(static_cast<int32_t>(is_odd ? rng_() % 40 - 2 : places_ + bits % 2)) + unscaled;
      }
      case TypeKind::text:
        return "state " + std::to_string(bits % (places_ == 7 ? 100000 : 20));
      case TypeKind::boolean:
        return big_endian(static_cast<uint8_t>(bits % 2));
      case TypeKind::smallint:
        return big_endian(static_cast<uint16_t>(bits));
      case TypeKind::int_:
        return big_endian(static_cast<uint32_t>(bits));
      default:
        return big_endian(bits);
    }
  }

 private:
  std::mt19937_64& rng_;
  const TypeKind kind_;
  RandomIntegers integers_;
  const uint64_t places_;
  const bool has_odd_ones_;
};

inline TableRef random_series_table(std::mt19937_64& rng) {
  using enum TypeKind;
  const std::vector<TypeKind> clusterings[] = {{timestamp},       {timestamp},    {int_},
                                               {timestamp, int_}, {text, bigint}, {timeuuid}};
  constexpr TypeKind kKinds[] = {double_, double_, float_, decimal, text, boolean, smallint, int_, bigint};
  std::vector<TypeKind> regulars(rng() % 4 == 0 ? rng() % 9 : 1 + rng() % 2);
  for (TypeKind& kind : regulars) kind = kKinds[rng() % std::size(kKinds)];
  const std::vector<TypeKind>& clustering = clusterings[rng() % std::size(clusterings)];
  return series_table(clustering, regulars, rng() % 2 == 0);
}

// Up to `count` rows by position, which a column block can all hold.
inline std::map<Bytes, Bytes> random_series(std::mt19937_64& rng, const Table& table, size_t count) {
  RandomIntegers times(rng), stamps(rng), expiries(rng);
  std::vector<RandomValues> columns;
  for (const Column& column : table.regulars) columns.emplace_back(rng, column.type->kind);
  const uint64_t rarely = rng() % 2 == 0 ? UINT64_MAX : 2 + rng() % 30, follows = rng() % 3;
  const auto usual_ttl = static_cast<uint32_t>(rng() % 2 == 0 ? 0 : 86400);
  const auto is_rare = [&] { return rng() % rarely == 0; };
  std::map<Bytes, Bytes> rows;
  for (uint64_t i = 0; i < count; ++i) {
    const uint64_t time = times.next() + i;
    std::vector<Bytes> components;
    for (const Column& column : table.clustering) {
      const TypeKind kind = column.type->kind;
      if (kind == TypeKind::text) components.emplace_back("boiler");
      if (kind == TypeKind::int_)
        components.push_back(big_endian(static_cast<uint32_t>(column.position == 0 ? time : rng() % 3)));
      if (kind == TypeKind::timestamp || kind == TypeKind::bigint)
        components.push_back(big_endian(table.clustering.size() == 2 ? time / 4 : time));
      if (kind == TypeKind::timeuuid)
        components.push_back(big_endian(time << 32 | 0x1000) + big_endian(rng() % 4 | uint64_t{1} << 63));
    }
    const auto stamp = static_cast<int64_t>(stamps.next() + (follows == 0 ? 1000 * time : 0)) | 1;
    const auto boot = static_cast<uint32_t>(is_rare() ? 7 : 0);
    const auto random_cell = [&] {
      CellView cell{.at = Timestamp{is_rare() ? static_cast<int64_t>(rng() | 1) : stamp}};
      cell.ttl = is_rare() ? static_cast<uint32_t>(rng()) : usual_ttl;
      if (cell.ttl == 0) return cell;
      cell.kind = CellKind::expiring;
      cell.local = Seconds{is_rare() ? static_cast<int64_t>(expiries.next()) / 2 : stamp / 1'000'000 + cell.ttl};
      cell.boot = boot;
      return cell;
    };
    Bytes row;
    RowBuilder builder(row);
    if (const CellView marker = random_cell(); !is_rare())
      builder.liveness({marker.at, marker.ttl, marker.local, marker.boot});
    for (size_t column = 0; column < columns.size(); ++column) {
      CellView cell = random_cell();
      const Bytes value = columns[column].next();
      cell.value = value;
      if (is_rare()) cell = {.kind = CellKind::tombstone, .at = cell.at, .local = Seconds{stamp / 1'000'000}};
      cell.column = table.regulars[column].id;
      if (!is_rare()) builder.cell(cell);
    }
    builder.finish();
    if (!row.empty()) rows[make_position(table, {components.begin(), components.end()})] = row;
  }
  return rows;
}

// Leaves out some cells, or with `column` 1 or more, those of that column.
inline Bytes with_fewer_cells(std::mt19937_64& rng, BytesView row, uint32_t column = 0) {
  Bytes fewer;
  RowReader reader(row);
  RowBuilder builder(fewer);
  builder.liveness(reader.liveness());
  for (CellView cell; reader.next(cell);)
    if (column == 0 ? rng() % 3 != 0 : cell.column.raw != column) builder.cell(cell);
  builder.finish();
  return fewer.empty() ? Bytes(row) : fewer;
}

}  // namespace ringlet::testing
