#include "cli/words/nearest.h"

#include <doctest/doctest.h>

namespace ringlet::cli {
namespace {

const std::vector<std::string> kVerbs{"serve", "status", "snapshot", "cql", "compact", "tables"};

TEST_SUITE("did you mean") {
  TEST_CASE("a mistyped word means the nearest one, and a strange one means none") {
    CHECK_EQ(nearest("statsu", kVerbs), "status");
    CHECK_EQ(nearest("tabels", kVerbs), "tables");
    CHECK_EQ(nearest("CQL", kVerbs), "cql");
    CHECK_EQ(nearest("comp", kVerbs), "compact");
    CHECK_EQ(nearest("bootstrap", kVerbs), "");
    CHECK_EQ(nearest("", kVerbs), "");
    CHECK_EQ(did_you_mean("serv", kVerbs), ": did you mean serve?");
  }
  TEST_CASE("two swapped letters are one mistake") {
    CHECK_EQ(typing_distance("memroy", "memory"), 1);
    CHECK_EQ(typing_distance("", "abc"), 3);
  }
  TEST_CASE("choices are told as a person lists them") {
    CHECK_EQ(choices_in_words("on|off"), "on or off");
    CHECK_EQ(choices_in_words("a|b|c"), "a, b or c");
  }
}

}  // namespace
}  // namespace ringlet::cli
