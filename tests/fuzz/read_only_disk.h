// Bytes as files of a disk that can only be read: what a fuzzer of files opens.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/env/disk.h"

namespace ringlet::fuzz {

class ReadOnlyFile final : public File {
 public:
  explicit ReadOnlyFile(const Bytes& bytes) : bytes_(bytes) {}
  Result<size_t> read_now(uint64_t offset, std::span<char> out) override {
    if (offset >= bytes_.size()) return 0;
    return BytesView(bytes_).substr(offset).copy(out.data(), out.size());
  }
  Result<uint64_t> size_now() override { return bytes_.size(); }
  Result<std::optional<size_t>> read_cached(uint64_t offset, std::span<char> out) override {
    return read_now(offset, out);
  }
  Task<Result<size_t>> read(uint64_t offset, std::span<char> out) override { co_return read_now(offset, out); }
  Status write_now(uint64_t, BytesView) override { return refused(); }
  Status sync_now() override { return refused(); }
  Status truncate_now(uint64_t) override { return refused(); }
  Status reserve_now(uint64_t) override { return refused(); }
  Task<Status> write_and_sync(uint64_t, BytesView) override { co_return refused(); }
  Task<Status> write(uint64_t, BytesView) override { co_return refused(); }
  Task<Status> sync() override { co_return refused(); }

 private:
  static Status refused() { return fail(Errc::io, "read only"); }
  const Bytes& bytes_;
};

class ReadOnlyDisk final : public Disk {
 public:
  using Find = std::function<const Bytes*(const std::string& path)>;  // null: there is no such file
  explicit ReadOnlyDisk(Find find) : find_(std::move(find)) {}
  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode) override {
    const Bytes* bytes = find_(path);
    if (bytes == nullptr) return fail(Errc::not_found, path);
    return std::make_unique<ReadOnlyFile>(*bytes);
  }
  Result<bool> exists(const std::string& path) override { return find_(path) != nullptr; }
  Status remove(const std::string&) override { return refused(); }
  Status rename(const std::string&, const std::string&) override { return refused(); }
  Status link(const std::string&, const std::string&) override { return refused(); }
  Status make_directory(const std::string&) override { return refused(); }
  Status sync_directory(const std::string&) override { return refused(); }
  Result<std::vector<std::string>> list(const std::string&) override { return std::vector<std::string>{}; }
  Result<DiskSpace> space() override { return DiskSpace{}; }
  Result<std::unique_ptr<DirectoryLock>> lock(const std::string&) override { return fail(Errc::locked, "read only"); }

 private:
  static Status refused() { return fail(Errc::io, "read only"); }
  const Find find_;
};

}  // namespace ringlet::fuzz
