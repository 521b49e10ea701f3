// ChecksumWalk: checks the checksum of every block of an sstable as the disk has it, a part at a time. It decodes no rows, because the
// writer has checked those (sstable_verify.h), so it is cheap, its memory is fixed, and it can resume in the middle of a file.
//
// Every call blocks its thread.
#pragma once

#include <memory>
#include <string>

#include "core/storage/sstable/sstable_source.h"

namespace ringlet {

class ChecksumWalk {
 public:
  // `resume_at` is the position() of an earlier walk over the same file, or 0. The file is dropped from the page cache.
  static Result<std::unique_ptr<ChecksumWalk>> open(Disk& disk, const std::string& path, FileId id, uint64_t resume_at);
  explicit ChecksumWalk(SstableFile file, uint64_t resume_at);

  // Checks about `bytes` more. Returns false at the end of the file, or if its path no longer leads to it. Errc::corrupt or Errc::io.
  Result<bool> step(uint64_t bytes);
  uint64_t position() const { return std::max(position_, resume_at_); }

 private:
  Status check_block(const BlockPlace& place);
  Result<BytesView> bytes_at(uint64_t offset, uint64_t count);  // at least one, and at most `count`

  SstableFile file_;
  SstableSource source_;
  IndexCursor tree_;
  bool is_in_filters_ = false;
  const uint64_t resume_at_;
  uint64_t position_ = 0;  // the bytes of the data and filter blocks that it has passed
  Bytes window_;
  uint64_t window_at_ = 0;
};

}  // namespace ringlet
