// The bytes of a data node's report of its copy.
#include "core/membership/copy_report.h"

#include <doctest/doctest.h>

namespace ringlet {

TEST_CASE("a report of a copy has its golden bytes, and no part of them is a report") {
  const Bytes bytes = encode_copy_report({RingVersion{7}, 9, uuid_from_bytes("0123456789abcdef"), false, true});
  CHECK_EQ(to_hex(bytes), "32fa1530900107093031323334353637383961626364656602");
  CHECK_EQ(encode_copy_report(decode_copy_report(bytes).value()), bytes);
  for (size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(decode_copy_report(bytes.substr(0, size)));
}

}  // namespace ringlet
