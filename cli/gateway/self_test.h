// Whether the system that was just started does its work: data is kept, the database answers CQL, the console answers.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/result.h"

namespace ringlet::cli {

struct SelfTest {
  std::string data = "/data";                  // where a file is written, synced and read back
  uint16_t cql_port = 9042, http_port = 8080;  // a cql_port of 0: the node is a witness, which has none
};

// One attempt. The error names the first thing that does not work.
Status run_self_test(const SelfTest& test);

}  // namespace ringlet::cli
