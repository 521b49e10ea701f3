// ParquetColumn: one column of the row group that is being written. Pages are made as they fill, and kept until the group ends.
//
// Values go through a dictionary as long as that pays: until it has 1 MiB, or half as many entries as there are values. The pages after that
// hold them as they are.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/formats/parquet/parquet_format.h"
#include "core/formats/parquet/part_file.h"
#include "core/formats/parquet/thrift_writer.h"

namespace ringlet {

inline constexpr uint32_t kParquetPageRows = 20'000;
inline constexpr size_t kParquetPageBytes = 1u << 20, kParquetDictionaryBytes = 1u << 20;

// Levels of a page, in runs.
class ParquetLevels {
 public:
  void add(uint8_t level);
  void take(Bytes& out);  // with their size in front; begins anew
 private:
  void end_run();
  Bytes runs_;
  uint8_t level_ = 0;
  uint64_t count_ = 0;
};

// Each value once, numbered as they came.
class ParquetDictionary {
 public:
  explicit ParquetDictionary(bool sized) : prefix_bytes_(sized ? 4 : 0) {}
  uint32_t index_of(BytesView value);          // adds it where it is new
  BytesView plain() const { return values_; }  // all of them, encoded
  BytesView plain(uint32_t index) const { return plain().substr(begins_[index], end_of(index) - begins_[index]); }
  size_t size() const { return begins_.size(); }
  size_t bytes() const { return values_.size() + 4 * (begins_.size() + slots_.size()); }
  void clear();

 private:
  size_t end_of(uint32_t index) const { return index + 1 < begins_.size() ? begins_[index + 1] : values_.size(); }
  void grow();
  size_t slot_of(BytesView value) const;  // where it stands, or would

  const size_t prefix_bytes_;
  Bytes values_;
  std::vector<uint32_t> begins_, slots_;  // slots: index + 1, 0 where empty; by the value's hash
};

class ParquetColumn {
 public:
  struct Leaf {
    std::vector<std::string> path;
    ParquetType type = ParquetType::byte_array;
    uint8_t repetition_max = 0, definition_max = 0;
  };
  ParquetColumn(Leaf leaf, ParquetCodec codec);

  // A value, or where `definition` is below the highest, the lack of one. Numbers are little-endian; a boolean is one byte.
  void add(uint8_t repetition, uint8_t definition, BytesView value);
  void end_row();
  size_t bytes() const;  // held in memory
  // Writes the pages, and what the file's metadata says of them as an element of a list. Begins anew.
  struct Sizes {
    uint64_t plain = 0, packed = 0;
  };
  Result<Sizes> end_group(PartFile& file, ThriftWriter& metadata);

 private:
  void append_plain(BytesView value);
  void append_indexes();
  void leave_dictionary();
  void end_page();
  void append_page(bool is_dictionary, uint32_t values, ParquetEncoding encoding, BytesView body, Bytes& out);
  void note_range(BytesView value);

  const Leaf leaf_;
  const ParquetCodec codec_;
  // The page
  ParquetLevels repetitions_, definitions_;
  uint32_t rows_ = 0, entries_ = 0;
  size_t value_count_ = 0, value_bytes_ = 0;
  Bytes plain_;
  std::vector<uint32_t> indexes_;
  // The row group
  ParquetDictionary dictionary_;
  bool by_dictionary_;
  uint32_t dictionary_pages_ = 0, plain_pages_ = 0;
  Bytes pages_;
  uint64_t plain_size_ = 0, group_entries_ = 0, group_values_ = 0;
  bool ranged_ = true;  // least_ and greatest_ are to be told
  std::optional<Bytes> least_, greatest_;
  Bytes body_, packed_;
};

}  // namespace ringlet
