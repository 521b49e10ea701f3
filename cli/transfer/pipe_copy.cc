// Every copy of the function in FileOptions::pieces has its own offset.
#include "cli/transfer/pipe_copy.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>

#include "cli/transfer/repeat_counter.h"

namespace ringlet::cli {
namespace {

struct PipeCopy {
  static constexpr uint64_t kBytesMax = 1u << 30, kPieceBytes = 256u << 10;

  Result<Bytes> read_at(uint64_t offset) {
    if (offset == bytes_read) {
      TRY(Bytes piece, pipe->read());
      bytes_read += piece.size();
      if (file && bytes_copied == offset && bytes_read <= kBytesMax &&
          ::write(::fileno(file.get()), piece.data(), piece.size()) == std::ssize(piece))
        bytes_copied = bytes_read;
      return piece;
    }
    Bytes piece(static_cast<size_t>(std::min(kPieceBytes, bytes_copied - std::min(offset, bytes_copied))), '\0');
    if (piece.empty() ||
        ::pread(::fileno(file.get()), piece.data(), piece.size(), static_cast<off_t>(offset)) != std::ssize(piece))
      return fail(Errc::io,
                  "cannot read " + pipe->name() +
                      " a second time, because it exceeds 1 GiB or the space in TMPDIR; import a file instead");
    return piece;
  }

  std::unique_ptr<TextInput> pipe;
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file{open_temporary_file(), &std::fclose};
  uint64_t bytes_read = 0, bytes_copied = 0;
};

}  // namespace

Result<FileOptions> rereadable(FileOptions options) {
  TRY(auto input, TextInput::open(options.path, options.encoding, options.pieces, true));
  if (input->bytes() > 0 || input->can_go_on()) return options;
  const auto copy = std::make_shared<PipeCopy>();
  copy->pipe = std::move(input);
  options.path = "-";
  options.encoding = Encoding::utf8;
  options.pieces = [copy, offset = uint64_t{0}](const IdleWork& work) mutable -> Result<std::string> {
    copy->pipe->set_idle_work(work);
    TRY(Bytes piece, copy->read_at(offset));
    offset += piece.size();
    return piece;
  };
  return options;
}

}  // namespace ringlet::cli
