// Copies of a row lose nothing, so a further pass counts them. The advice comes from the sample.
#include "cli/transfer/lost_rows.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "cli/transfer/column_types.h"
#include "cli/transfer/sample_keys.h"
#include "cli/transfer/split_time.h"
#include "cli/transfer/time_advice.h"
#include "cli/transfer/units.h"
#include "cli/transfer/value_advice.h"
#include "core/base/numbers.h"
#include "core/series/description.h"

namespace ringlet::cli {
namespace {

// Empty unless the key's time is a day, and the values of column `i` may be times of day.
std::string flags_to_join_hours(const Columns& columns, const KeyParts& key, const FileOptions& options, size_t i) {
  const auto time = time_of(columns, key);
  // Something else must be the reading.
  return time && key.size() + 1 < columns.size() ? flags_to_join(columns[*time], columns[i], options) : "";
}

// The column outside the key that tells the most rows of the sample apart. Fractions are readings, unless they are times of day.
std::optional<size_t> most_telling_column(const Columns& columns, const KeyParts& key, const FileOptions& options) {
  constexpr size_t kTellingRows = 12, kTriedColumnsMax = 32;
  std::optional<size_t> best;
  const size_t replaced = count_replaced(columns, key);
  std::pair least(replaced, false);
  for (size_t i = 0, tried = 0; i < columns.size() && tried < kTriedColumnsMax && replaced > 0; ++i) {
    if (is_in(key, {i}) || !columns[i].is_complete() || columns[i].key_use == KeyUse::never) continue;
    // The last column is the reading, unless it is beside the time or many rows say otherwise.
    if (i + 1 == columns.size() && i != key.back().column + 1 && replaced < kTellingRows) continue;
    ++tried;
    const bool is_clock = !flags_to_join_hours(columns, key, options, i).empty();
    if (!is_clock && (columns[i].type == TypeKind::double_ || key.size() + 1 == columns.size())) continue;
    KeyParts wider = key;
    wider.push_back({i});
    if (const std::pair left(count_replaced(columns, wider), !is_clock); left < least) {
      least = left;
      best = i;
    }
  }
  return best;
}

}  // namespace

Status check_no_rows_are_lost(const SurveyInput& input, const Survey& survey, const KeyParts& key,
                              const ProposalWishes& wishes, uint64_t replaced) {
  constexpr uint64_t kFewRows = 100, kRowsPerCorrection = 100;
  if (replaced == 0 || !wishes.key.empty()) return {};
  TRY(const uint64_t copies, count_copies(input, survey, key));
  const uint64_t lost = replaced - std::min(copies, replaced);
  if (lost == 0) return {};
  const Columns& columns = survey.columns;
  const auto telling = survey.is_annotated ? std::nullopt : most_telling_column(columns, key, input.options);
  const std::string joining = telling ? flags_to_join_hours(columns, key, input.options, *telling) : "";
  // Earlier releases kept these rows, by putting that reading into the key.
  const bool has_unit = std::ranges::any_of(columns, [](const SurveyedColumn& column) {
    return column.key_use == KeyUse::never && !unit_of(column).empty();
  });
  const bool is_few = lost == 1 || (lost <= kFewRows && lost * kRowsPerCorrection <= survey.rows);
  if (is_few && joining.empty() && !has_unit) return {};
  const auto flag_for = [&](const KeyParts& parts) {
    std::string names;
    for (const std::string& name : wishes.constants) names.append(name).append(",");
    for (const KeyPart part : parts)
      names.append(part.is_nanos ? series::kNanosColumn : columns[part.column].name).append(",");
    names.pop_back();
    return "--key " + shell_word(names);
  };
  std::string advice = "name a key that tells the rows apart with --key NAME,...";
  if (telling) {
    KeyParts wider = key;
    wider.insert(std::ranges::find(wider, KeyPart{key.back().column}), KeyPart{*telling});
    const SurveyedColumn &column = columns[*telling], &date = columns[key.back().column];
    advice = "if column " + column.name;
    if (!joining.empty())
      advice += " is the time of day, add " + joining + "; if it";
    else if (names_time(column.name) && date.all(is_day_text))
      advice += " is the time of day, write it as 08:30 and add --join-time " +
                shell_word(date.name + ',' + column.name) + "; if it";
    advice += " names a series, add " + flag_for(wider);
  }
  if (joining.empty() && time_of(columns, key) && !input.options.zone && 2 * lost <= survey.rows)
    advice += "; if local times repeat an hour, add --time-zone";
  return fail(Errc::invalid, grouped(lost) + " of " + counted(survey.rows, "row") +
                                 " would be lost, because rows with different values have the same key; " + advice +
                                 "; to keep only the last of such rows, add " + flag_for(key));
}

}  // namespace ringlet::cli
