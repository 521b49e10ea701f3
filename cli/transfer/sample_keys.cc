// Keys are compared as the file writes them.
#include "cli/transfer/sample_keys.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "cli/transfer/column_types.h"

namespace ringlet::cli {

bool is_in(const KeyParts& key, KeyPart part) { return std::ranges::find(key, part) != key.end(); }

std::optional<size_t> time_of(const Columns& columns, const KeyParts& key) {
  if (key.empty() || columns[key.back().column].type != TypeKind::timestamp) return std::nullopt;
  return key.back().column;
}

bool has_timestamp(const Columns& columns) {
  return std::ranges::count(columns, TypeKind::timestamp, &SurveyedColumn::type) > 0;
}

size_t count_replaced(const Columns& columns, const KeyParts& key) {
  const size_t rows = columns.front().values.size();
  std::set<std::string> seen;
  for (size_t row = 0; row < rows; ++row) {
    std::string text;
    for (const KeyPart part : key) {
      const SurveyedColumn& column = columns[part.column];
      const bool is_apart = row < column.is_repeated_time.size() && column.is_repeated_time[row];
      text += (is_apart ? std::to_string(row) : column.values[row].value_or("")) + '\0';
    }
    seen.insert(std::move(text));
  }
  return rows - seen.size();
}

bool is_unique(const Columns& columns, size_t column) {
  return columns[column].values.size() > 10 && count_replaced(columns, {{column}}) == 0;
}

bool can_name_series(const SurveyedColumn& sample) {
  return sample.key_use != KeyUse::never && sample.is_complete() &&
         (sample.type == TypeKind::text || sample.type == TypeKind::uuid ||
          (sample.type == TypeKind::bigint && names_identifier(sample.name)));
}

bool is_row_number(const Columns& columns, size_t column) {
  return columns[column].type == TypeKind::bigint && is_unique(columns, column);
}

}  // namespace ringlet::cli
