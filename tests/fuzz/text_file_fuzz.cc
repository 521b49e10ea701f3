// Any bytes as a text file, and its text as a file of JSON. The first byte chooses the encoding and the size of the pieces, on which
// neither the text nor the records depend.
#include <cstdint>

#include "cli/client/text_decoder.h"
#include "cli/transfer/dataset/json_records.h"
#include "cli/transfer/file_shape.h"
#include "cli/transfer/json_points.h"
#include "cli/transfer/json_rows.h"
#include "core/base/must.h"

using namespace ringlet;
using namespace ringlet::cli;

namespace {

std::optional<Bytes> text_in(BytesView file, Encoding encoding, size_t piece) {
  TextDecoder decoder("f", encoding);
  Bytes text;
  for (size_t at = 0; at <= file.size(); at += piece) {
    const auto more = decoder.decode(file.substr(at, piece), at + piece > file.size());
    if (!more) return std::nullopt;
    text += *more;
  }
  return text;
}

void check_outcome(const Status& status) { MUST(status || !status.error().detail.empty()); }

std::vector<Bytes> records_in(BytesView text, size_t piece) {
  std::vector<Bytes> found;
  std::optional<JsonRecords> records = JsonRecords::of_file(text, 1);
  if (!records) return found;
  std::vector<TableColumn> columns;
  std::vector<FileField> fields;
  CsvRecord row;
  for (bool ended = false; !ended;) {
    records->feed(text.substr(0, piece));
    ended = text.empty();
    text.remove_prefix(std::min(piece, text.size()));
    while (true) {
      const auto next = records->next();
      if (!next) return found;
      const std::optional<BytesView>& record = *next;
      if (!record) break;
      if (read_json_row(*record, {}, true, columns, fields, row)) MUST(row.fields.size() == fields.size());
      check_outcome(check_is_one_row(*record, true, {}));
      Bytes point;
      for (auto points = PointRows::of(*record, "a"); points && points->has_next();) check_outcome(points->next(point));
      found.push_back(std::to_string(records->line()) + (parse_record(*record) ? "+" : "-") + Bytes(*record));
    }
  }
  return found;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const BytesView file(reinterpret_cast<const char*>(data) + 1, size - 1);
  const auto encoding = static_cast<Encoding>(data[0] & 3u);
  const size_t piece = 1 + (data[0] >> 2u) + size / 256;
  const std::optional<Bytes> text = text_in(file, encoding, size);
  MUST(text_in(file, encoding, piece) == text);
  if (text) MUST(records_in(*text, piece) == records_in(*text, text->size() + 1));
  if (text && refuse_other_formats(*text)) check_outcome(check_single_column({}, *text, 0));
  return 0;
}
