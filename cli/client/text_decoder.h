// TextDecoder: turns a file as people save it into UTF-8. Every reader of such files uses it: CSV, JSON, CQL scripts, schemas, settings and
// passwords. Pure; the result is the same however the bytes are cut into pieces.
//
// Always holds
//   - a byte order mark decides the encoding and is not part of the text; UTF-16 without one is recognised by its zero bytes
//   - CR becomes LF only where the first CR is followed by no LF within kLineEndLookahead bytes, and none came before it
//   - nothing is replaced silently: bytes that are not valid in their encoding come out as invalid UTF-8, for the reader to reject
//   - UTF-8 keeps its length, so that an offset in the text is an offset in the file after the mark
#pragma once

#include <optional>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace ringlet::cli {

enum class Encoding : uint8_t { utf8, utf16_little, utf16_big, windows_1252 };
std::optional<Encoding> encoding_named(std::string_view name);

// Appends `in` as UTF-8 and returns how many of its bytes that took: a character that is cut short is left for the next time.
size_t append_as_utf8(Encoding encoding, BytesView in, Bytes& out);

class TextDecoder {
 public:
  static constexpr size_t kLineEndLookahead = 256u << 10;

  // `encoding` applies unless the bytes show another. Errors begin with `name`.
  TextDecoder(std::string name, Encoding encoding) : name_(std::move(name)), encoding_(encoding) {}

  // The text that is certain now, which may be none. Errc::invalid: the file is an archive or the like, or ends inside a character.
  Result<Bytes> decode(BytesView bytes, bool is_last);
  void drop_pending();  // before the file is read on at another offset

  Encoding encoding() const { return encoding_; }
  size_t mark_bytes() const { return mark_bytes_; }

 private:
  enum class LineEnds : uint8_t { unknown, line_feeds, carriage_returns };
  Status detect_encoding();
  Bytes take_lines(bool is_last);

  std::string name_;
  Encoding encoding_;
  bool knows_encoding_ = false;
  size_t mark_bytes_ = 0;
  LineEnds line_ends_ = LineEnds::unknown;
  Bytes raw_, text_;  // not yet decoded; decoded and not yet returned
};

// A whole file at once.
inline Result<Bytes> decode_text(BytesView bytes, const std::string& name) {
  return TextDecoder(name, Encoding::utf8).decode(bytes, true);
}

}  // namespace ringlet::cli
