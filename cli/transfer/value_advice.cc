// Advice is found by trying other forms on the rejected text.
#include "cli/transfer/value_advice.h"

#include <algorithm>
#include <vector>

#include "cli/client/cell_text.h"
#include "cli/shell/cql_words.h"
#include "cli/transfer/file_zone.h"
#include "core/base/ascii.h"
#include "core/data/time_text.h"

namespace ringlet::cli {
namespace {

constexpr std::string_view kDigits = "0123456789";

bool is_read_with(const ForeignForms& forms, const Type& type, const std::string& text) {
  const auto plain = as_cql_writes(forms, type, text);
  return plain && parse_cell(type, *plain);
}

// The day format with the first time format under which it reads `text`; empty if there is none.
std::string date_format_for(const std::string& day, const Type& type, const std::string& text) {
  for (const char* time :
       {"", " %H:%M", " %H:%M:%S", " %H:%M:%S.%f", " %H:%M:%S,%f", " %H:%M:%S%z", ", %H:%M", ", %H:%M:%S", " %I:%M %p",
        " %I:%M:%S %p", "T%H%M%S", "T%H%M%S%z", " %H:%M %Z", " %H:%M:%S %Z", " %I:%M %p %Z", " %I:%M:%S %p %Z"})
    if (is_read_with({.dates = day + time}, type, text)) return day + time;
  return {};
}

// One for each order of day, month and year that reads the text. With periods and a full year, the day is first if it can be.
std::vector<std::string> date_formats_for(const Type& type, const std::string& text) {
  std::vector<std::string> found;
  for (const char separator : {'/', '-', '.'}) {
    if (!text.contains(separator)) continue;
    for (std::string day : {"%d/%m/%Y", "%m/%d/%Y", "%d/%m/%y", "%m/%d/%y", "%y/%m/%d"}) {
      if (!found.empty() && found.front().contains("%Y") && (separator == '.' || day.contains("%y"))) break;
      std::ranges::replace(day, '/', separator);
      if (std::string format = date_format_for(day, type, text); !format.empty()) found.push_back(std::move(format));
    }
    if (!found.empty()) return found;
  }
  for (const char* day : {"%Y/%m/%d", "%Y.%m.%d", "%Y-%m-%d", "%d %b %Y", "%d-%b-%Y", "%b %d, %Y", "%Y%m%d", "%s.%f"})
    if (const std::string format = date_format_for(day, type, text); !format.empty()) return {format};
  return {};
}

bool is_day_number(const std::string& text) {
  constexpr size_t kSerialDigits = 5;
  const size_t leading_digits = std::min(text.find_first_not_of(kDigits), text.size());
  return leading_digits == kSerialDigits && text.find_first_not_of("0123456789.,") == text.npos;
}

std::string date_advice(const Type& type, const std::string& text) {
  if (is_day_number(text))
    return "; if this is a spreadsheet's day number, format the column as a date and save the file again";
  const auto flag = [](const std::string& format) { return "--date-format '" + format + "'"; };
  const std::vector<std::string> found = date_formats_for(type, text);
  if (found.empty()) return "; write dates as 2026-12-31 23:59:00, or describe the file's format with --date-format";
  if (found.size() == 1) return "; add " + flag(found.front());
  std::string advice;
  for (const std::string& format : found) {
    const char* const first = format.starts_with("%d") ? "day" : format.starts_with("%m") ? "month" : "year";
    advice += advice.empty() ? "; add " + flag(format) + " if the " + first + " comes first"
                             : ", or " + flag(format) + " if the " + first + " does";
  }
  return advice;
}

std::string number_advice(const Type& type, const std::string& text) {
  const bool has_decimal_comma = text.contains(',') || text.contains('.');
  const bool as_decimal = has_decimal_comma && is_read_with({.decimal_comma = true}, type, text);
  if (is_read_with({.thousands = ','}, type, text))
    return as_decimal ? "; add --decimal-comma if the comma is the decimal mark, or --thousands ',' if it is not"
                      : "; add --thousands ','";
  if (as_decimal) return "; add --decimal-comma";
  if (is_read_with({.thousands = ' '}, type, text)) return "; add --thousands ' '";
  if (is_read_with({.thousands = '\''}, type, text)) return "; add --thousands \"'\"";
  if (text.ends_with('-') || (text.starts_with('(') && text.ends_with(')')))
    return "; write a negative number with a minus sign in front";
  if (text.contains("E+"))
    return "; a spreadsheet may have rounded this number: format the column as text and save the file again";
  return "; the field must hold a plain number of type " + to_cql(type) + ", without words or units";
}

// 25.000 is 25 to pandas and 25000 in much of Europe.
bool may_be_thousands(const ForeignForms& forms, const Type& type, std::string_view text) {
  const bool is_integer = type.kind == TypeKind::smallint || type.kind == TypeKind::int_ ||
                          type.kind == TypeKind::bigint || type.kind == TypeKind::varint ||
                          type.kind == TypeKind::counter;
  return is_integer && !forms.decimal_comma && forms.thousands == '\0' && text.ends_with(".000") && text != "0.000" &&
         text.size() <= std::string_view("-999.000").size();
}

// The zone is an abbreviation that several countries use or that is out of season, or its clocks skip that time or show it twice.
bool has_ambiguous_zone(std::string_view text, bool is_plain) {
  constexpr std::string_view kShared[] = {"CST", "CDT", "IST", "BST", "AST"};
  const size_t space = text.rfind(' ');
  if (space == text.npos || text.back() < 'A' || text[space + 1] < 'A') return false;
  const std::string_view zone = text.substr(space + 1);
  if (std::ranges::any_of(kShared, [zone](std::string_view name) { return equal_ignoring_case(zone, name); }))
    return true;
  const auto local = is_plain ? local_time_ms({}, std::string(text.substr(0, space))) : std::nullopt;
  const auto region = local ? FileZone::named(zone) : std::nullopt;
  if (!region) return false;
  const ZonedTime time = region->resolve(*local);
  const auto offset = fixed_offset_of(zone);
  if (time.kind == ZonedTime::Kind::unique) return offset && time.first_ms != *local - (*offset * 1000);
  return time.kind == ZonedTime::Kind::skipped || !offset;
}

bool overflows(const ForeignForms& forms, const Type& type, const std::string& text) {
  constexpr size_t kFloatDigits = 38;
  if (type.kind != TypeKind::float_ && type.kind != TypeKind::double_) return false;
  if (text.size() <= kFloatDigits && !text.contains('e') && !text.contains('E')) return false;
  const Bytes value = parse_cell(type, as_cql_writes(forms, type, text).value_or("0")).value_or(Bytes());
  return value == parse_cell(type, "Infinity") || value == parse_cell(type, "-Infinity");
}

bool holds_numbers(const Type& type) {
  return std::ranges::any_of(type.parameters,
                             [](const TypeRef& part) { return is_number(part->kind) || holds_numbers(*part); });
}

}  // namespace

// Spreadsheets write their errors as #N/A, #DIV/0! and so on.
bool may_mean_null(std::string_view text) {
  constexpr std::string_view kWords[] = {"null", "\\n", "na", "n/a", "nan", "nat", "none", "nil", "-", "--", "?"};
  return text.starts_with('#') ||
         std::ranges::any_of(kWords, [&](std::string_view word) { return equal_ignoring_case(text, word); });
}

std::string shell_word(std::string_view text) {
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + '\'';
}

bool is_date_with_full_year(const std::string& text) {
  const std::string word(without_blanks(text));
  const std::vector<std::string> found = date_formats_for(*native_type(TypeKind::timestamp), word);
  return !is_day_number(word) && !found.empty() && found.front().contains("%Y");
}

std::string advice_for(const ForeignForms& forms, const Type& type, const std::string& text) {
  const std::string word(without_blanks(text));
  if (may_mean_null(word)) return "; if it stands for a missing value, add --null '" + text + "'";
  if (type.kind == TypeKind::timestamp || type.kind == TypeKind::date)
    return forms.dates.empty() ? date_advice(type, word) : "";
  // Without "add", because such a word may be a state, for which a table has a column of text.
  if (is_number(type.kind) && !word.empty() && word.find_first_of(kDigits) == word.npos)
    return "; the field must hold a number of type " + to_cql(type) +
           "; if it stands for a missing value, try --null " + quoted_excerpt(text);
  if (is_number(type.kind)) return forms.decimal_comma || forms.thousands != '\0' ? "" : number_advice(type, word);
  if (type.kind == TypeKind::boolean && forms.yes.empty())
    return "; name the file's words for true and false, as in --booleans 'on,off'";
  return {};
}

std::string ValueNotes::note_for_index(const std::string& text) {
  if (given_[unnamed_index] || is_row_number(text)) return {};
  given_.set(unnamed_index);
  return "field 1 has no name, so " + quoted_excerpt(text) +
         " and its later values are not imported. To keep them, name the fields with --columns and --skip-header";
}

bool is_row_number(std::string_view text) {
  constexpr size_t kDigitsMax = 9;  // more may be a time
  text = without_blanks(text);
  return text.size() <= kDigitsMax && text.find_first_not_of(kDigits) == text.npos;
}

std::string ValueNotes::note_for(const ForeignForms& forms, const TableColumn& column, const Type& type,
                                 const std::string& text) {
  const auto note = [&](Kind kind, const std::string& what) {
    given_.set(kind);
    return "column " + column.name + ": " + what;
  };
  if (!given_[time_in_1970] && forms.dates.empty() && is_doubtful_time(type, text))
    return note(time_in_1970, text +
                                  " is read as milliseconds, which is a time in 1970. If the values are seconds, "
                                  "import them with --date-format %s");
  if (!given_[below_millisecond] && type.kind == TypeKind::timestamp && column.name != exact_time_ &&
      nanos_of(forms, text) != 0)
    return note(below_millisecond,
                "the digits below a millisecond are cut from " + text + " and from later values" +
                    (column.is_key() ? ", so rows whose keys differ only in those digits overwrite each other" : "") +
                    ". To keep them, store the time in a bigint or text column");
  if (!given_[period_in_integer] && may_be_thousands(forms, type, text))
    return note(period_in_integer, text + " is read as " + text.substr(0, text.find('.')) +
                                       ". If the period separates thousands, import the file with --decimal-comma");
  constexpr size_t kMicrosecondDigits = 16;
  const bool is_plain_time = type.kind == TypeKind::timestamp && forms.dates.empty();
  const std::string_view word = without_blanks(text);
  if (!given_[far_future] && is_plain_time && word.size() >= kMicrosecondDigits &&
      word.find_first_not_of(kDigits) == word.npos)
    return note(far_future, text +
                                " is read as milliseconds, which is a time after the year 30000. If the values are "
                                "microseconds or nanoseconds, import them with --date-format %s%f");
  if (!given_[ambiguous_zone] && type.kind == TypeKind::timestamp && (is_plain_time || forms.dates.contains("%Z")) &&
      has_ambiguous_zone(word, is_plain_time))
    return note(
        ambiguous_zone,
        text + " is ambiguous, and is read as " +
            timestamp_text(parse_timestamp_ms(as_cql_writes(forms, type, std::string(word)).value_or("")).value_or(0)) +
            ". To be exact, write an offset such as +01:00");
  if (!given_[not_a_number] && (type.kind == TypeKind::double_ || type.kind == TypeKind::float_) &&
      equal_ignoring_case(word, "nan"))
    return note(not_a_number, text +
                                  " is stored as a value, which makes CQL's sums and means NaN; if it stands for a "
                                  "missing value, add --null '" +
                                  text + "'");
  if (!given_[overflow] && overflows(forms, type, text))
    return note(overflow,
                text + " is too large for a " + to_cql(type) + " and is stored as infinity. Use a decimal column");
  if (!given_[nested_comma] && (forms.decimal_comma || forms.thousands == ',') && holds_numbers(type) &&
      text.contains(','))
    return note(nested_comma,
                "every comma in " + text + " separates two elements. Write the numbers in a collection as 1234.5");
  if (!given_[padded_key] && column.is_key() && is_text(type) && (text.starts_with(' ') || text.ends_with(' ')))
    return note(padded_key, "'" + text + "' begins or ends with a space, which is stored as part of the key");
  return {};
}

}  // namespace ringlet::cli
