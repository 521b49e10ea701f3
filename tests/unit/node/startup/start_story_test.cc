// What the log says of a start.
#include "core/node/startup/start_story.h"

#include <doctest/doctest.h>

namespace ringlet {

TEST_SUITE("the story of a start") {
  const StartFacts kStopped = {.place = "/data", .ended_in_order = true};

  TEST_CASE("a new node says so, and where") {
    const auto story = story_of_start({.place = "/data", .is_new = true}, {}, {}, {});
    REQUIRE_EQ(story.size(), 1);
    CHECK_EQ(story[0].text, "created a new, empty node in /data");
  }

  TEST_CASE("what comes back from the log after a clean stop does not read like a crash, and after a crash it does") {
    StartFacts facts = kStopped;
    facts.replayed_writes = 326465;
    auto story = story_of_start(facts, {}, {}, {});
    REQUIRE_EQ(story.size(), 1);
    CHECK_EQ(story[0].level, LogLevel::info);
    CHECK(story[0].text.contains("after a clean shutdown"));
    facts.ended_in_order = false;
    story = story_of_start(facts, {}, {}, {});
    CHECK_EQ(story[0].level, LogLevel::warning);
    CHECK(story[0].text.contains("kill -9"));
    CHECK(story[0].text.contains("326,465 writes"));
  }

  TEST_CASE("a lost metadata.db is one story: a file that the rebuild left out is not told again as a stranger's") {
    const RebuildReport rebuild = {.why = "metadata.db is missing",
                                   .tables = 1,
                                   .files = 2,
                                   .left_out = {"sstables/aa/7.sst: its table was dropped"}};
    StrayReport strays;
    strays.quarantined = {"quarantine/sstables_aa_7.sst", "quarantine/sstables_bb_1.sst"};
    StartFacts facts = kStopped;
    facts.is_new = true;  // to the new metadata.db it is
    facts.ended_in_order = false;
    const auto story = story_of_start(facts, rebuild, {}, strays);
    REQUIRE_EQ(story.size(), 4);
    CHECK_FALSE(story[0].text.contains("new"));
    CHECK(story[1].text.contains("rebuilt from the other files, with 1 table and 2 sstables"));
    CHECK(story[2].text.contains("7.sst: its table was dropped"));
    CHECK(story[3].text.contains("sstables_bb_1.sst"));
    CHECK_FALSE(story[3].text.contains("sstables_aa_7.sst"));
  }
}

}  // namespace ringlet
