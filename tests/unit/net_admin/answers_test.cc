// JSON as strangers may send it.
#include "net/admin/answers.h"

#include <doctest/doctest.h>

#include "core/base/json.h"
#include "core/base/limits.h"

using namespace ringlet;
using namespace ringlet::http;

TEST_SUITE("http_answers") {
  TEST_CASE("JSON that is nested deeper than any request is none, and ends nothing but itself") {
    const auto nested = [](size_t depth) { return std::string(depth, '[') + std::string(depth, ']'); };
    CHECK(parse_json(nested(kParserDepthMax)).is_array());
    for (const size_t depth : {size_t{kParserDepthMax} + 1, size_t{500'000}})
      CHECK(parse_json(nested(depth)).is_discarded());
    CHECK(parse_json(R"({"a": ")" + nested(1000) + R"(\\\"[{"})").is_object());  // brackets in a string nest nothing
    CHECK(parse_json("]" + nested(1000)).is_discarded());
  }
}
