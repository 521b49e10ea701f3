// ThriftReader: Thrift's compact protocol, as thrift_writer.h describes it, read field by field.
//
//   while (const int field = in.next_field())
//     if (field == 3) rows = in.number(); else in.skip();
// After bytes that cannot be, it is bad: numbers are 0, lists are empty, and every struct has ended.
#pragma once

#include <vector>

#include "core/base/bytes.h"

namespace ringlet {

uint64_t read_varint(ByteReader& in);  // seven bits a byte, lowest first

class ThriftReader {
 public:
  explicit ThriftReader(BytesView in) : in_(in) {}  // in a struct

  int next_field();  // 0: the struct has ended. Its value is read or skipped before the next one

  int64_t number();  // of any width; a flag is 0 or 1
  uint8_t code();    // a number that names a type, a codec or an encoding
  BytesView text();
  size_t list();                               // so many elements follow: each is read as a value
  void begin() { last_fields_.push_back(0); }  // a struct: its fields follow
  void skip();

  bool bad() const { return in_.bad(); }
  const char* position() const { return in_.position(); }

 private:
  void skip(uint8_t type, int depth);
  void refuse() { (void)in_.bytes(in_.left() + 1); }

  ByteReader in_;
  uint8_t type_ = 0;  // of the value that comes next
  std::vector<int> last_fields_{0};
};

}  // namespace ringlet
