// A backslash escapes only the characters that would end a name. Before any other character it stands for itself, as in InfluxDB 1.
#include "core/features/ingest/line_protocol.h"

#include <algorithm>
#include <charconv>

#include "core/base/must.h"
#include "core/base/utf8.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/scanning.h"

namespace ringlet::ingest {
namespace {

constexpr size_t kNotFound = std::string_view::npos;
constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\r'; }
bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_separator(char c) { return c == ',' || c == ' ' || c == '='; }

void skip_blanks(std::string_view& text) {
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
}

std::unexpected<Error> invalid(const char* before, std::string_view text, const char* after) {
  return fail(Errc::invalid, before + excerpt(text) + after);
}

std::unexpected<Error> bad_value(std::string_view value, std::string_view field) {
  return fail(Errc::invalid, "the value " + excerpt(value) + " of the field " + excerpt(field) +
                                 " is not a finite 64-bit number, a boolean or a quoted string");
}

std::unexpected<Error> over_limit(const char* what, size_t limit, const char* unit) {
  return fail(Errc::invalid, std::string(what) + " more than " + std::to_string(limit) + unit);
}

// `unescaped` has the capacity for the result, which points into it.
std::string_view without_escapes(std::string_view name, Bytes& unescaped) {
  const size_t begin = unescaped.size();
  MUST(begin + name.size() <= unescaped.capacity());
  for (size_t i = 0; i < name.size(); ++i)
    if (name[i] != '\\' || i + 1 == name.size() || !is_separator(name[i + 1])) unescaped.push_back(name[i]);
  return std::string_view(unescaped).substr(begin);
}

// Takes the text before the first unescaped comma or space, or equals sign if `ends_at_equals`.
[[gnu::always_inline]] inline std::string_view take_name(std::string_view& rest, bool ends_at_equals,
                                                         Bytes& unescaped) {
  size_t end = 0;
  bool has_escapes = false;
  for (; (end = find_any<',', ' ', '='>(rest, end)) < rest.size(); ++end) {
    if (end > 0 && rest[end - 1] == '\\')
      has_escapes = true;
    else if (ends_at_equals || rest[end] != '=')
      break;
  }
  const std::string_view name = rest.substr(0, end);
  rest.remove_prefix(end);
  return has_escapes ? without_escapes(name, unescaped) : name;
}

// `rest` starts after the opening quote. nullopt: there is no closing one.
std::optional<std::string_view> take_string(std::string_view& rest, Bytes& unescaped) {
  const size_t begin = unescaped.size();
  MUST(begin + rest.size() <= unescaped.capacity());
  for (size_t i = 0; i < rest.size(); ++i) {
    if (rest[i] == '"') {
      rest.remove_prefix(i + 1);
      return std::string_view(unescaped).substr(begin);
    }
    if (rest[i] == '\\' && i + 1 < rest.size() && (rest[i + 1] == '"' || rest[i + 1] == '\\')) ++i;
    unescaped.push_back(rest[i]);
  }
  return std::nullopt;
}

template <class T>
bool parse_whole(std::string_view text, T& number) {
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc{} && end == text.end();
}

template <class T>
bool parse_number(std::string_view text, Value::Kind kind, Value& value) {
  T number{};
  if (!parse_whole(text, number)) return false;
  value = {kind, std::bit_cast<uint64_t>(number), text};
  return true;
}

bool parse_value(std::string_view text, Value& value) {
  if (text.empty()) return false;
  const size_t first = text.front() == '-' && text.size() > 1 ? 1 : 0;
  if (is_digit(text[first]) || text[first] == '.') {
    const std::string_view digits = text.substr(0, text.size() - 1);
    if (text.back() == 'i') return parse_number<int64_t>(digits, Value::Kind::integer, value);
    if (text.back() == 'u') return parse_number<uint64_t>(digits, Value::Kind::unsigned_integer, value);
    return parse_number<double>(text, Value::Kind::real, value);
  }
  const bool is_true = text == "t" || text == "T" || text == "true" || text == "True" || text == "TRUE";
  value = {Value::Kind::boolean, is_true ? 1u : 0u, is_true ? "true" : "false"};
  return is_true || text == "f" || text == "F" || text == "false" || text == "False" || text == "FALSE";
}

size_t end_of_series(std::string_view line) {
  for (size_t end = 0; (end = find_any<' '>(line, end)) < line.size(); ++end)
    if (end == 0 || line[end - 1] != '\\') return end;
  return kNotFound;
}

void append_escaped_name(std::string_view name, Bytes& out) {
  if (std::ranges::none_of(name, is_separator)) return void(out.append(name));
  for (const char c : name) {
    if (is_separator(c)) out.push_back('\\');
    out.push_back(c);
  }
}

}  // namespace

// The offset of the newline that ends the line.
size_t LineSplitter::find_end(std::string_view text, Scan& scan) {
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\n' && scan.part != Part::string) return i;
    const bool is_escaped = scan.is_escaped, is_after_equals = scan.is_after_equals;
    scan.is_escaped = c == '\\' && !(is_escaped && scan.part == Part::string);
    scan.is_after_equals = c == '=' && !is_escaped;
    if (scan.part == Part::indent && !is_blank(c))
      scan.part = c == '#' ? Part::comment : Part::series;
    else if (scan.part == Part::string && c == '\n')
      ++scan.newlines;
    else if (scan.part == Part::fields && c == '"' && is_after_equals)
      scan.part = Part::string;
    else if (!is_escaped && ((scan.part == Part::series && c == ' ') || (scan.part == Part::string && c == '"')))
      scan.part = Part::fields;
  }
  return kNotFound;
}

