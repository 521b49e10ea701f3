#include "core/features/lake/lake_tasks.h"

#include <doctest/doctest.h>

#include "core/data/keys.h"

namespace ringlet {
namespace {

Bytes prefix_of(int64_t token) {
  Bytes prefix;
  append_partition_prefix(Token{token}, "k", prefix);
  return prefix;
}

}  // namespace

TEST_SUITE("lake_tasks") {
  TEST_CASE("a table without files is one task, and one without cuts too") {
    CHECK_EQ(cut_into_tasks({}, 100).size(), 1);
    CHECK_EQ(cut_into_tasks({{prefix_of(5), 1000}}, 100).size(), 1);
  }

  TEST_CASE("tasks meet where so many bytes of all files lie between, whatever order the files come in") {
    std::vector<SstableStretch> stretches;
    for (int64_t token = 1; token <= 10; ++token) stretches.push_back({prefix_of(token), 60});
    for (int64_t token = 1; token <= 10; token += 3) stretches.push_back({prefix_of(token), 40});
    const auto tasks = cut_into_tasks(stretches, 150);
    REQUIRE_EQ(tasks.size(), 5);
    CHECK_EQ(tasks[0].begin, LakeCut{});
    CHECK_EQ(tasks[1].begin, LakeCut{prefix_of(3), {}});
    CHECK_EQ(tasks[4].end, LakeCut{});
    for (size_t i = 1; i < tasks.size(); ++i) CHECK_EQ(tasks[i - 1].end, tasks[i].begin);
    std::ranges::reverse(stretches);
    const auto again = cut_into_tasks(stretches, 150);
    REQUIRE_EQ(again.size(), tasks.size());
    for (size_t i = 0; i < tasks.size(); ++i) CHECK_EQ(again[i].begin, tasks[i].begin);
  }

  TEST_CASE("a partition is cut between its rows, and both tasks read it") {
    const Bytes prefix = prefix_of(7);
    const auto tasks = cut_into_tasks({{prefix, 100}, {prefix + "\x02" + "mm", 100}}, 100);
    REQUIRE_EQ(tasks.size(), 2);
    CHECK_EQ(tasks[0].end, LakeCut{prefix, "mm"});
    CHECK_GT(tasks[0].range().last_prefix, prefix + "\x02");
    CHECK_EQ(tasks[1].range().first_prefix, prefix);
    CHECK(tasks[0].is_past(prefix, "mm"));
    CHECK_FALSE(tasks[0].is_past(prefix, "ml"));
    CHECK(tasks[1].begins_inside(prefix));
    CHECK_FALSE(tasks[0].begins_inside(prefix));
  }

  TEST_CASE("the parts of an export are all of its tasks, each once, and about as many") {
    for (const size_t tasks : {0, 1, 7, 16}) {
      for (const uint32_t parts : {1u, 2u, 3u, 20u}) {
        size_t next = 0;
        for (uint32_t part = 1; part <= parts; ++part) {
          const LakeShare share = share_of(tasks, part, parts);
          CHECK_EQ(share.first, next);
          CHECK_LE(share.end - share.first, tasks / parts + 1);
          next = share.end;
        }
        CHECK_EQ(next, tasks);
      }
    }
  }
}

}  // namespace ringlet
