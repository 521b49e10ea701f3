// ThriftWriter: Thrift's compact protocol, as much of it as Parquet's metadata needs. It is only written, never read.
//
//   field     u8: distance to the last field's id << 4 | type; ids rise by 15 at most
//   numbers   zigzag, then seven bits a byte, lowest first; texts have their length in front in that form
//   list      u8: elements << 4 | type; from 15 on 0xF0 | type, then their number
//   struct    its fields, then 0
#pragma once

#include <vector>

#include "core/base/bytes.h"

namespace ringlet {

class ThriftWriter {
 public:
  enum class Of : uint8_t { i32 = 5, text = 8, structure = 12 };

  explicit ThriftWriter(Bytes& out) : out_(out) {}  // in a struct: end() closes it

  void flag(int field, bool value) { begin_field(field, value ? 1 : 2); }
  void i8(int field, int8_t value);
  void i16(int field, int16_t value) { number(field, 4, value); }
  void i32(int field, int32_t value) { number(field, 5, value); }
  void i64(int field, int64_t value) { number(field, 6, value); }
  void text(int field, BytesView value);
  void list(int field, Of type, size_t elements);  // so many elements follow
  void begin(int field);                           // a struct, until end()
  void end();

  void element(int32_t value) { varint(zigzag(value)); }
  void element(BytesView value);
  void begin_element() { last_fields_.push_back(0); }  // a struct, until end()

  void empty_struct(int field) {
    begin(field);
    end();
  }

 private:
  void varint(uint64_t value);
  void begin_field(int field, uint8_t type);
  void number(int field, uint8_t type, int64_t value);

  Bytes& out_;
  std::vector<int> last_fields_{0};  // of each struct that is open
};

}  // namespace ringlet
