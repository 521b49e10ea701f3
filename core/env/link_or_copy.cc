// Disk::link() reports a file system without hard links as Errc::config. Any other error is returned as it is.
#include "core/env/link_or_copy.h"

namespace ringlet {
namespace {

constexpr size_t kCopyPieceBytes = size_t{64} << 10;

Status copy_and_sync(Disk& disk, const std::string& from, const std::string& to) {
  TRY(const auto source, disk.open(from, OpenMode::read));
  TRY(const auto copy, disk.open(to, OpenMode::create_or_open));
  TRY_STATUS(copy->truncate_now(0));
  Bytes piece(kCopyPieceBytes, '\0');
  for (uint64_t at = 0;;) {
    TRY(const size_t bytes, source->read_now(at, piece));
    if (bytes == 0) return copy->sync_now();
    TRY_STATUS(copy->write_now(at, BytesView(piece).substr(0, bytes)));
    at += bytes;
  }
}

}  // namespace

Status link_or_copy(Disk& disk, const std::string& from, const std::string& to) {
  Status linked = disk.link(from, to);
  if (linked || linked.error().code != Errc::config) return linked;
  TRY(const bool taken, disk.exists(to));
  if (taken) return fail(Errc::exists, "cannot copy " + from + " to " + to + ": the file exists");
  const std::string partial = to + std::string(kPartialCopySuffix);
  Status copied = copy_and_sync(disk, from, partial);
  if (copied) copied = disk.rename(partial, to);
  if (copied) return copied;
  std::ignore = disk.remove(partial);
  if (copied.error().code == Errc::no_space)
    copied.error().detail += "; the file is copied because this file system has no hard links";
  return copied;
}

}  // namespace ringlet
