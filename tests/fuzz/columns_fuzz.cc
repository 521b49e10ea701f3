// Any bytes as a column block: it is rejected, or it is read and searched without leaving its memory. Rows that it yields are valid, and
// survive being encoded again. The same bytes are also unpacked as a series block, and must survive being packed as one.
#include <cstdint>
#include <memory>

#include "core/base/must.h"
#include "core/storage/columns/column_cursor.h"
#include "core/storage/columns/column_decoder.h"
#include "core/storage/columns/column_encoder.h"
#include "core/storage/columns/series_block.h"
#include "tests/unit/storage/columns/column_kit.h"

using namespace ringlet;
using namespace ringlet::columns;

namespace {

constexpr uint32_t kRowsRead = 200;

// In an allocation of its exact size, so that the address sanitizer sees a read past its end.
class Prepared {
 public:
  explicit Prepared(BytesView block) {
    Bytes bytes;
    if (prepare_block(block, bytes)) bytes_.assign(bytes.begin(), bytes.end());
  }
  BytesView view() const { return {bytes_.data(), bytes_.size()}; }

 private:
  std::vector<char> bytes_;
};

void read_columns(ColumnCursor& cursor) {
  std::array<uint64_t, kGroupRows> words{};
  const uint32_t last = cursor.rows() - 1;
  for (const Slot& slot : slots_of(cursor.block()).subspan(1)) {
    const bool has_value = cursor.value(slot, last).has_value();
    if (slot.coding.kind != ValueKind::bytes)
      MUST(cursor.words(slot, last, last + 1, words.data()) == (has_value ? 1 : 0) || cursor.bad());
  }
}

void encode_again(const std::vector<Bytes>& rows) {
  using enum TypeKind;
  static const TableRef kTable = testing::series_table({tinyint}, {double_, decimal, float_, text, double_});
  std::vector<Bytes> tails;
  for (size_t i = 0; i < rows.size(); ++i) tails.push_back({'\x02', static_cast<char>(i)});
  std::vector<PlainRow> plain;
  for (size_t i = 0; i < rows.size(); ++i) plain.push_back({tails[i], rows[i]});
  Bytes block;
  const size_t count =
      encode_block(*kTable, KeyTail(*kTable), testing::prefix_of_series("k") + '\x02', plain, 1, block, kSecondVersion);
  MUST(count > 0);
  if (block.size() > kBlockBytesMax) return;
  const Prepared prepared(block);
  RowColumns scratch;
  MUST(is_column_block(prepared.view()) && has_true_summaries(prepared.view(), scratch));
  ColumnCursor cursor;
  cursor.open(prepared.view());
  for (uint32_t i = 0; i < count; ++i) MUST(cursor.row(i) == rows[i] && cursor.position(i) == tails[i]);
}

void compare_with_columns(BytesView prepared) {
  ColumnCursor cursor;
  cursor.open(prepared);
  RowColumns decoded;
  (void)has_true_summaries(prepared, decoded);
  if (!decode_columns(prepared, 0, cursor.rows(), decoded)) return;
  Bytes row;
  for (uint32_t i = 0; i < std::min(cursor.rows(), kRowsRead); ++i) {
    decoded.build_row(i, row);
    MUST((cursor.row(i) == row && cursor.position(i) == decoded.position(i)) || cursor.bad());
  }
}

// The first two bytes are the size of the unpacked block, minus one.
void as_series_block(BytesView bytes) {
  ByteReader in(bytes);
  std::vector<char> block(1u + in.little<uint16_t>());
  if (unpack_series_block(in.rest(), block)) bytes = {block.data(), block.size()};
  Bytes packed, again(bytes.size(), '\0');
  if (pack_series_block(bytes, packed)) MUST(unpack_series_block(packed, again) && again == bytes);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  as_series_block({reinterpret_cast<const char*>(data), size});
  const Prepared prepared({reinterpret_cast<const char*>(data), size});
  if (!is_column_block(prepared.view())) return 0;
  ColumnCursor cursor, alone;
  cursor.open(prepared.view());
  std::vector<Bytes> rows;
  for (uint32_t i = 0; i < std::min(cursor.rows(), kRowsRead); ++i) {
    const Bytes key(cursor.key(i)), row(cursor.row(i));
    if (cursor.bad()) break;
    MUST(validate_row(row));
    rows.push_back(row);
    if (i % 7 != 0) continue;
    alone.open(prepared.view());
    (void)alone.row(i);
    MUST(alone.find_key(key) <= alone.rows() && alone.find_position(key.substr(key.size() / 2)) <= alone.rows());
  }
  read_columns(cursor);
  compare_with_columns(prepared.view());
  if (!rows.empty()) encode_again(rows);
  return 0;
}
