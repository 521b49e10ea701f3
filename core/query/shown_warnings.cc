// The list is short, so it is searched from the start.
#include "core/query/shown_warnings.h"

#include <algorithm>

namespace ringlet {

void ShownWarnings::add(std::span<const std::string> warnings) {
  constexpr size_t kKindsMax = 6;
  const auto first_word = [](std::string_view text) { return text.substr(0, text.find_first_of(" (")); };
  for (const std::string& warning : warnings) {
    const bool is_for_its_author = warning.ends_with("(see tombstone_warn_threshold)") ||
                                   warning.starts_with("Aggregation query used ") ||
                                   warning.starts_with("last() gives the oldest value");
    if (is_for_its_author || std::ranges::count(kept_, warning) != 0) continue;
    const auto alike = static_cast<size_t>(std::ranges::count(kept_, first_word(warning), first_word));
    if (alike < alike_max_ && kept_.size() < kKindsMax * alike_max_)
      kept_.push_back(warning);
    else
      has_more_ = true;
  }
}

std::vector<std::string> ShownWarnings::all() const {
  std::vector<std::string> warnings = kept_;
  if (has_more_) warnings.emplace_back("there are more warnings: select fewer series to see them");
  return warnings;
}

}  // namespace ringlet
