// The newest day is not over, and counts for nothing.
#include "core/features/health/card_life.h"

#include <algorithm>

namespace ringlet {

std::optional<double> card_seconds_left(const FlashCard& card, uint64_t written_bytes, const FlashDays& days) {
  const auto& known = days.days();
  if (known.size() <= kCardDaysLeast) return std::nullopt;
  uint64_t lately = 0;
  for (size_t i = 0; i + 1 < known.size(); ++i) lately += known[i].written.total();
  if (lately == 0) return std::nullopt;
  const double pace = static_cast<double>(lately) / static_cast<double>(known.size() - 1) / 86400;
  const double bears = static_cast<double>(card.bytes) * kCardRewrites;
  const double left =
      card.used_percent ? bears * (100 - *card.used_percent) / 100 : bears - static_cast<double>(written_bytes);
  return std::max(left, 0.0) / pace;
}

}  // namespace ringlet
