// Words for suggestions and choices.
#include "cli/words/nearest.h"

namespace ringlet::cli {

std::string did_you_mean(std::string_view word, const std::vector<std::string>& known) {
  const std::string meant = nearest(word, known);
  return meant.empty() ? "" : ": did you mean " + meant + "?";
}

std::string choices_in_words(std::string_view choices) {
  std::string words(choices);
  const size_t last = words.rfind('|');
  for (size_t at = words.size(); at-- > 0;)
    if (words[at] == '|') words.replace(at, 1, at == last ? " or " : ", ");
  return words;
}

}  // namespace ringlet::cli
