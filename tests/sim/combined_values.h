// The column types of the combined simulation: for a number, a value as each protocol writes it and as SELECT must return it.
// It shares no code with the product.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace ringlet::sim::combined {

struct Sample {
  std::string bytes;                 // in the CQL protocol
  std::string cql;                   // a literal
  std::string line = {}, json = {};  // empty: that protocol cannot write the type
  double number = 0;                 // of a numeric type
};

struct ColumnType {
  enum class Kind : uint8_t { number, scalar, frozen, collection };
  const char* name;
  Kind kind;
  Sample (*sample)(int64_t n, size_t padding);  // |n| < 32768. Text and blobs grow by `padding` incompressible bytes
  bool is_natural = false;                      // line protocol and JSON add a column of this type for its values
};
const std::vector<ColumnType>& column_types();
const ColumnType& column_type(const std::string& name);

std::string big_endian(int64_t value, size_t bytes);
int64_t integer_of(const std::string& bytes);
double number_of(const std::string& type, const std::string& bytes);

}  // namespace ringlet::sim::combined
