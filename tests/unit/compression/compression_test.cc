// What the formats' own libraries have packed (tests/golden/compression), unpacked.
#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "core/compression/deflate.h"
#include "core/compression/snappy.h"
#include "core/compression/zstd.h"

namespace ringlet {
namespace {

Bytes golden(const std::string& name) {
  auto root = std::filesystem::current_path();
  while (!std::filesystem::exists(root / "tests/golden/compression")) root = root.parent_path();
  std::ifstream in(root / "tests/golden/compression" / name, std::ios::binary);
  REQUIRE(in);
  return Bytes(std::istreambuf_iterator<char>(in), {});
}

bool unpack(const std::string& name, BytesView packed, size_t bytes_max, Bytes& out) {
  static const Bytes dictionary = golden("dictionary");
  if (name.ends_with(".gz")) return unpack_gzip(packed, bytes_max, out);
  if (name.ends_with(".zlib")) return unpack_zlib(packed, bytes_max, out);
  return unpack_zstd(packed, bytes_max, out, name == "dictionary.zst" ? BytesView(dictionary) : BytesView());
}

// Each has a checksum.
constexpr const char* kPacked[] = {"stored.zlib", "fixed.zlib", "best.zlib",     "members.gz",
                                   "best.zst",    "blocks.zst", "dictionary.zst"};

}  // namespace

TEST_SUITE("compression") {
  TEST_CASE("every kind of block is unpacked, and never to more bytes than are allowed") {
    const Bytes text = golden("text");
    for (const std::string name : kPacked) {
      CAPTURE(name);
      Bytes out = "before";
      REQUIRE(unpack(name, golden(name), text.size(), out));
      CHECK(out == text);
      CHECK_FALSE(unpack(name, golden(name), text.size() - 1, out));
      CHECK_LT(out.size(), text.size());
    }
  }

  TEST_CASE("what is damaged or cut short is never taken for another text") {
    const Bytes text = golden("text");
    for (const std::string name : kPacked) {
      CAPTURE(name);
      Bytes packed = golden(name), out;
      for (size_t at = 0; at < packed.size(); at += 1 + at / 64) {
        CAPTURE(at);
        if (unpack(name, BytesView(packed).substr(0, at), 2 * text.size(), out)) CHECK(text.starts_with(out));
        packed[at] ^= 0x10;
        if (unpack(name, packed, 2 * text.size(), out)) CHECK(out == text);
        packed[at] ^= 0x10;
      }
    }
  }

  TEST_CASE("a frame is not unpacked without the dictionary that it names") {
    Bytes out;
    CHECK_FALSE(unpack_zstd(golden("dictionary.zst"), SIZE_MAX, out));
  }

  TEST_CASE("Snappy's literals and copies are unpacked, also such that reach into themselves") {
    Bytes out;
    CHECK(unpack_snappy(BytesView("\x0A\x04"
                                  "ab"
                                  "\x0D\x02"
                                  "\x00z",
                                  8),
                        10, out));
    CHECK_EQ(out, "ababababaz");
    CHECK_FALSE(unpack_snappy(BytesView("\x0A\x04"
                                        "ab"
                                        "\x0D\x03"
                                        "\x00z",
                                        8),
                              10, out));  // begins before the text
    CHECK_FALSE(unpack_snappy(BytesView("\x0A\x04"
                                        "ab"
                                        "\x0D\x02",
                                        6),
                              10, out));
  }
}

}  // namespace ringlet
