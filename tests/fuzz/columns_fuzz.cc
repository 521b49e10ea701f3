// Any bytes as a column block: it is rejected, or it is read and searched without leaving its memory. Rows that it yields are valid, and
// survive being encoded again.
#include <cstdint>
#include <memory>

#include "core/base/must.h"
#include "core/storage/columns/column_cursor.h"
#include "core/storage/columns/column_encoder.h"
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
      encode_block(*kTable, KeyTail(*kTable), testing::prefix_of_series("k") + '\x02', plain, 1, block);
  MUST(count > 0);
  if (block.size() > kBlockBytesMax) return;
  const Prepared prepared(block);
  MUST(is_column_block(prepared.view()));
  ColumnCursor cursor;
  cursor.open(prepared.view());
  for (uint32_t i = 0; i < count; ++i) MUST(cursor.row(i) == rows[i] && cursor.position(i) == tails[i]);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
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
  if (!rows.empty()) encode_again(rows);
  return 0;
}
