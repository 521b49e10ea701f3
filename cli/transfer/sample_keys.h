// Questions about a key, answered from the sample of a surveyed file. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "cli/transfer/file_survey.h"

namespace ringlet::cli {

using Columns = std::vector<SurveyedColumn>;

bool is_in(const KeyParts& key, KeyPart part);
// The column that sorts the rows, if it is a time.
std::optional<size_t> time_of(const Columns& columns, const KeyParts& key);
bool has_timestamp(const Columns& columns);
size_t count_replaced(const Columns& columns, const KeyParts& key);
bool is_unique(const Columns& columns, size_t column);
bool can_name_series(const SurveyedColumn& sample);
bool is_row_number(const Columns& columns, size_t column);

}  // namespace ringlet::cli
