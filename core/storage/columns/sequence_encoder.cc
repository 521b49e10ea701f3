// Chooses a sequence's line and factor, and the cheapest mode of each group. All arithmetic is exact, so every processor
// writes the same bytes.
#include <array>
#include <numeric>
#include <utility>

#include "core/base/must.h"
#include "core/storage/columns/residual_costs.h"
#include "core/storage/columns/sequence.h"

namespace ringlet::columns {
namespace {

constexpr unsigned kModeBits = 11, kIndexBits = 6;
constexpr size_t kSamples = 9;
using Values = std::span<const uint64_t>;
using Samples = std::array<int64_t, kSamples>;

bool is_negative(uint64_t value) { return value >> 63 != 0; }
uint64_t magnitude(uint64_t value) { return is_negative(value) ? 0 - value : value; }

// An insertion sort without branches, which noise would mispredict.
[[gnu::noinline]] Samples sorted(Samples samples) {
#pragma unroll
  for (size_t end = 1; end < kSamples; ++end)
#pragma unroll
    for (size_t i = end; i > 0; --i) {
      const int64_t low = samples[i - 1], high = samples[i];
      samples[i - 1] = std::min(low, high);
      samples[i] = std::max(low, high);
    }
  return samples;
}

template <class At>
Samples sorted_samples(size_t count, At at) {
  Samples samples{};
  for (size_t i = 0; i < kSamples; ++i) samples[i] = static_cast<int64_t>(at((2 * i + 1) * count / (2 * kSamples)));
  return sorted(samples);
}

// The typical difference of a sequence that steadily rises or falls; else 0.
uint64_t step_of(Values values) {
  if (values.size() < 2) return 0;
  const Samples steps = sorted_samples(values.size() - 1, [values](size_t i) { return values[i + 1] - values[i]; });
  return steps.front() > 0 || steps.back() < 0 ? static_cast<uint64_t>(steps[kSamples / 2]) : 0;
}

uint64_t factor_of(Values values, uint64_t step) {
  uint64_t factor = 0, deviations = 0;
  for (size_t i = 1; i < values.size(); ++i) deviations |= values[i] - values[i - 1] - step;  // vectorized
  if (deviations == 0) return 0;
  for (size_t i = 1; i < values.size() && factor != 1; ++i) {
    const uint64_t difference = magnitude(values[i] - values[i - 1] - step);
    if (difference != 0 && (factor == 0 || difference % factor != 0)) factor = std::gcd(factor, difference);
  }
  return factor;
}

// Corrects the step by a multiple of the factor, from differences over long distances, in which jitter cancels out.
uint64_t refined_step(Values values, uint64_t step, uint64_t factor) {
  const size_t distance = std::min<size_t>(values.size() / 2, size_t{2} * kGroupRows);
  const auto drift = static_cast<uint64_t>(sorted_samples(values.size() - distance, [&](size_t i) {
    return values[i + distance] - values[i] - step * distance;
  })[kSamples / 2]);
  const uint64_t correction = (magnitude(drift) / factor + distance / 2) / distance * factor;
  return is_negative(drift) ? step - correction : step + correction;
}

// Whether most differences equal the step, as where a regular series has gaps.
bool is_mostly(Values values, uint64_t step) {
  const Samples steps = sorted_samples(values.size() - 1, [values](size_t i) { return values[i + 1] - values[i]; });
  return std::ranges::count(steps, static_cast<int64_t>(step)) > static_cast<int>(kSamples / 2);
}

// These two join several codes in a register before they write them.
void write_packed(Values values, unsigned width, BitWriter& out) {
  for (size_t i = 0; width != 0 && i < values.size();) {
    uint64_t word = 0;
    unsigned used = 0;
    for (; used + width <= 64 && i < values.size(); used += width) word |= values[i++] << used;
    out.bits(word, used);
  }
}

void write_rice(Values values, unsigned k, BitWriter& out) {
  uint64_t word = 0;
  unsigned used = 0;
  for (const uint64_t value : values) {
    const bool is_short = value >> k < 4 && k < 60;  // the quotient in unary, then k bits
    const auto zeros = static_cast<unsigned>(value >> k);
    if (!is_short || used + k > 60) out.bits(std::exchange(word, 0), std::exchange(used, 0));
    if (!is_short) {
      out.rice(value, k);
      continue;
    }
    word |= ((value & low_bits(k)) << 1 | 1) << (used + zeros);
    used += zeros + 1 + k;
  }
  out.bits(word, used);
}

struct Mode {
  Predictor predictor = Predictor::offset;
  Code code = Code::packed;
  unsigned parameter = 0;
  friend bool operator==(const Mode&, const Mode&) = default;
};

// One group under one predictor.
struct Residuals {
  Residuals(Predictor predictor, uint64_t anchor, Values z) : predictor(predictor), anchor(anchor) {
    count = static_cast<unsigned>(z.size()) - (predictor == Predictor::delta ? 1 : 0);
    if (predictor == Predictor::offset)
      for (unsigned i = 0; i < count; ++i) values[i] = z[i] - anchor;
    else if (predictor == Predictor::centered)
      for (unsigned i = 0; i < count; ++i) values[i] = fold_sign(z[i] - anchor);
    else
      for (unsigned i = 0; i < count; ++i) values[i] = fold_sign(z[i + 1] - z[i]);
    uint64_t bits = 0;
    for (const uint64_t residual : view()) bits |= residual;
    all = bits;
    const ResidualSizes sizes = measure_residuals(view(), all);
    widths = sizes.widths;
    nonzero = sizes.nonzero;
  }
  Values view() const { return {values.data(), count}; }

