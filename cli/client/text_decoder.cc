// Holds text back only while the encoding or the kind of line end is open, so that a pipe's first lines are read while the next are written.
#include "cli/client/text_decoder.h"

#include <algorithm>
#include <utility>

#include "core/base/ascii.h"
#include "core/base/utf8.h"

namespace ringlet::cli {
namespace {

constexpr size_t kSignatureBytes = 4;

constexpr std::pair<BytesView, const char*> kNotText[] = {
    {"PK\x03\x04", "is a spreadsheet or another zip archive: save it as CSV or plain text"},
    {"\xD0\xCF\x11\xE0", "is a spreadsheet or another Office document: save it as CSV or plain text"},
    {"\x1F\x8B", "is compressed: decompress it with gunzip first"},
    {"\x28\xB5\x2F\xFD", "is compressed: decompress it with unzstd first"},
    {"\xFD\x37\x7A\x58", "is compressed: decompress it with unxz first"},
    {"BZh9", "is compressed: decompress it with bunzip2 first"},
    {"7z\xBC\xAF", "is a 7-Zip archive: unpack it first"},
    {BytesView("\xFF\xFE\0\0", 4), "is UTF-32: save it as UTF-8"},
    {BytesView("\0\0\xFE\xFF", 4), "is UTF-32: save it as UTF-8"}};

constexpr std::pair<BytesView, Encoding> kByteOrderMarks[] = {
    {"\xEF\xBB\xBF", Encoding::utf8}, {"\xFF\xFE", Encoding::utf16_little}, {"\xFE\xFF", Encoding::utf16_big}};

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
      append_character(high, out);  // half a surrogate pair becomes invalid UTF-8
      at += 2;
      continue;
    }
    if (at + 4 > in.size()) break;
    const uint32_t low = unit(at + 2);
    const bool is_pair = (low & 0xFC00) == 0xDC00;
    append_character(is_pair ? 0x10000 + ((high & 0x3FF) << 10) + (low & 0x3FF) : high, out);
    at += is_pair ? 4 : 2;
  }
  return at;
}

}  // namespace

std::optional<Encoding> encoding_named(std::string_view name) {
  std::string plain = lower_case(name);
  std::erase_if(plain, [](char c) { return c == '-' || c == '_'; });
  if (plain == "utf8") return Encoding::utf8;
  if (plain == "utf16" || plain == "utf16le") return Encoding::utf16_little;
  if (plain == "utf16be") return Encoding::utf16_big;
  if (plain == "windows1252" || plain == "cp1252" || plain == "latin1" || plain == "iso88591")
    return Encoding::windows_1252;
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

Status TextDecoder::detect_encoding() {
  knows_encoding_ = true;
  for (const auto& [signature, problem] : kNotText)
    if (raw_.starts_with(signature)) return fail(Errc::invalid, name_ + " " + problem);
  for (const auto& [mark, encoding] : kByteOrderMarks) {
    if (!raw_.starts_with(mark)) continue;
    encoding_ = encoding;
    mark_bytes_ = mark.size();
    raw_.erase(0, mark_bytes_);
    return {};
  }
  if (raw_.size() < kSignatureBytes || encoding_ != Encoding::utf8) return {};
  const auto has_zeros_from = [this](size_t first) {
    return raw_[first] == 0 && raw_[first + 2] == 0 && raw_[1 - first] != 0 && raw_[3 - first] != 0;
  };
  if (has_zeros_from(1)) encoding_ = Encoding::utf16_little;
  if (has_zeros_from(0)) encoding_ = Encoding::utf16_big;
  return {};
}

Bytes TextDecoder::take_lines(bool is_last) {
  if (line_ends_ == LineEnds::unknown) {
    const size_t first = text_.find('\r'), feed = text_.find('\n');
    if (feed != Bytes::npos && (feed < first || feed - first < kLineEndLookahead))
      line_ends_ = LineEnds::line_feeds;
    else if (first != Bytes::npos && (is_last || text_.size() - first >= kLineEndLookahead))
      line_ends_ = LineEnds::carriage_returns;
    else if (first != Bytes::npos)
      return {};
  }
  if (line_ends_ == LineEnds::carriage_returns) std::ranges::replace(text_, '\r', '\n');
  return std::exchange(text_, {});
}

Result<Bytes> TextDecoder::decode(BytesView bytes, bool is_last) {
  raw_ += bytes;
  if (!knows_encoding_) {
    const bool is_short_line = raw_.size() > 1 && raw_.ends_with('\n') && !raw_.contains('\0') && is_valid_utf8(raw_);
    if (raw_.size() < kSignatureBytes && !is_last && !is_short_line) return Bytes();
    TRY_STATUS(detect_encoding());
  }
  raw_.erase(0, append_as_utf8(encoding_, raw_, text_));
  if (is_last && !raw_.empty()) return fail(Errc::invalid, name_ + " ends in the middle of a character");
  return take_lines(is_last);
}

void TextDecoder::drop_pending() {
  raw_.clear();
  text_.clear();
}

}  // namespace ringlet::cli
