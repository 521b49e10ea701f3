// Keys and signatures of setups for a hub's sites. Both work on local files and contact no node, so the private key never reaches a hub.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace ringlet::cli {

// Creates the private key unless the file exists. Returns the public key.
Result<std::string> ensure_signing_key(const std::string& path);

struct SetupSigning {
  std::string file, key_file, out;
  std::vector<std::string> sites;
  uint64_t revision = 0;  // 0: the file's own
};
Result<uint64_t> sign_setup_file(const SetupSigning& signing);  // returns the revision

}  // namespace ringlet::cli
