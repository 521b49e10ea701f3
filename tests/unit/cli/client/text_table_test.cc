#include "cli/client/text_table.h"

#include <doctest/doctest.h>

namespace ringlet::cli {

TEST_SUITE("text table") {
  TEST_CASE("names stand side by side as far as the width goes, from top to bottom") {
    const std::vector<std::string> names = {"a", "bbbb", "c", "dd", "e"};
    CHECK_EQ(in_columns(names, 80), "a  bbbb  c  dd  e\n");
    CHECK_EQ(in_columns(names, 12), "a     c   e\nbbbb  dd\n");
    CHECK_EQ(in_columns(names, 1), "a\nbbbb\nc\ndd\ne\n");
    CHECK_EQ(in_columns({}, 80), "");
  }
}

}  // namespace ringlet::cli
