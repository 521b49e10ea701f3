// Edit distance with swapped neighbours. One letter in three may be wrong, and one in any word.
#include "core/base/nearest.h"

#include <algorithm>

#include "core/base/ascii.h"

namespace ringlet {
namespace {

constexpr size_t kWordMax = 64;  // nobody mistypes a longer one into a command

}  // namespace

size_t typing_distance(std::string_view first, std::string_view second) {
  const std::string a = lower_case(first.substr(0, kWordMax)), b = lower_case(second.substr(0, kWordMax));
  std::vector<std::vector<size_t>> distance(a.size() + 1, std::vector<size_t>(b.size() + 1));
  for (size_t i = 0; i <= a.size(); ++i) {
    for (size_t j = 0; j <= b.size(); ++j) {
      if (i == 0 || j == 0) {
        distance[i][j] = i + j;
        continue;
      }
      distance[i][j] = std::min(
          {distance[i - 1][j] + 1, distance[i][j - 1] + 1, distance[i - 1][j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1)});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
        distance[i][j] = std::min(distance[i][j], distance[i - 2][j - 2] + 1);
    }
  }
  return distance[a.size()][b.size()];
}

std::string nearest(std::string_view word, const std::vector<std::string>& known) {
  std::string best;
  size_t best_distance = std::max<size_t>(1, word.size() / 3) + 1;
  for (const std::string& candidate : known) {
    const bool begins_so = word.size() >= 2 && lower_case(candidate).starts_with(lower_case(word));
    const size_t distance = begins_so ? 1 : typing_distance(word, candidate);
    if (distance >= best_distance) continue;
    best_distance = distance;
    best = candidate;
  }
  return best;
}

}  // namespace ringlet
