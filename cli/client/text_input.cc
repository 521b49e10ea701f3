// Reads with read(2), not stdio: a slow writer's first lines are to go in while it writes the next.
#include "cli/client/text_input.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "core/base/must.h"
#include "net/client/interrupt.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

constexpr size_t kPieceBytes = 256u << 10;
constexpr BytesView kGzipSignature = "\x1F\x8B";

bool is_readable(int fd) {
  pollfd wanted{.fd = fd, .events = POLLIN, .revents = 0};
  return ::poll(&wanted, 1, 0) > 0;
}

}  // namespace

Result<std::unique_ptr<TextInput>> TextInput::open(const std::string& path, Encoding encoding, TextPieces pieces,
                                                   bool unpacks) {
  std::unique_ptr<TextInput> input(new TextInput(path == "-" ? "stdin" : path, encoding, std::move(pieces)));
  input->may_be_packed_ = unpacks;
  input->fd_ = path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  struct stat info{};
  if (input->fd_ < 0 || ::fstat(input->fd_, &info) != 0)
    return fail(Errc::not_found, "cannot read " + input->path_ + ": " + std::strerror(errno));
  if (S_ISDIR(info.st_mode)) return fail(Errc::invalid, path + " is a directory");
  input->is_file_ = path != "-" && S_ISREG(info.st_mode);
  if (input->is_file_) {
    input->bytes_ = static_cast<uint64_t>(info.st_size);
    input->changed_ns_ = info.st_mtim.tv_sec * int64_t{1000000000} + info.st_mtim.tv_nsec;
    TRY(input->ahead_, input->read());  // can_go_on() needs the encoding
  }
  return input;
}

TextInput::~TextInput() {
  if (fd_ >= 0) ::close(fd_);
}

// Empty at the end.
Result<Bytes> TextInput::read_raw() {
  if (pieces_) return pieces_(idle_work_);
  for (bool has_work = idle_work_ && !is_file_; has_work && !is_readable(fd_);) {
    TRY(has_work, idle_work_());
  }
  Bytes raw;
  resize_for_overwrite(raw, kPieceBytes);
  while (true) {
    const ssize_t got = ::read(fd_, raw.data(), raw.size());
    if (got >= 0) {
      raw.resize(static_cast<size_t>(got));
      return raw;
    }
    if (errno != EINTR) return fail(Errc::io, "cannot read " + path_ + ": " + std::strerror(errno));
    if (was_interrupted()) return fail(Errc::cancelled, "interrupted");
  }
}

// A file is refused for a second entry before any of its rows is used. A pipe shows that only after the first entry.
Status TextInput::begin_zip() {
  zip_ = std::make_unique<ZipStream>();
  Bytes tail(static_cast<size_t>(std::min<uint64_t>(bytes_, ZipStream::kTailBytes)), '\0');
  if (!is_file_ || ::pread(fd_, tail.data(), tail.size(), static_cast<off_t>(bytes_ - tail.size())) != std::ssize(tail))
    return {};
  const Status listed = ZipStream::check_directory(tail);
  return listed ? listed : fail(Errc::invalid, path_ + ' ' + listed.error().detail);
}

// Empty if more input is needed.
Result<Bytes> TextInput::unpack() {
  Bytes text;
  BytesView rest = packed_;
  if (gzip_ && !gzip_->unpack(rest, kPieceBytes, text))
    return fail(Errc::invalid, path_ + " is a gzip file that is corrupt: check it with gunzip -t, and copy it again");
  if (const Status read = zip_ ? zip_->unpack(rest, kPieceBytes, text) : Status{}; !read)
    return fail(Errc::invalid, path_ + ' ' + read.error().detail);
  packed_.erase(0, packed_.size() - rest.size());
  return text;
}

// Empty at the end.
Result<Bytes> TextInput::read_unpacked() {
  while (true) {
    TRY(Bytes text, unpack());
    if (!text.empty()) return text;
    TRY(Bytes raw, read_raw());
    bytes_read_ += raw.size();
    if (gzip_ && raw.empty() && !gzip_->is_complete())
      return fail(Errc::invalid,
                  path_ + " is a gzip file that is truncated: check it with gunzip -t, and copy it again");
    if (zip_ && raw.empty() && !zip_->is_complete())
      return fail(Errc::invalid,
                  path_ + " is a zip archive that is truncated: check it with unzip -t, and copy it again");
    if (!gzip_ && !zip_ && !may_be_packed_) return raw;
    if (raw.empty()) return std::exchange(packed_, {});
    packed_ += raw;
    if (gzip_ || zip_ || kGzipSignature.starts_with(packed_) || ZipStream::kSignature.starts_with(packed_)) continue;
    may_be_packed_ = false;
    if (packed_.starts_with(kGzipSignature))
      gzip_ = std::make_unique<GzipStream>();
    else if (packed_.starts_with(ZipStream::kSignature))
      TRY_STATUS(begin_zip());
    else
      return std::exchange(packed_, {});
  }
}

Result<BytesView> TextInput::peek(size_t bytes) {
  while (ahead_.size() < bytes && !ended_) {
    TRY(const Bytes raw, read_unpacked());
    ended_ = raw.empty();
    TRY(Bytes text, decoder_.decode(raw, ended_));
    ahead_ = ahead_.empty() ? std::move(text) : std::move(ahead_) + text;
  }
  return ahead_;
}

Result<Bytes> TextInput::read() {
  TRY_STATUS(peek(1));
  return std::exchange(ahead_, {});
}

Result<uint64_t> TextInput::skip_lines(uint64_t count) {
  uint64_t skipped = 0;
  while (count > 0) {
    TRY(const Bytes text, read());
    if (text.empty()) break;
    size_t at = 0;
    while (count > 0 && at < text.size()) {
      const size_t end = text.find('\n', at);
      count -= end == Bytes::npos ? 0 : 1;
      at = end == Bytes::npos ? text.size() : end + 1;
    }
    skipped += at;
    ahead_ = text.substr(at);
  }
  return skipped;
}

Status TextInput::skip_to(uint64_t offset) {
  MUST(can_go_on());
  decoder_.drop_pending();
  ahead_.clear();
  ended_ = false;
  bytes_read_ = decoder_.mark_bytes() + offset;
  if (::lseek(fd_, static_cast<off_t>(bytes_read_), SEEK_SET) < 0)
    return fail(Errc::io, "cannot read " + path_ + ": " + std::strerror(errno));
  return {};
}

Result<std::string> read_text_file(const std::string& path) {
  TRY(const std::string bytes, read_whole_file(path));
  return decode_text(bytes, path);
}

}  // namespace ringlet::cli
