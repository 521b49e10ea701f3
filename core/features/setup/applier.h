// Applier: how a node applies a setup file by itself. net/admin/setup implements it, because a file's rules are the bodies of routes.
// A data node has one: node.find_service<setup::Applier>(). Used on shard 0.
//
// Always holds
//   - a file takes effect as a whole or not at all, and applying it again changes nothing
//   - secret files of a hub's setup are read only from the directory of `serve --setup-secrets`, which no route or file can change
//   - errors and notes contain no secret
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/env/task.h"

namespace ringlet::setup {

inline constexpr size_t kFileBytesMax = size_t{512} << 10;

struct Outcome {
  std::vector<std::string> changes, notes;  // each is one line
  std::vector<std::pair<std::string, uint16_t>>
      hub_addresses;  // `addresses` of the file's [hub], which the caller applies
};

class Applier {
 public:
  virtual ~Applier() = default;
  // `text` is UTF-8. The caller has checked the signature and that `revision` is not an older one. Errc::invalid: the file does not fit
  // this node, and the message begins with its line. Any other error may pass by itself.
  virtual Task<Result<Outcome>> apply_from_hub(std::string text, uint64_t revision) = 0;
  virtual std::string exported() const = 0;  // the present setup as a file
  virtual std::string problem() const = 0;   // why the node's own file is not applied; empty if it is
};

}  // namespace ringlet::setup
