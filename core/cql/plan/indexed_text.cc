// Options to rules, and the rules applied to one text.
#include "core/cql/plan/indexed_text.h"

#include "core/data/folded_index.h"
#include "core/data/letter_forms.h"

namespace ringlet::cql {
namespace {

bool is_like(std::string_view term, std::string_view pattern) {
  const bool open_end = pattern.ends_with('%');
  if (open_end) pattern.remove_suffix(1);
  const bool open_start = pattern.starts_with('%');
  if (open_start) pattern.remove_prefix(1);
  if (open_start && open_end) return term.find(pattern) != term.npos;
  if (open_start) return term.ends_with(pattern);
  return open_end ? term.starts_with(pattern) : term == pattern;
}

std::string folded(const TextRules& rules, std::string_view written) {
  std::string text = rules.any_form ? decomposed_letters(written) : std::string(written);
  if (rules.any_accent) text = ascii_letters(text, rules.any_form);
  return rules.any_case ? lower_letters(text) : text;
}

}  // namespace

TextRules text_rules_of(const TableIndex& index) {
  const Folding folding = folding_of(index);
  const auto delimiter = index.options.find("delimiter");
  return {folding.any_case, folding.any_form, folding.any_accent,
          delimiter == index.options.end() ? std::string() : delimiter->second};
}

bool has_term(const TextRules& rules, std::string_view text, std::string_view wanted, bool like) {
  const std::string folded_text = folded(rules, text), folded_wanted = folded(rules, wanted);
  // A pattern that has delimiters itself is meant for the whole text.
  const bool whole = rules.delimiter.empty() || folded_wanted.find(rules.delimiter) != folded_wanted.npos;
  for (std::string_view left = folded_text;;) {
    const size_t end = whole ? left.npos : left.find(rules.delimiter);
    const std::string_view term = left.substr(0, end);
    if (like ? is_like(term, folded_wanted) : term == folded_wanted) return true;
    if (end == left.npos) return false;
    left.remove_prefix(end + rules.delimiter.size());
  }
}

}  // namespace ringlet::cql
