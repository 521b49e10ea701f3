// HashIndex: an open-addressing table of indexes into a vector whose elements have a `hash`. It is at most half full.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

namespace ringlet::ingest {

class HashIndex {
 public:
  static constexpr uint32_t kNone = UINT32_MAX;

  // Keeps its size for as many `elements` as it had.
  void clear(size_t elements) { slots_.assign(16 * elements < slots_.size() ? 0 : slots_.size(), kNone); }

  // The slot of the matching element, or an empty one for the element that the caller appends next.
  template <class Elements, class Matches>
  [[gnu::always_inline]] uint32_t& slot(const Elements& elements, uint64_t hash, Matches matches) {
    if (2 * elements.size() >= slots_.size()) grow(elements);
    for (auto at = static_cast<size_t>(hash);; ++at) {
      uint32_t& found = slots_[at & (slots_.size() - 1)];
      if (found == kNone || (elements[found].hash == hash && matches(elements[found]))) return found;
    }
  }

 private:
  template <class Elements>
  [[gnu::noinline]] void grow(const Elements& elements) {
    slots_.assign(std::max<size_t>(64, 4 * slots_.size()), kNone);
    for (uint32_t i = 0; i < elements.size(); ++i) {
      auto at = static_cast<size_t>(elements[i].hash);
      while (slots_[at & (slots_.size() - 1)] != kNone) ++at;
      slots_[at & (slots_.size() - 1)] = i;
    }
  }

  std::vector<uint32_t> slots_;
};

}  // namespace ringlet::ingest
