// Parses and decodes sequences. Parsing checks that every group lies inside the bits, and decoding stays inside its group.
#include "core/storage/columns/sequence.h"

#include "core/base/word_loops.h"

namespace ringlet::columns {
namespace {

uint32_t residuals_of(const ParsedGroup& group, uint32_t values) {
  return group.predictor == Predictor::delta ? values - 1 : values;
}

bool parse_mode(BitReader& in, ParsedGroup& group) {
  if (in.flag()) return true;
  const uint64_t mode = in.bits(11);
  const uint64_t predictor = mode & 3, code = mode >> 2 & 3, parameter = mode >> 4;
  if (predictor > 2 || code > 2 || parameter > (code == 0 ? 64u : 63u)) return false;
  group.predictor = static_cast<Predictor>(predictor);
  group.code = static_cast<Code>(code);
  group.parameter = static_cast<uint8_t>(parameter);
  return true;
}

bool read_residuals(const char* bits, const ParsedGroup& group, uint32_t count, uint64_t* out) {
  BitReader in(bits, group.begin, group.begin + group.bits);
  const unsigned parameter = group.parameter;
  bool is_corrupt = false;
  switch (group.code) {
    case Code::packed:
      if (parameter <= kUnpackBitsMax && count * parameter <= group.bits)
        word_loops().unpack(bits, group.begin, parameter, {out, count});
      else
        for (uint32_t i = 0; i < count; ++i) out[i] = in.bits(parameter);
      break;
    case Code::rice:
      in.rice_run(parameter, count, out);
      break;
    case Code::sparse:
      std::fill_n(out, count, 0);
      for (uint64_t least = 0; !in.at_end();) {
        const uint64_t index = in.bits(6);
        if (index >= count) break;
        is_corrupt |= index < least;  // scan_residuals() relies on the order
        least = index + 1;
        out[index] = in.number() + 1;
      }
      break;
  }
  is_corrupt |= in.bad();
  return !is_corrupt;
}

// The residual at `index`, or with `sums` the sum of the signed residuals before it.
template <bool kSums>
uint64_t scan_residuals(BitReader& in, const ParsedGroup& group, uint32_t index) {
  const unsigned parameter = group.parameter;
  uint64_t result = 0;
  switch (group.code) {
    case Code::packed:
      if (!kSums) in.skip(uint64_t{index} * parameter);
      if (!kSums) return in.bits(parameter);
      for (uint32_t i = 0; i < index && parameter != 0; ++i) result += unfold_sign(in.bits(parameter));
      break;
    case Code::rice:
      for (uint32_t i = 0; i < index; ++i) result += unfold_sign(in.rice(parameter));
      if (!kSums) return in.rice(parameter);
      break;
    case Code::sparse:
      while (!in.at_end()) {
        const uint64_t at = in.bits(6);
        if (at > index || (kSums && at == index)) break;
        const uint64_t residual = in.number() + 1;
        if (at == index) return residual;
        if (kSums) result += unfold_sign(residual);
      }
      break;
  }
  return result;
}

}  // namespace

ParsedSequence parse_sequence(BitReader& in, uint32_t count, Bytes& groups) {
  ParsedSequence sequence;
  sequence.base = in.signed_number();
  sequence.step = in.signed_number();
  sequence.factor = in.number();
  if (sequence.factor == 0) return sequence;
  size_t at = groups.size();
  sequence.first_group = static_cast<uint32_t>(at / sizeof(ParsedGroup));
  groups.resize(at + groups_of(count) * sizeof(ParsedGroup));
  ParsedGroup group;
  for (uint32_t first = 0; first < count; first += kGroupRows, at += sizeof group) {
    if (!parse_mode(in, group)) in.fail();
    group.anchor += in.signed_number();
    const uint32_t residuals = residuals_of(group, std::min(count - first, kGroupRows));
    uint32_t bits = group.code == Code::packed ? residuals * group.parameter : in.number_up_to(UINT16_MAX / 2);
    if (group.code == Code::rice) bits += residuals * (group.parameter + 1u);
    group.begin = in.position();
    group.bits = static_cast<uint16_t>(bits);
    in.skip(bits);
    if (in.bad()) break;
    std::memcpy(groups.data() + at, &group, sizeof group);
  }
  return sequence;
}

bool SequenceReader::read_group(const ParsedSequence& sequence, uint32_t index, uint32_t count, uint64_t* out) const {
  const uint64_t step = sequence.step, factor = sequence.factor;
  uint64_t line = sequence.base + step * index * kGroupRows;
  const ParsedGroup group = factor == 0 ? ParsedGroup{} : groups[sequence.first_group + index];
  line += factor * group.anchor;
  if (group.bits == 0) {
    for (uint32_t i = 0; i < count; ++i, line += step) out[i] = line;
    return true;
  }
  const uint32_t residuals = residuals_of(group, count);
  if (!read_residuals(bits, group, residuals, out + (count - residuals))) return false;
  switch (group.predictor) {
    case Predictor::offset:
      for (uint32_t i = 0; i < count; ++i, line += step) out[i] = line + factor * out[i];
      break;
    case Predictor::centered:
      for (uint32_t i = 0; i < count; ++i, line += step) out[i] = line + factor * unfold_sign(out[i]);
      break;
    case Predictor::delta:
      out[0] = line;
      for (uint32_t i = 1; i < count; ++i) out[i] = line += step + factor * unfold_sign(out[i]);
      break;
  }
  return true;
}

bool SequenceReader::add_one(const ParsedSequence& sequence, uint32_t index, uint64_t& sum) const {
  const ParsedGroup group = groups[sequence.first_group + index / kGroupRows];
  if (group.bits == 0 || (group.predictor == Predictor::delta && index % kGroupRows == 0)) {
    sum += sequence.factor * group.anchor;
    return true;
  }
  BitReader in(bits, group.begin, group.begin + group.bits);
  uint64_t z = group.predictor == Predictor::delta ? scan_residuals<true>(in, group, index % kGroupRows)
                                                   : scan_residuals<false>(in, group, index % kGroupRows);
  if (group.predictor == Predictor::centered) z = unfold_sign(z);
  sum += sequence.factor * (group.anchor + z);
  return !in.bad();
}

}  // namespace ringlet::columns
