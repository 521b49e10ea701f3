// A cell's text is tried as CQL has it first, so that leniency never changes the meaning of what an export wrote.
#include "cli/client/cell_text.h"

#include <algorithm>

#include "cli/shell/cql_words.h"
#include "core/base/must.h"
#include "core/cql/expr/terms.h"
#include "core/cql/syntax/parser.h"
#include "core/data/json_value.h"
#include "core/data/text_value.h"
#include "core/data/value.h"

namespace ringlet::cli {
namespace {

bool is_native(const Type& type) { return static_cast<uint8_t>(type.kind) < static_cast<uint8_t>(TypeKind::list); }

bool is_whole_number(TypeKind kind) {
  return kind == TypeKind::tinyint || kind == TypeKind::smallint || kind == TypeKind::int_ ||
         kind == TypeKind::bigint || kind == TypeKind::varint || kind == TypeKind::counter;
}

// "12.0" -> "12": a column of whole numbers with gaps is one of doubles to pandas.
std::string_view without_zero_fraction(std::string_view text) {
  const size_t point = text.find('.');
  const bool zeros = point != text.npos && point > 0 && text.find_first_not_of('0', point + 1) == text.npos;
  return zeros ? text.substr(0, point) : text;
}

std::string_view boolean_word(std::string_view text) {
  for (const std::string_view yes : {"t", "T", "1", "yes", "Yes", "YES"})
    if (text == yes) return "true";
  for (const std::string_view no : {"f", "F", "0", "no", "No", "NO"})
    if (text == no) return "false";
  return text;
}

std::string_view infinite_word(std::string_view text) {
  if (text == "inf") return "Infinity";
  if (text == "-inf") return "-Infinity";
  return text == "nan" ? "NaN" : text;
}

// As CQL writes what other programs mean by `text`.
std::string in_words_of_cql(TypeKind kind, std::string_view text) {
  if (is_whole_number(kind)) text = without_zero_fraction(text);
  if (kind == TypeKind::boolean) text = boolean_word(text);
  if (kind == TypeKind::float_ || kind == TypeKind::double_) text = infinite_word(text);
  if (kind == TypeKind::blob && text.starts_with("\\x")) return "0x" + std::string(text.substr(2));
  return std::string(text);
}

// The empty value of a number and the like has no text of its own; CQL can name it so.
std::string empty_value(const Type& type) { return "blob_as_" + to_cql(type) + "(0x)"; }

Result<Bytes> parse_native(const Type& type, std::string_view text) {
  if (is_text(type)) return parse_text(type.kind, text);
  text = without_blanks(text);
  if (text.ends_with("(0x)") && text == empty_value(type)) return Bytes();
  return parse_text(type.kind, in_words_of_cql(type.kind, text));
}

// For literals only: what now() and its family would ask is refused before.
class NoFunctions final : public cql::EvaluationContext {
 public:
  Timestamp now() override { return {}; }
  Uuid time_uuid() override { return {}; }
  Uuid random_uuid() override { return {}; }
};

Result<Bytes> parse_literal(const Type& type, const std::string& text) {
  TRY(const cql::Term term, cql::parse_term(text));
  const Schema schema;
  const cql::PlanContext plan{schema, {}};
  cql::BindMarkers binds(0);
  cql::TermContext context{plan, binds, nullptr, {}};
  cql::Receiver receiver;
  receiver.name = "value";
  receiver.type = std::make_shared<Type>(type);
  TRY(const cql::TermRef prepared, cql::prepare_term(term, receiver, context));
  if (!prepared->is_constant()) return fail(Errc::invalid, "'" + text + "' is not a literal of type " + to_cql(type));
  NoFunctions none;
  const cql::Evaluation evaluation{{}, none};
  TRY(cql::TermValue value, prepared->evaluate(evaluation));
  if (!value.has_bytes()) return fail(Errc::invalid, "'" + text + "' is null");
  return std::move(value).to_bytes();
}

std::string without_escapes(std::string_view text) {
  std::string plain;
  for (size_t at = 0; at < text.size(); ++at) {
    Bytes byte;
    const char next = text[at] == '\\' && at + 1 < text.size() ? text[at + 1] : '\0';
    const size_t known = std::string_view("\\ntr").find(next);
    if (next != '\0' && known != std::string_view::npos) {
      plain += "\\\n\t\r"[known];
      ++at;
    } else if (next == 'x' && from_hex(text.substr(at + 2, 2), byte) && byte.size() == 1) {
      const auto code = static_cast<uint8_t>(byte[0]);  // of a character, up to U+00A0
      if (code >= 0x80) plain += '\xC2';
      plain += byte;
      at += 3;
    } else {
      plain += text[at];
    }
  }
  return plain;
}

// 20260102, 20260102103000: of our time, and of a day that there is.
bool is_written_as_one(std::string_view digits) {
  const std::string day = std::string(digits.substr(0, 4)) + "-" + std::string(digits.substr(4, 2)) + "-" +
                          std::string(digits.substr(6, 2));
  const std::string_view time = digits.substr(8);
  const bool is_time = time.empty() || (time.substr(0, 2) < "24" && time[2] < '6' && time[4] < '6');
  return digits >= "1800" && digits < "2200" && parse_date(day) && is_time;
}

bool is_time_or_date(std::string_view word) {
  if (word.find_first_not_of("0123456789:.-") != word.npos) return false;
  return std::ranges::count(word, ':') == 2 || (word.size() == 10 && word[4] == '-' && word[7] == '-');
}

// Word by word, past all that stands in quotes. `before` is what a value must follow: a bracket, comma or colon.
std::string with_nulls_and_quotes(std::string_view text) {
  std::string out;
  char before = '\0';
  for (size_t at = 0; at < text.size();) {
    const char c = text[at];
    size_t end = at + 1;
    if (c == '\'') {
      end = std::min(text.find('\'', end), text.size() - 1) + 1;
      out += text.substr(at, end - at);
      before = '\0';
    } else if (c == ' ' || c == ':' || std::string_view("{[(").contains(c)) {
      out += c;
      if (c != ' ') before = c;
    } else if (std::string_view(",}])").contains(c)) {
      if (before == ':' || before == ',' || (before == '(' && c == ',')) out += "null";
      out += c;
      before = c == ',' ? c : '\0';
    } else {
      while (end < text.size() && !std::string_view(",}])").contains(text[end]) && text.substr(end, 2) != ": ") ++end;
      const std::string_view word = text.substr(at, end - at);
      out += is_time_or_date(word) ? "'" + std::string(word) + "'" : std::string(word);
      before = '\0';
    }
    at = end;
  }
  return out;
}

}  // namespace

std::string without_ways_of_cqlsh(const Type& type, std::string_view text) {
  std::string plain = without_escapes(text);
  return is_native(type) ? plain : with_nulls_and_quotes(plain);
}

std::string with_escapes_of_cqlsh(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    const size_t known = std::string_view("\\\n\t\r").find(c);
    if (known != std::string_view::npos) escaped += '\\';
    escaped += known == std::string_view::npos ? c : "\\ntr"[known];
  }
  return escaped;
}

