// Reads nothing behind the row, and never suspends.
#include "core/replication/rpc/row_questions.h"

#include "core/base/limits.h"
#include "core/data/keys.h"
#include "core/storage/engine.h"

namespace ringlet {

void add_row_question(const TableId& table, const ReadRange& one_row, Bytes& questions) {
  ByteWriter out(questions);
  out.bytes(table.bytes());
  out.u8(one_row.static_row ? 1 : 0);
  out.sized_bytes(one_row.first_prefix);
  out.sized_bytes(one_row.slices.front().start);
}

bool RowQuestion::read(ByteReader& in) {
  const BytesView id = in.bytes(sizeof(TableId));
  const uint8_t with_static_row = in.u8();
  range.static_row = with_static_row == 1;
  range.first_prefix = in.sized_bytes();
  Slice& slice = range.slices.front();
  slice.end = slice.start = in.sized_bytes();
  slice.end += kPositionEnd;
  if (in.bad() || with_static_row > 1) return false;
  table = uuid_from_bytes(id);
  return true;
}

bool read_row_at_once(Engine& engine, const TableId& table, const ReadRange& one_row, FragmentPage& fragments) {
  const auto read = engine.read(table, one_row);
  if (!read) return false;
  const size_t bytes_max = fragments.bytes() + kSmallReadBytesMax;
  for (Fragment fragment;;) {
    const auto step = (*read)->stream().next(fragment);
    if (!step || *step != Step::fragment) return step && *step == Step::end;
    if (fragments.bytes() + fragment.row.size() > bytes_max) return false;
    fragments.add(fragment);
    if (fragment.kind == Fragment::Kind::row) return true;
  }
}

}  // namespace ringlet
