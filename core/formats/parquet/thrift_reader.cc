// Where a type is a bare number it is the protocol's own, as in thrift_writer.cc.
#include "core/formats/parquet/thrift_reader.h"

namespace ringlet {
namespace {

constexpr int kDepthMax = 16;  // of what is skipped

}  // namespace

uint64_t read_varint(ByteReader& in) {
  uint64_t value = 0;
  for (int bits = 0; bits < 64; bits += 7) {
    const uint8_t byte = in.u8();
    value |= uint64_t{byte & 0x7Fu} << bits;
    if (byte < 0x80) return value;
  }
  (void)in.bytes(in.left() + 1);  // it is longer than any number
  return 0;
}

int ThriftReader::next_field() {
  const uint8_t head = in_.u8();
  if (head == 0 || last_fields_.empty()) {
    if (!last_fields_.empty()) last_fields_.pop_back();
    return 0;
  }
  type_ = head & 0x0F;
  const uint64_t far = head >> 4 == 0 ? read_varint(in_) : 0;
  const int field = head >> 4 != 0 ? last_fields_.back() + (head >> 4) : static_cast<int>(far >> 1 & 0x7FFF);
  if (field == 0 || field > INT16_MAX) refuse();
  if (in_.bad()) return 0;
  return last_fields_.back() = field;
}

int64_t ThriftReader::number() {
  if (type_ == 1 || type_ == 2) return type_ == 1 ? 1 : 0;
  if (type_ == 3) return static_cast<int8_t>(in_.u8());
  if (type_ < 4 || type_ > 6) refuse();
  const uint64_t value = read_varint(in_);
  return static_cast<int64_t>(value >> 1) ^ -static_cast<int64_t>(value & 1);
}

// A larger number must not be narrowed to a code that exists.
uint8_t ThriftReader::code() {
  const int64_t value = number();
  if (value >= 0 && value <= UINT8_MAX) return static_cast<uint8_t>(value);
  refuse();
  return 0;
}

BytesView ThriftReader::text() {
  if (type_ != 8) refuse();
  const uint64_t size = read_varint(in_);
  if (size > in_.left()) refuse();
  return in_.bytes(in_.bad() ? 0 : static_cast<size_t>(size));
}

size_t ThriftReader::list() {
  if (type_ != 9 && type_ != 10) refuse();
  const uint8_t head = in_.u8();
  const uint64_t size = head >> 4 == 15 ? read_varint(in_) : head >> 4;
  type_ = head & 0x0F;
  if (size > in_.left()) refuse();  // an element has a byte at least
  return in_.bad() ? 0 : static_cast<size_t>(size);
}

void ThriftReader::skip() { skip(type_, 0); }

void ThriftReader::skip(uint8_t type, int depth) {
  type_ = type;
  if (depth == kDepthMax) return refuse();
  if (type <= 6) {
    (void)number();
  } else if (type == 7) {
    (void)in_.bytes(8);
  } else if (type == 8) {
    (void)text();
  } else if (type == 9 || type == 10) {
    const size_t size = list();
    const uint8_t element = type_;
    for (size_t i = 0; i < size && !bad(); ++i) element <= 2 ? void(in_.u8()) : skip(element, depth + 1);
  } else if (type == 12) {
    begin();
    while (next_field() != 0) skip(type_, depth + 1);
  } else {
    refuse();  // a map: Parquet has none
  }
}

}  // namespace ringlet
