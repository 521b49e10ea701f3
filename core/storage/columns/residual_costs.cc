// SSE2 cannot count leading zeros, but a float holds 24 bits exactly, and its exponent is the position of the highest one.
#include "core/storage/columns/residual_costs.h"

namespace ringlet::columns {
namespace {

constexpr unsigned kExactBits = 24;
using Lanes = int32_t __attribute__((vector_size(16)));  // a comparison gives -1 or 0 in each
using FloatLanes = float __attribute__((vector_size(16)));
using WideLanes = uint64_t __attribute__((vector_size(32)));

Lanes load_lanes(const uint64_t* at) {
  WideLanes wide;
  std::memcpy(&wide, at, sizeof wide);
  return __builtin_convertvector(wide, Lanes);
}
Lanes highest_bit(Lanes values) {
  return (std::bit_cast<Lanes>(__builtin_convertvector(values, FloatLanes)) >> 23) - 127;
}
unsigned sum_of(Lanes lanes) { return static_cast<unsigned>(lanes[0] + lanes[1] + lanes[2] + lanes[3]); }

}  // namespace

ResidualSizes measure_residuals(std::span<const uint64_t> residuals, uint64_t bound) {
  Lanes widths{}, nonzero{};
  for (; bound >> kExactBits == 0 && residuals.size() >= 4; residuals = residuals.subspan(4)) {
    const Lanes values = load_lanes(residuals.data());
    widths += (highest_bit(values) + 1) & (values > 0);
    nonzero -= values > 0;
  }
  ResidualSizes sizes{sum_of(widths), sum_of(nonzero)};
  for (const uint64_t residual : residuals) {
    sizes.widths += width_of(residual);
    sizes.nonzero += residual != 0 ? 1 : 0;
  }
  return sizes;
}

unsigned total_rice_bits(std::span<const uint64_t> residuals, uint64_t bound, unsigned k) {
  Lanes lanes{};
  const auto shift = static_cast<int32_t>(k);
  for (; bound >> kExactBits == 0 && k <= kExactBits && residuals.size() >= 4; residuals = residuals.subspan(4)) {
    const Lanes quotients = load_lanes(residuals.data()) >> shift, is_long = quotients > 3;
    lanes += ((quotients & ~is_long) | ((3 + 2 * highest_bit(quotients - 2)) & is_long)) + (1 + shift);
  }
  unsigned bits = sum_of(lanes);
  for (const uint64_t residual : residuals) bits += rice_bits(residual, k);
  return bits;
}

}  // namespace ringlet::columns
