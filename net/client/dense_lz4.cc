// Greedy, with chains of the earlier positions whose four bytes have the same hash.
#include "net/client/dense_lz4.h"

#include <algorithm>
#include <vector>

#include "core/base/must.h"

namespace ringlet::client {
namespace {

// The format's rules: a block ends with five literals, and no match starts in its last twelve bytes.
constexpr size_t kMatchBytesMin = 4, kLastLiterals = 5, kEndBytes = 12, kInToken = 15;
constexpr unsigned kHashBits = 12, kCandidatesMax = 24;
constexpr uint16_t kNowhere = UINT16_MAX;

void append_long_length(size_t length, Bytes& out) {
  if (length < kInToken) return;
  out.append((length - kInToken) / 255, '\xFF');
  out.push_back(static_cast<char>((length - kInToken) % 255));
}

void append_literals(BytesView literals, size_t match_code, Bytes& out) {
  out.push_back(static_cast<char>(std::min(literals.size(), kInToken) << 4 | std::min(match_code, kInToken)));
  append_long_length(literals.size(), out);
  out += literals;
}

}  // namespace

void append_dense_lz4(BytesView plain, Bytes& out) {
  MUST(plain.size() <= kDenseLz4BytesMax);
  std::vector<uint16_t> newest(size_t{1} << kHashBits, kNowhere), earlier(plain.size());
  size_t done = 0;
  for (size_t at = 0; at + kEndBytes < plain.size(); ++at) {
    const uint32_t hash = load_little<uint32_t>(&plain[at]) * 0x9E3779B1u >> (32 - kHashBits);
    earlier[at] = std::exchange(newest[hash], static_cast<uint16_t>(at));
    if (at < done) continue;
    size_t longest = 0, distance = 0;
    for (size_t from = earlier[at], tried = 0; from != kNowhere && tried < kCandidatesMax;
         from = earlier[from], ++tried) {
      if (plain[from + longest] != plain[at + longest]) continue;
      size_t length = 0;
      while (at + length + kLastLiterals < plain.size() && plain[from + length] == plain[at + length]) ++length;
      if (length <= longest) continue;
      longest = length;
      distance = at - from;
    }
    if (longest < kMatchBytesMin) continue;
    append_literals(plain.substr(done, at - done), longest - kMatchBytesMin, out);
    ByteWriter(out).little(static_cast<uint16_t>(distance));
    append_long_length(longest - kMatchBytesMin, out);
    done = at + longest;
  }
  append_literals(plain.substr(done), 0, out);
}

}  // namespace ringlet::client
