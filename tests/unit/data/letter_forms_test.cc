// The plainest form of a text, which indexes keep: were it finer than another form, a query would miss rows.
#include "core/data/letter_forms.h"

#include <doctest/doctest.h>

#include "core/base/murmur3.h"

using namespace ringlet;

namespace {

std::string utf8_of(uint32_t letter) {
  const auto tail = [letter](int shift) { return static_cast<char>(0x80 | (letter >> shift & 0x3F)); };
  if (letter < 0x80) return {static_cast<char>(letter)};
  if (letter < 0x800) return {static_cast<char>(0xC0 | letter >> 6), tail(0)};
  return {static_cast<char>(0xE0 | letter >> 12), tail(6), tail(0)};
}

constexpr uint32_t kLettersOfBasicPlane = 0x10000;

}  // namespace

TEST_SUITE("letter_forms") {
  TEST_CASE("no other form of any letter changes its plainest form") {
    std::string changed;
    for (uint32_t letter = 0; letter < kLettersOfBasicPlane; ++letter) {
      const std::string text = "a" + utf8_of(letter), plainest = plainest_letters(text);
      for (const std::string& form :
           {lower_letters(text), decomposed_letters(text), ascii_letters(text, false), ascii_letters(text, true)})
        if (plainest_letters(form) != plainest) changed += std::to_string(letter) + " ";
    }
    CHECK_EQ(changed, "");
  }

  TEST_CASE("the plainest forms, which are on flash, stay what they are") {
    CHECK_EQ(plainest_letters("Ærø STRAẞE Ὀδυσσεύς Ёж ５０％ 😀"), "aero strasse οδυσσευσ еж 50% 😀");
    std::string all;
    for (uint32_t letter = 0; letter < kLettersOfBasicPlane; ++letter) all += plainest_letters(utf8_of(letter));
    CHECK_EQ(token_of(all).raw, 8602538928165454815);
  }
}
