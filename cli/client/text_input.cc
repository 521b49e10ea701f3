// Reads with read(2), not stdio: a slow writer's first lines are to go in while it writes the next.
#include "cli/client/text_input.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "core/base/must.h"
#include "net/client/interrupt.h"

namespace ringlet::cli {
namespace {

constexpr size_t kPieceBytes = 256u << 10;
constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF", kLittleMark = "\xFF\xFE", kBigMark = "\xFE\xFF";

void append_character(uint32_t code, Bytes& out) {
  const auto tail = [code](int shift) { return static_cast<char>(0x80 | ((code >> shift) & 0x3F)); };
  if (code < 0x80) {
    out += static_cast<char>(code);
  } else if (code < 0x800) {
    out += {static_cast<char>(0xC0 | (code >> 6)), tail(0)};
  } else if (code < 0x10000) {
    out += {static_cast<char>(0xE0 | (code >> 12)), tail(6), tail(0)};
  } else {
    out += {static_cast<char>(0xF0 | (code >> 18)), tail(12), tail(6), tail(0)};
  }
}

// 0x80 to 0x9F of Windows' western code page; the rest of it is Latin-1. 0 where it has no character.
constexpr uint16_t kWindows1252[32] = {0x20AC, 0,      0x201A, 0x0192, 0x201E, 0x2026, 0x2020, 0x2021,
                                       0x02C6, 0x2030, 0x0160, 0x2039, 0x0152, 0,      0x017D, 0,
                                       0,      0x2018, 0x2019, 0x201C, 0x201D, 0x2022, 0x2013, 0x2014,
                                       0x02DC, 0x2122, 0x0161, 0x203A, 0x0153, 0,      0x017E, 0x0178};

size_t append_utf16(bool big, BytesView in, Bytes& out) {
  const auto unit = [&](size_t at) -> uint32_t {
    const auto first = static_cast<uint8_t>(in[at]), second = static_cast<uint8_t>(in[at + 1]);
    return big ? first << 8 | second : second << 8 | first;
  };
  size_t at = 0;
  while (at + 2 <= in.size()) {
    const uint32_t high = unit(at);
    if ((high & 0xFC00) != 0xD800) {
      append_character((high & 0xFC00) == 0xDC00 ? 0xFFFD : high, out);  // half a pair is no character
      at += 2;
      continue;
    }
    if (at + 4 > in.size()) break;
    const uint32_t low = unit(at + 2);
    const bool is_pair = (low & 0xFC00) == 0xDC00;
    append_character(is_pair ? 0x10000 + ((high & 0x3FF) << 10) + (low & 0x3FF) : 0xFFFD, out);
    at += is_pair ? 4 : 2;
  }
  return at;
}

}  // namespace

std::optional<Encoding> encoding_named(std::string_view name) {
  if (name == "utf-8") return Encoding::utf8;
  if (name == "utf-16") return Encoding::utf16_little;
  if (name == "windows-1252" || name == "latin-1") return Encoding::windows_1252;
  return std::nullopt;
}

size_t append_as_utf8(Encoding encoding, BytesView in, Bytes& out) {
  switch (encoding) {
    case Encoding::utf8:
      out.append(in);
      return in.size();
    case Encoding::utf16_little:
    case Encoding::utf16_big:
      return append_utf16(encoding == Encoding::utf16_big, in, out);
    case Encoding::windows_1252:
      for (const char c : in) {
        const auto byte = static_cast<uint8_t>(c);
        const uint32_t special = byte >= 0x80 && byte < 0xA0 ? kWindows1252[byte - 0x80] : 0;
        append_character(special != 0 ? special : byte, out);
      }
      return in.size();
  }
  return 0;
}

Result<std::unique_ptr<TextInput>> TextInput::open(const std::string& path, Encoding encoding, TextPieces pieces) {
  std::unique_ptr<TextInput> input(new TextInput(path == "-" ? "stdin" : path, std::move(pieces)));
  input->encoding_ = encoding;
  input->fd_ = path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  struct stat info{};
  if (input->fd_ < 0 || ::fstat(input->fd_, &info) != 0)
    return fail(Errc::not_found, "cannot read " + input->path_ + ": " + std::strerror(errno));
  if (S_ISDIR(info.st_mode)) return fail(Errc::invalid, path + " is a directory");
  input->is_file_ = path != "-" && S_ISREG(info.st_mode);
  if (input->is_file_) {
    input->bytes_ = static_cast<uint64_t>(info.st_size);
    input->changed_ns_ = info.st_mtim.tv_sec * int64_t{1000000000} + info.st_mtim.tv_nsec;
  }
  TRY_STATUS(input->take_mark());
  return input;
}

TextInput::~TextInput() {
  if (fd_ >= 0) ::close(fd_);
}

// Appends to raw_ and returns how many bytes; 0 at the end.
Result<size_t> TextInput::read_raw() {
  if (pieces_) {
    TRY(const std::string piece, pieces_());
    raw_ += piece;
    return piece.size();
  }
  while (true) {
    const size_t before = raw_.size();
    resize_for_overwrite(raw_, before + kPieceBytes);
    const ssize_t got = ::read(fd_, raw_.data() + before, kPieceBytes);
    raw_.resize(before + static_cast<size_t>(std::max<ssize_t>(got, 0)));
    if (got >= 0) return static_cast<size_t>(got);
    if (errno != EINTR) return fail(Errc::io, "cannot read " + path_ + ": " + std::strerror(errno));
    if (was_interrupted()) return fail(Errc::cancelled, "interrupted");
  }
}

Status TextInput::fill(size_t least) {
  while (raw_.size() < least && !ended_) {
    TRY(const size_t got, read_raw());
    ended_ = got == 0;
    bytes_read_ += got;
  }
  return {};
}

Status TextInput::take_mark() {
  TRY_STATUS(fill(4));
  const auto begins = [this](std::string_view with) { return BytesView(raw_).starts_with(with); };
  if (begins("PK\x03\x04"))
    return fail(Errc::invalid, path_ + " is a spreadsheet or another zip archive: save it as CSV");
  if (begins("\x1F\x8B"))
    return fail(Errc::invalid, path_ + " is compressed: use gunzip -c FILE | ringlet import KEYSPACE.TABLE -");
  carriage_returns_ = is_file_ && raw_.find('\n') == Bytes::npos && raw_.find('\r') != Bytes::npos;
  for (const auto& [mark, encoding] :
       {std::pair(kUtf8Mark, Encoding::utf8), std::pair(kLittleMark, Encoding::utf16_little),
        std::pair(kBigMark, Encoding::utf16_big)}) {
    if (!begins(mark)) continue;
    encoding_ = encoding;
    raw_.erase(0, mark.size());
    mark_bytes_ = mark.size();
    return {};
  }
  return {};
}

Result<Bytes> TextInput::read() {
  Bytes text;
  while (true) {
    raw_.erase(0, append_as_utf8(encoding_, raw_, text));
    if (carriage_returns_) std::ranges::replace(text, '\r', '\n');
    if (!text.empty()) return text;
    const size_t before = raw_.size();
    TRY_STATUS(fill(before + 1));
    if (raw_.size() > before) continue;
    if (before > 0) return fail(Errc::invalid, path_ + " ends in the middle of a character");
    return text;
  }
}

Status TextInput::skip_to(uint64_t offset) {
  MUST(can_go_on());
  raw_.clear();
  ended_ = false;
  bytes_read_ = mark_bytes_ + offset;
  if (::lseek(fd_, static_cast<off_t>(bytes_read_), SEEK_SET) < 0)
    return fail(Errc::io, "cannot read " + path_ + ": " + std::strerror(errno));
  return {};
}

}  // namespace ringlet::cli
