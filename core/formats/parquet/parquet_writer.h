// ParquetWriter: rows into one Parquet file. A row group is held in memory until it is full, and written whole.
//
//   writer.add(0, id);  writer.add(1, std::nullopt);  writer.add_elements(2, elements);  writer.end_row();
//   writer.finish();    // then the file can be published
// Fields are given in any order, each once a row.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "core/formats/parquet/parquet_column.h"

namespace ringlet {

struct ParquetOptions {
  ParquetCodec codec = ParquetCodec::lz4_raw;
  size_t group_bytes = 8u << 20;  // a row group ends there
};

class ParquetWriter {
 public:
  // `file` outlives it, and is empty.
  static Result<std::unique_ptr<ParquetWriter>> begin(PartFile& file, std::vector<ParquetField> fields,
                                                      const ParquetOptions& options);

  void add(size_t field, std::optional<BytesView> value);
  // Of a list its elements, of a map key, value, key...; nullopt: an element, or a key's value, that is null.
  void add_elements(size_t field, std::span<const std::optional<BytesView>> elements);
  Status end_row();
  Status finish();

 private:
  ParquetWriter(PartFile& file, std::vector<ParquetField> fields, const ParquetOptions& options);
  void add_null(size_t field);
  Status end_group();

  PartFile& file_;
  const std::vector<ParquetField> fields_;
  const ParquetOptions options_;
  std::vector<ParquetColumn> columns_;
  std::vector<size_t> first_column_;  // of each field
  Bytes groups_;                      // their metadata
  size_t group_count_ = 0;
  uint64_t rows_ = 0, rows_in_group_ = 0;
};

}  // namespace ringlet
