// Murmur3 as Cassandra has it, which takes the last bytes as signed ones. Every token depends on that: frozen.
#include "core/base/murmur3.h"

#include <algorithm>

namespace ringlet {
namespace {

constexpr uint64_t kC1 = 0x87c37b91114253d5u, kC2 = 0x4cf5ad432745937fu;

uint64_t final_mix(uint64_t k) {
  k ^= k >> 33;
  k *= 0xff51afd7ed558ccdu;
  k ^= k >> 33;
  k *= 0xc4ceb9fe1a85ec53u;
  return k ^ (k >> 33);
}

// The 1 to 8 bytes of the key before `end`. Each is sign-extended, which changes nothing in ASCII text.
uint64_t tail_word(BytesView key, size_t end, size_t count) {
  if (end >= 8) {
    const uint64_t word = load_little<uint64_t>(key.data() + end - 8) >> (64 - 8 * count);
    if ((word & 0x8080808080808080u) == 0) return word;
  }
  uint64_t word = 0;
  for (size_t i = 0; i < count; ++i)
    word ^= static_cast<uint64_t>(static_cast<int64_t>(static_cast<signed char>(key[end - count + i]))) << (8 * i);
  return word;
}

}  // namespace

Token token_of(BytesView key) {
  if (key.empty()) return Token{INT64_MIN};
  uint64_t h1 = 0, h2 = 0;
  size_t at = 0;
  for (; at + 16 <= key.size(); at += 16) {
    uint64_t k1 = load_little<uint64_t>(key.data() + at), k2 = load_little<uint64_t>(key.data() + at + 8);
    h1 ^= std::rotl(k1 * kC1, 31) * kC2;
    h1 = (std::rotl(h1, 27) + h2) * 5 + 0x52dce729;
    h2 ^= std::rotl(k2 * kC2, 33) * kC1;
    h2 = (std::rotl(h2, 31) + h1) * 5 + 0x38495ab5;
  }
  const size_t tail = key.size() - at, low = std::min<size_t>(tail, 8);
  if (tail > 8) h2 ^= std::rotl(tail_word(key, key.size(), tail - 8) * kC2, 33) * kC1;
  if (tail > 0) h1 ^= std::rotl(tail_word(key, at + low, low) * kC1, 31) * kC2;
  h1 ^= key.size();
  h2 ^= key.size();
  h1 += h2;
  h2 += h1;
  h1 = final_mix(h1) + final_mix(h2);
  const auto token = static_cast<int64_t>(h1);
  return Token{token == INT64_MIN ? INT64_MAX : token};
}

}  // namespace ringlet