LineSplitter::Next LineSplitter::next(std::string_view& text, bool is_last, std::string_view& line) {
  while (!text.empty()) {
    if (is_skipping_) {
      const size_t end = find_end(text, skipped_);
      text.remove_prefix(end == kNotFound ? text.size() : end + 1);
      is_skipping_ = end == kNotFound;
      if (!is_skipping_) lines_ended_ += 1 + skipped_.newlines;
      continue;
    }
    const size_t mark = lines_ended_ == 0 && text.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
    const std::string_view window = text.substr(mark, kLineBytesMax + 1);
    Scan scan;
    size_t end = find_any<'\n', '"'>(window);
    if (end == window.size())
      end = kNotFound;
    else if (window[end] == '"')
      end = find_end(window, scan);
    line_number_ = lines_ended_ + 1;
    if (end == kNotFound && window.size() > kLineBytesMax) {
      text.remove_prefix(mark);
      is_skipping_ = true;
      skipped_ = {};
      return Next::too_long;
    }
    if (end == kNotFound && !is_last) break;
    line = window.substr(0, end);
    text.remove_prefix(std::min(text.size(), mark + line.size() + 1));
    lines_ended_ += 1 + scan.newlines;
    skip_blanks(line);
    if (!line.empty() && line.front() != '#') return Next::line;
  }
  return Next::end_of_text;
}

Status LineParser::parse(std::string_view line, int64_t unit_ns, Point& point) {
  fields_.clear();
  unescaped_.clear();
  if (unescaped_.capacity() < line.size()) unescaped_.reserve(line.size());
  while (!line.empty() && is_blank(line.back())) line.remove_suffix(1);
  const size_t end = end_of_series(line);
  if (end == kNotFound) return invalid("", line, " has no fields: write `measurement,tag=value field=value`");
  point.series = line.substr(0, end);
  std::string_view rest = line.substr(end);
  skip_blanks(rest);
  for (bool has_more = true; has_more;) {
    TRY_STATUS(parse_field(rest));
    has_more = rest.starts_with(',');
    if (has_more) rest.remove_prefix(1);
  }
  point.fields = fields_;
  point.time_ns.reset();
  if (rest.empty()) return {};
  if (rest.front() != ' ') return invalid("unexpected ", rest, " after a string: escape a quote inside it as \\\"");
  skip_blanks(rest);
  int64_t time = 0;
  if (!scan_count(rest, time) && !parse_whole(rest, time))
    return invalid("the time ", rest, " is not a 64-bit integer");
  if (__builtin_mul_overflow(time, unit_ns, &time))
    return invalid("the time ", rest, " is outside the years 1677 to 2262: check the precision");
  point.time_ns = time;
  return {};
}

