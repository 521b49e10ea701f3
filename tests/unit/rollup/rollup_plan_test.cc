// The bytes of roll-ups' cursors in metadata.db: frozen, version 1.
#include "core/rollup/rollup_plan.h"

#include <doctest/doctest.h>

namespace ringlet {

TEST_CASE("how far roll-ups have read is read again, and nothing that is cut short") {
  const std::map<TableId, RollupCursors> cursors = {{Uuid{{1}}, {Uuid{{2}}, {{3, 4}}}}};
  const Bytes stored = encode_rollup_cursors(cursors);
  CHECK_EQ(to_hex(stored),
           "0101"
           "01000000000000000000000000000000"
           "02000000000000000000000000000000"
           "010608");
  CHECK(decode_rollup_cursors(stored).value() == cursors);
  for (size_t n = 0; n < stored.size(); ++n) CHECK_FALSE(decode_rollup_cursors(stored.substr(0, n)).has_value());
}

}  // namespace ringlet
