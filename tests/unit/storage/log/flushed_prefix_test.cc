// The stored end of a segment's flushed prefix. tests/sim/small_disk_sim_test.cc has the replay.
#include "core/storage/log/flushed_prefix.h"

#include <doctest/doctest.h>

namespace ringlet {

TEST_CASE("the flushed prefix of a log segment keeps its bytes, and never ends within the header") {
  const LogPosition end{SegmentId{7}, 100};
  CHECK_EQ(to_hex(encode_flushed_prefix(end)), "010764");
  CHECK(decode_flushed_prefix("\x01\x07\x64").value() == end);
  CHECK_FALSE(decode_flushed_prefix("\x01\x07"));
  CHECK_FALSE(decode_flushed_prefix("\x01\x07\x10"));
}

}  // namespace ringlet
