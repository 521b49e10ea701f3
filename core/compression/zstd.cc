// All of a frame's content is in memory, so its window means nothing here.
#include "core/compression/zstd.h"

#include <array>

#include "core/base/xxh64.h"
#include "core/compression/bounded_output.h"
#include "core/compression/zstd_entropy.h"

namespace ringlet {
namespace {

constexpr uint32_t kFrameMagic = 0xFD2FB528, kSkippedMagic = 0x184D2A50, kDictionaryMagic = 0xEC30A437;
constexpr size_t kBlockBytesMax = 128u << 10;

// --- the three numbers of a sequence -----------------------------------------------------------------------------------

constexpr int16_t kUsualLiterals[] = {4, 3, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 1, 1,  1,  2,  2,
                                      2, 2, 2, 2, 2, 2, 2, 3, 2, 1, 1, 1, 1, 1, -1, -1, -1, -1};
constexpr int16_t kUsualDistances[] = {1, 1, 1, 1, 1, 1, 2, 2, 2, 1,  1,  1,  1,  1, 1,
                                       1, 1, 1, 1, 1, 1, 1, 1, 1, -1, -1, -1, -1, -1};
constexpr int16_t kUsualLengths[] = {1, 4, 3, 2, 2, 2, 2, 2, 2, 1, 1,  1,  1,  1,  1,  1,  1, 1,
                                     1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1,  1,  1,  1,  1,  1,  1, 1,
                                     1, 1, 1, 1, 1, 1, 1, 1, 1, 1, -1, -1, -1, -1, -1, -1, -1};

enum Number : size_t { literals, distance, length };  // in the order in which a block describes their codes
struct Alphabet {
  std::span<const int16_t> usual;
  uint32_t usual_bits, bits_max, symbols;
};
constexpr Alphabet kAlphabets[] = {{kUsualLiterals, 6, 9, 36}, {kUsualDistances, 5, 8, 32}, {kUsualLengths, 6, 9, 53}};

// The first symbols are the number itself; each further one begins where the one before ends, and so many bits are added.
constexpr uint8_t kLiteralsBits[] = {1, 1, 1, 1, 2, 2, 3, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16};
constexpr uint8_t kLengthBits[] = {1, 1, 1, 1, 2, 2, 3, 3, 4, 4, 5, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16};
size_t number_of(uint32_t symbol, uint32_t plain, std::span<const uint8_t> bits, BackwardBitReader& in) {
  if (symbol < plain) return symbol;
  size_t begin = plain;
  for (const uint8_t each : bits.first(symbol - plain)) begin += size_t{1} << each;
  return begin + in.take(bits[symbol - plain]);
}

uint64_t read_little(ByteReader& in, size_t bytes) {
  char word[8] = {};
  in.bytes(bytes).copy(word, sizeof word);
  return load_little<uint64_t>(word);
}

// --- a frame: codes and distances go on from block to block ------------------------------------------------------------

class Frame {
 public:
  bool begin_with(BytesView dictionary) {
    ByteReader in(dictionary);
    dictionary_ = dictionary;
    if (in.little<uint32_t>() != kDictionaryMagic) return true;
    dictionary_id_ = in.little<uint32_t>();
    if (!huffman_.read(in)) return false;
    for (const Number n : {distance, length, literals})
      if (!codes_[n].read(in, kAlphabets[n].bits_max, kAlphabets[n].symbols)) return false;
    for (uint32_t& each : recent_) each = in.little<uint32_t>();
    dictionary_ = in.rest();
    return !in.bad();
  }

  bool read(ByteReader& in, size_t bytes_max, Bytes& out) {
    constexpr uint8_t kOneSegment = 0x20, kReserved = 0x08, kChecksum = 0x04;
    const uint8_t flags = in.u8();
    if ((flags & kOneSegment) == 0) in.u8();
    const uint64_t wanted_dictionary = read_little(in, size_t{1} << (flags & 3) >> 1);
    const size_t size_bytes = flags >> 6 == 0 && (flags & kOneSegment) == 0 ? 0 : size_t{1} << (flags >> 6);
    const uint64_t told_bytes = read_little(in, size_bytes) + (size_bytes == 2 ? 256 : 0);
    if ((flags & kReserved) != 0 || (wanted_dictionary != 0 && wanted_dictionary != dictionary_id_)) return false;
    BoundedOutput output(out, bytes_max, dictionary_);
    for (bool last = false; !last;) {
      const auto head = static_cast<uint32_t>(read_little(in, 3));
      last = (head & 1) != 0;
      if (!read_block(head >> 1 & 3, head >> 3, in, output) || in.bad()) return false;
    }
    const BytesView content = output.added();
    if (size_bytes != 0 && told_bytes != content.size()) return false;
    return (flags & kChecksum) == 0 || in.little<uint32_t>() == static_cast<uint32_t>(xxh64_of(content));
  }

