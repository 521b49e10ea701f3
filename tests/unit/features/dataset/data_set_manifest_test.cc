#include "core/features/dataset/data_set_manifest.h"

#include <doctest/doctest.h>

#include "core/data/data_set.h"

namespace ringlet {
namespace {

DataSetManifest manifest() {
  auto table = std::make_shared<Table>();
  table->keyspace = "ks";
  table->name = "t";
  table->partition_key = {{ColumnId{1}, "k", native_type(TypeKind::int_), ColumnKind::partition_key}};
  return {table, 4, 30, 20, {{0, 100, 10, std::string(64, 'a')}, {15, 200, 20, std::string(64, 'b')}}};
}

std::string replaced(std::string text, const std::string& what, const std::string& by) {
  const size_t at = text.find(what);
  REQUIRE_NE(at, std::string::npos);
  return text.replace(at, what.size(), by);
}

}  // namespace

TEST_SUITE("data set manifest") {
  TEST_CASE("a manifest survives encode then decode") {
    const auto read = decode_data_set(encode_data_set(manifest()));
    REQUIRE(read);
    CHECK_EQ(read->files, manifest().files);
    CHECK_EQ(read->files[1].name(), "00015-bbbbbbbb.sst");
    CHECK_EQ(read->table->partition_key[0].name, "k");
    CHECK_EQ(read->bytes(), 300);
    CHECK_EQ(encode_data_set(*read), encode_data_set(manifest()));
  }

  TEST_CASE("a manifest leads to no file but those of its folder") {
    const std::string text = encode_data_set(manifest());
    for (const char* name : {"../../etc/passwd", "00016-bbbbbbbb.sst", "00015-cbbbbbbb.sst", "15-bbbbbbbb.sst", ""}) {
      CAPTURE(name);
      CHECK_EQ(decode_data_set(replaced(text, "00015-bbbbbbbb.sst", name)).error().code, Errc::invalid);
    }
    CHECK_FALSE(decode_data_set(replaced(text, "00000-", "00015-")));
    CHECK_FALSE(decode_data_set(replaced(text, "\"format\": 1", "\"format\": 2")));
  }

  TEST_CASE("a manifest cut anywhere, or with any byte changed, is an error or a manifest") {
    const std::string text = encode_data_set(manifest());
    for (size_t n = 0; n + 2 < text.size(); ++n) CHECK_FALSE(decode_data_set(text.substr(0, n)));
    for (size_t n = 0; n < text.size(); ++n) {
      std::string other = text;
      other[n] = '9';
      (void)decode_data_set(other);
    }
  }

  TEST_CASE("buckets cut the ring into equal parts in its order") {
    CHECK_EQ(bucket_of(Token{INT64_MIN}, 0), 0);
    CHECK_EQ(bucket_of(Token{INT64_MIN}, 4), 0);
    CHECK_EQ(bucket_of(Token{-1}, 4), 7);
    CHECK_EQ(bucket_of(Token{0}, 4), 8);
    CHECK_EQ(bucket_of(Token{INT64_MAX}, 4), 15);
  }

  TEST_CASE("a data set's id begins as its hash does, and is no other table's") {
    const TableId id = data_set_id(std::string(32, '\xFF'));
    CHECK(is_data_set(id));
    CHECK_FALSE(is_data_set(random_uuid(~uint64_t{0}, ~uint64_t{0})));
    CHECK_FALSE(is_data_set(time_uuid(~uint64_t{0}, ~uint64_t{0})));
    CHECK_EQ(name_aside("t", id), "t@ffffffffffff");
    CHECK_EQ(name_in_use("t@ffffffffffff"), "t");
  }
}

}  // namespace ringlet
