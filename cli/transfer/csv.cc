// The reader scans a record from the start each time that more bytes have come, so that it keeps no state between bytes.
#include "cli/transfer/csv.h"

#include <algorithm>

namespace ringlet::cli {

void CsvReader::feed(BytesView bytes) {
  buffer_.erase(0, begin_);
  begin_ = 0;
  buffer_.append(bytes);
}

// From just after the opening quote to just after the closing one.
CsvReader::Scan CsvReader::scan_quoted(size_t& at, uint64_t& lines, std::string& field) {
  const char stops[] = {format_.quote, '\n', format_.escape};
  const std::string_view wanted(stops, format_.escape == '\0' ? 2 : 3);
  while (true) {
    const size_t stop = buffer_.find_first_of(wanted, at);
    if (stop == Bytes::npos) return finished_ ? Scan::bad : Scan::cut_short;
    field.append(buffer_, at, stop - at);
    at = stop + 1;
    if (buffer_[stop] == '\n') {
      field += '\n';
      ++lines;
    } else if (at == buffer_.size() && !finished_) {
      return Scan::cut_short;  // perhaps the first of two quotes, or an escape
    } else if (buffer_[stop] != format_.quote) {
      if (at < buffer_.size()) field += buffer_[at++];
    } else if (at < buffer_.size() && buffer_[at] == format_.quote) {
      field += format_.quote;
      ++at;
    } else {
      return Scan::whole;
    }
  }
}

// To the delimiter, the line's end or the end of the file.
CsvReader::Scan CsvReader::scan_plain(size_t& at, std::string& field) {
  const char escape = format_.escape == '\0' ? '\n' : format_.escape;
  const auto is_stop = [&](char c) { return c == format_.delimiter || c == '\n' || c == format_.quote || c == escape; };
  while (true) {
    size_t end = at;
    while (end < buffer_.size() && !is_stop(buffer_[end])) ++end;  // find_first_of() makes a call for each byte
    if (end == buffer_.size() && !finished_) return Scan::cut_short;
    field.append(buffer_, at, end - at);
    at = end;
    if (end == buffer_.size() || buffer_[end] == format_.delimiter || buffer_[end] == '\n') return Scan::whole;
    if (buffer_[end] == format_.quote) return Scan::bad;
    if (end + 1 == buffer_.size() && !finished_) return Scan::cut_short;
    if (end + 1 < buffer_.size()) field += buffer_[end + 1];
    at = std::min(end + 2, buffer_.size());
  }
}

CsvReader::Scan CsvReader::scan_record(size_t& at, uint64_t& lines) {
  while (true) {
    if (record_.fields.size() == kFieldsMax) {
      problem_ = "the record has more than 32,768 fields";
      return Scan::bad;
    }
    std::string field, rest;
    if (format_.blank_after_delimiter && !record_.fields.empty() && at < buffer_.size() && buffer_[at] == ' ') ++at;
    const bool quoted = at < buffer_.size() && buffer_[at] == format_.quote;
    if (quoted) {
      ++at;
      if (const Scan scan = scan_quoted(at, lines, field); scan != Scan::whole) {
        problem_ = "a quoted field has no closing quote";
        return scan;
      }
    }
    std::string& plain = quoted ? rest : field;
    const Scan scan = scan_plain(at, plain);
    if (scan == Scan::cut_short) return scan;
    const bool ends_record = at == buffer_.size() || buffer_[at] == '\n';
    if (ends_record && plain.ends_with('\r')) plain.pop_back();
    if (scan == Scan::bad || !rest.empty()) {
      problem_ = quoted ? "unexpected text after a closing quote (use --cqlsh for files written by cqlsh's COPY TO)"
                        : "unexpected quote in an unquoted field";
      return Scan::bad;
    }
    record_.fields.push_back(quoted || !field.empty() ? std::optional(std::move(field)) : std::nullopt);
    if (at == buffer_.size()) return Scan::whole;
    ++at;
    if (ends_record) {
      ++lines;
      return Scan::whole;
    }
  }
}

CsvReader::Next CsvReader::skip_line(std::string problem) {
  const size_t stop = buffer_.find('\n', begin_);
  if (stop == Bytes::npos && !finished_ && buffer_.size() - begin_ < kRecordBytesMax) return Next::more_bytes;
  const size_t end = stop == Bytes::npos ? buffer_.size() : stop + 1;
  problem_ = std::move(problem);
  record_.end = offset_ += end - begin_;
  ++line_;
  begin_ = end;
  is_in_bad_line_ = stop == Bytes::npos;
  return Next::bad;
}

CsvReader::Next CsvReader::next() {
  if (is_in_bad_line_) {
    const size_t stop = buffer_.find('\n', begin_);
    is_in_bad_line_ = stop == Bytes::npos;
    const size_t end = is_in_bad_line_ ? buffer_.size() : stop + 1;
    offset_ += end - begin_;
    begin_ = end;
  }
  while (true) {
    if (begin_ == buffer_.size()) return finished_ ? Next::end : Next::more_bytes;
    record_.fields.clear();
    record_.line = line_;
    record_.begin = record_.end = offset_;
    size_t at = begin_;
    uint64_t lines = 0;
    const Scan scan = scan_record(at, lines);
    if (scan == Scan::bad) return skip_line(problem_);
    if (scan == Scan::cut_short) {
      if (buffer_.size() - begin_ >= kRecordBytesMax) return skip_line("the record is larger than 16 MiB");
      return Next::more_bytes;
    }
    offset_ += at - begin_;
    line_ += lines;
    begin_ = at;
    record_.end = offset_;
    // A blank line, or a spreadsheet's empty row: delimiters and nothing between them.
    if (std::ranges::none_of(record_.fields, [](const auto& field) { return field.has_value(); })) continue;
    return Next::record;
  }
}

std::optional<char> delimiter_named(std::string_view name) {
  if (name == "tab" || name == "\\t") return '\t';
  if (name.size() != 1 || name == "\"" || name == "\n" || name == "\r") return std::nullopt;
  return name[0];
}

void append_csv_field(const std::optional<std::string_view>& field, bool first, Bytes& out, CsvFormat format) {
  if (!first) out += format.delimiter;
  if (!field) return;
  const char special[] = {format.delimiter, format.quote, '\r', '\n', format.escape};
  if (!field->empty() &&
      field->find_first_of(std::string_view(special, format.escape == '\0' ? 4 : 5)) == std::string_view::npos) {
    out.append(*field);
    return;
  }
  const char before_quote = format.escape == '\0' ? format.quote : format.escape;
  out += format.quote;
  for (const char c : *field) {
    if (c == format.quote || c == before_quote) out += before_quote;
    out += c;
  }
  out += format.quote;
}

void end_csv_record(Bytes& out) { out += '\n'; }

}  // namespace ringlet::cli
