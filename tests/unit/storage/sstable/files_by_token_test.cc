#include "core/storage/sstable/files_by_token.h"

#include <doctest/doctest.h>

#include <random>

#include "core/data/keys.h"
#include "core/storage/sstable/sstable_unreadable.h"

namespace ringlet {
namespace {

using Files = FilesByToken::Files;

Token token_at(uint64_t place) { return Token{static_cast<int64_t>(place ^ (uint64_t{1} << 63))}; }

Bytes prefix_at(uint64_t place) {
  Bytes prefix;
  append_partition_prefix(token_at(place), "key", prefix);
  return prefix;
}

void add_file(Files& files, uint64_t first, uint64_t last) {
  ManifestFile file;
  file.id = FileId{files.size() + 1};
  file.first_token = token_at(first);
  file.last_token = token_at(last);
  files.push_back(unreadable_sstable(file, {}, {}));
}

std::vector<FileId> over(const Files& files, BytesView prefix) {
  std::vector<FileId> ids;
  for (const auto& file : files)
    if (file->statistics().first_prefix <= prefix && prefix <= file->statistics().last_prefix)
      ids.push_back(file->id());
  return ids;
}

TEST_SUITE("files_by_token") {
  TEST_CASE("of four thousand files side by side, a read of one partition looks at two at most") {
    Files files;
    for (uint64_t i = 0; i < 4096; ++i) add_file(files, i << 52, ((i + 1) << 52) - 1);
    const FilesByToken by_token(files);
    std::mt19937_64 dice(1);
    for (int n = 0; n < 1000; ++n) CHECK_LE(by_token.near(prefix_at(dice())).size(), 2);
  }

  TEST_CASE("no file that may hold a partition is left out, and their order stays, however files overlap") {
    std::mt19937_64 dice(2);
    for (int round = 0; round < 200; ++round) {
      Files files;
      std::vector<uint64_t> places = {0, UINT64_MAX};
      for (uint64_t count = dice() % 70; files.size() < count;) {
        const uint64_t first = dice(), last = first + std::min(UINT64_MAX - first, dice() >> (dice() % 24));
        add_file(files, first, last);
        places.insert(places.end(), {first, last, dice()});
      }
      const FilesByToken by_token(files);
      for (const uint64_t place : places) {
        const Bytes prefix = prefix_at(place);
        REQUIRE(over(by_token.near(prefix), prefix) == over(files, prefix));
      }
    }
  }

  TEST_CASE("files that all reach around the ring are listed four times each at most") {
    CHECK_EQ(slot_bits_for(std::vector<TokenReach>(1000, {0, UINT16_MAX})), 2);
    CHECK_EQ(slot_bits_for({}), 0);
  }
}

}  // namespace
}  // namespace ringlet
