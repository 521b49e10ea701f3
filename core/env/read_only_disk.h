// ReadOnlyDisk: what a Disk that only opens files to read has in common: it refuses every change.
#pragma once

#include "core/env/disk.h"

namespace ringlet {

class ReadOnlyDisk : public Disk {
 public:
  Status remove(const std::string& path) final { return refused(path); }
  Status rename(const std::string& from, const std::string&) final { return refused(from); }
  Status link(const std::string& from, const std::string&) final { return refused(from); }
  Status make_directory(const std::string& path) final { return refused(path); }
  Status sync_directory(const std::string& path) final { return refused(path); }
  Result<std::unique_ptr<DirectoryLock>> lock(const std::string& path) final { return refused(path); }

 protected:
  static std::unexpected<Error> refused(const std::string& path) {
    return fail(Errc::invalid, path + "  is open read-only");
  }
};

}  // namespace ringlet
