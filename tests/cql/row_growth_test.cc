// What many writes may make of one row: a twelfth of the memory.
#include <doctest/doctest.h>

#include "tests/cql/with_node.h"

using namespace ringlet;
using namespace ringlet::cqltest;

namespace {

const std::vector<std::string> kTable = {
    "CREATE TABLE t (k int, c int, s list<text> STATIC, m map<int, text>, a text, b text, d text, PRIMARY KEY (k, c))"};
const std::string kRow = " WHERE k = 1 AND c = 1";

std::string text_of(size_t bytes) { return "'" + std::string(bytes, 'x') + "'"; }
std::string put(int key) { return "UPDATE t SET m[" + std::to_string(key) + "] = " + text_of(1'000'000); }

// Eight such elements fit into a row at 96 MiB. They lie in files and in the memtable.
Task<void> fill_row(NodeScene& scene) {
  for (int key = 0; key < 8; ++key) {
    (void)co_await scene.rows(put(key) + kRow);
    if (key % 3 == 2) co_await scene.flush("t");
  }
}

Task<void> is_too_large(NodeScene& scene, std::string write) {
  const Error error = co_await scene.error(std::move(write));
  CHECK_EQ(error.code, Errc::invalid);
  CHECK(error.detail.starts_with("This write would grow a row of test.t "));
  CHECK(error.detail.contains("the limit is 8388608"));
}

}  // namespace

TEST_SUITE("the size of a row") {
  TEST_CASE("a write that would grow a row too large is refused, with all else that its request writes") {
    for (const size_t shards : {1, 2})
      with_node({.shards = shards, .memory_bytes = 96u << 20, .setup = kTable}, [](NodeScene& scene) -> Task<void> {
        co_await fill_row(scene);
        co_await is_too_large(scene, put(8) + kRow);
        co_await is_too_large(scene, put(8) + kRow + " IF EXISTS");
        co_await is_too_large(scene, put(8) + " WHERE k IN (0, 1, 2) AND c = 1");
        co_await is_too_large(scene, put(8) + " WHERE k = 1 AND c IN (0, 1, 2)");
        co_await is_too_large(scene, "UPDATE t SET a = " + text_of(1'000'000) + kRow);
        co_await scene.pass(seconds(60));  // merged
        co_await is_too_large(scene, put(8) + kRow);
        CHECK_EQ((co_await scene.rows("SELECT k, c FROM t")).size(), 1);
        CHECK_EQ((co_await scene.rows("SELECT k FROM t" + kRow + " AND m CONTAINS KEY 8 ALLOW FILTERING")).size(), 0);
      });
  }

  TEST_CASE("a full row may be overwritten and made smaller, and its neighbours are written as ever") {
    with_node({.memory_bytes = 96u << 20, .setup = kTable}, [](NodeScene& scene) -> Task<void> {
      co_await fill_row(scene);
      (void)co_await scene.rows(put(3) + kRow);
      (void)co_await scene.rows(put(8) + " WHERE k = 1 AND c = 2");
      (void)co_await scene.rows("UPDATE t SET s = s + [" + text_of(1'000'000) + "] WHERE k = 1");
      (void)co_await scene.rows("UPDATE t SET a = 'small'" + kRow);
      (void)co_await scene.rows("DELETE m[0] FROM t" + kRow);
      (void)co_await scene.rows(put(8) + kRow);
      co_await is_too_large(scene, put(9) + kRow);
      (void)co_await scene.rows("UPDATE t SET m = {9: " + text_of(1'000'000) + "}" + kRow);
      (void)co_await scene.rows(put(10) + kRow);
      (void)co_await scene.rows("DELETE FROM t WHERE k = 1");
      co_await fill_row(scene);
    });
  }

  TEST_CASE("small writes, too, meet the bound and stay refused; and elements may be deleted then") {
    with_node({.memory_bytes = 96u << 20, .setup = kTable}, [](NodeScene& scene) -> Task<void> {
      co_await fill_row(scene);
      const std::vector<std::string> binds;
      const auto put_small = [](int key) {
        return "UPDATE t SET m[" + std::to_string(key) + "] = " + text_of(50'000) + kRow;
      };
      int key = 100;
      while (key < 200 && (co_await scene.statements.run(put_small(key), binds, std::nullopt)).has_value()) ++key;
      CHECK_GE(key, 107);
      CHECK_LE(key, 120);
      co_await is_too_large(scene, "UPDATE t SET m[-1] = ''" + kRow);
      (void)co_await scene.rows("UPDATE t SET m = m - {-1, -2}" + kRow);
    });
  }

  TEST_CASE("a deletion that arrives while a row is measured wins over the write that was measured") {
    with_node({.memory_bytes = 96u << 20, .setup = kTable}, [](NodeScene& scene) -> Task<void> {
      co_await fill_row(scene);
      const auto write = [](NodeScene& s, std::string cql) -> Task<void> { (void)co_await s.rows(std::move(cql)); };
      TaskGroup writing;
      writing.spawn(write(scene, put(3) + kRow));
      writing.spawn(write(scene, "DELETE FROM t" + kRow));
      co_await writing.join();
      CHECK((co_await scene.rows("SELECT c FROM t")).empty());
    });
  }

  TEST_CASE("small updates of a table of large values do not read them") {
    with_node({.memory_bytes = 96u << 20, .setup = kTable}, [](NodeScene& scene) -> Task<void> {
      for (int k = 0; k < 3; ++k) {
        (void)co_await scene.rows("UPDATE t SET a = " + text_of(3'000'000) +
                                  " WHERE c = 1 AND k = " + std::to_string(k));
        co_await scene.flush("t");
      }
      const Engine& engine = scene.node.shards()[ShardId{0}].engine;
      const uint64_t reads_before = engine.counts().reads;
      for (int i = 0; i < 100; ++i) (void)co_await scene.rows("UPDATE t SET b = 'b', m[1] = 'm'" + kRow);
      CHECK_LE(engine.counts().reads - reads_before, 1);
    });
  }

  TEST_CASE("a static row, and a row of plain columns, have the same bound") {
    with_node({.memory_bytes = 96u << 20, .setup = kTable}, [](NodeScene& scene) -> Task<void> {
      const std::string value = text_of(3'000'000), append = "UPDATE t SET s = s + [" + value + "] WHERE k = 1";
      for (const char* column : {"a", "b"}) {
        (void)co_await scene.rows(append);
        (void)co_await scene.rows("UPDATE t SET " + std::string(column) + " = " + value + kRow);
      }
      co_await is_too_large(scene, append);
      co_await is_too_large(scene, "UPDATE t SET d = " + value + kRow);
    });
  }
}