 private:
  bool read_block(uint32_t kind, size_t bytes, ByteReader& in, BoundedOutput& out) {
    if (bytes > kBlockBytesMax || kind == 3) return false;
    if (kind == 0) return out.add(in.bytes(bytes));
    if (kind == 1) return out.fill(bytes, static_cast<char>(in.u8()));
    ByteReader block(in.bytes(bytes));
    return read_literals(block) && read_sequences(block, out);
  }

  // As they are, one repeated, coded, or coded as those of the block before; the coded ones in one stream or in four.
  bool read_literals(ByteReader& in) {
    BitReader head(in.rest());
    const uint32_t kind = head.take(2), form = head.peek(2);
    const bool is_coded = kind >= 2, is_short = !is_coded && form % 2 == 0;
    head.skip(is_short ? 1 : 2);
    const uint32_t bits = is_short ? 5 : is_coded ? std::max(10u, 6 + 4 * form) : 8 + 4 * form;
    const size_t count = head.take(bits), coded_bytes = is_coded ? head.take(bits) : 0;
    in.bytes(head.bytes_begun());
    literals_.clear();
    if (count > kBlockBytesMax) return false;
    if (kind == 0) literals_ = in.bytes(count);
    if (kind == 1) literals_.assign(count, static_cast<char>(in.u8()));
    if (!is_coded) return !in.bad();
    ByteReader coded(in.bytes(coded_bytes));
    if (kind == 2 && !huffman_.read(coded)) return false;
    if (form != 0) {
      ByteReader sizes(coded.bytes(6));
      for (int i = 0; i < 3; ++i)
        if (!huffman_.decode(coded.bytes(sizes.little<uint16_t>()), (count + 3) / 4, literals_)) return false;
    }
    return literals_.size() <= count && huffman_.decode(coded.rest(), count - literals_.size(), literals_);
  }

  // The usual one, of one symbol, described here, or that of the block before.
  bool read_code(Number n, uint32_t kind, ByteReader& in) {
    const Alphabet& alphabet = kAlphabets[n];
    if (kind == 0) codes_[n].make(alphabet.usual, alphabet.usual_bits);
    if (kind == 1) codes_[n].make_constant(in.u8());
    if (kind == 2) return codes_[n].read(in, alphabet.bits_max, alphabet.symbols);
    return !codes_[n].empty() && codes_[n].symbol(0) < alphabet.symbols;
  }

  bool read_sequences(ByteReader& in, BoundedOutput& out) {
    size_t count = in.u8();
    if (count == 255)
      count = size_t{0x7F00} + in.little<uint16_t>();
    else if (count >= 128)
      count = (count - 128) << 8 | in.u8();
    if (count == 0) return !in.bad() && in.done() && out.add(literals_);
    const uint8_t kinds = in.u8();
    for (const Number n : {literals, distance, length})
      if (!read_code(n, kinds >> (6 - 2 * n) & 3, in)) return false;
    BackwardBitReader bits(in.rest());
    std::array<uint32_t, 3> states{};
    for (const Number n : {literals, distance, length}) states[n] = codes_[n].first_state(bits);
    ByteReader unused(literals_);
    while (count-- > 0) {
      const auto symbol = [&](Number n) { return codes_[n].symbol(states[n]); };
      const uint32_t told = (1u << symbol(distance)) + bits.take(symbol(distance));
      const size_t copied = 3 + number_of(symbol(length), 32, kLengthBits, bits);
      const BytesView first = unused.bytes(number_of(symbol(literals), 16, kLiteralsBits, bits));
      if (bits.bad() || unused.bad() || !out.add(first) || !out.copy(distance_of(told, first.empty()), copied))
        return false;
      for (const Number n : {literals, length, distance})
        if (count > 0) states[n] = codes_[n].next_state(states[n], bits);
    }
    return bits.done() && out.add(unused.rest());
  }

  // 1 to 3 name one of the last three; without literals the next one, and then the newest less one.
  uint32_t distance_of(uint32_t told, bool without_literals) {
    const uint32_t which = told > 3 ? 3 : told - (without_literals ? 0 : 1);
    const uint32_t found = told > 3 ? told - 3 : which == 3 ? recent_[0] - 1 : recent_[which];
    for (uint32_t i = std::min(which, 2u); i > 0; --i) recent_[i] = recent_[i - 1];
    return recent_[0] = found;
  }

  BytesView dictionary_;
  uint32_t dictionary_id_ = 0;
  HuffmanCode huffman_;
  std::array<FseCode, 3> codes_;
  std::array<uint32_t, 3> recent_ = {1, 4, 8};
  Bytes literals_;
};

}  // namespace

bool unpack_zstd(BytesView packed, size_t bytes_max, Bytes& out, BytesView dictionary) {
  ByteReader in(packed);
  out.clear();
  do {
    const auto magic = in.little<uint32_t>();
    Frame frame;
    if ((magic & ~0xFu) == kSkippedMagic)
      in.bytes(in.little<uint32_t>());
    else if (magic != kFrameMagic || !frame.begin_with(dictionary) || !frame.read(in, bytes_max, out))
      return false;
  } while (!in.done());
  return !in.bad();
}

}  // namespace ringlet