  Predictor predictor;
  uint64_t anchor, all = 0;
  unsigned count = 0, widths = 0, nonzero = 0;
  std::array<uint64_t, kGroupRows> values;
};

class GroupEncoder {
 public:
  GroupEncoder(unsigned serial_penalty, BitWriter& out) : serial_penalty_(serial_penalty), out_(out) {}

  void encode(Values z) {
    best_ = {};
    const uint64_t least = std::ranges::min(z, {}, [](uint64_t value) { return static_cast<int64_t>(value); });
    const Residuals offset(Predictor::offset, least, z);
    consider_packed(offset);
    if (offset.all == 0) return write();
    const auto median = static_cast<uint64_t>(sorted_samples(z.size(), [z](size_t i) { return z[i]; })[kSamples / 2]);
    const Residuals centered(Predictor::centered, median, z), delta(Predictor::delta, z[0], z);
    consider_packed(delta);
    const unsigned narrowest = std::min({offset.widths, centered.widths, delta.widths});
    for (const Residuals* residuals : {&offset, &centered, &delta})
      if (residuals->widths <= narrowest + z.size() / 2) consider_variable(*residuals);
    write();
  }

 private:
  struct Choice {
    const Residuals* residuals = nullptr;
    Mode mode;
    unsigned length = 0, cost = UINT32_MAX;  // length: the group's field of that meaning
  };

  void consider(const Residuals& residuals, Code code, unsigned parameter, unsigned bits) {
    const Mode mode{residuals.predictor, code, parameter};
    const unsigned length = code == Code::rice ? bits - residuals.count * (parameter + 1) : bits;
    unsigned cost = bits + (mode == mode_ ? 0 : kModeBits) + number_bits(fold_sign(residuals.anchor - anchor_));
    if (code != Code::packed) cost += number_bits(length);
    if (code == Code::sparse)
      cost += serial_penalty_ * residuals.nonzero;
    else if (code == Code::rice || (mode.predictor == Predictor::delta && bits != 0))
      cost += std::max(serial_penalty_ * residuals.count, bits / 8);
    if (cost < best_.cost) best_ = {&residuals, mode, length, cost};
  }

  void consider_packed(const Residuals& residuals) {
    consider(residuals, Code::packed, width_of(residuals.all), width_of(residuals.all) * residuals.count);
  }

  // The best Rice parameter is near the mean width of the residuals.
  void consider_variable(const Residuals& residuals) {
    if (residuals.nonzero <= residuals.count / 2) {
      unsigned bits = 0;
      for (const uint64_t residual : residuals.view())
        bits += residual == 0 ? 0 : kIndexBits + number_bits(residual - 1);
      consider(residuals, Code::sparse, 0, bits);
    }
    const unsigned low = std::clamp(residuals.widths / residuals.count, 1u, 63u) - 1;
    for (const unsigned k : {low, low + 1})
      consider(residuals, Code::rice, k, total_rice_bits(residuals.view(), residuals.all, k));
  }

  void write() {
    const auto& [residuals, mode, length, cost] = best_;
    out_.flag(mode == mode_);
    if (mode != mode_)
      out_.bits(static_cast<unsigned>(mode.predictor) | static_cast<unsigned>(mode.code) << 2 | mode.parameter << 4,
                kModeBits);
    out_.signed_number(residuals->anchor - anchor_);
    if (mode.code != Code::packed) out_.number(length);
    if (mode.code == Code::packed) write_packed(residuals->view(), mode.parameter, out_);
    if (mode.code == Code::rice) write_rice(residuals->view(), mode.parameter, out_);
    for (unsigned i = 0; mode.code == Code::sparse && i < residuals->count; ++i) {
      if (residuals->values[i] == 0) continue;
      out_.bits(i, kIndexBits);
      out_.number(residuals->values[i] - 1);
    }
    mode_ = mode;
    anchor_ = residuals->anchor;
  }

  const unsigned serial_penalty_;
  BitWriter& out_;
  Mode mode_;  // of the group before
  uint64_t anchor_ = 0;
  Choice best_;
};

}  // namespace

void encode_sequence(Values values, unsigned serial_penalty, BitWriter& out) {
  MUST(!values.empty());
  uint64_t step = step_of(values), factor = factor_of(values, step);
  if (step != 0 && factor != 0 && !is_mostly(values, step)) {
    step = refined_step(values, step, factor);
    factor = factor_of(values, step);
  }
  out.signed_number(values[0]);
  out.signed_number(step);
  out.number(factor);
  if (factor == 0) return;
  GroupEncoder groups(serial_penalty, out);
  std::array<uint64_t, kGroupRows> z;
  uint64_t sum = 0, line = values[0];
  for (size_t first = 0; first < values.size(); first += kGroupRows) {
    const size_t count = std::min<size_t>(values.size() - first, kGroupRows);
    for (size_t i = 0; i < count; ++i, line += step) z[i] = values[first + i] - line;
    for (size_t i = 0; factor != 1 && i < count; ++i) {
      const uint64_t difference = z[i] - sum * factor;
      if (difference != 0) sum += is_negative(difference) ? 0 - magnitude(difference) / factor : difference / factor;
      z[i] = sum;
    }
    groups.encode({z.data(), count});
  }
}

}  // namespace ringlet::columns