[[gnu::always_inline]] inline Status LineParser::parse_field(std::string_view& rest) {
  if (fields_.size() == kFieldsMax) return over_limit("the line has", kFieldsMax, " fields");
  Field& field = fields_.emplace_back();
  field.name = take_name(rest, true, unescaped_);
  if (field.name.empty()) return fail(Errc::invalid, "a field has no name");
  if (!rest.starts_with('=')) return invalid("the field ", field.name, " has no value: write `name=value`");
  rest.remove_prefix(1);
  if (rest.starts_with('"')) {
    rest.remove_prefix(1);
    const auto text = take_string(rest, unescaped_);
    if (!text)
      return invalid("the string of the field ", field.name, " has no closing quote, so it takes up all that follows");
    if (!is_valid_utf8(*text)) return invalid("the string of the field ", field.name, " is not valid UTF-8");
    field.value = {Value::Kind::string, 0, *text};
    return {};
  }
  double number = 0;
  const size_t decimal_bytes = scan_decimal(rest, number), end = find_any_scalar<',', ' '>(rest, decimal_bytes);
  if (end > 0 && end == decimal_bytes)
    field.value = {Value::Kind::real, std::bit_cast<uint64_t>(number), rest.substr(0, end)};
  else if (!parse_value(rest.substr(0, end), field.value))
    return bad_value(rest.substr(0, end), field.name);
  rest.remove_prefix(end);
  return {};
}

Status SeriesParser::parse(std::string_view series) {
  tags_.clear();
  measurement_ = {};
  if (series.empty()) return {};
  if (series.size() > kSeriesBytesMax) return over_limit("the measurement and tags take", kSeriesBytesMax, " bytes");
  if (!is_valid_utf8(series)) return fail(Errc::invalid, "the measurement or a tag is not valid UTF-8");
  unescaped_.clear();
  unescaped_.reserve(series.size());
  measurement_ = take_name(series, false, unescaped_);
  if (measurement_.empty()) return fail(Errc::invalid, "the line has no measurement");
  while (!series.empty()) {
    if (tags_.size() == kTagsMax) return over_limit("the line has", kTagsMax, " tags");
    series.remove_prefix(1);
    Tag& tag = tags_.emplace_back();
    tag.name = take_name(series, true, unescaped_);
    if (tag.name.empty()) return fail(Errc::invalid, "a tag has no name");
    if (series.starts_with('=')) {
      series.remove_prefix(1);
      tag.value = take_name(series, true, unescaped_);
    }
    if (series.starts_with('=')) return invalid("the value of the tag ", tag.name, " contains an unescaped `=`");
    if (tag.value.empty()) return invalid("the tag ", tag.name, " has no value: leave it out, or write `name=value`");
  }
  return {};
}

Status SeriesParser::finish(std::span<const Tag> more) {
  for (const Tag& tag : more) {
    const auto same = std::ranges::find(tags_, tag.name, &Tag::name);
    (same == tags_.end() ? tags_.emplace_back() : *same) = tag;
  }
  for (size_t i = 1; i < tags_.size(); ++i)  // an insertion sort, because clients send them sorted
    for (size_t at = i; at > 0; --at) {
      const int order = tags_[at - 1].name.compare(tags_[at].name);
      if (order == 0) return invalid("the tag ", tags_[at].name, " occurs twice");
      if (order < 0) break;
      std::swap(tags_[at - 1], tags_[at]);
    }
  return {};
}

void append_series_key(std::span<const Tag> sorted, Bytes& out) {
  if (sorted.empty()) return out.push_back('-');
  if (const Tag& only = sorted.front(); sorted.size() == 1 && only.name == "series" && !only.value.empty() &&
                                        only.value != "-" && !only.value.contains('='))
    return void(out.append(only.value));
  for (const Tag& tag : sorted) {
    if (&tag != &sorted.front()) out.push_back(',');
    append_escaped_name(tag.name, out);
    out.push_back('=');
    append_escaped_name(tag.value, out);
  }
}

std::optional<int64_t> time_unit_ns(std::string_view name) {
  if (name == "n" || name == "ns" || name == "nanosecond") return 1;
  if (name == "u" || name == "us" || name == "microsecond") return 1000;
  if (name == "ms" || name == "millisecond") return 1'000'000;
  if (name == "s" || name == "second") return 1'000'000'000;
  if (name == "m") return 60'000'000'000;
  if (name == "h") return 3'600'000'000'000;
  return std::nullopt;
}

Status check_name(std::string_view name, const char* what) {
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' ' || c == 0x7F; };
  if (!name.empty() && name.size() <= kNameBytesMax && std::ranges::none_of(name, is_control) && is_valid_utf8(name))
    return {};
  return fail(Errc::invalid, std::string("the ") + what + " name " + excerpt(name) + " must be 1 to " +
                                 std::to_string(kNameBytesMax) + " bytes of UTF-8 without control characters");
}

std::string excerpt(std::string_view text) {
  constexpr size_t kBytesShown = 64;
  return "'" + printable(text.substr(0, kBytesShown)) + (text.size() > kBytesShown ? "...'" : "'");
}

}  // namespace ringlet::ingest
