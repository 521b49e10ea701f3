// Only brackets and quotes are followed here. Whether a record is valid JSON is left to the parser.
#include "cli/transfer/dataset/json_records.h"

#include <algorithm>

#include "core/base/utf8.h"

namespace ringlet::cli {
namespace {

constexpr std::string_view kJsonBlanks = " \t\r\n";
constexpr std::string_view kNotFinite[] = {"NaN", "Infinity", "-Infinity"};

BytesView after_blanks(BytesView text) {
  return text.substr(std::min(text.find_first_not_of(kJsonBlanks), text.size()));
}

// The position after the string whose opening quote is at `at`; the text's size if it is not closed.
size_t end_of_string(BytesView text, size_t at) {
  for (++at; at < text.size(); at += text[at] == '\\' ? 2 : 1)
    if (text[at] == '"') return at + 1;
  return text.size();
}

// The parser knows only finite numbers, so the others pass through it as strings that begin with U+0000.
Bytes with_numbers_as_strings(BytesView text) {
  Bytes out;
  for (size_t at = 0; at < text.size();) {
    const auto* word =
        std::ranges::find_if(kNotFinite, [&](std::string_view one) { return text.substr(at).starts_with(one); });
    if (word != std::end(kNotFinite)) {
      out.append("\"\\u0000").append(*word).append("\"");
      at += word->size();
      continue;
    }
    const size_t end = text[at] == '"' ? end_of_string(text, at) : at + 1;
    out += text.substr(at, end - at);
    at = end;
  }
  return out;
}

void restore_numbers(JsonValue& value) {
  if (value.text.starts_with('\0') && std::ranges::count(kNotFinite, BytesView(value.text).substr(1)) > 0) {
    value.kind = JsonValue::Kind::number;
    value.text.erase(0, 1);
  }
  for (JsonValue& item : value.items) restore_numbers(item);
}

}  // namespace

std::optional<JsonRecords> JsonRecords::of_file(BytesView beginning, uint64_t line) {
  const BytesView text = after_blanks(beginning);
  if (text.starts_with('{')) {
    const bool spans_lines = after_blanks(text.substr(1, text.find('\n'))).empty();
    return JsonRecords(spans_lines ? Layout::objects : Layout::lines, line);
  }
  if (!text.starts_with('[')) return std::nullopt;
  // A CSV field can begin with a bracket too, but then has no quotes in it.
  const BytesView first = after_blanks(text.substr(1));
  const bool is_empty = first.starts_with(']') && after_blanks(first.substr(1)).empty();
  if (is_empty || (first.starts_with('{') && after_blanks(first.substr(1)).starts_with('"')))
    return JsonRecords(Layout::array, line);
  return std::nullopt;
}

void JsonRecords::feed(BytesView text) {
  text_.erase(0, at_);
  at_ = 0;
  text_ += text;
  ended_ = text.empty();
}

Status JsonRecords::skip_between_records() {
  for (; at_ < text_.size(); ++at_) {
    const char c = text_[at_];
    record_line_ = line_;
    line_ += c == '\n' ? 1 : 0;
    if (kJsonBlanks.contains(c)) continue;
    if (layout_ == Layout::lines) break;
    const bool in_array = layout_ == Layout::array && bracket_ == Bracket::open;
    if (c == '{' && (in_array || layout_ == Layout::objects)) break;
    if (c == '[' && layout_ == Layout::array && bracket_ == Bracket::due)
      bracket_ = Bracket::open;
    else if (c == ']' && in_array)
      bracket_ = Bracket::closed;
    else if (c != ',' || bracket_ == Bracket::closed)
      return fail(Errc::invalid,
                  bracket_ == Bracket::closed ? "there is text after the JSON array" : "expected a JSON object");
  }
  return {};
}

// npos where the text ends first.
size_t JsonRecords::end_of_record() const {
  if (layout_ == Layout::lines) return ended_ ? std::min(text_.find('\n', at_), text_.size()) : text_.find('\n', at_);
  size_t depth = 0;
  for (size_t at = at_; at < text_.size(); at = text_[at] == '"' ? end_of_string(text_, at) : at + 1) {
    depth += text_[at] == '{' ? 1 : 0;
    if (text_[at] == '}' && --depth == 0) return at + 1;
  }
  return Bytes::npos;
}

Result<std::optional<BytesView>> JsonRecords::next() {
  TRY_STATUS(skip_between_records());
  if (at_ == text_.size()) {
    if (ended_ && bracket_ == Bracket::open) return fail(Errc::invalid, "the file ends inside the JSON array");
    return std::nullopt;
  }
  const size_t end = end_of_record();
  if (end == Bytes::npos) {
    if (ended_) return fail(Errc::invalid, "the file ends inside a JSON object");
    if (text_.size() - at_ > kRecordBytesMax) return fail(Errc::invalid, "the record is larger than 16 MiB");
    return std::nullopt;
  }
  const BytesView record = BytesView(text_).substr(at_, end - at_);
  line_ += static_cast<uint64_t>(std::ranges::count(record, '\n'));
  at_ = end;
  return record;
}

Result<JsonValue> parse_record(BytesView text) {
  if (!is_valid_utf8(text))
    return fail(Errc::invalid, "not valid UTF-8; for a file from Windows, try --encoding windows-1252");
  Result<JsonValue> parsed = parse_json(text);
  if (!parsed) {
    Result<JsonValue> lenient = parse_json(with_numbers_as_strings(text));
    if (!lenient) return parsed;
    restore_numbers(*lenient);
    parsed = std::move(lenient);
  }
  if (parsed->kind != JsonValue::Kind::object) return fail(Errc::invalid, "expected a JSON object");
  return parsed;
}

}  // namespace ringlet::cli
