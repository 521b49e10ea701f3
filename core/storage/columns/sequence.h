// A sequence of 64-bit integers, the one coder that every part of a column block uses. All arithmetic wraps, so any values come back
// exactly. The values form groups of 64, and each group decodes without the others. Frozen: part of the sstable format.
//
// Value i is base + step * i + factor * z(i). The codes are those of bit_stream.h; the reader knows the number of values.
//
// Sequence
//   signed number   base
//   signed number   step
//   number          factor. If it is 0, nothing follows; else one group for every 64 values
// Group
//   1 bit           set: the mode of the group before. Else 2 bits predictor, 2 bits code, 7 bits parameter
//   signed number   the anchor, minus the anchor of the group before
//   number          unless the code is `packed`: the bits that the residuals take beyond parameter + 1 each (`rice`), or in all (`sparse`)
//   residuals r
// Predictor   0 offset: z = anchor + r.  1 centered: z = anchor + signed r.  2 delta: the first z is the anchor and has no residual; each
//             later one is the z before plus signed r
// Code        0 packed: `parameter` bits each.  1 rice(parameter).  2 sparse: for each residual that is not 0, in order, 6 bits index and number r - 1
#pragma once

#include <span>

#include "core/storage/columns/bit_stream.h"

namespace ringlet::columns {

inline constexpr uint32_t kGroupRows = 64;
constexpr uint32_t groups_of(uint32_t values) { return (values + kGroupRows - 1) / kGroupRows; }

enum class Predictor : uint8_t { offset = 0, centered = 1, delta = 2 };
enum class Code : uint8_t { packed = 0, rice = 1, sparse = 2 };

// `serial_penalty`: the bits per value that a group must save if reading one value means decoding those before it. It must save
// an eighth in any case.
void encode_sequence(std::span<const uint64_t> values, unsigned serial_penalty, BitWriter& out);

// What follows is the parsed form. It is stored in cached blocks at any alignment.
struct [[gnu::packed, gnu::may_alias]] ParsedSequence {
  uint64_t base = 0, step = 0, factor = 0;
  uint32_t first_group = 0;  // index among the groups of its block
};

struct [[gnu::packed, gnu::may_alias]] ParsedGroup {
  uint64_t anchor = 0;
  uint32_t begin = 0;  // of the residuals, in bits
  uint16_t bits = 0;
  Predictor predictor : 2 = Predictor::offset;
  Code code : 2 = Code::packed;
  uint8_t parameter = 0;
};

// Reads the headers of a sequence of `count` values, appends its groups to `groups` and skips the residuals. Errors leave `in` bad.
ParsedSequence parse_sequence(BitReader& in, uint32_t count, Bytes& groups);

// Decodes parsed sequences. Both calls return false if the residuals are corrupt.
struct SequenceReader {
  // Writes the first `count` values of a group.
  bool read_group(const ParsedSequence& sequence, uint32_t group, uint32_t count, uint64_t* out) const;
  bool read_one(const ParsedSequence& sequence, uint32_t index, uint64_t& out) const {
    out = sequence.base + sequence.step * index;
    return sequence.factor == 0 || add_one(sequence, index, out);
  }
  bool has_random_access(const ParsedSequence& sequence, uint32_t group) const {  // read_one() decodes no other value
    const ParsedGroup& parsed = groups[sequence.first_group + group];
    return parsed.code == Code::packed && (parsed.predictor != Predictor::delta || parsed.bits == 0);
  }
  bool add_one(const ParsedSequence& sequence, uint32_t index, uint64_t& sum) const;

  const char* bits = nullptr;  // that were parsed
  const ParsedGroup* groups = nullptr;
};

}  // namespace ringlet::columns
