// Random reading blocks with few series and times, so that their rows meet.
#pragma once

#include <random>

#include "core/base/murmur3.h"
#include "core/data/reading_block.h"

namespace ringlet::sim {

// For PRIMARY KEY (series text, time timestamp, nanos int).
struct BlockGenerator {
  struct Field {
    ColumnId column;
    uint8_t width;
  };

  uint64_t below(uint64_t end) { return rng() % end; }
  Timestamp stamp() { return Timestamp{base + static_cast<int64_t>(below(40))}; }

  ReadingBlock block() {
    ReadingBlock made{.at = stamp(), .tail_bytes = 5};
    if (below(3) == 0) made.ttl = 1000, made.expires = Seconds{now.raw + 1000};
    const uint64_t rows_max = below(3) == 0 ? 1 : series_rows_max;
    for (uint64_t left = 1 + below(series_max); left > 0; --left) add_series(made, 1 + below(rows_max));
    if (below(3) == 0) made.series_at.resize(made.series.size());
    if (below(3) == 0) made.row_at.resize(made.rows());
    if (made.ttl != 0 && below(2) == 0) made.row_expires.resize(made.rows());
    for (Timestamp& at : made.series_at) at = stamp();
    for (Timestamp& at : made.row_at) at = stamp();
    for (Seconds& at : made.row_expires) at = Seconds{below(4) == 0 ? now.raw - 1 : now.raw + 900};
    for (const Field& field : fields)
      if (below(4) != 0) add_field(made, field);
    return made;
  }

  void add_series(ReadingBlock& made, uint64_t rows) {
    const uint64_t number = below(2 * series_max);
    const std::string tag = "s" + std::to_string(number);
    const std::string key = Bytes(number % 7 == 0 ? 20 : 0, ',') + "sensor=" + tag + (number % 2 == 0 ? ",site=x" : "");
    Bytes cells;
    for (const ColumnId column : statics)
      if (below(5) != 0) append_static_cell(column, below(5) != 0 ? tag : Bytes(below(3) * 100, 'y'), cells);
    made.add_series(token_of(key), key, "\x02", cells, static_cast<uint32_t>(rows));
    for (uint64_t place = static_cast<uint64_t>(base) + below(60); rows > 0; --rows, place += 1 + below(3)) {
      made.times.push_back((uint64_t{1} << 63) + place / 2 * 1000);
      made.tails.push_back(0x02'8000'0000 + place % 2 * 500);
    }
  }

  void add_field(ReadingBlock& made, const Field& shape) {
    ReadingBlock::Field field{shape.column, shape.width};
    const bool is_sparse = below(2) == 0, is_floating = below(3) != 0;
    for (size_t row = 0; row < made.rows(); ++row) {
      if (is_sparse) field.absent.push_back(below(3) == 0);
      uint64_t word = below(2000) - 1000;
      const double value = static_cast<double>(static_cast<int64_t>(word)) / 10;
      if (is_floating)
        word = shape.width == 4 ? std::bit_cast<uint32_t>(static_cast<float>(value)) : std::bit_cast<uint64_t>(value);
      if (below(30) == 0) word = below(2) == 0 ? rng() : UINT64_MAX << (52 + below(12));  // infinity to negative zero
      if (shape.width < 8) word %= uint64_t{1} << (8 * shape.width);
      if (shape.width == 0) word = made.add_text(Bytes(below(12), 't'));
      field.words.push_back(field.has(row) ? word : rng());
    }
    made.fields.push_back(std::move(field));
  }

  std::mt19937_64 rng;
  std::vector<ColumnId> statics;  // both ascend by column
  std::vector<Field> fields;
  uint64_t series_max = 12, series_rows_max = 8;
  int64_t base = 1000;  // of timestamps and times
  Seconds now{0};
};

// The encoded mutations of all its series.
inline Bytes meaning_of(const ReadingBlock& block) {
  Bytes all;
  ByteWriter out(all);
  for (size_t i = 0; i < block.series.size(); ++i) {
    out.big(block.series[i].token.raw);
    encode_mutation(mutation_of(block, i), out);
  }
  return all;
}

}  // namespace ringlet::sim
