// A record is the group's key, the prefix, the rest of the piece, and the size of the key. Of a summary it has the words that are not 0.
#include "core/query/groups/sorted_pieces.h"

#include <array>
#include <bit>

#include "core/base/must.h"
#include "core/data/keys.h"

namespace ringlet {
namespace {

using SummaryWords = std::array<uint64_t, sizeof(series::Summary) / sizeof(uint64_t)>;

void write_sparse_summary(const series::Summary& summary, ByteWriter& out) {
  const auto words = std::bit_cast<SummaryWords>(summary);
  uint64_t mask = 0;
  for (size_t i = 0; i < words.size(); ++i) mask |= words[i] != 0 ? uint64_t{1} << i : 0;
  out.unsigned_vint(mask);
  for (; mask != 0; mask &= mask - 1) out.little(words[std::countr_zero(mask)]);
}

series::Summary read_sparse_summary(ByteReader& in) {
  SummaryWords words{};
  for (uint64_t mask = in.unsigned_vint(); mask != 0; mask &= mask - 1)
    words[std::countr_zero(mask)] = in.little<uint64_t>();
  return std::bit_cast<series::Summary>(words);
}

}  // namespace

void SortedPieces::add(BytesView group_key, const series::Piece& piece) {
  MUST(piece.begins_partition);
  ByteWriter out(record_.assign(group_key));
  out.bytes(piece.prefix);
  out.sized_bytes(piece.static_row);
  for (const size_t count : {piece.windows.size(), piece.summaries.size(), piece.bytes.size()})
    out.unsigned_vint(count);
  for (const series::SummaryWindow& window : piece.windows) out.unsigned_vint(window.rows);
  for (const series::Summary& summary : piece.summaries) write_sparse_summary(summary, out);
  for (const Bytes& value : piece.bytes) out.sized_bytes(value);
  out.little(static_cast<uint32_t>(group_key.size()));
  records.add(record_);
}

BytesView SortedPieces::read(series::Piece& piece) const {
  const BytesView record = records.record();
  ByteReader in(record);
  const BytesView group_key = in.bytes(load_little<uint32_t>(&record[record.size() - sizeof(uint32_t)]));
  piece.begins_partition = true;
  piece.prefix = in.bytes(partition_prefix_bytes(in.rest()));
  piece.static_row = in.sized_bytes();
  piece.windows.resize(static_cast<size_t>(in.unsigned_vint()));
  piece.summaries.resize(static_cast<size_t>(in.unsigned_vint()));
  piece.bytes.resize(static_cast<size_t>(in.unsigned_vint()));
  for (series::SummaryWindow& window : piece.windows) window.rows = in.unsigned_vint();
  for (series::Summary& summary : piece.summaries) summary = read_sparse_summary(in);
  for (Bytes& value : piece.bytes) value = in.sized_bytes();
  MUST(in.left() == sizeof(uint32_t));
  return group_key;
}

}  // namespace ringlet
