// Descriptions are checked until the table is whole; from then on any bits lead to one of its entries.
#include "core/compression/zstd_entropy.h"

#include <array>

namespace ringlet {
namespace {

constexpr uint32_t kHuffmanBitsMax = 11, kWeightStateBitsMax = 6;
constexpr size_t kWeightsMax = 255;  // the last symbol's is what is missing

uint32_t width_of(uint32_t number) { return 32 - static_cast<uint32_t>(std::countl_zero(number)); }

// A number from 0 to `most`: the small ones take one bit less.
uint32_t read_up_to(uint32_t most, BitReader& in) {
  const uint32_t bits = width_of(most), short_ones = (1u << bits) - 1 - most;
  if (in.peek(bits - 1) < short_ones) return in.take(bits - 1);
  const uint32_t number = in.take(bits);
  return number >> (bits - 1) != 0 ? number - short_ones : number;
}

// Four bits each, or coded by two states that take turns.
bool read_weights(ByteReader& in, std::vector<uint8_t>& weights) {
  const uint8_t head = in.u8();
  if (head >= 128) {
    for (uint8_t pair = 0; weights.size() < head - 127u;) {
      pair = weights.size() % 2 == 0 ? in.u8() : static_cast<uint8_t>(pair << 4);
      weights.push_back(pair >> 4);
    }
    return !in.bad();
  }
  ByteReader coded(in.bytes(head));
  FseCode code;
  if (!code.read(coded, kWeightStateBitsMax, kHuffmanBitsMax + 1)) return false;
  BackwardBitReader bits(coded.rest());
  uint32_t state = code.first_state(bits), other = code.first_state(bits);
  if (bits.bad()) return false;
  while (!bits.bad() && weights.size() < kWeightsMax) {
    weights.push_back(code.symbol(state));
    state = code.next_state(state, bits);
    std::swap(state, other);
  }
  weights.push_back(code.symbol(state));
  return weights.size() <= kWeightsMax;
}

}  // namespace

void FseCode::make(std::span<const int16_t> shares, uint32_t bits) {
  const uint32_t size = 1u << bits, step = size / 2 + size / 8 + 3;
  bits_ = bits;
  states_.assign(size, {});
  uint32_t spread_end = size, at = 0;
  for (size_t symbol = 0; symbol < shares.size(); ++symbol)
    if (shares[symbol] < 0) states_[--spread_end].symbol = static_cast<uint8_t>(symbol);
  std::array<uint16_t, 256> seen{};
  for (size_t symbol = 0; symbol < shares.size(); ++symbol) {
    seen[symbol] = static_cast<uint16_t>(std::abs(shares[symbol]));
    for (int i = 0; i < shares[symbol]; ++i) {
      states_[at].symbol = static_cast<uint8_t>(symbol);
      do at = (at + step) % size;
      while (at >= spread_end);
    }
  }
  for (State& state : states_) {
    const uint32_t number = seen[state.symbol]++;
    state.bits = static_cast<uint8_t>(bits + 1 - width_of(number));
    state.next = static_cast<uint16_t>((number << state.bits) - size);
  }
}

void FseCode::make_constant(uint8_t symbol) {
  bits_ = 0;
  states_.assign(1, {.symbol = symbol});
}

bool FseCode::read(ByteReader& in, uint32_t bits_max, size_t symbols_max) {
  BitReader description(in.rest());
  const uint32_t bits = description.take(4) + 5;
  if (bits > bits_max) return false;
  std::vector<int16_t> shares;
  for (uint32_t left = 1u << bits; left > 0;) {
    if (shares.size() >= symbols_max) return false;
    const auto share = static_cast<int16_t>(static_cast<int>(read_up_to(left + 1, description)) - 1);
    shares.push_back(share);
    left -= static_cast<uint32_t>(std::abs(share));
    for (uint32_t zeros = 3; share == 0 && zeros == 3 && shares.size() < symbols_max;) {
      zeros = description.take(2);
      shares.resize(shares.size() + zeros);
    }
  }
  in.bytes(description.bytes_begun());
  if (in.bad()) return false;
  make(shares, bits);
  return true;
}

// A symbol of weight w has 2^(w - 1) entries, the lightest ones first; all together are a power of two.
bool HuffmanCode::read(ByteReader& in) {
  std::vector<uint8_t> weights;
  if (!read_weights(in, weights)) return false;
  uint32_t taken = 0;
  for (const uint8_t weight : weights) taken += 1u << weight >> 1;
  bits_ = width_of(taken);
  const uint32_t missing = (1u << bits_) - taken;
  if (taken == 0 || bits_ > kHuffmanBitsMax || !std::has_single_bit(missing)) return false;
  weights.push_back(static_cast<uint8_t>(width_of(missing)));
  entries_.clear();
  for (uint32_t weight = 1; weight <= bits_; ++weight)
    for (size_t symbol = 0; symbol < weights.size(); ++symbol)
      for (uint32_t i = 0; weights[symbol] == weight && i < 1u << (weight - 1); ++i)
        entries_.push_back({static_cast<uint8_t>(symbol), static_cast<uint8_t>(bits_ + 1 - weight)});
  return true;
}

bool HuffmanCode::decode(BytesView stream, size_t count, Bytes& out) const {
  if (entries_.empty()) return false;
  BackwardBitReader in(stream);
  for (size_t i = 0; i < count && !in.bad(); ++i) {
    const Entry entry = entries_[in.peek(bits_)];
    out += static_cast<char>(entry.symbol);
    in.skip(entry.bits);
  }
  return in.done();
}

}  // namespace ringlet
