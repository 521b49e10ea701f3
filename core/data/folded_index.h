// Indexes that take texts alike whatever their case, form or accents. The entries of such an index hold the plainest form of a text
// (letter_forms.h), which is the same for all options: the options decide when the rows that were found are looked at. Pure.
#pragma once

#include "core/data/schema.h"

namespace ringlet {

struct Folding {
  bool any_case = false, any_form = false, any_accent = false;
  bool any() const { return any_case || any_form || any_accent; }
};
Folding folding_of(const TableIndex& index);  // by Cassandra's options case_sensitive, normalize and ascii

// Parts that only entries have (value_index.h): of a text or a collection's texts, and of a map's keys. Frozen values.
inline constexpr IndexedPart kFoldedValues{6}, kFoldedKeys{7};
// The part that the entries of the column's index have.
IndexedPart part_of_entries(const TableIndex& index, const Column& column);
// The ordered form that entries of these two parts have of a text.
Bytes folded_form(BytesView text);

}  // namespace ringlet
