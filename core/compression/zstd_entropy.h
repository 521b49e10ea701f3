// The two kinds of codes in Zstandard (RFC 8878, section 4): finite state entropy (FSE) for numbers, Huffman for literals. Each is made of a
// description that stands before what it codes; a call that answers false has found none, and leaves a code that must not be used.
#pragma once

#include <span>
#include <vector>

#include "core/compression/bit_reader.h"

namespace ringlet {

class FseCode {
 public:
  // `shares`: how many of the 2^bits states each symbol has; -1 counts as one. REQUIRES: they add up.
  void make(std::span<const int16_t> shares, uint32_t bits);
  void make_constant(uint8_t symbol);
  [[nodiscard]] bool read(ByteReader& in, uint32_t bits_max, size_t symbols_max);
  bool empty() const { return states_.empty(); }

  uint32_t first_state(BackwardBitReader& in) const { return in.take(bits_); }
  uint8_t symbol(uint32_t state) const { return states_[state].symbol; }
  uint32_t next_state(uint32_t state, BackwardBitReader& in) const {
    return states_[state].next + in.take(states_[state].bits);
  }

 private:
  struct State {
    uint8_t symbol = 0, bits = 0;
    uint16_t next = 0;  // to which so many bits are added
  };
  std::vector<State> states_;
  uint32_t bits_ = 0;
};

class HuffmanCode {
 public:
  [[nodiscard]] bool read(ByteReader& in);
  // Appends. False: there is no code yet, or `stream` does not hold exactly `count` literals.
  [[nodiscard]] bool decode(BytesView stream, size_t count, Bytes& out) const;

 private:
  struct Entry {
    uint8_t symbol, bits;
  };
  std::vector<Entry> entries_;  // by the next bits_ bits
  uint32_t bits_ = 0;
};

}  // namespace ringlet
