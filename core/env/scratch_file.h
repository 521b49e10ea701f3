// ScratchFile: bytes that a query keeps on disk because they do not fit into its memory.
//
// Always holds
//   - the file has no name and is never synced, so it ends with its owner or the process, and a short-lived one stays in the page cache
//   - it takes only space that is plentiful. A caller must be able to continue without it when append() fails
#pragma once

#include <cstdint>
#include <memory>

#include "core/env/env.h"

namespace ringlet {

bool has_room_for_scratch(DiskSpace space, uint64_t file_bytes);

class ScratchFile {
 public:
  explicit ScratchFile(Env& env) : env_(env) {}
  uint64_t size() const { return size_; }
  Task<Status> append(BytesView bytes);  // one at a time. After an error, the earlier bytes can still be read
  Task<Status> read(uint64_t offset, size_t bytes, Bytes& out);

 private:
  Status make_room(uint64_t bytes);

  Env& env_;
  std::unique_ptr<File> file_;
  uint64_t size_ = 0, room_ = 0;
};

}  // namespace ringlet
