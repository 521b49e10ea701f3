// PBKDF2 over mbedTLS' SHA-256. The library's own PBKDF2 hashes the padded key anew in each round, which is half of the work: here
// the two states that have taken it in are copied instead.
#include "core/catalog/logins/password_hash.h"

extern "C" {  // it forgets to say so itself
#include <mbedtls/constant_time.h>
}

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <optional>

#include "core/base/must.h"
#include "core/catalog/logins/bcrypt.h"
#include "core/catalog/logins/sha256.h"

namespace ringlet {
namespace {

constexpr std::string_view kPrefix = "$pbkdf2-sha256$i=";
constexpr size_t kBlockBytes = 64, kHashBytes = 32;
constexpr Duration kHashTime = millis(250);
using Digest = Sha256Digest;

const unsigned char* raw(BytesView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

// HMAC-SHA-256 under one key, for many texts.
class Hmac {
 public:
  explicit Hmac(BytesView key) {
    std::array<unsigned char, kBlockBytes> block{};
    if (key.size() > kBlockBytes) {
      Sha256 long_key;
      long_key.add(raw(key), key.size());
      Digest digest;
      long_key.finish(digest);
      std::ranges::copy(digest, block.begin());
    } else {
      std::ranges::copy(key, block.begin());
    }
    for (unsigned char& byte : block) byte ^= 0x36;
    inner_.add(block.data(), block.size());
    for (unsigned char& byte : block) byte ^= 0x36 ^ 0x5c;
    outer_.add(block.data(), block.size());
  }
  void operator()(const unsigned char* text, size_t size, Digest& digest) const {
    Sha256 inner(inner_), outer(outer_);
    inner.add(text, size);
    inner.finish(digest);
    outer.add(digest.data(), digest.size());
    outer.finish(digest);
  }

 private:
  Sha256 inner_, outer_;
};

BytesView view(const Digest& digest) { return {reinterpret_cast<const char*>(digest.data()), digest.size()}; }

Digest pbkdf2(BytesView password, BytesView salt, uint32_t rounds) {
  const Hmac hmac(password);
  Bytes first(salt);
  ByteWriter(first).big<uint32_t>(1);  // the only block: the hash is as long as SHA-256's
  Digest round;
  hmac(raw(first), first.size(), round);
  Digest sum = round;
  for (uint32_t i = 1; i < rounds; ++i) {
    hmac(round.data(), round.size(), round);
    for (size_t b = 0; b < sum.size(); ++b) sum[b] ^= round[b];
  }
  return sum;
}

struct Stored {
  uint32_t rounds = 0;
  Bytes salt, hash;
};

std::optional<Stored> parse(std::string_view text) {
  if (!text.starts_with(kPrefix)) return std::nullopt;
  text.remove_prefix(kPrefix.size());
  Stored stored;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), stored.rounds);
  if (error != std::errc{} || stored.rounds < kHashRoundsLeast || stored.rounds > kHashRoundsMost) return std::nullopt;
  text.remove_prefix(static_cast<size_t>(end - text.data()));
  constexpr size_t kSaltAt = 1, kSaltEnd = kSaltAt + 2 * kHashSaltBytes, kEnd = kSaltEnd + 1 + 2 * kHashBytes;
  if (text.size() != kEnd || text[0] != '$' || text[kSaltEnd] != '$') return std::nullopt;
  if (!from_hex(text.substr(kSaltAt, 2 * kHashSaltBytes), stored.salt) ||
      !from_hex(text.substr(kSaltEnd + 1), stored.hash))
    return std::nullopt;
  return stored;
}

}  // namespace

bool is_password_hash(std::string_view stored) { return parse(stored) || is_bcrypt_hash(stored, kBcryptCostMost); }

bool wants_new_hash(std::string_view stored, uint32_t rounds) {
  if (const auto parsed = parse(stored)) return parsed->rounds < rounds / 2;
  // A guess at bcrypt's cost 10 takes about as long as one at kHashRoundsLeast, and each step doubles that.
  constexpr int kCostOfLeastRounds = 10;
  return is_bcrypt_hash(stored, kCostOfLeastRounds - 1 + static_cast<int>(std::bit_width(rounds / kHashRoundsLeast)));
}

bool same_bytes(BytesView a, BytesView b) {
  return a.size() == b.size() && mbedtls_ct_memcmp(a.data(), b.data(), a.size()) == 0;
}

Bytes hmac_sha256(BytesView key, BytesView text) {
  Digest digest;
  Hmac{key}(raw(text), text.size(), digest);
  return Bytes(view(digest));
}

uint32_t measured_hash_rounds(const Clock& clock) {
  constexpr uint32_t kSample = 1000, kSamples = 16;
  constexpr Duration kNoClock = micros(25);  // no processor is that fast: this is a simulated clock, which stands still
  Duration took = kHashTime;
  for (uint32_t i = 0; i < kSamples; ++i) {  // the fastest sample is one that no other thread or CPU limit interrupted
    const Instant begun = clock.now();
    (void)pbkdf2("measured", "0123456789abcdef", kSample);
    took = std::min(took, clock.now() - begun);
    if (took < kNoClock) return kHashRoundsLeast;
  }
  const int64_t rounds = kSample * kHashTime.nanos / took.nanos / 1000 * 1000;
  return static_cast<uint32_t>(std::clamp<int64_t>(rounds, kHashRoundsLeast, kHashRoundsMost));
}

std::string hash_password(std::string_view password, BytesView salt, uint32_t rounds) {
  MUST(salt.size() == kHashSaltBytes && rounds >= kHashRoundsLeast);
  return std::string(kPrefix) + std::to_string(rounds) + "$" + to_hex(salt) + "$" +
         to_hex(view(pbkdf2(password, salt, rounds)));
}

bool is_password(std::string_view password, std::string_view stored, uint32_t rounds_of_others) {
  if (is_bcrypt_hash(stored, kBcryptCostMost)) return is_bcrypt_password(password, stored);
  const auto parsed = parse(stored);
  const Stored known = parsed.value_or(Stored{rounds_of_others, Bytes(kHashSaltBytes, '\0'), Bytes(kHashBytes, '\0')});
  const bool same = same_bytes(view(pbkdf2(password, known.salt, known.rounds)), known.hash);
  return parsed.has_value() && same;
}

}  // namespace ringlet
