// A column gets the first of timestamp, bigint, double, boolean and uuid that all sampled values fit.
#include "cli/transfer/column_types.h"

#include "cli/transfer/import_values.h"
#include "cli/transfer/split_time.h"
#include "cli/transfer/value_advice.h"

namespace ringlet::cli {
namespace {

constexpr size_t kSecondsDigits = 10, kMillisecondsDigits = 13;
constexpr std::string_view kDigits = "0123456789";
constexpr std::string_view kNumberMarks = "0123456789.,-' \u00A0\u202F\u2009\u2212\u2019";
constexpr const char* kCorrectAdvice = "; correct it, or add --null if it stands for a missing value";
constexpr const char* kTextAdvice = "; or, to keep it as text, name the primary key with --key";

bool has_word(const std::string& name, std::initializer_list<const char*> words) {
  const std::string padded = '_' + name + '_';
  return std::ranges::any_of(words, [&](const char* word) { return padded.contains('_' + std::string(word) + '_'); });
}

bool is_digits(std::string_view text) { return text.find_first_not_of(kDigits) == text.npos; }

bool fits(const SurveyedColumn& sample, TypeKind kind, const FileOptions& options) {
  return sample.all([&](std::string_view text) { return cli::fits(std::string(text), kind, options); });
}

// Any integer is a valid timestamp, so plain numbers need a column name that says so.
bool is_time(const SurveyedColumn& sample, const FileOptions& options) {
  const bool has_number = !sample.all([](std::string_view text) {
    return text.substr(text.starts_with('-') ? 1 : 0).find_first_not_of("0123456789.") != text.npos;
  });
  if (has_number && !names_time(sample.name)) return false;
  if (has_number && options.forms.dates.empty())
    return has_digits(sample, kSecondsDigits) || has_digits(sample, kMillisecondsDigits);
  return fits(sample, TypeKind::timestamp, options);
}

// Whether the first value is a date in another notation. With a short year, it could as well be a version number.
bool begins_with_date(const SurveyedColumn& sample, const FileOptions& options) {
  const auto first = std::ranges::find_if(sample.values, [](const auto& text) { return text.has_value(); });
  if (first == sample.values.end() || is_digits(**first)) return false;
  const auto value = value_of(*first, {}, *native_type(TypeKind::timestamp), options);
  return !value && options.forms.dates.empty() && is_date_with_full_year(**first);
}

// Such as 21.5 kWh, $4.25 or 21,5.
bool is_number_with_unit(const std::string& text, const FileOptions& options) {
  constexpr size_t kUnitBytesMax = 6;
  const size_t begin = text.find_first_of(kDigits);
  if (begin == text.npos) return false;
  std::string number = text.substr(begin, text.find_last_of(kDigits) + 1 - begin);
  if (!options.forms.decimal_comma && !number.contains('.')) std::ranges::replace(number, ',', '.');
  return text.size() - number.size() <= kUnitBytesMax && !is_digits(number) &&
         cli::fits(number, TypeKind::double_, options);
}

// With advice; empty if the value fits.
std::string problem_of(const std::string& name, const std::string& text, TypeKind kind, const FileOptions& options) {
  const auto value = value_of(text, {.name = name}, *native_type(kind), options);
  return value ? "" : value.error().detail;
}

std::unexpected<Error> refusal(const std::string& problem) {
  return fail(Errc::invalid,
              problem + (problem.contains("add --") || problem.contains("--null") ? "" : kCorrectAdvice) + kTextAdvice);
}

// For a column of times with a few other values. --key is no remedy, because it would make all times text.
std::string advice_on_odd_times(const std::string& name, uint64_t count) {
  return "; remove that line if it is a total, or correct it; or, to leave out such rows, add --type " +
         shell_word(name + "=timestamp") + " --max-errors " + std::to_string(count);
}

// The other times have been read, so the advice on date formats is left out.
std::unexpected<Error> refusal_of_odd_times(const std::string& problem, const std::string& name, uint64_t count) {
  return fail(Errc::invalid, problem.substr(0, problem.find("; write dates as")) + advice_on_odd_times(name, count));
}

// Such as `time` or `date_(utc)`, but not `opening_time` or `time_zone`.
bool names_only_time(std::string name) {
  name.resize(std::min(name.find_first_of("([,"), name.size()));
  std::erase_if(name, [](char c) { return c == '_' || c == '/' || c == '.'; });
  for (const std::string_view zone : {"utc", "gmt", "local"}) {
    if (name.starts_with(zone)) name.erase(0, zone.size());
    if (name.ends_with(zone)) name.resize(name.size() - zone.size());
  }
  constexpr std::string_view kNames[] = {"time", "ts", "timestamp", "date", "datetime"};
  return std::ranges::count(kNames, name) > 0;
}

}  // namespace

std::string why_no_time(const SurveyedColumn& sample, const Survey& survey) {
  if (sample.type != TypeKind::text || !names_time(sample.name) || names_identifier(sample.name) ||
      has_word(sample.name, {"zone", "format", "unit"}))
    return {};
  std::optional<size_t> first;
  size_t present = 0, timelike = 0;
  for (size_t row = 0; row < sample.values.size(); ++row) {
    if (!sample.values[row]) continue;
    ++present;
    if (sample.values[row]->find_first_of("0123456789#") == std::string::npos) continue;
    ++timelike;
    if (!first) first = row;
  }
  if (!first || 2 * timelike <= present) return {};
  // Times in several notations have been understood. They stay text, as in earlier releases, and get the usual note.
  if (sample.all([&](std::string_view value) {
        return problem_of(sample.name, std::string(value), TypeKind::timestamp, {}).empty();
      }))
    return {};
  const std::string_view text = without_blanks(*sample.values[*first]);
  return "line " + std::to_string(survey.lines[*first]) + " has " + quoted_excerpt(text) +
         (text.starts_with("##") ? ", which a spreadsheet shows in a narrow column; widen it and save the file again"
          : is_clock_text(text)  ? ", which has no date; add the date to the file, or name its field in --join-time"
                                 : "; write times as 2026-12-31 23:59:00, or describe their format with --date-format");
}

bool names_time(const std::string& name) {
  return has_word(name, {"time", "ts", "timestamp", "date", "datetime", "epoch", "at"});
}
bool names_identifier(const std::string& name) {
  return has_word(name, {"id"}) || name == "sensor" || name == "device" || name == "channel" || name == "station";
}

// Spreadsheets count days from 1900, and these are the years from 1982 to 2091.
bool is_day_count(std::string_view text) {
  return std::min(text.find_first_of(".,"), text.size()) == 5 && text[0] >= '3' && text[0] <= '6';
}

bool has_digits(const SurveyedColumn& sample, size_t count) {
  return sample.all([count](std::string_view text) { return text.size() == count && is_digits(text); });
}

TypeKind type_of(const SurveyedColumn& sample, const FileOptions& options) {
  if (sample.may_be_absent || sample.all([](std::string_view) { return false; })) return TypeKind::text;
  if (is_time(sample, options)) return TypeKind::timestamp;
  const bool has_code = !sample.all([](std::string_view text) { return !is_code(text); });
  const char point = options.forms.decimal_comma ? ',' : '.';
  const bool is_whole = sample.all([point](std::string_view text) { return !text.contains(point); });
  if (!has_code && is_whole && fits(sample, TypeKind::bigint, options)) return TypeKind::bigint;
  const bool is_huge =
      is_whole && !sample.all([](std::string_view text) { return text.size() <= kExactDigits || !is_digits(text); });
  if (!has_code && !is_huge && fits(sample, TypeKind::double_, options)) return TypeKind::double_;
  // "t" and "f" are too often something else.
  const bool has_words =
      !options.forms.yes.empty() || sample.all([](std::string_view text) { return text.size() > 1; });
  if (has_words && fits(sample, TypeKind::boolean, options)) return TypeKind::boolean;
  return fits(sample, TypeKind::uuid, options) ? TypeKind::uuid : TypeKind::text;
}

Status check_notation(const SurveyedColumn& sample, const FileOptions& options) {
  if (sample.type != TypeKind::text || names_identifier(sample.name)) return {};
  const bool is_date = names_time(sample.name) || begins_with_date(sample, options);
  const auto has_form = [is_date](const std::optional<std::string>& text) {
    return text && text->find_first_of(kDigits) != text->npos &&
           (is_date || text->find_first_not_of(kNumberMarks) == text->npos);
  };
  if (2 * static_cast<size_t>(std::ranges::count_if(sample.values, has_form)) <= sample.values.size()) return {};
  const TypeKind kind = is_date ? TypeKind::timestamp : TypeKind::double_;
  std::string first_misfit;
  size_t fitting = 0, misfits = 0;
  for (const auto& text : sample.values) {
    if (!text) continue;
    const std::string problem = problem_of(sample.name, *text, kind, options);
    if (problem.contains("add --")) return refusal(problem);
    if (first_misfit.empty()) first_misfit = problem;
    ++(problem.empty() ? fitting : misfits);
  }
  if (first_misfit.empty() || fitting <= sample.values.size() * 9 / 10) return {};
  return is_date ? refusal_of_odd_times(first_misfit, sample.name, misfits) : refusal(first_misfit);
}

Status check_is_no_time(const SurveyedColumn& sample, const Survey& survey, const FileOptions& options) {
  if (is_number(sample.type) && sample.all(is_day_count) &&
      (has_word(sample.name, {"date", "datetime", "timestamp"}) ||
       (sample.name == "time" && sample.type == TypeKind::double_)))
    return fail(
        Errc::invalid,
        "column " + sample.name +
            " seems to hold a spreadsheet's day numbers; format it as a date and save the file again, or add --type " +
            sample.name + "=double");
  if (sample.type != TypeKind::text || !(names_time(sample.name) || &sample == &survey.columns.front())) return {};
  std::optional<size_t> odd;
  size_t times = 0;
  for (size_t row = 0; row < sample.values.size(); ++row) {
    const std::string text = sample.values[row].value_or("");
    const bool is_time = !is_digits(text) && cli::fits(text, TypeKind::timestamp, options);
    times += is_time ? 1 : 0;
    if (!is_time && !text.empty() && !odd) odd = row;
  }
  if (!odd || 2 * times <= sample.values.size()) {
    const std::string why = names_only_time(sample.name) ? why_no_time(sample, survey) : "";
    if (why.empty()) return {};
    return fail(Errc::invalid, "column " + sample.name + " cannot be read as times: " + why + kTextAdvice);
  }
  return fail(Errc::invalid, "column " + sample.name + " holds times, but line " + std::to_string(survey.lines[*odd]) +
                                 " has " + quoted_excerpt(sample.values[*odd].value_or("")) +
                                 (*odd == 0 ? "; skip a title with --skip-lines, or a row of units with --skip-rows"
                                            : advice_on_odd_times(sample.name, sample.values.size() - times)));
}

// Numbers with fractions are readings, unless the others are versions such as 1.2.3. The two words are Home Assistant's.
bool holds_odd_readings(const SurveyedColumn& sample, const FileOptions& options) {
  if (sample.type != TypeKind::text || names_identifier(sample.name)) return false;
  bool has_misfit = false;
  size_t numbers = 0;
  bool is_reading = false;
  for (const auto& text : sample.values) {
    if (!text) continue;
    if (cli::fits(*text, TypeKind::double_, options)) {
      ++numbers;
      is_reading |= text->find_first_of(".,") != text->npos;
    } else if (text->find_first_not_of("0123456789.") != text->npos) {
      is_reading |= text->ends_with('-') || text->starts_with('(') || text == "unknown" || text == "unavailable";
      has_misfit = true;
    }
  }
  return has_misfit && is_reading && 2 * numbers >= sample.values.size();
}

std::optional<OddValue> odd_value_of(const SurveyedColumn& sample, const Survey& survey, const FileOptions& options) {
  if (sample.type != TypeKind::text || names_identifier(sample.name)) return std::nullopt;
  for (const TypeKind kind : {TypeKind::double_, TypeKind::timestamp}) {
    std::optional<size_t> misfit, code;
    size_t present = 0, fitting = 0;
    for (size_t row = 0; row < sample.values.size(); ++row) {
      const std::optional<std::string>& text = sample.values[row];
      if (!text) continue;
      ++present;
      const bool is_fit = text->find_first_of(kDigits) != text->npos && cli::fits(*text, kind, options);
      fitting += is_fit || (kind == TypeKind::double_ && is_number_with_unit(*text, options)) ? 1 : 0;
      if (!is_fit && !misfit) misfit = row;
      if (is_fit && !code && (is_code(without_blanks(*text)) || text->size() > kExactDigits)) code = row;
    }
    const auto odd = misfit ? misfit : code;
    if (odd && 10 * fitting >= present) return OddValue{survey.lines[*odd], *sample.values[*odd]};
  }
  return std::nullopt;
}

Status check_misfits(const SurveyedColumn& column, uint64_t rows, const FileOptions& options) {
  const std::string problem = problem_of(column.name, column.first_misfit.text, column.type, options);
  const bool is_measured = is_number(column.type) && !names_identifier(column.name);
  if (column.type != TypeKind::timestamp &&
      !(is_measured && (problem.contains("add --") || 10 * column.misfits < rows)))
    return {};
  const std::string located = "line " + std::to_string(column.first_misfit.line) + ": " + problem;
  if (column.type != TypeKind::timestamp || problem.contains("add --")) return refusal(located);
  return refusal_of_odd_times(located, column.name, column.misfits);
}

}  // namespace ringlet::cli
