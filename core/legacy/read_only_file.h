// ReadOnlyFile: the base of files that present another file differently. They refuse changes, and every read blocks.
#pragma once

#include "core/env/disk.h"

namespace ringlet::migrate {

class ReadOnlyFile : public File {
 public:
  explicit ReadOnlyFile(std::unique_ptr<File> file) : file_(std::move(file)) {}

  Result<uint64_t> size_now() override { return file_->size_now(); }
  Result<std::optional<size_t>> read_cached(uint64_t, std::span<char>) final { return std::nullopt; }
  Task<Result<size_t>> read(uint64_t offset, std::span<char> out) final { co_return read_now(offset, out); }

  Status write_now(uint64_t, BytesView) final { return refused(); }
  Status sync_now() final { return refused(); }
  Status truncate_now(uint64_t) final { return refused(); }
  Status reserve_now(uint64_t) final { return refused(); }
  Task<Status> write_and_sync(uint64_t, BytesView) final { co_return refused(); }
  Task<Status> write(uint64_t, BytesView) final { co_return refused(); }
  Task<Status> sync() final { co_return refused(); }

 protected:
  File& file() { return *file_; }

 private:
  static std::unexpected<Error> refused() {
    return fail(Errc::invalid, "a file of release 49c4b78 is open for reading only");
  }

  const std::unique_ptr<File> file_;
};

}  // namespace ringlet::migrate
