// Text files as people save them become the same UTF-8, however their bytes arrive.
#include "cli/client/text_decoder.h"

#include <doctest/doctest.h>

#include "core/base/utf8.h"

namespace ringlet::cli {
namespace {

using namespace std::string_literals;

// The text or the error, which must not depend on the size of the pieces.
std::string decoded(BytesView bytes, Encoding encoding = Encoding::utf8) {
  const auto in_pieces = [&](size_t piece) -> std::string {
    TextDecoder decoder("f", encoding);
    std::string text;
    for (size_t at = 0; at <= bytes.size(); at += piece) {
      const auto more = decoder.decode(bytes.substr(at, piece), at + piece > bytes.size());
      if (!more) return more.error().detail;
      text += *more;
    }
    return text;
  };
  std::string whole = in_pieces(bytes.size() + 1);
  for (size_t piece = 1; piece <= bytes.size(); ++piece) CHECK_EQ(in_pieces(piece), whole);
  return whole;
}

TEST_SUITE("text decoder") {
  TEST_CASE("a byte order mark decides the encoding, and UTF-16 is recognised without one") {
    CHECK_EQ(decoded("\xEF\xBB\xBF\xC3\xA9\r\n", Encoding::windows_1252), "\u00E9\r\n");
    CHECK_EQ(decoded("\xFF\xFEx\0\xE9\0"s), "x\u00E9");
    CHECK_EQ(decoded("\xFE\xFF\0x\0\xE9"s), "x\u00E9");
    CHECK_EQ(decoded("x\0y\0\xE9\0"s), "xy\u00E9");
    CHECK_EQ(decoded("\0x\0y\0\xE9"s), "xy\u00E9");
    CHECK_EQ(decoded("x"), "x");
    CHECK_EQ(decoded(""), "");
  }

  TEST_CASE("CR ends the lines only of a file without LF") {
    CHECK_EQ(decoded("-- note\rx;\r"), "-- note\nx;\n");
    CHECK_EQ(decoded("\xFF\xFEx\0\r\0y\0"s), "x\ny");
    CHECK_EQ(decoded("\"x\ry\"\nz\r"), "\"x\ry\"\nz\r");
  }

  TEST_CASE("a pipe's whole lines are returned at once, and CR alone holds back a limited amount") {
    TextDecoder decoder("f", Encoding::utf8);
    CHECK_EQ(decoder.decode("x;\n", false).value(), "x;\n");
    CHECK_EQ(decoder.decode("y\r", false).value(), "y\r");
    const Bytes lines(TextDecoder::kLineEndLookahead, '\r');
    CHECK(TextDecoder("f", Encoding::utf8).decode(lines, false).value() == Bytes(lines.size(), '\n'));
  }

  TEST_CASE("what is not text is named, and no character is replaced silently") {
    CHECK(decoded("\xFF\xFE\0\0x\0\0\0"s).starts_with("f is UTF-32"));
    CHECK(decoded("\x1F\x8B\x08").contains("gunzip"));
    CHECK(decoded("\xFF\xFEx\0y"s).contains("middle of a character"));
    CHECK_FALSE(is_valid_utf8(decoded("\xFF\xFE\x3D\xD8x\0"s)));
  }
}

}  // namespace
}  // namespace ringlet::cli
