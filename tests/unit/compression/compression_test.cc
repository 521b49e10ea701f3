// What the formats' own libraries have packed (tests/golden/compression), unpacked.
#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "core/compression/deflate.h"
#include "core/compression/snappy.h"
#include "core/compression/zip_stream.h"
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

// The text, or the error.
Bytes unzipped(BytesView archive, size_t piece) {
  ZipStream zip;
  Bytes waiting, out;
  for (; !archive.empty(); archive.remove_prefix(std::min(piece, archive.size()))) {
    waiting += archive.substr(0, piece);
    BytesView rest = waiting;
    for (size_t before = Bytes::npos; before != out.size();) {
      before = out.size();
      if (const Status read = zip.unpack(rest, 100, out); !read) return read.error().detail;
    }
    waiting.erase(0, waiting.size() - rest.size());
  }
  return zip.is_complete() ? out : "is truncated";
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

  TEST_CASE("the one file of a zip archive is unpacked from any pieces, and damage never gives another text") {
    const Bytes text = golden("text").substr(0, 600);
    for (const std::string name : {"stored.zip", "streamed.zip", "macos64.zip"}) {
      CAPTURE(name);
      Bytes archive = golden(name);
      CHECK(ZipStream::check_directory(archive));
      for (const size_t piece : {1u, 7u, 10'000u}) CHECK(unzipped(archive, piece) == text);
      for (size_t at = 0; at < archive.size(); ++at) {
        const Bytes cut = unzipped(BytesView(archive).substr(0, at), 64);
        CHECK((cut == text || cut == "is truncated"));
        archive[at] ^= 0x10;
        const Bytes damaged = unzipped(archive, 64);
        CHECK((damaged == text || damaged.starts_with("is ")));
        archive[at] ^= 0x10;
      }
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
