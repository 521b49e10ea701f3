// Collects the warnings of the SELECTs behind a report or a tile, for the people who read it. Pure.
//
// Always holds
//   - each warning is kept once, and the list is bounded. Many warnings of one kind never crowd out another kind
//   - only advice for a statement's author is left out, which healthy use causes: about tombstones, aggregates of several partitions,
//     and last() in a table that sorts newest first
#pragma once

#include <span>
#include <string>
#include <vector>

namespace ringlet {

class ShownWarnings {
 public:
  explicit ShownWarnings(size_t alike_max) : alike_max_(alike_max) {}  // warnings are alike if their first words are

  void add(std::span<const std::string> warnings);
  std::vector<std::string> all() const;  // in their order. The last one says if some were left out

 private:
  size_t alike_max_;
  std::vector<std::string> kept_;
  bool has_more_ = false;
};

}  // namespace ringlet
