// Decodes a zip archive with one file as it arrives in pieces, in constant memory.
//
// Always holds
//   - the file is stored or deflated, and its checksum is verified. Its name is never used as a path
//   - folders, and the hidden files that macOS adds, are skipped up to a limit. A second file is an error
//   - each byte is read once, so the output is at most about 1,000 times the input, as with gzip
// An error's text continues a sentence that begins with the archive's name.
#pragma once

#include <memory>

#include "core/base/bytes.h"
#include "core/base/result.h"

struct z_stream_s;

namespace ringlet {

class ZipStream {
 public:
  static constexpr BytesView kSignature = "PK\x03\x04";
  static constexpr size_t kEntriesMax = 64, kSkippedBytesMax = 16u << 20, kTailBytes = 256u << 10;

  ZipStream();
  ~ZipStream();
  ZipStream(const ZipStream&) = delete;

  // Finds a second file before the first is read, if the archive's directory is within `tail`, its last bytes.
  static Status check_directory(BytesView tail);

  // Removes input from the front of `packed` and appends at most `bytes_max` to `out`. It appends nothing only if it needs more input.
  // What it leaves in `packed` must be passed again. REQUIRES: no earlier call has failed.
  Status unpack(BytesView& packed, size_t bytes_max, Bytes& out);
  bool is_complete() const { return part_ == Part::directory; }  // the input may end here

 private:
  enum class Part : uint8_t { header, content, checksum, directory };
  struct Entry {
    bool is_wanted = false, is_deflated = false, has_descriptor = false, is_zip64 = false;
    uint32_t stated_crc = 0, crc = 0;
    uint64_t stated_bytes = 0, packed_bytes = 0, bytes = 0;
  };

  // Each returns false if it needs more input.
  Result<bool> read_header(BytesView& packed);
  Result<bool> read_content(BytesView& packed, size_t bytes_max, Bytes& out);
  Result<bool> read_checksum(BytesView& packed);

  const std::unique_ptr<z_stream_s> stream_;
  Part part_ = Part::header;
  Entry entry_;
  size_t entries_ = 0;
  uint64_t skipped_bytes_ = 0;
  bool has_file_ = false;
};

}  // namespace ringlet
