// ParquetReader: the rows of a Parquet file, as values of CQL's types. Memory: a page and a dictionary for each column that is read.
//
// Columns are numbers, texts, times and the like, lists of them, and maps. Those that are structs, or nested deeper, are refused once
// somebody wants them. parquet_pages.h says which encodings are read.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/data/type.h"
#include "core/formats/parquet/parquet_pages.h"

namespace ringlet {

class ParquetReader {
 public:
  // Errc::corrupt, Errc::invalid: it is none, or one that is not read here. `name`: for people.
  static Result<std::unique_ptr<ParquetReader>> open(std::unique_ptr<File> file, std::string name);

  uint64_t rows() const;
  size_t fields() const { return fields_.size(); }
  const std::string& name_of(size_t field) const { return fields_[field].name; }
  Status want(std::vector<size_t> fields);  // before the first row: values of these are given

  Result<bool> next();  // to the next row; false: there is none
  // Of the n-th wanted field, as a value of that type; nullopt: null. Errc::invalid: it is none.
  Result<std::optional<Bytes>> value(size_t wanted, const Type& type) const;
  bool holds_text(size_t wanted) const;  // the field is a single text, not a number or a list

 private:
  struct Leaf {
    ParquetLeaf stored;
    TypeKind kind = TypeKind::blob;  // what its values are
    int64_t unit = 0;  // of a time: nanoseconds; of a moment: parts of a millisecond; of a decimal: its scale
    bool is_unsigned = false;
  };
  struct Field {
    std::string name;
    ParquetField::Shape shape = ParquetField::Shape::one;
    std::string problem;       // why it cannot be read
    size_t first_leaf = 0;     // of a map its keys, and then its values
    uint8_t null_below = 0;    // definition levels of a list or map: below this there is none,
    uint8_t element_from = 0;  // and from this on an element
  };
  struct Wanted {
    size_t field = 0;
    std::vector<ParquetPages> pages;  // of each leaf
    // Of a list or map, in this row
    bool is_null = false;
    std::vector<std::vector<std::optional<Bytes>>> elements;
  };
  struct Group {
    uint64_t rows = 0;
    std::vector<ParquetChunk> chunks;  // one for each leaf
  };
  class Schema;

  ParquetReader(std::unique_ptr<File> file, std::string name) : file_(std::move(file)), name_(std::move(name)) {}
  Status read_metadata(BytesView metadata);
  Status read_elements(Wanted& wanted);
  static Result<Bytes> convert(const Leaf& leaf, BytesView value);
  static Result<std::optional<Bytes>> as_type(const Leaf& leaf, Bytes value, const Type& type);

  const std::unique_ptr<File> file_;
  const std::string name_;
  std::vector<Field> fields_;
  std::vector<Leaf> leaves_;
  std::vector<Group> groups_;
  std::vector<Wanted> wanted_;
  size_t group_ = 0;        // the next one
  uint64_t rows_left_ = 0;  // of the one before
};

}  // namespace ringlet
