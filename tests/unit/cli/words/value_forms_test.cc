#include "cli/words/value_forms.h"

#include <doctest/doctest.h>

namespace ringlet::cli {
namespace {

TEST_SUITE("flag values") {
  TEST_CASE("booleans mean what they meant in every release") {
    for (const char* text : {"on", "true", "TRUE", "yes", "Y", "t", "enable", "+", "1", "2", "1.5"})
      CHECK_MESSAGE(read_boolean(text) == std::optional(true), text);
    for (const char* text : {"off", "Off", "false", "no", "N", "f", "disable", "-", "0", "00", "-1", ""})
      CHECK_MESSAGE(read_boolean(text) == std::optional(false), text);
    for (const char* text : {"perhaps", "o", ".", "-.", "1x"}) CHECK_MESSAGE(!read_boolean(text).has_value(), text);
  }
  TEST_CASE("integers are decimal, also after a zero, or hexadecimal") {
    for (const char* text : {"10", "010", "+10", " 10", "0xA"})
      CHECK_MESSAGE(read_integer(text) == std::optional<uint64_t>(10), text);
    for (const char* text : {"-1", "+", "0x", "1 ", "1.0", "ten", "18446744073709551616"})
      CHECK_MESSAGE(!read_integer(text).has_value(), text);
  }
}

}  // namespace
}  // namespace ringlet::cli
