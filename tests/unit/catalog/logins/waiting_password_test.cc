// The stored form of a recovered password.
#include "core/catalog/logins/waiting_password.h"

#include <doctest/doctest.h>

namespace ringlet {

TEST_CASE("a waiting password keeps its bytes, and a truncated one is rejected") {
  const WaitingPassword waiting{"root", "$2a$x"};
  const Bytes golden = "\x04root\x05$2a$x";
  CHECK(encode_waiting_password(waiting) == golden);
  CHECK(decode_waiting_password(golden).value() == waiting);
  CHECK(decode_waiting_password("").value().name.empty());
  for (size_t size = 1; size < golden.size(); ++size) CHECK_FALSE(decode_waiting_password(golden.substr(0, size)));
}

}  // namespace ringlet
