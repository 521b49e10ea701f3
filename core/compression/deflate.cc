// Codes are canonical: how many there are of each length says what they are, so a symbol is found without a table.
#include "core/compression/deflate.h"

#include <array>
#include <span>

#include "core/base/crc32.h"
#include "core/compression/bit_reader.h"
#include "core/compression/bounded_output.h"

namespace ringlet {
namespace {

constexpr uint32_t kCodeBitsMax = 15, kEndOfBlock = 256, kLongestCopy = 285, kDistances = 30, kSymbolsMax = 288;
constexpr uint32_t kNoSymbol = UINT16_MAX;

class Code {
 public:
  explicit Code(std::span<const uint8_t> lengths) {  // in bits, by symbol; 0: not used
    size_t next = 0;
    for (uint32_t bits = 1; bits <= kCodeBitsMax; ++bits)
      for (uint16_t symbol = 0; symbol < lengths.size(); ++symbol)
        if (lengths[symbol] == bits) symbols_[next++] = symbol, ++counts_[bits];
  }

  uint32_t read(BitReader& in) const {
    uint32_t ahead = in.peek(kCodeBitsMax), rank = 0,
             shorter = 0;  // rank: among the codes of this length and longer ones
    for (uint32_t bits = 1; bits <= kCodeBitsMax; ++bits, ahead >>= 1) {
      rank = 2 * rank + (ahead & 1);
      if (rank < counts_[bits]) {
        in.skip(bits);
        return in.bad() ? kNoSymbol : symbols_[shorter + rank];
      }
      rank -= counts_[bits];
      shorter += counts_[bits];
    }
    return kNoSymbol;
  }

