// Any bytes as line protocol, in pieces (the first byte says how large) and at once. Both must give the same lines, every statement for
// the schema must parse as one CREATE or ALTER, and every mutation must be valid. The same holds for the reader of exports, and the
// node must find the points that it sends.
#include <cstdint>

#include "cli/transfer/influx_keyspaces.h"
#include "core/base/must.h"
#include "core/data/original_names.h"
#include "core/features/ingest/point_source.h"
#include "tests/fuzz/ingest_tables.h"

using namespace ringlet;
using namespace ringlet::ingest;

namespace {

std::string lines_of(BytesView bytes, size_t piece) {
  LineSplitter splitter;
  std::string seen, pending;
  while (!bytes.empty()) {
    pending += bytes.substr(0, piece);
    bytes.remove_prefix(std::min(piece, bytes.size()));
    std::string_view rest = pending, line;
    while (splitter.next(rest, bytes.empty(), line) == LineSplitter::Next::line)
      seen += std::to_string(splitter.line_number()) + ":" + std::string(line) + "\n";
    pending.erase(0, pending.size() - rest.size());
  }
  return seen;
}

std::string points_of_export(BytesView bytes, size_t piece) {
  using Next = cli::LineProtocolReader::Next;
  cli::LineProtocolReader reader(1);
  cli::InfluxKeyspaces keyspaces("k", "");
  std::string seen, body;
  size_t points = 0;
  for (auto next = reader.next(); next && *next != Next::end; next = reader.next()) {
    if (*next == Next::more_bytes) {
      bytes.empty() ? reader.finish() : reader.feed(bytes.substr(0, piece));
      bytes.remove_prefix(std::min(piece, bytes.size()));
      continue;
    }
    seen += std::to_string(reader.line()) + keyspaces.keyspace_of(reader.origin(), reader.origins()).value_or("?");
    seen += reader.text();
    if (*next == Next::bad) continue;
    body += std::string(reader.text()) + '\n';
    ++points;
  }
  LineSplitter splitter;
  for (std::string_view rest = body, line; splitter.next(rest, true, line) == LineSplitter::Next::line;) --points;
  MUST(points == 0);
  return seen;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 2 || size > 64u << 10) return 0;
  const BytesView bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  MUST(lines_of(bytes, bytes.size()) == lines_of(bytes, data[0] % 32 + size_t{1}));
  MUST(points_of_export(bytes, bytes.size()) == points_of_export(bytes, data[0] % 32 + size_t{1}));
  Table table = *standard_table("k", "m");
  table.options.extensions[kOriginalNamesExtension] = bytes;
  if (const TableRef named = with_original_names(table, {"a b", "c d"})) MUST(!with_original_names(*named, {"e", "f"}));
  LineSource source("k", data[0] % 2, 1000);
  source.feed(bytes, true);
  fuzz::store_all(source, size_t{1} << (data[0] / 16 + 6));
  return 0;
}
