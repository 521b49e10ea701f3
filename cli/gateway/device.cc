// Interrupted calls are made again; a write that moves nothing is an error.
#include "cli/gateway/device.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

namespace ringlet::cli {

Result<Device> Device::open(const std::string& path, int flags) {
  const int descriptor = ::open(path.c_str(), flags | O_CLOEXEC, 0600);
  if (descriptor < 0) return Device(-1, path).failed("open");
  return Device(descriptor, path);
}

Device::~Device() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

Result<Bytes> Device::read(uint64_t offset_bytes, size_t bytes) const {
  Bytes into(bytes, '\0');
  size_t done = 0;
  while (done < bytes) {
    const ssize_t part = pread(descriptor_, into.data() + done, bytes - done, static_cast<off_t>(offset_bytes + done));
    if (part < 0 && errno == EINTR) continue;
    if (part < 0) return failed("read");
    if (part == 0) break;
    done += static_cast<size_t>(part);
  }
  into.resize(done);
  return into;
}

Status Device::write(uint64_t offset_bytes, BytesView bytes) const {
  while (!bytes.empty()) {
    const ssize_t part = pwrite(descriptor_, bytes.data(), bytes.size(), static_cast<off_t>(offset_bytes));
    if (part < 0 && errno == EINTR) continue;
    if (part <= 0) return failed("write");
    bytes.remove_prefix(static_cast<size_t>(part));
    offset_bytes += static_cast<uint64_t>(part);
  }
  return {};
}

Status Device::sync() const {
  if (fsync(descriptor_) != 0) return failed("sync");
  posix_fadvise(descriptor_, 0, 0, POSIX_FADV_DONTNEED);
  return {};
}

std::unexpected<Error> Device::failed(const char* what) const {
  const int error = errno;
  return fail(error == ENOENT ? Errc::not_found : Errc::io,
              std::string("cannot ") + what + " " + path_ + ": " + std::strerror(error));
}

Status replace_file(const std::string& path, BytesView bytes) {
  const std::string unfinished = path + ".new";
  unlink(unfinished.c_str());
  TRY(const Device file, Device::open(unfinished, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW));
  TRY_STATUS(file.write(0, bytes));
  if (fchmod(file.descriptor(), 0644) != 0 || std::rename(unfinished.c_str(), path.c_str()) != 0)
    return file.failed("replace");
  return {};
}

}  // namespace ringlet::cli
