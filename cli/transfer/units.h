// The unit that a file writes into the values of a column, as in 40%, 0.5 °C or $4.25. Such a column is text. Pure.
#pragma once

#include <string>

#include "cli/transfer/sample_keys.h"

namespace ringlet::cli {

// That of the first value. Empty unless the column is text, and most of its sample is numbers with a unit.
std::string unit_of(const SurveyedColumn& sample);

void keep_readings_with_units_out(Columns& columns, size_t time);
// Empty unless the column has a unit. A label gets no note if the sample needs it, or if it follows from the other labels.
std::string note_on_unit(const Columns& columns, size_t i, const KeyParts& key, bool is_named_key);

}  // namespace ringlet::cli
