// The sample gives the types and a first key. A pass over all rows then corrects the types, and only if rows repeat the key does
// another pass look for the columns that tell them apart.
#include "cli/transfer/table_proposal.h"

#include <algorithm>
#include <span>
#include <utility>

#include "cli/transfer/column_types.h"
#include "cli/transfer/local_times.h"
#include "cli/transfer/lost_rows.h"
#include "cli/transfer/sample_keys.h"
#include "cli/transfer/time_advice.h"
#include "cli/transfer/units.h"
#include "cli/transfer/value_advice.h"
#include "core/base/limits.h"
#include "core/base/numbers.h"
#include "core/data/identifier.h"
#include "core/series/description.h"

namespace ringlet::cli {
namespace {

constexpr size_t kSecondsDigits = 10;
constexpr size_t kCandidatesMax = 32;  // for the key, in one pass

std::optional<size_t> index_of(const Columns& columns, std::string_view name) {
  const auto found = std::ranges::find(columns, name, &SurveyedColumn::name);
  return found == columns.end() ? std::nullopt : std::optional(static_cast<size_t>(found - columns.begin()));
}

bool names_remark(const std::string& name) {
  constexpr std::string_view kRemarks[] = {"note", "notes", "comment", "comments", "remark", "remarks", "message"};
  return std::ranges::count(kRemarks, name) > 0;
}

// A reading may be text, like the state in Home Assistant's history. Beside other readings, it could still be a label.
void find_key_uses(Columns& columns, const FileOptions& options) {
  constexpr std::string_view kRowIds[] = {"entry_id", "record_id", "row_id", "reading_id"};
  bool has_identifier = false, has_measurement = false;
  for (const SurveyedColumn& column : columns) {
    has_identifier |= names_identifier(column.name) && can_name_series(column);
    has_measurement |= is_number(column.type) && !names_identifier(column.name);
  }
  for (SurveyedColumn& column : columns) {
    if ((has_identifier && names_remark(column.name)) || std::ranges::count(kRowIds, column.name) > 0)
      column.key_use = KeyUse::if_needed;
    if (column.name == "value" || holds_odd_readings(column, options))
      column.key_use = has_measurement ? KeyUse::if_needed : KeyUse::never;
    if (column.name == "state" && index_of(columns, "entity_id")) column.key_use = KeyUse::never;
  }
}

// Labels before the first measurement name the series. A later one, such as a status, joins only if it tells rows apart.
KeyParts series_key(const Columns& columns, size_t time, bool has_constants) {
  KeyParts key{{time}};
  size_t replaced = count_replaced(columns, key);
  bool is_past_measurement = false;
  for (size_t i = 0; i < columns.size(); ++i) {
    const SurveyedColumn& sample = columns[i];
    is_past_measurement |= is_number(sample.type) && !can_name_series(sample);
    if (sample.key_use != KeyUse::by_position || !can_name_series(sample) || is_row_number(columns, i)) continue;
    key.insert(key.end() - 1, KeyPart{i});
    const size_t with_it = replaced == 0 ? 0 : count_replaced(columns, key);
    const bool is_only_name = key.size() == 2 && !has_constants && names_identifier(sample.name);
    if (is_past_measurement && with_it == replaced && !is_only_name) key.erase(key.end() - 2);
    replaced = with_it;
  }
  // Something must be the reading. It returns to the key if rows would replace each other.
  if (key.size() == columns.size() && key.size() > (has_constants ? 1u : 2u) &&
      !names_identifier(columns[key[key.size() - 2].column].name))
    key.erase(key.end() - 2);
  return key;
}

Result<KeyParts> named_key(const Columns& columns, const ProposalWishes& wishes) {
  KeyParts key;
  for (const std::string& name : wishes.key) {
    if (is_among(name, wishes.constants)) continue;
    const auto column = index_of(columns, column_name_of(name));
    const auto time = time_of(columns, key);
    if (!column && !(name == series::kNanosColumn && &name == &wishes.key.back() && time))
      return fail(Errc::invalid, "--key names " + name + ", which the file does not have");
    const KeyPart part = column ? KeyPart{*column} : KeyPart{*time, true};
    if (is_in(key, part)) return fail(Errc::invalid, "--key names " + name + " twice");
    key.push_back(part);
  }
  return key;
}

// A final row of totals has no time. Fails for that, if most rows have one.
Status check_times_are_complete(const Survey& survey) {
  for (const SurveyedColumn& column : survey.columns) {
    const auto is_empty = [](const auto& value) { return !value; };
    const auto empty = static_cast<size_t>(std::ranges::count_if(column.values, is_empty));
    if (column.type != TypeKind::timestamp || empty == 0 || 2 * empty > column.values.size()) continue;
    const auto row = static_cast<size_t>(std::ranges::find_if(column.values, is_empty) - column.values.begin());
    return fail(Errc::invalid,
                "line " + std::to_string(survey.lines[row]) + " has no time in column " + column.name +
                    (row == 0 ? "; skip a row of units with --skip-rows, or add the time"
                              : "; remove that line if it is a total, or add the time") +
                    "; or, to leave out such rows, name the primary key with --key and add --max-errors " +
                    std::to_string(empty));
  }
  return {};
}

Result<KeyParts> sampled_key(Survey& survey, const FileOptions& options, const ProposalWishes& wishes) {
  Columns& columns = survey.columns;
  const SurveyedColumn& first = columns.front();
  const bool is_entity =
      first.name == "id" && first.type != TypeKind::bigint && first.is_complete() && is_unique(columns, 0);
  const bool is_of_influx = index_of(columns, kInfluxTime).has_value();
  for (size_t i = 0; i < columns.size() && !is_entity; ++i)
    if (columns[i].type == TypeKind::timestamp && columns[i].is_complete() &&
        !(is_of_influx && describes_query(columns[i].name))) {
      keep_readings_with_units_out(columns, i);
      return series_key(columns, i, !wishes.constants.empty());
    }
  KeyParts key;
  for (size_t i = 0; i < columns.size() && columns[i].is_complete() && columns[i].type != TypeKind::double_; ++i) {
    key.push_back({i});
    if (count_replaced(columns, key) == 0) return key;
  }
  TRY_STATUS(check_times_are_complete(survey));
  if (const std::string advice = has_timestamp(columns) ? "" : advice_on_missing_time(survey, options); !advice.empty())
    return fail(Errc::invalid, "it has no time that can be read: " + advice +
                                   "; or, for a table without a time, name the primary key with --key NAME,...");
  return fail(Errc::invalid,
              "its first columns do not identify a row; name the primary key with --key NAME,..., or skip a title or a "
              "row of units with --skip-lines or --skip-rows");
}

bool is_influx_label(const SurveyedColumn& column) {
  return column.type == TypeKind::text && column.declared->name != "_value";
}

// InfluxDB's group key names the series. An aggregate has no _time, but the end of its window.
Result<KeyParts> annotated_key(const Columns& columns) {
  KeyParts key;
  for (size_t i = 0; i < columns.size(); ++i)
    if (const SurveyedColumn& column = columns[i];
        is_influx_label(column) &&
        (column.declared->is_grouped || column.name == "_measurement" || column.name == "_field"))
      key.push_back({i});
  auto time = index_of(columns, kInfluxTime);
  if (!time) time = index_of(columns, "_stop");
  if (time) key.push_back({*time});
  if (time && columns[*time].has_nanos) {
    if (index_of(columns, series::kNanosColumn))
      return fail(
          Errc::invalid,
          "its times need the column nanos, which is also a field's name; rename that field in the export's query");
    key.push_back({*time, true});
  }
  if (key.empty()) return fail(Errc::invalid, "it has no _time and no tags; name the primary key with --key NAME,...");
  return key;
}

// The fields of a year, a month and so on, as far as the file has them. A short name such as `min` or `h` may be a reading, so its
// values must be in range, and a part of the time of day must follow the date.
std::vector<std::string> time_parts_of(const Columns& columns) {
  struct Part {
    std::string_view name, short_names, highest;
  };
  constexpr Part kParts[] = {{"year", " yyyy yy #yy yr #yr y jahr ", "2200"},
                             {"month", " mm mo mon mth m monat ", "12"},
                             {"day", " dd dy da d tag ", "31"},
                             {"hour", " hh hr h hhmm time stunde ", "2400"},
                             {"minute", " mm mi min mn ", "59"},
                             {"second", " ss sec ", "60"}};
  constexpr size_t kHour = 3;
  std::vector<std::string> names;
  size_t previous = 0;
  for (const Part& part : kParts) {
    const auto is_part = [&](const SurveyedColumn& column) {
      if (column.is_chosen || is_among(column.name, names) || column.all([](std::string_view) { return false; }))
        return false;
      const auto is_digits = [](std::string_view text) { return text.find_first_not_of("0123456789") == text.npos; };
      if (column.name == part.name && column.all(is_digits)) return true;
      const auto at = static_cast<size_t>(&column - columns.data());
      const bool is_placed = names.size() < kHour || at == previous + 1 || at == previous + kHour;
      if (!is_placed || (column.name != part.name && !part.short_names.contains(' ' + column.name + ' ')) ||
          (column.name == "min" && index_of(columns, "max")))
        return false;
      return column.all([&](std::string_view text) {
        if (names.size() == kHour) return is_hour_text(text) || is_clock_text(text);
        return is_digits(text) && (!names.empty() || text.size() % 2 == 0) &&
               std::pair(text.size(), text) <= std::pair(part.highest.size(), part.highest);
      });
    };
    const auto found = std::ranges::find_if(columns, is_part);
    if (found == columns.end()) break;
    names.push_back(found->name);
    previous = static_cast<size_t>(found - columns.begin());
  }
  return names;
}

// The fields of a date and of its time of day, or none. Apart, each time of day would be a series, or a day's rows would replace each other.
std::vector<std::string> split_time_of(const Columns& columns, const FileOptions& options) {
  const auto holds = [](const SurveyedColumn& column, bool (*form)(std::string_view)) {
    return !column.is_chosen && column.all(form) && !column.all([](std::string_view) { return false; });
  };
  const auto is_time = [&](const SurveyedColumn& column) { return column.type == TypeKind::timestamp; };
  const std::vector<std::string> parts = time_parts_of(columns);
  if (options.joined_time.empty() && parts.size() > 2 && std::ranges::none_of(columns, is_time)) return parts;
  const auto date = std::ranges::find_if(columns, [&](const SurveyedColumn& column) {
    if (column.type == TypeKind::bigint)
      return (column.name == "day" || column.name == "date") && holds(column, is_day_text);
    return holds(column, is_day_text) && (is_time(column) || column.name.starts_with("da") || names_time(column.name) ||
                                          is_date_with_full_year(column.values.front().value_or("")));
  });
  const auto is_whole_time = [&](const SurveyedColumn& column) { return is_time(column) && !column.all(is_day_text); };
  if (!options.joined_time.empty() || date == columns.end() || std::ranges::any_of(columns, is_whole_time)) return {};
  // Behind a reading, a time of day is more likely that of the day's maximum, or of sunrise.
  for (auto clock = columns.begin(); clock != columns.end(); ++clock) {
    const bool names_hour = clock->name == "hour" || clock->name == "hr" || clock->name == "time";
    const bool is_beside = clock + 1 == date || date + 1 == clock;
    const bool is_label = std::none_of(columns.begin(), clock, [](const SurveyedColumn& column) {
      return is_number(column.type) && !names_identifier(column.name);
    });
    if ((holds(*clock, is_clock_text) && (names_hour || is_beside || is_label)) ||
        (holds(*clock, is_hour_text) && (names_hour && (is_beside || clock->name != "time"))))
      return {date->name, clock->name};
    // A number such as 830 may as well be a duration, unless rows would replace each other without it.
    const auto is_short = [](std::string_view text) {
      return text.size() <= 4 && text.find_first_not_of("0123456789") == text.npos;
    };
    if (!names_hour || !is_beside || !holds(*clock, is_short)) continue;
    KeyParts key{{static_cast<size_t>(date - columns.begin())}};
    for (size_t i = 0; i < columns.size(); ++i)
      if (&columns[i] != &*clock && can_name_series(columns[i])) key.push_back({i});
    const size_t replaced = count_replaced(columns, key);
    key.push_back({static_cast<size_t>(clock - columns.begin())});
    if (count_replaced(columns, key) < replaced) return {date->name, clock->name};
  }
  return {};
}

// Readings that are whole numbers so far often have fractions later.
bool is_whole_reading(const Columns& columns, size_t i, const KeyParts& key) {
  const SurveyedColumn& column = columns[i];
  return time_of(columns, key) && column.type == TypeKind::bigint && !column.declared && !column.is_chosen &&
         !names_identifier(column.name) && !is_in(key, {i}) && !column.has_long_integer;
}

std::string note_on_text(const std::string& name, const OddValue& odd) {
  return "column " + name + " is text, because line " + std::to_string(odd.line) + " has " + quoted_excerpt(odd.text);
}

// Empty unless a flag would make a number or a null of the text.
std::string flag_for_number(const std::string& text, const FileOptions& options) {
  if (fits(text, TypeKind::double_, options)) return {};
  const std::string advice = advice_for(options.forms, *native_type(TypeKind::double_), text);
  return advice.contains("add --") ? advice : "";
}

std::string example_of(const SurveyedColumn& column) {
  constexpr size_t kExampleBytes = 40;
  const auto first = std::ranges::find_if(column.values, [](const auto& value) { return value.has_value(); });
  return first == column.values.end() ? "" : (*first)->substr(0, kExampleBytes);
}

// Makes text of the columns that later values do not fit, unless --max-errors covers those rows.
Status settle_types(Survey& survey, const KeyParts& key, const SurveyInput& input, const ProposalWishes& wishes,
                    std::vector<std::string>& notes) {
  const bool tolerates_misfits = survey.rejected_rows + survey.misfit_rows <= input.errors_max;
  for (size_t i = 0; i < survey.columns.size(); ++i) {
    SurveyedColumn& column = survey.columns[i];
    if (column.is_chosen) continue;
    if (std::string note = note_on_unit(survey.columns, i, key, !wishes.key.empty()); !note.empty()) {
      notes.push_back(std::move(note));
      continue;
    }
    std::optional<OddValue> odd = odd_value_of(column, survey, input.options);
    if (column.type == TypeKind::text && column.first_value.line != 0 &&
        !flag_for_number(column.first_value.text, input.options).empty())
      odd = column.first_value;
    if (column.misfits > 0 && !tolerates_misfits) {
      if (wishes.key.empty()) TRY_STATUS(check_misfits(column, survey.rows, input.options));
      odd = column.first_misfit;
    } else if (column.type == TypeKind::bigint && column.first_code.line != 0 &&
               !is_whole_reading(survey.columns, i, key)) {
      odd = column.first_code;
    }
    if (!odd && wishes.key.empty() && !time_of(survey.columns, key))
      if (const std::string why = why_no_time(column, survey); !why.empty())
        notes.push_back("column " + column.name + " is text, because " + why);
    if (!odd) continue;
    column.type = TypeKind::text;
    std::string advice = flag_for_number(odd->text, input.options);
    if (advice.empty() && wishes.key.empty() && odd->text.find_first_of("0123456789") == std::string::npos)
      advice = "; if it stands for a missing value, try --null " + quoted_excerpt(odd->text) + " with a new table";
    notes.push_back(note_on_text(column.name, *odd) + advice);
  }
  return {};
}

// What may join the key, most welcome first.
KeyParts key_candidates(const Survey& survey, const KeyParts& key) {
  const Columns& columns = survey.columns;
  const auto time = time_of(columns, key);
  KeyParts more;
  if (time && columns[*time].has_nanos && !is_in(key, {*time, true}) && !index_of(columns, series::kNanosColumn))
    more.push_back({*time, true});
  for (size_t i = 0; i < columns.size(); ++i) {
    const SurveyedColumn& column = columns[i];
    if (is_in(key, {i})) continue;
    if (survey.is_annotated) {
      if (is_influx_label(column) && column.name != kInfluxResult) more.push_back({i});
    } else if (column.nulls == 0 && (column.misfits == 0 || names_identifier(column.name))) {
      if (time ? can_name_series(column) && !is_row_number(columns, i) : column.type != TypeKind::double_)
        more.push_back({i});
    }
  }
  if (const auto result = index_of(columns, kInfluxResult); result && survey.is_annotated) more.push_back({*result});
  return more;
}

// Adds each candidate that tells more rows apart. Returns how many rows still repeat the key.
Result<uint64_t> complete_key(const SurveyInput& input, const Survey& survey, KeyParts& key, KeyParts candidates) {
  const bool is_series = time_of(survey.columns, key).has_value();
  while (true) {
    const auto end = candidates.begin() + static_cast<ptrdiff_t>(std::min(candidates.size(), kCandidatesMax));
    const KeyParts more(candidates.begin(), end);
    candidates.erase(candidates.begin(), end);
    TRY(const std::vector<uint64_t> repeats, count_repeats(input, survey, key, more));
    for (size_t i = 0; i < more.size(); ++i) {
      if (repeats[i + 1] == repeats[i]) continue;
      const auto is_later = [&](KeyPart part) {
        return part.column > more[i].column || part.column == key.back().column;
      };
      key.insert(is_series && !more[i].is_nanos ? std::ranges::find_if(key, is_later) : key.end(), more[i]);
    }
    if (repeats.back() == 0 || candidates.empty()) return repeats.back();
  }
}

// The constants lead the key, unless the user has named its columns.
std::vector<std::string> key_names(const Columns& columns, const KeyParts& key,
                                   const std::vector<std::string>& constants, const ProposalWishes& wishes) {
  std::vector<std::string> names;
  if (wishes.key.empty()) {
    names = constants;
    for (const KeyPart part : key) names.emplace_back(part.is_nanos ? series::kNanosColumn : columns[part.column].name);
  }
  for (const std::string& name : wishes.key) {
    const auto constant = std::ranges::find(constants, column_name_of(name), column_name_of);
    names.push_back(constant != constants.end() ? *constant : column_name_of(name));
  }
  return names;
}

// A type cannot be changed, and a channel that is still empty most likely gets numbers. Its sibling takes any text that comes instead.
void provide_for_empty_columns(const Columns& columns, const KeyParts& key, TableProposal& proposal) {
  std::string names;
  for (size_t i = 0; i < columns.size() && time_of(columns, key); ++i) {
    const SurveyedColumn& column = columns[i];
    if (!column.is_untyped || column.first_value.line != 0 || is_in(key, {i}) || names_time(column.name) ||
        names_identifier(column.name) || column.name.ends_with("name") || column.name.ends_with("::text"))
      continue;
    const auto own = std::ranges::find(proposal.columns, column.name, &ProposedColumn::name);
    own->type = TypeKind::double_;
    const std::string sibling = series::sibling_name(column.name, *native_type(TypeKind::text));
    if (column.name.contains("::") || index_of(columns, sibling)) continue;
    if (proposal.columns.size() < kColumnsMax) proposal.columns.insert(own + 1, {sibling, TypeKind::text});
    names += (names.empty() ? "" : ", ") + column.name;
  }
  if (!names.empty())
    proposal.notes.push_back("the file has no value for " + names +
                             " yet. Later numbers go to such a column, and later text to the one that ends in ::text");
}

Status lay_out(const Survey& survey, const KeyParts& key, const FileOptions& options, const ProposalWishes& wishes,
               TableProposal& proposal) {
  const Columns& columns = survey.columns;
  const auto need = [&](const char* flag) {
    proposal.needed_flags += (proposal.needed_flags.empty() ? "" : " ") + std::string(flag);
  };
  const bool has_nanos = !key.empty() && key.back().is_nanos;
  const size_t sorting = has_nanos ? 2 : 1;
  std::vector<std::string> constants = wishes.constants;
  for (const std::string& name : constants)
    if (index_of(columns, name))
      return fail(Errc::invalid, "--set: the file has the column " + name + "; add --skip-columns " + name);
  if (time_of(columns, key) && key.size() == sorting && constants.empty() && wishes.key.empty()) {
    constants = {series::kTagSetColumn};
    need("--set series=NAME");
  }
  for (const std::string& name : constants) proposal.columns.push_back({name, TypeKind::text});
  proposal.partition_key = key_names(columns, key, constants, wishes);
  for (size_t i = 0; i < sorting && !key.empty() && proposal.partition_key.size() > 1; ++i) {
    proposal.clustering.insert(proposal.clustering.begin(), proposal.partition_key.back());
    proposal.partition_key.pop_back();
  }
  bool has_seconds = false;
  for (size_t i = 0; i < columns.size(); ++i) {
    const SurveyedColumn& column = columns[i];
    if (column.declared && describes_query(column.name) && !is_in(key, {i})) continue;
    if (column.declared && column_name_of(column.declared->name) != column.name)
      proposal.notes.push_back(column.declared->name + " has several types, so its " +
                               to_cql(*native_type(column.type)) + " values go to the column " + column.name);
    proposal.columns.push_back(
        {column.name, is_whole_reading(columns, i, key) ? TypeKind::double_ : column.type, example_of(column)});
    if (is_in(key, {i, true})) proposal.columns.push_back({std::string(series::kNanosColumn), TypeKind::int_});
    has_seconds |= column.type == TypeKind::timestamp && !column.declared && has_digits(column, kSecondsDigits);
  }
  provide_for_empty_columns(columns, key, proposal);
  if (has_seconds && options.forms.dates.empty()) need("--date-format %s");
  if (survey.has_row_numbers) proposal.notes.emplace_back("field 1 has no name, and is skipped as a row number");
  return check_column_count(proposal.columns.size());
}

Result<TableProposal> propose_for_annotated(const SurveyInput& input, Survey& survey, const ProposalWishes& wishes) {
  if (!wishes.types.empty()) return fail(Errc::invalid, "annotated CSV states its own types; leave out --type");
  TRY_STATUS(check_rows(input, survey, {}));
  TRY(KeyParts key, wishes.key.empty() ? annotated_key(survey.columns) : named_key(survey.columns, wishes));
  for (const KeyPart part : key)
    if (const SurveyedColumn& column = survey.columns[part.column];
        column.type != TypeKind::text && column.nulls > input.errors_max)
      return fail(Errc::invalid, "the key column " + column.name + " is empty in " + counted(column.nulls, "row") +
                                     "; export them separately, or use another --key");
  TableProposal proposal{.rows = survey.rows};
  TRY(proposal.replaced_rows,
      complete_key(input, survey, key, wishes.key.empty() ? key_candidates(survey, key) : KeyParts{}));
  TRY_STATUS(check_no_rows_are_lost(input, survey, key, wishes, proposal.replaced_rows));
  TRY_STATUS(lay_out(survey, key, input.options, wishes, proposal));
  return proposal;
}

Status choose_types(Columns& columns, const FileOptions& options, const ProposalWishes& wishes) {
  for (SurveyedColumn& column : columns) column.type = type_of(column, options);
  if (!options.joined_time.empty()) {
    // SplitTime has named it `time`, unless another field has that name.
    auto joined = index_of(columns, column_name_of(options.joined_time.back()));
    if (!joined) joined = index_of(columns, "time");
    if (joined) columns[*joined].type = TypeKind::timestamp;
    if (joined) columns[*joined].is_chosen = true;
  }
  for (const auto& [name, type] : wishes.types) {
    const auto column = index_of(columns, column_name_of(name));
    if (!column) return fail(Errc::invalid, "--type names " + name + ", which the file does not have");
    columns[*column].type = type;
    columns[*column].is_chosen = true;
  }
  for (SurveyedColumn& column : columns)
    column.is_untyped =
        !column.is_chosen && !names_remark(column.name) && column.all([](std::string_view) { return false; });
  return {};
}

// The table for the joined time, which the user must ask for, because each later import needs the flag too.
Result<TableProposal> propose_joined(SurveyInput input, const ProposalWishes& wishes, const Columns& columns,
                                     const std::vector<std::string>& split) {
  std::string key;
  for (const std::string& constant : wishes.constants) key += constant + ',';
  for (const SurveyedColumn& column : columns) {
    if (is_among(column.name, split)) continue;
    if (is_number(column.type) && !can_name_series(column)) break;
    if (can_name_series(column)) key += column.name + ',';
  }
  std::string names;
  for (const std::string& name : split) names += (names.empty() ? "" : ",") + name;
  const std::string flag = "--join-time '" + names + "'";
  const std::string note = "the time is split into several fields; add " + flag + " to join them, or --key '" + key +
                           names + "' to keep them apart";
  input.options.joined_time = split;
  Result<TableProposal> proposal = propose_table(std::move(input), wishes);
  if (!proposal && proposal.error().code != Errc::invalid) return proposal;
  if (!proposal) return fail(Errc::invalid, note + ". When they are joined, " + proposal.error().detail);
  proposal->needed_flags = flag + (proposal->needed_flags.empty() ? "" : " ") + proposal->needed_flags;
  proposal->notes.insert(proposal->notes.begin(), note);
  return proposal;
}

// Chooses the sample's key.
Result<KeyParts> draft(Survey& survey, const FileOptions& options, const ProposalWishes& wishes) {
  Columns& columns = survey.columns;
  for (SurveyedColumn& column : columns)
    for (size_t row = 0; options.zone && column.type == TypeKind::timestamp && row < column.values.size(); ++row)
      column.is_repeated_time.push_back(zoned_time_of(column.values[row], options).value_or(ZonedTime{}).kind ==
                                        ZonedTime::Kind::repeated);
  if (!wishes.key.empty()) return named_key(columns, wishes);
  for (const SurveyedColumn& column : columns)
    if (!column.is_chosen) TRY_STATUS(check_notation(column, options));
  if (!has_timestamp(columns))
    for (const SurveyedColumn& column : columns)
      if (!column.is_chosen) TRY_STATUS(check_is_no_time(column, survey, options));
  find_key_uses(columns, options);
  Result<KeyParts> key = sampled_key(survey, options, wishes);
  if (const std::string note = note_on_fine_time(columns, options); !key && !note.empty())
    return fail(Errc::invalid, note);
  return key;
}

Result<TableProposal> propose_for_rows(const SurveyInput& input, Survey& survey, const ProposalWishes& wishes) {
  TableProposal proposal;
  TRY_STATUS(choose_types(survey.columns, input.options, wishes));
  if (wishes.key.empty() && !survey.first_object.empty()) {
    const bool is_only = survey.lines.size() == 1 && input.options.points.empty();
    TRY_STATUS(check_is_one_row(survey.first_object, is_only, input.options.columns_left));
  }
  if (const auto split = split_time_of(survey.columns, input.options); wishes.key.empty() && !split.empty())
    return propose_joined(input, wishes, survey.columns, split);
  TRY(KeyParts key, draft(survey, input.options, wishes));
  const auto key_types = [&] {
    std::vector<TypeKind> types;
    for (const KeyPart part : key) types.push_back(survey.columns[part.column].type);
    return types;
  };
  const std::vector<TypeKind> sampled_types = key_types();
  TRY(proposal.replaced_rows, check_rows(input, survey, key));
  proposal.rows = survey.rows;
  TRY_STATUS(settle_types(survey, key, input, wishes, proposal.notes));
  const bool is_count_valid = key_types() == sampled_types;
  if (proposal.replaced_rows > 0 || !is_count_valid) {
    KeyParts candidates = wishes.key.empty() ? key_candidates(survey, key) : KeyParts{};
    if (!candidates.empty() || !is_count_valid) {
      TRY(proposal.replaced_rows, complete_key(input, survey, key, std::move(candidates)));
    }
  }
  TRY_STATUS(check_no_rows_are_lost(input, survey, key, wishes, proposal.replaced_rows));
  if (std::string note = note_on_time(survey, key, input.options, !wishes.key.empty()); !note.empty())
    proposal.notes.push_back(std::move(note));
  TRY_STATUS(lay_out(survey, key, input.options, wishes, proposal));
  return proposal;
}

// Advice on one value names only its word. With that flag alone, the next word would make the column text.
void name_all_nulls(const SurveyInput& input, const Survey& survey, std::span<std::string> messages) {
  if (std::ranges::none_of(messages, [](const std::string& text) { return text.contains("--null"); })) return;
  const auto words = words_among_numbers(input, survey).value_or(std::vector<std::string>());
  std::string flags;
  for (const std::string& word : words) flags += (flags.empty() ? "--null " : " --null ") + shell_word(word);
  for (std::string& text : messages) {
    const auto is_named = [&text](const std::string& word) { return text.contains("--null " + quoted_excerpt(word)); };
    const auto named = std::ranges::find_if(words, is_named);
    if (named == words.end()) continue;
    const std::string one = "--null " + quoted_excerpt(*named);
    text.replace(text.find(one), one.size(), flags);
  }
}

}  // namespace

std::string TableProposal::statement(const std::string& table) const {
  std::string text = "CREATE TABLE " + table + " (", key, order;
  for (const ProposedColumn& column : columns)
    text += quote_if_needed(column.name) + ' ' + to_cql(*native_type(column.type)) + ", ";
  for (const std::string& name : partition_key) key += (key.empty() ? "" : ", ") + quote_if_needed(name);
  text += "PRIMARY KEY (" + (partition_key.size() > 1 ? '(' + key + ')' : key);
  for (const std::string& name : clustering) {
    text += ", " + quote_if_needed(name);
    order += (order.empty() ? "" : ", ") + quote_if_needed(name) + " DESC";
  }
  text += "))";
  if (clustering.empty() ||
      std::ranges::find(columns, clustering.front(), &ProposedColumn::name)->type != TypeKind::timestamp)
    return text;
  return text + " WITH CLUSTERING ORDER BY (" + order + ")";
}

Result<TableProposal> propose_table(SurveyInput input, const ProposalWishes& wishes) {
  TRY(Survey survey, read_sample(input));
  if (survey.is_annotated) return propose_for_annotated(input, survey, wishes);
  Result<TableProposal> proposal = propose_for_rows(input, survey, wishes);
  name_all_nulls(input, survey, proposal ? std::span(proposal->notes) : std::span(&proposal.error().detail, 1));
  return proposal;
}

}  // namespace ringlet::cli
