// The flag --only of roles and display links.
#pragma once

#include <string>
#include <vector>

#include "cli/words/usage.h"
#include "core/data/tag_limit.h"

namespace ringlet::cli {

inline constexpr const char* kOnlyFlagHelp =
    "repeat it, or separate pairs by commas, to require other tags or allow other values";

// Each word has the form in which lists show a limit.
inline Result<TagLimit> limit_of_flags(const std::vector<std::string>& words) {
  if (words.empty()) return TagLimit{};
  const std::string text = join_list(words, ",");
  // An empty word, as from an unset variable, must not mean that there is no limit.
  Result<TagLimit> limit = text.empty() ? limit_of_pairs(words) : limit_of_text(text);
  if (limit) return limit;
  return invalid("--only: " + limit.error().detail + (text.contains(',') ? ", with \\, for a comma in a value" : ""));
}

}  // namespace ringlet::cli
