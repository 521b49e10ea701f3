// One function for each column type.
#include "tests/sim/combined_values.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdlib>

namespace ringlet::sim::combined {
namespace {

using std::to_string;

std::string hex_of(const std::string& bytes) {
  std::string hex;
  for (const char byte : bytes) {
    hex += "0123456789abcdef"[static_cast<uint8_t>(byte) >> 4];
    hex += "0123456789abcdef"[static_cast<uint8_t>(byte) & 15];
  }
  return hex;
}

std::string with_length(const std::string& bytes) { return big_endian(static_cast<int64_t>(bytes.size()), 4) + bytes; }

std::string shortest_bytes(int64_t n) {
  size_t bytes = 1;
  while (integer_of(big_endian(n, bytes)) != n) ++bytes;
  return big_endian(n, bytes);
}

std::string hundredths(int64_t n) {
  return (n < 0 ? "-" : "") + to_string(std::abs(n) / 100) + "." + to_string(100 + (std::abs(n) % 100)).substr(1);
}

std::string letters(int64_t n, size_t padding) {
  std::string text = "v" + to_string(n);
  for (auto state = static_cast<uint64_t>(n); padding > 0; --padding) {
    state = state * 6364136223846793005U + 1442695040888963407U;
    text += "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+_"[state >> 58];
  }
  return text;
}

Sample integer_sample(int64_t n, std::string bytes, const char* suffix) {
  return {std::move(bytes), to_string(n), to_string(n) + suffix, to_string(n), static_cast<double>(n)};
}
Sample fraction_sample(int64_t in_hundredths, std::string bytes) {
  const std::string text = hundredths(in_hundredths);
  return {std::move(bytes), text, text, text, static_cast<double>(in_hundredths) / 100};
}

Sample double_sample(int64_t n, size_t /*padding*/) {
  return fraction_sample(n * 10, big_endian(std::bit_cast<int64_t>(static_cast<double>(n) / 10), 8));
}
Sample float_sample(int64_t n, size_t /*padding*/) {
  return fraction_sample(n * 25, big_endian(std::bit_cast<int32_t>(static_cast<float>(n) / 4), 4));
}
Sample decimal_sample(int64_t n, size_t /*padding*/) {
  return fraction_sample(n, big_endian(2, 4) + shortest_bytes(n));
}
Sample smallint_sample(int64_t n, size_t /*padding*/) { return integer_sample(n, big_endian(n, 2), "i"); }
Sample int_sample(int64_t n, size_t /*padding*/) { return integer_sample(n, big_endian(n, 4), "i"); }
Sample bigint_sample(int64_t n, size_t /*padding*/) {
  return integer_sample(n * 1000003, big_endian(n * 1000003, 8), "i");
}
Sample varint_sample(int64_t n, size_t /*padding*/) { return integer_sample(n * n, shortest_bytes(n * n), "u"); }

Sample boolean_sample(int64_t n, size_t /*padding*/) {
  const std::string text = n % 2 == 0 ? "false" : "true";
  return {big_endian(n % 2 == 0 ? 0 : 1, 1), text, text, text};
}
Sample text_sample(int64_t n, size_t padding) {
  const std::string text = letters(n, padding);
  return {text, "'" + text + "'", '"' + text + '"', '"' + text + '"'};
}
Sample blob_sample(int64_t n, size_t padding) {
  const std::string bytes = letters(n, padding);
  return {bytes, "0x" + hex_of(bytes), '"' + bytes + '"', "\"0x" + hex_of(bytes) + '"'};
}
Sample timestamp_sample(int64_t n, size_t /*padding*/) {
  const int64_t millis = 1'700'000'000'000 + (n * 1000);
  return {big_endian(millis, 8), to_string(millis)};
}
Sample uuid_sample(int64_t n, size_t /*padding*/) {
  const std::string bytes = big_endian(n, 4) + big_endian(0x12344abc, 4) + big_endian(-1, 4) + big_endian(n, 4);
  std::string text = hex_of(bytes);
  for (const size_t dash : {8U, 13U, 18U, 23U}) text.insert(dash, "-");
  return {bytes, text, '"' + text + '"', '"' + text + '"'};
}

// Two ascending integers, between these brackets.
Sample pair_sample(int64_t n, const std::string& count, char open, char close) {
  return {count + with_length(big_endian(n, 4)) + with_length(big_endian(n + 7, 4)),
          open + to_string(n) + ", " + to_string(n + 7) + close};
}
Sample list_sample(int64_t n, size_t /*padding*/) { return pair_sample(n, big_endian(2, 4), '[', ']'); }
Sample set_sample(int64_t n, size_t /*padding*/) { return pair_sample(n, big_endian(2, 4), '{', '}'); }
Sample tuple_sample(int64_t n, size_t /*padding*/) { return pair_sample(n, "", '(', ')'); }
Sample map_sample(int64_t n, size_t /*padding*/) {
  const std::string key = letters(n % 3, 0);
  return {big_endian(1, 4) + with_length(key) + with_length(big_endian(n, 4)), "{'" + key + "': " + to_string(n) + "}"};
}
Sample vector_sample(int64_t n, size_t /*padding*/) {
  const Sample x = float_sample(n, 0), y = float_sample(n / 2, 0);
  return {x.bytes + y.bytes, "[" + x.cql + ", " + y.cql + "]"};
}

}  // namespace

const std::vector<ColumnType>& column_types() {
  using enum ColumnType::Kind;
  static const std::vector<ColumnType> all = {
      {"double", number, double_sample, true},
      {"float", number, float_sample},
      {"decimal", number, decimal_sample},
      {"smallint", number, smallint_sample},
      {"int", number, int_sample},
      {"bigint", number, bigint_sample},
      {"varint", number, varint_sample},
      {"boolean", scalar, boolean_sample, true},
      {"text", scalar, text_sample, true},
      {"blob", scalar, blob_sample},
      {"timestamp", scalar, timestamp_sample},
      {"uuid", scalar, uuid_sample},
      {"frozen<list<int>>", frozen, list_sample},
      {"tuple<int, int>", frozen, tuple_sample},
      {"vector<float, 2>", frozen, vector_sample},
      {"list<int>", collection, list_sample},
      {"set<int>", collection, set_sample},
      {"map<text, int>", collection, map_sample},
  };
  return all;
}

const ColumnType& column_type(const std::string& name) {
  return *std::ranges::find_if(column_types(), [&name](const ColumnType& type) { return type.name == name; });
}

std::string big_endian(int64_t value, size_t bytes) {
  std::string out;
  while (bytes-- > 0) out += static_cast<char>(static_cast<uint64_t>(value) >> (8 * bytes));
  return out;
}

int64_t integer_of(const std::string& bytes) {
  uint64_t value = !bytes.empty() && static_cast<uint8_t>(bytes.front()) >= 0x80 ? UINT64_MAX : 0;
  for (const char byte : bytes) value = value << 8 | static_cast<uint8_t>(byte);
  return static_cast<int64_t>(value);
}

double number_of(const std::string& type, const std::string& bytes) {
  if (type == "double") return std::bit_cast<double>(integer_of(bytes));
  if (type == "float") return std::bit_cast<float>(static_cast<int32_t>(integer_of(bytes)));
  if (type != "decimal") return static_cast<double>(integer_of(bytes));
  return static_cast<double>(integer_of(bytes.substr(4))) / std::pow(10.0, integer_of(bytes.substr(0, 4)));
}

}  // namespace ringlet::sim::combined
