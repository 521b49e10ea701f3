// Whatever could be read in two ways is refused: a wrong date that goes in unnoticed costs more than a row that does not go in.
#include "cli/transfer/foreign_forms.h"

#include <algorithm>
#include <bit>
#include <cstdio>
#include <cstring>
#include <ctime>

#include "cli/shell/cql_words.h"
#include "cli/transfer/file_zone.h"
#include "core/base/ascii.h"
#include "core/data/time_text.h"

namespace ringlet::cli {
namespace {

constexpr std::string_view kDigits = "0123456789", kEpochFormat = "%s%f";
constexpr size_t kSecondsDigits = 10, kNanosecondsDigits = 19;

bool is_epoch_count(std::string_view text) {
  return text.size() >= kSecondsDigits && text.size() <= kNanosecondsDigits && text.size() % 3 == 1 &&
         text.find_first_not_of(kDigits) == text.npos;
}

// Spreadsheets and word processors write these for a minus sign and between thousands.
std::string with_ascii_marks(std::string text) {
  constexpr std::pair<std::string_view, char> kMarks[] = {
      {"\u2212", '-'}, {"\u00A0", ' '}, {"\u202F", ' '}, {"\u2009", ' '}, {"\u2019", '\''}};
  if (std::ranges::none_of(text, [](char c) { return (c & 0x80) != 0; })) return text;
  for (const auto& [mark, plain] : kMarks)
    for (size_t at = text.find(mark); at != text.npos; at = text.find(mark, at))
      text.replace(at, mark.size(), 1, plain);
  return text;
}

// strptime() has no %f, so this removes it from `format` and its digits from `text`. Returns their milliseconds; nullopt without digits.
std::optional<int> take_fraction(std::string& format, std::string& text) {
  const size_t at = format.find("%f");
  if (at == format.npos) return 0;
  tm ignored{};
  const char* rest = ::strptime(text.c_str(), format.substr(0, at).c_str(), &ignored);
  if (rest == nullptr) return std::nullopt;
  const auto begin = static_cast<size_t>(rest - text.c_str());
  const size_t digits = std::min(text.find_first_not_of("0123456789", begin), text.size()) - begin;
  if (digits == 0) return std::nullopt;
  int ms = 0;
  for (size_t i = 0; i < 3; ++i) ms = ms * 10 + (i < digits ? text[begin + i] - '0' : 0);
  format.erase(at, 2);
  text.erase(begin, digits);
  return ms;
}

// timegm() makes the 3rd of March of a 31st of February. A year of other than four digits comes of %Y where the file has two, or of
// %s where it has milliseconds.
bool is_a_day(const tm& parts) {
  if (parts.tm_year < 1000 - 1900 || parts.tm_year > 9999 - 1900) return false;
  tm day{};
  day.tm_year = parts.tm_year;
  day.tm_mon = parts.tm_mon;
  day.tm_mday = parts.tm_mday;
  (void)::timegm(&day);
  return day.tm_mday == parts.tm_mday;
}

// strptime() only skips the word at %Z.
Result<int64_t> apply_zone_name(const std::string& format, const std::string& text, int64_t local_ms) {
  tm ignored{};
  const char* rest = ::strptime(text.c_str(), format.substr(0, format.find("%Z")).c_str(), &ignored);
  std::string_view name = without_blanks(rest == nullptr ? "" : rest);
  name = without_blanks(name.substr(0, name.find_first_of(" \t")), "()[]");
  if (const auto offset = fixed_offset_of(name)) return local_ms - (*offset * 1000);
  const auto zone = FileZone::named(name);
  const ZonedTime time = zone ? zone->resolve(local_ms) : ZonedTime{};
  if (zone && time.kind == ZonedTime::Kind::unique) return time.first_ms;
  return fail(Errc::invalid, "'" + text + (zone ? "' is repeated or skipped by its zone" : "' has an unknown zone") +
                                 ": write its name instead of %Z in --date-format, and add --time-zone");
}

// CQL does not read GMT+02:00, and takes both CET and CEST for the first of the two hours that they tell apart.
std::string with_exact_zone(std::string text) {
  const std::string_view time = without_blanks(text);
  const size_t space = time.rfind(' ');
  if (space == time.npos || time[space + 1] < 'A') return text;
  const std::string_view name = time.substr(space + 1);
  const auto offset = fixed_offset_of(name);
  const auto local = offset ? local_time_ms({}, std::string(time.substr(0, space))) : std::nullopt;
  if (!local) return text;
  const auto zone = FileZone::named(name);
  if (zone && !zone->is_fixed() && zone->resolve(*local).kind != ZonedTime::Kind::repeated) return text;
  return timestamp_text(*local - (*offset * 1000));
}

struct FormattedTime {
  int64_t ms = 0;
  bool is_local = false;
};

bool states_zone(std::string_view format) {
  return format.contains("%z") || format.contains("%s") || format.contains("%Z") || format.ends_with("%SZ") ||
         format.ends_with("%MZ") || format.ends_with("%TZ") || format.ends_with(".Z") || format.ends_with("UTC");
}

Result<FormattedTime> date_of(const std::string& formats, const std::string& text, bool with_time) {
  constexpr int kNoYear = -2000;
  bool any = false;
  std::optional<Error> zone_problem;
  for (size_t at = 0; at <= formats.size();) {
    const size_t end = std::min(formats.find('|', at), formats.size());
    std::string format = formats.substr(at, end - at), seconds(without_blanks(text));
    at = end + 1;
    if (format == kEpochFormat) {
      if (!is_epoch_count(seconds)) continue;
      format = "%s.%f";
      seconds.insert(kSecondsDigits, ".").push_back('0');
    }
    const std::optional<int> fraction = take_fraction(format, seconds);
    if (!fraction) continue;
    tm parts{};
    parts.tm_mday = 1;
    parts.tm_year = kNoYear;
    const char* rest = ::strptime(seconds.c_str(), format.c_str(), &parts);
    if (rest == nullptr || *rest != '\0') continue;
    if (parts.tm_hour == 0 && format.contains("%I") && !format.contains("%p") && !format.contains("%P"))
      return fail(Errc::invalid, "'" + text + "' could be noon or midnight: write %H in --date-format, or add %p");
    const bool is_pm = ::strcasestr(seconds.c_str(), "pm") != nullptr;
    if (is_pm != (parts.tm_hour >= 12) && format.contains("%H") && (format.contains("%p") || format.contains("%P")))
      return fail(Errc::invalid, "%H would ignore AM and PM in '" + text + "': write %I in --date-format");
    for (const char* field : {"%m", "%M"})
      if (format.find(field) != format.rfind(field))
        return fail(Errc::invalid,
                    std::string("--date-format has ") + field + " twice: %m is the month and %M the minute");
    if (parts.tm_year == kNoYear)
      return fail(Errc::invalid, "'" + text + "' has no year: add it to the file, and %Y to --date-format");
    any = true;
    if (!is_a_day(parts)) continue;
    const long east = parts.tm_gmtoff;  // timegm() forgets it
    const int64_t ms = (static_cast<int64_t>(::timegm(&parts)) - east) * 1000 + *fraction;
    if (!with_time || !format.contains("%Z") || format.contains("%z") || format.contains("%s"))
      return FormattedTime{ms, !states_zone(format)};
    const Result<int64_t> utc = apply_zone_name(format, seconds, ms);
    if (utc) return FormattedTime{*utc};
    zone_problem = utc.error();
  }
  if (zone_problem) return fail(*zone_problem);
  // Weather services number the hours from 1 to 24, which strptime() does not read.
  if (constexpr std::string_view kEndOfDay = " 24:00"; text.ends_with(kEndOfDay) && !formats.contains("%I")) {
    constexpr int64_t kDayMs = 86'400'000;
    if (const auto start = date_of(formats, text.substr(0, text.size() - kEndOfDay.size()) + " 00:00", with_time))
      return FormattedTime{start->ms + kDayMs, start->is_local};
  }
  if (any)
    return fail(Errc::invalid,
                "'" + text + "' is not a valid date: the day does not exist, or the year is implausible");
  return fail(Errc::invalid, "'" + text + "' does not match --date-format " + formats);
}

// A mark between thousands has up to three digits before the first and three behind each, and there is one decimal mark at most: where
// that is a comma, 1.5 and 1,234.5 are numbers of another country, and would be others here.
Result<std::string> as_number(const ForeignForms& forms, const std::string& text) {
  const char decimal = forms.decimal_comma ? ',' : '.';
  const std::string marks = forms.thousands != '\0' ? std::string(1, forms.thousands) : ". '";
  const auto is_mark = [&marks](char c) { return marks.contains(c); };
  const size_t begin = std::min(text.find_first_not_of(' '), text.size()), end = text.find_last_not_of(' ') + 1;
  const size_t comma = std::min(text.find(decimal, begin), end);
  std::string plain;
  char mark = '\0';
  size_t digits = 0;
  bool fits = true;
  for (size_t at = begin; at < comma; ++at) {
    if (!is_mark(text[at])) {
      plain += text[at];
      digits += text[at] >= '0' && text[at] <= '9' ? 1 : 0;
      continue;
    }
    const bool is_lone_zero = digits == 1 && plain.back() == '0';  // 0.125 is a fraction in any country
    fits = fits && (mark == '\0' ? digits >= 1 && digits <= 3 && !is_lone_zero : digits == 3 && text[at] == mark);
    mark = text[at];
    digits = 0;
  }
  const std::string fraction = text.substr(comma, end - comma);
  fits = fits && (mark == '\0' || digits == 3) && fraction.find_first_of(marks + decimal, 1) == fraction.npos;
  if (!fits) {
    const char* rule =
        forms.thousands == '\0' ? "--decimal-comma, which expects 1" : "the specified separators, which give 1";
    return fail(Errc::invalid, "'" + text + "' does not match " + rule + marks[0] + "234" + decimal + "5");
  }
  return fraction.empty() ? plain : plain + "." + fraction.substr(1);
}

Result<std::string> as_truth(const ForeignForms& forms, const std::string& text) {
  if (equal_ignoring_case(text, forms.yes)) return "true";
  if (equal_ignoring_case(text, forms.no)) return "false";
  return fail(Errc::invalid, "'" + text + "' is neither " + forms.yes + " nor " + forms.no);
}

// As strftime() has it, and %f for milliseconds.
std::string formatted_time(std::string format, int64_t ms) {
  const time_t seconds = static_cast<time_t>(ms / 1000 - (ms % 1000 < 0 ? 1 : 0));
  const std::string fraction = std::to_string(1000 + (ms - int64_t{seconds} * 1000)).substr(1);
  if (const size_t at = format.find("%f"); at != format.npos) format.replace(at, 2, fraction);
  tm parts{};
  ::gmtime_r(&seconds, &parts);
  char text[200];
  return {text, ::strftime(text, sizeof text, format.c_str(), &parts)};
}

std::string with_marks(const ForeignForms& forms, const std::string& number) {
  const size_t begin = number.starts_with('-') ? 1 : 0;
  const size_t end = std::min(number.find_first_not_of("0123456789", begin), number.size());
  if (end == begin) return number;  // NaN
  std::string text = number.substr(0, begin);
  for (size_t at = begin; at < end; ++at) {
    if (at > begin && (end - at) % 3 == 0 && forms.thousands != '\0') text += forms.thousands;
    text += number[at];
  }
  const bool has_fraction = end < number.size() && number[end] == '.';
  if (has_fraction) text += forms.decimal_comma ? ',' : '.';
  return text + number.substr(has_fraction ? end + 1 : end);
}

std::string rounded(double value, int digits) {
  char text[400];
  return {text, static_cast<size_t>(std::snprintf(text, sizeof text, "%.*g", digits, value))};
}

}  // namespace

bool is_number(TypeKind kind) {
  constexpr TypeKind kNumbers[] = {TypeKind::tinyint, TypeKind::smallint, TypeKind::int_,
                                   TypeKind::bigint,  TypeKind::varint,   TypeKind::counter,
                                   TypeKind::float_,  TypeKind::double_,  TypeKind::decimal};
  return std::ranges::find(kNumbers, kind) != std::end(kNumbers);
}

int32_t nanos_of(const ForeignForms& forms, std::string_view time) {
  constexpr size_t kMillisecondPlaces = 3, kNanosecondPlaces = 9;
  time = without_blanks(time);
  std::string_view fraction;
  if (forms.dates.contains(kEpochFormat) && is_epoch_count(time)) {
    fraction = time.substr(kSecondsDigits);
  } else {
    const size_t mark = time.find_last_of(".,");
    if (mark == time.npos || !((mark >= 3 && time[mark - 3] == ':') || forms.dates.contains("%s.%f"))) return 0;
    fraction = time.substr(mark + 1, time.find_first_not_of(kDigits, mark + 1) - mark - 1);
  }
  int32_t nanos = 0;
  for (size_t i = kMillisecondPlaces; i < kNanosecondPlaces; ++i)
    nanos = nanos * 10 + (i < fraction.size() ? fraction[i] - '0' : 0);
  return nanos;
}

std::optional<int64_t> local_time_ms(const ForeignForms& forms, const std::string& text) {
  // Only a date without a zone can take another one.
  if (forms.dates.empty()) return parse_timestamp_ms(std::string(without_blanks(text)) + " +00");
  const auto time = date_of(forms.dates, text, true);
  return time && time->is_local ? std::optional(time->ms) : std::nullopt;
}

std::string as_file_writes(const ForeignForms& forms, const Type& type, BytesView bytes, std::string text) {
  const std::string format = forms.dates.substr(0, forms.dates.find('|'));
  if (type.kind == TypeKind::timestamp && !format.empty() && bytes.size() == 8)
    return formatted_time(format, load_big<int64_t>(bytes.data()));
  if (type.kind == TypeKind::boolean && !forms.yes.empty()) return text == "true" ? forms.yes : forms.no;
  if (!is_number(type.kind)) return text;
  if (type.kind == TypeKind::float_ && forms.float_digits >= 0 && bytes.size() == 4)
    text = rounded(std::bit_cast<float>(load_big<uint32_t>(bytes.data())), forms.float_digits);
  if (type.kind == TypeKind::double_ && forms.double_digits >= 0 && bytes.size() == 8)
    text = rounded(std::bit_cast<double>(load_big<uint64_t>(bytes.data())), forms.double_digits);
  return with_marks(forms, text);
}

std::string ForeignForms::as_text() const { return dates + (decimal_comma ? "," : ".") + thousands + yes + "," + no; }

Result<std::string> as_cql_writes(const ForeignForms& forms, const Type& type, std::string text) {
  const bool is_date = type.kind == TypeKind::date;
  if (!forms.dates.empty() && (is_date || type.kind == TypeKind::timestamp)) {
    TRY(const FormattedTime time, date_of(forms.dates, text, !is_date));
    return timestamp_text(time.ms, 'T').substr(0, is_date ? std::string_view("2026-12-31").size() : std::string::npos);
  }
  if (type.kind == TypeKind::timestamp) return with_exact_zone(std::move(text));
  if (is_number(type.kind)) text = with_ascii_marks(std::move(text));
  if ((forms.decimal_comma || forms.thousands != '\0') && is_number(type.kind)) return as_number(forms, text);
  if (!forms.yes.empty() && type.kind == TypeKind::boolean) return as_truth(forms, std::string(without_blanks(text)));
  return text;
}

}  // namespace ringlet::cli
