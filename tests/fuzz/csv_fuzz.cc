// Any bytes as a CSV file. The first byte chooses the format and the size of the pieces that the reader is fed.
//
// The records do not depend on the pieces, a reader that resumes at a record finds the same rest, and the records read back the
// same after they are written. A row of annotated CSV becomes exactly one line of line protocol.
#include <algorithm>
#include <cstdint>
#include <span>

#include "cli/transfer/annotated_points.h"
#include "cli/transfer/csv.h"
#include "core/base/must.h"
#include "core/features/ingest/line_protocol.h"

using namespace ringlet;
using namespace ringlet::cli;

namespace {

struct Row {
  std::vector<std::optional<std::string>> fields;  // empty for a refused line
  uint64_t line = 0, begin = 0, end = 0;
  bool operator==(const Row&) const = default;
};

std::vector<Row> read_rows(BytesView file, CsvReader reader, size_t piece_bytes) {
  std::vector<Row> rows;
  BytesView rest = file.substr(reader.offset());
  for (auto next = reader.next(); next != CsvReader::Next::end; next = reader.next()) {
    if (next == CsvReader::Next::more_bytes) {
      const BytesView piece = rest.substr(0, piece_bytes);
      piece.empty() ? reader.finish() : reader.feed(piece);
      rest.remove_prefix(piece.size());
      continue;
    }
    const CsvRecord& record = reader.record();
    MUST(record.begin < record.end && reader.text() == file.substr(record.begin, record.end - record.begin));
    rows.push_back({record.fields, record.line, record.begin, record.end});
    if (next == CsvReader::Next::bad) rows.back().fields.clear();
  }
  MUST(reader.offset() == file.size());
  return rows;
}

void check_round_trip(const Row& row, CsvFormat format) {
  format.blank_after_delimiter = false;  // only the reader has this option
  Bytes written;
  for (size_t i = 0; i < row.fields.size(); ++i) append_csv_field(row.fields[i], i == 0, written, format);
  end_csv_record(written);
  const std::vector<Row> again = read_rows(written, CsvReader(format), written.size());
  MUST(again.size() == 1 && again.front().fields == row.fields);
}

void check_points(BytesView file) {
  AnnotatedPoints points(file, 1);
  points.feed(file);
  points.feed({});
  for (auto next = points.next(); next && *next != CsvReader::Next::end; next = points.next()) {
    const std::string body = points.text() + '\n';
    std::string_view rest = body, line;
    const auto split = ingest::LineSplitter().next(rest, false, line);
    if (split == ingest::LineSplitter::Next::too_long) continue;
    MUST(rest.empty() && (split == ingest::LineSplitter::Next::line) == (*next == CsvReader::Next::record));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const unsigned choice = data[0];
  const BytesView file(reinterpret_cast<const char*>(data) + 1, size - 1);
  check_points(file);
  const CsvFormat format{.delimiter = ",;\t|"[choice & 3u],
                         .escape = (choice & 4u) != 0 ? '\\' : '\0',
                         .blank_after_delimiter = (choice & 8u) != 0};
  const std::vector<Row> rows = read_rows(file, CsvReader(format), size);
  // The reader scans a record again after each piece, so a long input gets longer pieces.
  MUST(read_rows(file, CsvReader(format), 1 + (choice >> 4u) + size / 256) == rows);
  if (rows.empty()) return 0;

  const std::span<const Row> rest = std::span(rows).subspan(rows.size() / 2);
  MUST(std::ranges::equal(read_rows(file, CsvReader(format, rest[0].begin, rest[0].line), size), rest));
  for (const Row& row : rows)
    if (!row.fields.empty()) check_round_trip(row, format);
  return 0;
}
