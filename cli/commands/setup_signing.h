// Keys and signatures of setups for a hub's sites. Both work on local files and contact no node, so the private key never reaches a hub.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace ringlet::cli {

// Creates the private key unless the file exists. Returns the public key.
Result<std::string> ensure_signing_key(const std::string& path);

struct SetupSigning {
  std::string file, key_file, endorsement_file, out;
  std::vector<std::string> sites;
  uint64_t revision = 0;  // 0: the file's own
};
struct SignedSetup {
  uint64_t revision = 0;
  size_t variants = 1;
  std::vector<std::string> notes;
};
Result<SignedSetup> sign_setup_file(const SetupSigning& signing);
// `file` has the new public key, and `key_file` the offline key. Returns the fingerprint of the new key.
Result<std::string> endorse_key_file(const SetupSigning& signing);

}  // namespace ringlet::cli
