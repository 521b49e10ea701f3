// Device: a file or a block device, by offsets. Reads and writes are whole or an error that names the path. And small files, put in place whole.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <cstdint>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace ringlet::cli {

class Device {
 public:
  static Result<Device> open(const std::string& path, int flags);  // as open(2) has them
  Device(Device&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)), path_(std::move(other.path_)) {}
  ~Device();

  Result<Bytes> read(uint64_t offset_bytes, size_t bytes) const;  // fewer only at the end
  Status write(uint64_t offset_bytes, BytesView bytes) const;
  Status sync() const;  // and forgets what is cached: a read after it asks the medium
  int descriptor() const { return descriptor_; }
  std::unexpected<Error> failed(const char* what) const;  // from errno

 private:
  Device(int descriptor, std::string path) : descriptor_(descriptor), path_(std::move(path)) {}

  int descriptor_;
  std::string path_;
};

// Everybody may read it there. What somebody left at its place, or on the way, is never written through.
Status replace_file(const std::string& path, BytesView bytes);

}  // namespace ringlet::cli
