// PartFile: a file that gets its name once it is whole and on the medium. Until then it is `.NAME.unfinished`, which readers of a lake pass
// over; if it is given up, it is removed. Blocks its thread.
#pragma once

#include <memory>
#include <string>

#include "core/env/disk.h"

namespace ringlet {

class PartFile {
 public:
  // `writer`: makes the unfinished name its own where several processes may write the same file, and the same into it.
  static Result<std::unique_ptr<PartFile>> create(Disk& disk, std::string folder, std::string name,
                                                  const std::string& writer = "");
  ~PartFile();
  PartFile(const PartFile&) = delete;

  Status append(BytesView bytes);
  uint64_t bytes() const { return offset_ + buffer_.size(); }
  Status publish();  // replaces a file of that name

 private:
  PartFile(Disk& disk, std::string folder, std::string name, const std::string& writer);
  Status write_buffer();

  Disk& disk_;
  const std::string folder_, path_, unfinished_;
  std::unique_ptr<File> file_;
  Bytes buffer_;
  uint64_t offset_ = 0;
  bool published_ = false;
};

// A small file, whole.
Status publish_file(Disk& disk, const std::string& folder, const std::string& name, BytesView content,
                    const std::string& writer = "");

}  // namespace ringlet
