// Line protocol cannot escape everything, so a name or number that would change the structure of its line is rejected here.
#include "cli/transfer/annotated_points.h"

#include <algorithm>

#include "cli/transfer/foreign_forms.h"
#include "core/base/blanks.h"
#include "core/data/time_text.h"

namespace ringlet::cli {
namespace {

void append_escaped(std::string_view text, std::string_view special, std::string& out) {
  for (const char c : text) out.append(special.contains(c) ? 1 : 0, '\\').push_back(c);
}

// A line must not begin like a comment, and the parser drops blanks before a measurement or field.
Status append_line_name(std::string_view name, const char* what, std::string& out) {
  const bool starts_part = out.empty() || out.back() == ' ';
  if (name.empty() || name.contains('\n') || name.ends_with('\\') ||
      (starts_part && (name.front() == '\t' || name.front() == '\r')) ||
      (out.empty() && (name.front() == '#' || name.starts_with("\uFEFF"))))
    return fail(Errc::invalid, std::string("line protocol cannot hold the ") + what + ' ' + quoted_excerpt(name) +
                                   "; change it in the export's query");
  append_escaped(name, ", =", out);
  return {};
}

Status append_line_value(std::string_view text, TypeKind type, std::string& out) {
  if (type == TypeKind::text || type == TypeKind::timestamp) {
    out += '"';
    append_escaped(text, "\"\\", out);
    out += '"';
    return {};
  }
  text = without_blanks(text);
  const bool is_boolean = type == TypeKind::boolean;
  if (text.find_first_not_of(is_boolean ? "truefalsTRUEFALS" : "0123456789+-.eE") != text.npos)
    return fail(Errc::invalid, quoted_excerpt(text) + " is not a " + (is_boolean ? "boolean" : "finite number") +
                                   "; import the file as InfluxDB wrote it, or filter out such rows");
  out += text;
  if (type == TypeKind::bigint) out += 'i';
  if (type == TypeKind::varint) out += 'u';
  return {};
}

CsvFormat format_of_annotated(BytesView head) {
  const char delimiter = widest_delimiter({}, head);
  return {.delimiter = delimiter, .blank_after_delimiter = has_blanks_after(delimiter, head)};
}

}  // namespace

AnnotatedPoints::AnnotatedPoints(BytesView head, uint64_t line) : reader_(format_of_annotated(head), 0, line) {}

std::string_view AnnotatedPoints::text_at(size_t field) const {
  const std::optional<std::string>& text = csv_.row().fields[field];
  return text ? std::string_view(*text) : std::string_view();
}

Status AnnotatedPoints::begin_block() {
  const std::vector<AnnotatedField>& all = csv_.fields();
  const auto find = [&all](std::string_view name) -> std::optional<size_t> {
    const auto found = std::ranges::find(all, name, &AnnotatedField::name);
    return found == all.end() ? std::nullopt : std::optional(static_cast<size_t>(found - all.begin()));
  };
  const auto lacks = [](const std::string& what) {
    return fail(Errc::invalid,
                "the export has no " + what +
                    "; keep it in the query, or import the file into one table, given as KEYSPACE.TABLE");
  };
  roles_ = {find("_measurement"), find(kInfluxTime), find("_field"), find("_value"), find(kInfluxResult)};
  if (!roles_.time) roles_.time = find("_stop");  // of an aggregate's window
  if (!roles_.measurement) return lacks("_measurement");
  if (!roles_.time) return lacks("_time");
  if (roles_.field.has_value() != roles_.value.has_value()) return lacks(roles_.field ? "_value" : "_field");
  for (size_t i = 0; i < all.size(); ++i) {
    const AnnotatedField& field = all[i];
    if (field.name.empty() || describes_query(field.name) || i == roles_.measurement || i == roles_.time ||
        i == roles_.field)
      continue;
    const bool is_text = field.type == TypeKind::text;
    const bool is_tag = i != roles_.value && (field.is_grouped || (roles_.field && is_text));
    if (!is_tag && is_text && !roles_.field && !all[*roles_.measurement].is_grouped)
      return lacks("group key that shows whether " + quoted_excerpt(field.name) + " is a tag or a field");
    (is_tag ? roles_.tags : roles_.fields).push_back(i);
  }
  return {};
}

// With the space before them. Empty if the row has no value.
Result<std::string> AnnotatedPoints::fields_text() const {
  std::string out;
  for (const size_t i : roles_.fields) {
    const AnnotatedField& field = csv_.fields()[i];
    const bool is_value = i == roles_.value;
    if (text_at(i).empty() && !(is_value && field.type == TypeKind::text)) continue;
    out += out.empty() ? ' ' : ',';
    TRY_STATUS(append_line_name(is_value ? text_at(*roles_.field) : std::string_view(field.name), "field", out));
    out += '=';
    TRY_STATUS(append_line_value(text_at(i), field.type, out));
  }
  return out;
}

// Empty if the row has no value.
Result<std::string> AnnotatedPoints::point_text() const {
  TRY(const std::string fields, fields_text());
  std::string out;
  if (fields.empty()) return out;
  TRY_STATUS(append_line_name(text_at(*roles_.measurement), "measurement", out));
  for (const size_t i : roles_.tags) {
    if (text_at(i).empty()) continue;
    out += ',';
    TRY_STATUS(append_line_name(csv_.fields()[i].name, "tag", out));
    out += '=';
    TRY_STATUS(append_line_name(text_at(i), "tag value", out));
  }
  const std::string_view time = without_blanks(text_at(*roles_.time));
  const auto ms = time.contains(':') ? parse_timestamp_ms(time) : std::nullopt;
  int64_t ns = 0;
  if (!ms || __builtin_mul_overflow(*ms, 1'000'000, &ns) || __builtin_add_overflow(ns, nanos_of({}, time), &ns))
    return fail(Errc::invalid,
                "the time " + quoted_excerpt(time) + " is not like 2026-01-31T12:00:00Z, in the years 1677 to 2262");
  return out + fields + ' ' + std::to_string(ns);
}

// Whether the record gave a point or a problem.
Result<bool> AnnotatedPoints::take_record() {
  if (without_blanks(reader_.text()).empty()) return false;
  TRY(const AnnotatedCsv::Line kind, csv_.take(reader_.record()));
  if (kind == AnnotatedCsv::Line::header) TRY_STATUS(begin_block());
  if (kind != AnnotatedCsv::Line::row) return false;
  const Status read = csv_.read_row(reader_.record());
  Result<std::string> point = read ? point_text() : Result<std::string>(fail(read.error()));
  if (!point) {
    problem_ = point.error().detail;
    return true;
  }
  const std::string_view result = roles_.result ? text_at(*roles_.result) : std::string_view();
  if (!result_) result_ = result;
  if (*result_ != result)
    return fail(Errc::invalid, "the points of the result " + quoted_excerpt(result) + " could replace those of " +
                                   quoted_excerpt(*result_) + "; export one result at a time");
  text_ = *std::move(point);
  empty_rows_ += text_.empty() ? 1 : 0;
  return !text_.empty();
}

Result<CsvReader::Next> AnnotatedPoints::next() {
  problem_.clear();
  while (problem_.empty()) {
    const CsvReader::Next next = reader_.next();
    if (next == CsvReader::Next::more_bytes || next == CsvReader::Next::end) return next;
    if (next == CsvReader::Next::bad) {
      problem_ = reader_.problem();
      break;
    }
    const Result<bool> taken = take_record();
    if (!taken) return fail(Errc::invalid, "line " + std::to_string(line()) + ": " + taken.error().detail);
    if (*taken && problem_.empty()) return next;
  }
  text_ = "# line " + std::to_string(line()) + ": " + std::string(without_blanks(reader_.text()));
  std::ranges::replace(text_, '\n', ' ');
  return CsvReader::Next::bad;
}

}  // namespace ringlet::cli