Status refuse_mistaken_number(const Type& type, std::string_view text) {
  constexpr std::string_view kDay = "%Y%m%d", kMoment = "%Y%m%d%H%M%S";
  constexpr int64_t kMillisecondNs = 1000000;
  if (type.kind != TypeKind::date && type.kind != TypeKind::timestamp && type.kind != TypeKind::time) return {};
  text = without_blanks(text);
  if (text.empty() || text.find_first_not_of("0123456789") != text.npos) return {};
  const std::string number(text);
  const bool is_day = text.size() == 8 && is_written_as_one(text),
             is_moment = text.size() == 14 && is_written_as_one(text);
  if ((is_day || is_moment) && (type.kind == TypeKind::date || type.kind == TypeKind::timestamp))
    return fail(Errc::invalid, number + " is a number; if it is a date, import it with --date-format " +
                                   std::string(is_day ? kDay : kMoment));
  if (type.kind == TypeKind::date) {
    const auto date = parse_date(text);
    const std::string day = date ? date_text(*date) : "";
    if (day.starts_with('-') || day.starts_with('+'))
      return fail(Errc::invalid, number + " is a number, not a date; specify the format with --date-format, " +
                                     "for example %s for seconds since 1970");
  }
  if (type.kind == TypeKind::time)
    if (const auto ns = parse_time_ns(text); ns && *ns > 0 && *ns < kMillisecondNs)
      return fail(Errc::invalid, number + " is a number, not a time of day; write it as 10:30 or 10:30:00");
  return {};
}

bool is_doubtful_time(const Type& type, const std::string& text) {
  constexpr int64_t kYearMs = int64_t{365} * 86400 * 1000;
  if (type.kind != TypeKind::timestamp || text.find_first_not_of("0123456789") != text.npos) return false;
  if (!refuse_mistaken_number(type, text)) return false;
  const auto ms = parse_timestamp_ms(text);
  return ms && *ms > 0 && *ms < kYearMs;
}

bool is_text(const Type& type) { return type.kind == TypeKind::text || type.kind == TypeKind::ascii; }

Result<Bytes> parse_cell(const Type& type, const std::string& text) {
  if (is_native(type)) return parse_native(type, text);
  auto value = parse_literal(type, text);
  if (value) return value;
  const auto json = parse_json(text);
  if (!json) return value;
  auto of_json = from_json(type, *json);
  if (of_json && of_json->has_value()) return std::move(**of_json);
  return value;
}

std::string show_cell(const Type& type, BytesView bytes) {
  if (!is_native(type)) return to_literal(type, bytes);
  if (bytes.empty() && !is_text(type) && type.kind != TypeKind::blob) return empty_value(type);
  std::string text = show_text(type.kind, bytes);
  if (type.kind == TypeKind::duration && text.empty()) return "0s";
  // Years that the text form cannot say are milliseconds, or days.
  if (type.kind == TypeKind::timestamp && parse_timestamp_ms(text) != load_big<int64_t>(bytes.data()))
    return std::to_string(load_big<int64_t>(bytes.data()));
  if (type.kind == TypeKind::date && parse_date(text) != load_big<uint32_t>(bytes.data()))
    return std::to_string(load_big<uint32_t>(bytes.data()));
  return text;
}

}  // namespace ringlet::cli