 private:
  std::array<uint16_t, kCodeBitsMax + 1> counts_{};
  std::array<uint16_t, kSymbolsMax> symbols_{};  // in the order of their codes
};

struct CodeLengths {  // of literals and lengths, then of distances
  std::array<uint8_t, kSymbolsMax + 32> all{};
  size_t literals = kSymbolsMax, distances = kDistances;
};

CodeLengths fixed_lengths() {
  CodeLengths lengths;
  for (size_t i = 0; i < lengths.all.size(); ++i)
    lengths.all[i] = i >= kSymbolsMax ? 5 : i < 144 || i >= 280 ? 8 : i < 256 ? 9 : 7;
  return lengths;
}

// The lengths are coded themselves: 16 repeats the last one, 17 and 18 are runs of zeros.
bool read_lengths(BitReader& in, CodeLengths& lengths) {
  constexpr uint8_t kOrder[] = {16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15};
  lengths.literals = in.take(5) + 257;
  lengths.distances = in.take(5) + 1;
  std::array<uint8_t, std::size(kOrder)> own{};
  for (uint32_t i = 0, told = in.take(4) + 4; i < told; ++i) own[kOrder[i]] = static_cast<uint8_t>(in.take(3));
  const Code code(own);
  for (size_t at = 0, end = lengths.literals + lengths.distances; at < end;) {
    const uint32_t symbol = code.read(in);
    if (symbol == kNoSymbol || (symbol == 16 && at == 0)) return false;
    const auto length = static_cast<uint8_t>(symbol < 16 ? symbol : symbol == 16 ? lengths.all[at - 1] : 0);
    size_t run = symbol < 16 ? 1 : symbol == 16 ? 3 + in.take(2) : symbol == 17 ? 3 + in.take(3) : 11 + in.take(7);
    if (run > end - at) return false;
    while (run-- > 0) lengths.all[at++] = length;
  }
  return true;
}

// Lengths and distances are written like floating-point numbers: the symbol has the exponent and `kept` bits, the others follow it.
size_t number_of(uint32_t symbol, uint32_t kept, BitReader& in) {
  if (symbol < 2u << kept) return symbol;
  const uint32_t more = (symbol >> kept) - 1, leading = 1u << kept | (symbol & ((1u << kept) - 1));
  return (size_t{leading} << more) + in.take(more);
}

bool read_coded(const CodeLengths& lengths, BitReader& in, BoundedOutput& out) {
  const std::span all(lengths.all);
  const Code literals(all.first(lengths.literals)), distances(all.subspan(lengths.literals, lengths.distances));
  for (uint32_t symbol; (symbol = literals.read(in)) != kEndOfBlock;) {
    if (symbol < kEndOfBlock) {
      if (!out.fill(1, static_cast<char>(symbol))) return false;
      continue;
    }
    if (symbol > kLongestCopy) return false;
    const size_t length = symbol == kLongestCopy ? 258 : 3 + number_of(symbol - kEndOfBlock - 1, 2, in);
    const uint32_t distance = distances.read(in);
    if (distance >= kDistances || !out.copy(1 + number_of(distance, 1, in), length)) return false;
  }
  return true;
}

// Takes all blocks off the front of `packed`.
bool read_blocks(ByteReader& packed, BoundedOutput& out) {
  BitReader in(packed.rest());
  for (bool last = false; !last;) {
    last = in.take(1) != 0;
    const uint32_t kind = in.take(2);
    if (kind == 0) {
      packed.bytes(in.bytes_begun());
      const auto bytes = packed.little<uint16_t>(), inverse = packed.little<uint16_t>();
      if ((bytes ^ inverse) != UINT16_MAX || !out.add(packed.bytes(bytes))) return false;
      in = BitReader(packed.rest());
      continue;
    }
    CodeLengths lengths = fixed_lengths();
    if (kind == 3 || (kind == 2 && !read_lengths(in, lengths)) || !read_coded(lengths, in, out)) return false;
  }
  packed.bytes(in.bytes_begun());
  return !packed.bad();
}

uint32_t adler32_of(BytesView bytes) {
  constexpr uint32_t kModulus = 65521;
  uint32_t sum = 1, sum_of_sums = 0;
  for (const char byte : bytes) {
    sum = (sum + static_cast<uint8_t>(byte)) % kModulus;
    sum_of_sums = (sum_of_sums + sum) % kModulus;
  }
  return sum_of_sums << 16 | sum;
}

bool read_gzip_header(ByteReader& in) {
  constexpr uint8_t kHeaderCrc = 2, kExtra = 4, kName = 8, kComment = 16;
  if (in.bytes(3) != "\x1f\x8b\x08") return false;
  const uint8_t flags = in.u8();
  in.bytes(6);
  if (flags & kExtra) in.bytes(in.little<uint16_t>());
  for (const uint8_t text : {kName, kComment})
    while ((flags & text) != 0 && in.u8() != 0) continue;
  if (flags & kHeaderCrc) in.bytes(2);
  return !in.bad();
}

}  // namespace

bool unpack_zlib(BytesView packed, size_t bytes_max, Bytes& out) {
  constexpr uint16_t kMethodAndDictionary = 0x0F20, kDeflateWithout = 0x0800;
  ByteReader in(packed);
  out.clear();
  BoundedOutput output(out, bytes_max);
  const auto header = in.big<uint16_t>();
  if (header % 31 != 0 || (header & kMethodAndDictionary) != kDeflateWithout || !read_blocks(in, output)) return false;
  return in.big<uint32_t>() == adler32_of(out) && !in.bad() && in.done();
}

bool unpack_gzip(BytesView packed, size_t bytes_max, Bytes& out) {
  ByteReader in(packed);
  out.clear();
  do {
    BoundedOutput output(out, bytes_max);
    if (!read_gzip_header(in) || !read_blocks(in, output) || in.little<uint32_t>() != crc32_of(output.added()) ||
        in.little<uint32_t>() != static_cast<uint32_t>(output.added().size()))
      return false;
  } while (!in.done());
  return !in.bad();
}

}  // namespace ringlet
