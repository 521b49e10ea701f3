// How an index reads text, by its options: letters of either case, form or accent alike, and a text as the terms between delimiters.
// Cassandra's case_sensitive, normalize, ascii and DelimiterAnalyzer.
#pragma once

#include <string>
#include <string_view>

#include "core/data/schema.h"

namespace ringlet::cql {

struct TextRules {
  bool any_case = false, any_form = false, any_accent = false;  // letter_forms.h
  std::string delimiter;                                        // none: the text is one term
  bool folds() const { return any_case || any_form || any_accent; }
};

TextRules text_rules_of(const TableIndex& index);

// Is a term of `text` the wanted one? `like`: a '%' at the beginning or the end of `wanted` stands for anything; elsewhere it is a character.
bool has_term(const TextRules& rules, std::string_view text, std::string_view wanted, bool like);

}  // namespace ringlet::cql
