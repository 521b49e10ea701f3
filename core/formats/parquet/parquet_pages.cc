// Numbers of fields are those of Parquet's metadata.
#include "core/formats/parquet/parquet_pages.h"

#include <lz4.h>

#include <algorithm>
#include <bit>

#include "core/base/crc32.h"
#include "core/compression/deflate.h"
#include "core/compression/snappy.h"
#include "core/compression/zstd.h"
#include "core/formats/parquet/thrift_reader.h"

namespace ringlet {
namespace {

constexpr size_t kHeaderBytesFirst = 256,
                 kHeaderBytesMax = 16u << 20;  // of a page: it may tell its least and greatest value
constexpr uint32_t kIndexBitsMax = 32;
constexpr size_t kPackedMost = 256;  // LZ4 makes no more of a byte
constexpr BytesView kFlags{"\0\1", 2};

// Null: a method that is read.
const char* name_of_unread(ParquetCodec codec) {
  constexpr const char* kNames[] = {nullptr, nullptr, nullptr, "LZO", "BROTLI", "Hadoop's LZ4", nullptr, nullptr};
  const auto number = static_cast<size_t>(codec);
  return number < std::size(kNames) ? kNames[number] : "an unknown method";
}

}  // namespace

void ParquetRuns::begin(BytesView bytes, uint32_t bits) {
  in_ = ByteReader(bytes);
  bits_ = bits;
  left_ = 0;
}

uint32_t ParquetRuns::next() {
  if (bits_ == 0) return 0;
  while (left_ == 0 && !in_.bad()) {
    const uint64_t head = read_varint(in_);
    packed_ = {};
    left_ = head >> 1;
    if ((head & 1) == 0) {
      const BytesView number = in_.bytes((bits_ + 7) / 8);
      char whole[sizeof(uint32_t)] = {};
      std::ranges::copy(number, whole);
      same_ = load_little<uint32_t>(whole);
      continue;
    }
    packed_ = in_.bytes(std::min(static_cast<size_t>(std::min<uint64_t>(left_, in_.left())) * bits_,
                                 in_.left()));  // the last may be short
    left_ = packed_.size() * 8 / bits_;
    at_bit_ = 0;
  }
  if (in_.bad()) return 0;
  --left_;
  if (packed_.empty()) return same_;
  char near[sizeof(uint64_t)] = {};
  const BytesView from = packed_.substr(static_cast<size_t>(at_bit_ / 8), sizeof near);
  std::ranges::copy(from, near);
  const uint64_t number = load_little<uint64_t>(near) >> (at_bit_ % 8) & ((uint64_t{1} << bits_) - 1);
  at_bit_ += bits_;
  return static_cast<uint32_t>(number);
}

struct ParquetPages::Header {
  enum Kind : int64_t { data = 0, dictionary = 2, data_of_version_2 = 3 };
  int64_t kind = data;
  uint64_t bytes = 0, packed_bytes = 0, entries = 0;
  uint64_t repetition_bytes = 0, definition_bytes = 0;  // of version 2
  bool is_packed = true;
  std::optional<uint32_t> crc;
  ParquetEncoding encoding = ParquetEncoding::plain;
};

std::unexpected<Error> ParquetPages::wrong(const std::string& what) const {
  return fail(Errc::corrupt, name_ + " is corrupt: " + what);
}

std::unexpected<Error> ParquetPages::foreign(const std::string& what) const {
  return fail(Errc::invalid, name_ + " has " + what +
                                 ", which is not supported. DuckDB can convert the file: COPY (FROM 'a.parquet') TO "
                                 "'b.parquet' (COMPRESSION snappy)");
}

Status ParquetPages::begin(const ParquetChunk& chunk) {
  if (const char* method = name_of_unread(chunk.codec))
    return foreign(std::string("columns compressed with ") + method);
  chunk_ = chunk;
  page_entries_ = 0;
  words_.clear();
  ended_ = false;
  return advance();
}

Status ParquetPages::advance() {
  while (page_entries_ == 0) {
    ended_ = chunk_.entries == 0;
    if (ended_) return {};
    TRY_STATUS(load_page());
  }
  --page_entries_;
  --chunk_.entries;
  repetition_ = repetitions_.next();
  definition_ = definitions_.next();
  if (repetitions_.bad() || definitions_.bad()) return wrong("a page's levels are truncated");
  value_ = {};
  if (definition_ != leaf_.definition_max) return {};
  TRY(value_, next_value());
  return {};
}

Result<BytesView> ParquetPages::next_value() {
  if (values_ == Values::plain) return next_plain(plain_);
  if (values_ == Values::deltas) {
    const std::optional<uint64_t> number = deltas_.next();
    if (!number) return wrong("a page's delta-encoded numbers are malformed");
    decoded_.clear();
    ByteWriter(decoded_).little(*number);
    return BytesView(decoded_).substr(0, fixed_value_bytes());
  }
  if (values_ == Values::strings) {
    const std::optional<BytesView> value = strings_.next();
    if (!value || (leaf_.type == ParquetType::fixed_bytes && value->size() != leaf_.value_bytes))
      return wrong("a page's delta-encoded strings are malformed");
    return *value;
  }
  const uint32_t index = indexes_.next();
  if (indexes_.bad() || index >= words_.size()) return wrong("a page's values are truncated");
  return words_[index];
}

size_t ParquetPages::fixed_value_bytes() const {
  constexpr size_t kBytes[] = {0, 4, 8, 12, 4, 8, 0};  // by type
  return leaf_.type == ParquetType::fixed_bytes ? leaf_.value_bytes : kBytes[static_cast<size_t>(leaf_.type)];
}

Result<BytesView> ParquetPages::next_plain(ByteReader& in) const {
  const size_t bytes = leaf_.type == ParquetType::byte_array ? in.little<uint32_t>() : fixed_value_bytes();
  const BytesView value = in.bytes(bytes);
  if (in.bad()) return wrong("a value is truncated");
  return value;
}

Result<ParquetPages::Header> ParquetPages::read_header() {
  for (size_t most = kHeaderBytesFirst;; most *= 8) {
    Bytes bytes;
    resize_for_overwrite(bytes, static_cast<size_t>(std::min<uint64_t>(most, chunk_.bytes)));
    TRY(const size_t read, file_.read_now(chunk_.offset, bytes));
    bytes.resize(read);
    ThriftReader in(bytes);
    Header header;
    const auto unsigned_number = [&in] { return static_cast<uint64_t>(in.number()); };
    while (const int field = in.next_field()) {
      if (field == 1) {
        header.kind = in.number();
      } else if (field == 2) {
        header.bytes = unsigned_number();
      } else if (field == 3) {
        header.packed_bytes = unsigned_number();
      } else if (field == 4) {
        header.crc = static_cast<uint32_t>(in.number());
      } else if (field == 5 || field == 7 || field == 8) {  // data, dictionary, data of version 2
        const int encoding = field == 8 ? 4 : 2;
        in.begin();
        while (const int one = in.next_field()) {
          if (one == 1)
            header.entries = unsigned_number();
          else if (one == encoding)
            header.encoding = static_cast<ParquetEncoding>(in.code());
          else if (field == 8 && one == 5)
            header.definition_bytes = unsigned_number();
          else if (field == 8 && one == 6)
            header.repetition_bytes = unsigned_number();
          else if (field == 8 && one == 7)
            header.is_packed = in.number() != 0;
          else
            in.skip();
        }
      } else {
        in.skip();
      }
    }
    if (in.bad()) {
      if (read == chunk_.bytes || read < most || most >= kHeaderBytesMax) return wrong("a page's header is truncated");
      continue;
    }
    const auto size = static_cast<uint64_t>(in.position() - bytes.data());
    chunk_.offset += size;
    chunk_.bytes -= size;
    if (header.packed_bytes > chunk_.bytes) return wrong("a page is larger than its column");
    if (header.bytes > kParquetPageBytesMax || header.packed_bytes > kParquetPageBytesMax)
      return foreign("a page of more than 256 MiB");
    return header;
  }
}

Status ParquetPages::load_page() {
  TRY(const Header header, read_header());
  Bytes stored;
  resize_for_overwrite(stored, static_cast<size_t>(header.packed_bytes));
  TRY(const size_t read, file_.read_now(chunk_.offset, stored));
  if (read != stored.size()) return wrong("it is truncated");
  chunk_.offset += read;
  chunk_.bytes -= read;
  if (header.crc && crc32_of(stored) != *header.crc) return wrong("a page fails its checksum");
  if (header.kind == Header::dictionary) {
    TRY_STATUS(unpack(stored, static_cast<size_t>(header.bytes), dictionary_));
    if (header.entries > dictionary_.size()) return wrong("a dictionary is truncated");
    words_.clear();
    ByteReader in(dictionary_);
    for (uint64_t i = 0; i < header.entries; ++i) {
      TRY(const BytesView word, next_plain(in));
      words_.push_back(word);
    }
    return {};
  }
  if (header.kind != Header::data && header.kind != Header::data_of_version_2) return {};  // an index
  if (header.entries > chunk_.entries) return wrong("a page has more values than its column");
  page_entries_ = header.entries;
  if (header.kind == Header::data) {
    TRY_STATUS(unpack(stored, static_cast<size_t>(header.bytes), page_));
    ByteReader in(page_);
    const auto take_levels = [&in](uint8_t most, ParquetRuns& levels) {
      levels.begin(most == 0 ? BytesView{} : in.bytes(in.little<uint32_t>()), std::bit_width(most));
    };
    take_levels(leaf_.repetition_max, repetitions_);
    take_levels(leaf_.definition_max, definitions_);
    return begin_values(in.rest(), header.encoding);
  }
  const uint64_t most = std::min<uint64_t>(stored.size(), header.bytes);
  if (header.repetition_bytes > most || header.definition_bytes > most - header.repetition_bytes)
    return wrong("a page's levels are larger than the page");
  const uint64_t levels = header.repetition_bytes + header.definition_bytes;
  levels_ = stored.substr(0, static_cast<size_t>(levels));
  const auto repetition_bytes = static_cast<size_t>(header.repetition_bytes);
  repetitions_.begin(BytesView(levels_).substr(0, repetition_bytes), std::bit_width(leaf_.repetition_max));
  definitions_.begin(BytesView(levels_).substr(repetition_bytes), std::bit_width(leaf_.definition_max));
  stored.erase(0, levels_.size());
  if (header.is_packed)
    TRY_STATUS(unpack(stored, static_cast<size_t>(header.bytes - levels), page_));
  else
    page_ = std::move(stored);
  return begin_values(page_, header.encoding);
}

Status ParquetPages::unpack(Bytes& stored, size_t bytes, Bytes& out) const {
  bool whole = false;
  if (chunk_.codec == ParquetCodec::none) {
    whole = stored.size() == bytes;
    out = std::move(stored);
  } else if (stored.empty()) {
    whole = true;
    out.clear();
  } else if (chunk_.codec == ParquetCodec::snappy) {
    whole = unpack_snappy(stored, bytes, out);
  } else if (chunk_.codec == ParquetCodec::gzip) {
    whole = unpack_gzip(stored, bytes, out);
  } else if (chunk_.codec == ParquetCodec::zstd) {
    whole = unpack_zstd(stored, bytes, out);
  } else {
    if (bytes / kPackedMost > stored.size()) return wrong("a page's uncompressed size is implausibly large");
    resize_for_overwrite(out, bytes);
    const int size =
        LZ4_decompress_safe(stored.data(), out.data(), static_cast<int>(stored.size()), static_cast<int>(bytes));
    whole = size >= 0 && static_cast<size_t>(size) == bytes;
  }
  return whole && out.size() == bytes ? Status{} : wrong("a page cannot be decompressed");
}

// BYTE_STREAM_SPLIT has the first byte of every value, then the second byte of every value, and so on.
Status ParquetPages::join_byte_streams(BytesView streams) {
  const size_t width = fixed_value_bytes(), count = streams.size() / width;
  if (streams.size() % width != 0) return wrong("a page's byte streams differ in length");
  resize_for_overwrite(decoded_, streams.size());
  for (size_t value = 0; value < count; ++value)
    for (size_t byte = 0; byte < width; ++byte) decoded_[value * width + byte] = streams[byte * count + value];
  values_ = Values::plain;
  plain_ = ByteReader(decoded_);
  return {};
}

Status ParquetPages::begin_values(BytesView values, ParquetEncoding encoding) {
  const bool is_flag = leaf_.type == ParquetType::boolean;
  const bool is_integer = leaf_.type == ParquetType::int32 || leaf_.type == ParquetType::int64;
  const bool is_string = leaf_.type == ParquetType::byte_array || leaf_.type == ParquetType::fixed_bytes;
  const bool has_prefixes = encoding == ParquetEncoding::delta_byte_array;
  ByteReader in(values);
  values_ = Values::words;
  if (is_flag) words_ = {kFlags.substr(0, 1), kFlags.substr(1)};
  if (encoding == ParquetEncoding::plain && !is_flag) {
    values_ = Values::plain;
    plain_ = in;
  } else if (encoding == ParquetEncoding::plain) {  // bits are as one long run has them
    flags_.clear();
    ByteWriter run(flags_);
    for (uint64_t head = uint64_t{values.size()} << 1 | 1; head != 0; head >>= 7)
      run.u8(static_cast<uint8_t>((head & 0x7F) | (head >= 0x80 ? 0x80 : 0)));
    run.bytes(values);
    indexes_.begin(flags_, 1);
  } else if (encoding == ParquetEncoding::levels && is_flag) {
    indexes_.begin(in.bytes(in.little<uint32_t>()), 1);
  } else if (encoding == ParquetEncoding::dictionary || encoding == ParquetEncoding::old_dictionary) {
    const uint32_t bits = values.empty() ? 0 : in.u8();  // empty: all are null
    if (bits > kIndexBitsMax) return wrong("dictionary indexes are too wide");
    indexes_.begin(in.rest(), bits);
  } else if (encoding == ParquetEncoding::delta_binary_packed && is_integer) {
    values_ = Values::deltas;
    deltas_ = ParquetDeltas(values);
  } else if ((encoding == ParquetEncoding::delta_length_byte_array || has_prefixes) && is_string) {
    values_ = Values::strings;
    strings_ = ParquetDeltaStrings(values, has_prefixes);
  } else if (encoding == ParquetEncoding::byte_stream_split && fixed_value_bytes() > 0) {
    return join_byte_streams(values);
  } else {
    return foreign("values in encoding " + std::to_string(static_cast<int>(encoding)));
  }
  return {};
}

}  // namespace ringlet
