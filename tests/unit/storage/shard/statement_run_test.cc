// How the failure of a statement is counted.
#include "core/storage/shard/statement_run.h"

#include <doctest/doctest.h>

#include "core/base/error_payload.h"

namespace ringlet {

TEST_CASE("a write that fails on the replicas' disks does not count as a timeout") {
  const auto kind = [](const Timeout& timeout) {
    return failure_kind(counted_code(fail(Errc::timeout, "", timeout).error()));
  };
  CHECK(kind({.broken_replicas = {"10.0.0.7"}}) == FailureKind::failed);
  CHECK(kind({.late_nodes = "10.0.0.7"}) == FailureKind::timeout);
}

}  // namespace ringlet
