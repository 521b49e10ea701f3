// The editor's pure parts: keys, the text they change, and how it lies on a terminal.
#include <doctest/doctest.h>

#include "cli/shell/terminal/edit_buffer.h"
#include "cli/shell/terminal/history.h"
#include "cli/shell/terminal/keys.h"
#include "cli/shell/terminal/screen_rows.h"
#include "cli/shell/terminal/text_width.h"

namespace ringlet::cli {
namespace {

std::vector<Key> keys_of(std::string_view bytes) {
  KeyDecoder decoder;
  std::vector<Key> keys;
  for (const char byte : bytes)
    if (auto key = decoder.take(byte)) keys.push_back(*key);
  return keys;
}

EditBuffer typed(std::string_view bytes) {
  EditBuffer buffer;
  for (const Key& key : keys_of(bytes)) buffer.take(key);
  return buffer;
}

TEST_SUITE("line editor") {
  TEST_CASE("keys are known however a terminal sends them, and an unknown one never becomes text") {
    const auto keys = keys_of("a\xC3\xA9\033[A\033OA\033[1;5C\033[99;9R\x7f");
    REQUIRE_EQ(keys.size(), 7);
    CHECK_EQ(keys[1].text, "\xC3\xA9");
    CHECK((keys[2].kind == KeyKind::up && keys[3].kind == KeyKind::up && keys[4].kind == KeyKind::word_right));
    CHECK((keys[5].kind == KeyKind::unknown && keys[6].kind == KeyKind::backspace));
  }
  TEST_CASE("pasted text comes as one key, whatever stands in it") {
    const auto keys = keys_of("\033[200~a\r\nb\033[A\033[201~c");
    REQUIRE_EQ(keys.size(), 2);
    CHECK_EQ(keys[0].text, "a\r\nb\033[A");
    CHECK_EQ(typed("\033[200~a\r\nb\tc\033[201~").text(), "a\nb  c");
  }
  TEST_CASE("editing moves by characters, words and lines, and can be undone") {
    CHECK_EQ(typed("a\xE4\xBD\xA0\x7f"
                   "b")
                 .text(),
             "ab");
    CHECK_EQ(typed("select x from t\x17\x17one").text(), "select x one");
    CHECK_EQ(typed("abc\x01X\x05Y").text(), "XabcY");
    CHECK_EQ(typed("one\033\rtwo\033[A\x0b").text(), "onetwo");  // at a line's end the next line comes up
    CHECK_EQ(typed("one\033\rtwo\033[D\033[A!").text(), "on!e\ntwo");
    CHECK_EQ(typed("abc def\x17\x1f").text(), "abc def");
    CHECK_EQ(typed("abc def\x17\x01\x19").text(), "defabc ");
  }
  TEST_CASE("a text wider than the terminal goes on in the next row, and so does the cursor") {
    const ScreenRows rows = lay_out("> ", ". ", "abcdef\ngh", 6, 4);
    CHECK_EQ(rows.rows, std::vector<std::string>{"> ab", "cdef", "", ". gh"});
    CHECK_EQ(rows.wraps, std::vector<bool>{true, true, false, false});
    CHECK_EQ(rows.cursor_row, 2);
    CHECK_EQ(rows.cursor_column, 0);
  }
  TEST_CASE("a wide character is never cut by the terminal's edge") {
    const ScreenRows rows = lay_out("", "", "abc\xE4\xBD\xA0", 6, 4);
    CHECK_EQ(rows.rows, std::vector<std::string>{"abc", "\xE4\xBD\xA0"});
    CHECK_EQ(text_width("e\xCC\x81\xE4\xBD\xA0"), 3);
  }
  TEST_CASE("of a text higher than the terminal the rows around the cursor are shown") {
    const ScreenRows rows = part_that_fits(lay_out("", "", "1\n2\n3\n4\n5", 4, 10), 2);
    CHECK_EQ(rows.rows, std::vector<std::string>{"2", "3"});
    CHECK_EQ(rows.cursor_row, 1);
  }
  TEST_CASE("what may hold a password is not remembered") {
    History history("");
    history.add("CREATE ROLE x WITH password = 'y'");
    history.add("LOGIN ada secret");
    history.add("LOGIN ada");
    history.add("SELECT 1");
    history.add("SELECT 1");
    CHECK_EQ(history.entries(), std::vector<std::string>{"LOGIN ada", "SELECT 1"});
  }
}

}  // namespace
}  // namespace ringlet::cli
