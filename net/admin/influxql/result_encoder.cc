// A series or a chunk is closed only when the next thing arrives, which decides whether it is `partial`.
#include "net/admin/influxql/result_encoder.h"

#include <algorithm>

#include "net/admin/influxql/value_text.h"

namespace ringlet::http {
namespace {

using influxql::SeriesHead;
using influxql::Value;
using influxql::ValueType;

constexpr size_t kScratchBytes = 2048;

char* put(char* out, std::string_view text) { return std::ranges::copy(text, out).out; }

void append_tag_text(std::string& out, std::string_view text) {
  for (const char c : text) {
    if (c == ',' || c == ' ' || c == '=') out += '\\';
    out += c;
  }
}

void append_json_head(std::string& out, const SeriesHead& head) {
  out += '{';
  if (!head.name.empty()) {
    append_json_text(out += R"("name":)", head.name);
    out += ',';
  }
  for (const auto& tag : head.tags) {
    append_json_text(out += &tag == head.tags.data() ? R"("tags":{)" : ",", tag.first);
    append_json_text(out += ':', tag.second);
  }
  out += head.tags.empty() ? R"("columns":[)" : R"(},"columns":[)";
  for (const std::string& column : head.columns) append_json_text(out += out.ends_with('[') ? "" : ",", column);
  out += ']';
}

}  // namespace

void ResultEncoder::append_text(std::string& out, std::string_view text) const {
  if (!style_.is_csv) return append_json_text(out, text);
  if (!style_.escapes_formulas) return append_csv_text(out, text);
  append_spreadsheet_text(out, text);
}

void ResultEncoder::begin_series(const SeriesHead& head) {
  series_text_.clear();
  if (style_.is_csv) return begin_csv_series(head);
  if (has_series_) close_series(false);
  append_json_head(series_text_, head);
  lists_databases_ = head.name == "databases";
  open_series();
}

void ResultEncoder::begin_csv_series(const SeriesHead& head) {
  if (!std::exchange(has_series_, true) || head.columns != csv_columns_) {
    text_ += was_taken_ || !text_.empty() ? "\nname,tags" : "name,tags";
    for (const std::string& column : head.columns) append_text(text_ += ',', column);
    text_ += '\n';
    csv_columns_ = head.columns;
  }
  std::string tags;
  for (const auto& [key, value] : head.tags) {
    if (value.empty()) continue;
    append_tag_text(tags += tags.empty() ? "" : ",", key);
    append_tag_text(tags += '=', value);
  }
  append_text(series_text_, head.name);
  append_text(series_text_ += ',', tags);
  series_text_ += ',';
}

void ResultEncoder::open_result() {
  text_ += statement_ == 0 || style_.chunk_rows != 0 ? R"({"results":[)" : ",";
  text_.append(R"({"statement_id":)").append(std::to_string(statement_));
}

void ResultEncoder::open_series() {
  if (has_series_) text_ += style_.chunk_rows == 0 ? "," : "],\"partial\":true}]}\n";
  if (!has_series_ || style_.chunk_rows != 0) {
    open_result();
    text_ += R"(,"series":[)";
  }
  text_ += series_text_;
  has_series_ = true;
  rows_ = 0;
}

void ResultEncoder::close_series(bool is_partial) {
  // InfluxDB leaves out an empty list, but released versions of Ringlet have this one.
  text_ += rows_ > 0 ? "]" : lists_databases_ ? R"(,"values":[])" : "";
  text_ += is_partial ? R"(,"partial":true})" : "}";
}

// For the first row of a series or a chunk, and each row of CSV.
void ResultEncoder::begin_row() {
  if (!style_.is_csv && rows_ > 0) {
    close_series(true);
    open_series();
  }
  text_ += style_.is_csv ? std::string_view(series_text_) : R"(,"values":[[)";
}

char* ResultEncoder::put_scalar(char* out, const Value& value, series::Windows* zone) const {
  if (value.type == ValueType::real) return put_real(out, value.real(), !style_.is_csv);
  if (value.type == ValueType::integer) return put_integer(out, value.integer());
  if (value.type == ValueType::boolean) return put(out, value.is_true() ? "true" : "false");
  if (value.is_null()) return style_.is_csv ? out : put(out, "null");
  const int64_t time = value.integer();
  if (style_.epoch_ns == 1'000'000) return put_integer(out, time / 1'000'000);  // Grafana's unit needs no division
  if (style_.epoch_ns != 0) return put_integer(out, time / style_.epoch_ns);
  if (style_.is_csv) return put_integer(out, time);
  return put(put_rfc3339(put(out, "\""), time, zone != nullptr ? zone->zone_offset(time) : 0), "\"");
}

ResultEncoder::Rows ResultEncoder::add_rows(const SeriesHead& head, Rows rows) {
  const size_t width = head.columns.size();
  MUST(has_series_ && width > 0 && rows.size() % width == 0);
  char scratch[kScratchBytes + 2 * kValueTextBytesMax];
  char* out = scratch;
  const auto spill = [&] { text_.append(scratch, static_cast<size_t>(std::exchange(out, scratch) - scratch)); };
  for (; !rows.empty() && !is_full(); rows = rows.subspan(width), ++rows_) {
    if (style_.is_csv || rows_ == 0 || rows_ == style_.chunk_rows) {
      spill();
      begin_row();
    } else {
      out = put(out, ",[");
    }
    for (const Value& value : rows.first(width)) {
      if (value.type == ValueType::text || out > scratch + kScratchBytes) spill();
      if (value.type == ValueType::text)
        append_text(text_, value.text());
      else
        out = put_scalar(out, value, head.zone);
      *out++ = ',';
    }
    out[-1] = style_.is_csv ? '\n' : ']';
  }
  spill();
  return rows;
}

bool ResultEncoder::discard_statement() {
  if (!statement_begin_) return false;
  text_.resize(*statement_begin_);
  has_series_ = false;
  return true;
}

void ResultEncoder::end_statement(std::string_view error, std::string_view warning) {
  if (!error.empty()) discard_statement();
  if (!style_.is_csv) {
    has_series_ ? close_series(!error.empty()) : open_result();
    if (has_series_) text_ += ']';
    if (!error.empty()) {
      append_json_text(text_ += R"(,"error":)", error);
    } else if (!warning.empty()) {
      append_json_text(text_ += R"(,"messages":[{"level":"warning","text":)", warning);
      text_ += "}]";
    }
    text_ += style_.chunk_rows == 0 ? "}" : "}]}\n";
  } else if (!error.empty()) {
    append_text(text_ += "\nerror\n", error);
    text_ += '\n';
  }
  ++statement_;
  has_series_ = false;
  statement_begin_ = text_.size();
}

void ResultEncoder::end_response() {
  if (!style_.is_csv && style_.chunk_rows == 0) text_ += statement_ == 0 ? "{}\n" : "]}\n";
}

void ResultEncoder::take(std::string& out) {
  was_taken_ |= !text_.empty();
  statement_begin_ = has_series_ ? std::nullopt : std::optional<size_t>(0);
  style_.is_pretty && !style_.is_csv ? indent_into(out) : out.swap(text_);
  text_.clear();
}

void ResultEncoder::indent_into(std::string& out) {
  Indentation& state = indentation_;
  const auto new_line = [&] { out.append(1, '\n').append(4 * state.depth, ' '); };
  out.clear();
  for (const char c : text_) {
    if (state.in_string) {
      out += c;
      state.in_string = state.is_escaped || c != '"';
      state.is_escaped = !state.is_escaped && c == '\\';
      continue;
    }
    const bool closes = c == '}' || c == ']';
    if (closes) --state.depth;
    if (closes != state.has_opened) new_line();
    out += c;
    state.has_opened = c == '{' || c == '[';
    state.in_string = c == '"';
    if (state.has_opened) ++state.depth;
    if (c == ':') out += ' ';
    if (c == ',') new_line();
  }
}

}  // namespace ringlet::http
