// The unit that a file writes into the values of a column, as in 40%, 0.5 °C or $4.25. Such a column is text. Pure.
#pragma once

#include <string>

#include "cli/transfer/file_survey.h"

namespace ringlet::cli {

// That of the first value. Empty unless the column is text, and most of its sample is numbers with a unit.
std::string unit_of(const SurveyedColumn& sample);

}  // namespace ringlet::cli
