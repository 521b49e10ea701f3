// Where a type is a bare number it is the protocol's own: 3 for a byte, 9 for a list.
#include "core/formats/parquet/thrift_writer.h"

#include "core/base/must.h"

namespace ringlet {

void ThriftWriter::varint(uint64_t value) {
  for (; value >= 0x80; value >>= 7) out_.push_back(static_cast<char>(value | 0x80));
  out_.push_back(static_cast<char>(value));
}

void ThriftWriter::begin_field(int field, uint8_t type) {
  const int distance = field - last_fields_.back();
  MUST(distance > 0 && distance <= 15);
  out_.push_back(static_cast<char>(distance << 4 | type));
  last_fields_.back() = field;
}

void ThriftWriter::i8(int field, int8_t value) {
  begin_field(field, 3);
  out_.push_back(static_cast<char>(value));
}

void ThriftWriter::number(int field, uint8_t type, int64_t value) {
  begin_field(field, type);
  varint(zigzag(value));
}

void ThriftWriter::element(BytesView value) {
  varint(value.size());
  out_.append(value);
}

void ThriftWriter::text(int field, BytesView value) {
  begin_field(field, static_cast<uint8_t>(Of::text));
  element(value);
}

void ThriftWriter::list(int field, Of type, size_t elements) {
  begin_field(field, 9);
  const auto of = static_cast<uint8_t>(type);
  out_.push_back(static_cast<char>((elements < 15 ? elements << 4 : 0xF0) | of));
  if (elements >= 15) varint(elements);
}

void ThriftWriter::begin(int field) {
  begin_field(field, static_cast<uint8_t>(Of::structure));
  begin_element();
}

void ThriftWriter::end() {
  out_.push_back('\0');
  last_fields_.pop_back();
}

}  // namespace ringlet
