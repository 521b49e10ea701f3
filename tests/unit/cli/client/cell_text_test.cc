// Cells of CSV: what an export writes is read as the same value, and what other programs write for a value is read as that one.
#include "cli/client/cell_text.h"

#include <doctest/doctest.h>

#include "tests/unit/data/random_values.h"

namespace ringlet::cli {
namespace {

TypeRef type_of(TypeKind kind) { return native_type(kind); }

void check_same(TypeKind kind, const std::string& foreign, const std::string& own) {
  CAPTURE(foreign);
  const auto value = parse_cell(*type_of(kind), foreign);
  REQUIRE(value.has_value());
  CHECK_EQ(show_cell(*type_of(kind), *value), own);
}

TEST_SUITE("cell_text") {
  TEST_CASE("a cell's text gives the same value back") {
    const TypeRef text = native_type(TypeKind::text), number = native_type(TypeKind::int_);
    const struct {
      TypeRef type;
      const char* cell;
    } cases[] = {{number, "-42"},
                 {text, "it's"},
                 {native_type(TypeKind::blob), "0xcafe"},
                 {native_type(TypeKind::timestamp), "2014-02-14T14:30:00.123Z"},
                 {native_type(TypeKind::decimal), "0.1320"},
                 {list_type(number, true), "[1, 2]"},
                 {map_type(text, number, true), "{'a': 1, 'b': 2}"},
                 {tuple_type({number, text}), "(1, 'x')"},
                 {user_type("k", "u", {"f"}, {text}, true), "{f: 'it''s'}"}};
    for (const auto& [type, cell] : cases) {
      CAPTURE(cell);
      const auto value = parse_cell(*type, cell);
      REQUIRE(value.has_value());
      CHECK_EQ(show_cell(*type, *value), cell);
    }
    CHECK_FALSE(parse_cell(*number, "x").has_value());
    CHECK_FALSE(parse_cell(*list_type(number, true), "[now()]").has_value());
  }

  TEST_CASE("seconds are doubted where a time belongs, milliseconds are not") {
    const Type& time = *type_of(TypeKind::timestamp);
    CHECK(is_doubtful_time(time, "1767225600"));
    for (const char* text : {"1767225600000", "0", "", "2026-01-02", "1970-01-05"})
      CHECK_FALSE(is_doubtful_time(time, text));
    CHECK_FALSE(is_doubtful_time(*type_of(TypeKind::bigint), "1767225600"));
  }

  TEST_CASE("a number that stands for a date or a time of day is refused where CQL would take it for another one") {
    const auto refused = [](TypeKind kind, const char* text) {
      const Status meant = refuse_mistaken_number(*type_of(kind), text);
      return meant ? std::string() : meant.error().detail;
    };
    for (const TypeKind kind : {TypeKind::date, TypeKind::timestamp}) {
      CHECK(refused(kind, "20260102").ends_with("--date-format %Y%m%d"));
      CHECK(refused(kind, " 20260102103000").ends_with("--date-format %Y%m%d%H%M%S"));
      for (const char* text : {"", "2026-01-02", "2147483648"}) CHECK_EQ(refused(kind, text), "");
    }
    for (const char* text : {"1767225600", "20261340", "7"})
      CHECK(refused(TypeKind::date, text).contains("not a date"));
    for (const char* text : {"1767225600000", "20261340", "7"}) CHECK_EQ(refused(TypeKind::timestamp, text), "");
    CHECK(refused(TypeKind::time, "1030").contains("not a time of day"));
    for (const char* text : {"0", "37800000000000", "10:30"}) CHECK_EQ(refused(TypeKind::time, text), "");
    CHECK_EQ(refused(TypeKind::bigint, "20260102"), "");
  }

  TEST_CASE("whatever value of whatever type is written reads back as what is written the same") {
    testing::Dice dice(11);
    for (int round = 0; round < 20000; ++round) {
      const TypeRef type = testing::random_type(dice, 1);
      const Bytes value = normalize(*type, testing::random_value(dice, *type));
      const std::string text = show_cell(*type, value);
      if (text.find("E+2147483") != text.npos) continue;  // an exponent that no BigDecimal can be read from
      CAPTURE(to_cql(*type));
      CAPTURE(text);
      const auto read = parse_cell(*type, text);
      REQUIRE_MESSAGE(read.has_value(), read.error().detail);
      CHECK_EQ(show_cell(*type, *read), text);
    }
  }
  TEST_CASE("durations of zero and empty numbers have a text of their own") {
    check_same(TypeKind::duration, "0s", "0s");
    CHECK_EQ(show_cell(*type_of(TypeKind::int_), ""), "blob_as_int(0x)");
    CHECK_EQ(parse_cell(*type_of(TypeKind::int_), "blob_as_int(0x)").value(), "");
  }
  TEST_CASE("numbers, booleans and blobs are read as pandas, psql and spreadsheets write them") {
    check_same(TypeKind::int_, "12.0", "12");
    check_same(TypeKind::bigint, " -7 ", "-7");
    check_same(TypeKind::varint, "3.00", "3");
    check_same(TypeKind::boolean, "t", "true");
    check_same(TypeKind::boolean, "FALSE", "false");
    check_same(TypeKind::boolean, "0", "false");
    check_same(TypeKind::double_, "-inf", "-Infinity");
    check_same(TypeKind::blob, "\\xcafe", "0xcafe");
    check_same(TypeKind::text, " as it is ", " as it is ");
    for (const char* wrong : {"12.5", ".0", "1,5", "twelve", "1.0.0"})
      CHECK_FALSE(parse_cell(*type_of(TypeKind::int_), wrong).has_value());
  }
  TEST_CASE("texts are what they were before cqlsh's COPY TO showed them") {
    const Type& text = *type_of(TypeKind::text);
    CHECK_EQ(without_ways_of_cqlsh(text, R"(C:\\x two\nlines\ttab)"), "C:\\x two\nlines\ttab");
    CHECK_EQ(without_ways_of_cqlsh(text, R"(\x7f\xa0 \\n \q \)"), "\x7F\u00A0 \\n \\q \\");
    CHECK_EQ(without_ways_of_cqlsh(text, "{s: , z: 12:00:00}"), "{s: , z: 12:00:00}");
  }
  TEST_CASE("collections of cqlsh's COPY TO get their nulls, and quotes around times and dates") {
    const TypeRef any = list_type(type_of(TypeKind::time), true);
    const std::pair<const char*, const char*> cells[] = {
        {"[12:34:56.789000000, 00:00:00]", "['12:34:56.789000000', '00:00:00']"},
        {"{2024-02-29: 1, 1969-12-31: -1}", "{'2024-02-29': 1, '1969-12-31': -1}"},
        {"{s: , z: 1}", "{s: null, z: 1}"},
        {"{s: 'a, b: ', z: }", "{s: 'a, b: ', z: null}"},
        {"(, 1, )", "(null, 1, null)"},
        {"{'it''s': {}, 'b': {1, 2}}", "{'it''s': {}, 'b': {1, 2}}"},
        {"[50554d6e-29bb-11e5-b345-feff819cdc9f, 1.5]", "[50554d6e-29bb-11e5-b345-feff819cdc9f, 1.5]"},
        {"'", "'"},
    };
    for (const auto& [written, meant] : cells) CHECK_EQ(without_ways_of_cqlsh(*any, written), meant);
  }
  TEST_CASE("collections are read as JSON too") {
    const TypeRef words = list_type(type_of(TypeKind::text), true);
    CHECK_EQ(show_cell(*words, parse_cell(*words, R"(["a", "b"])").value()), "['a', 'b']");
    const TypeRef counts = map_type(type_of(TypeKind::text), type_of(TypeKind::int_), true);
    CHECK_EQ(show_cell(*counts, parse_cell(*counts, R"({"a": 1})").value()), "{'a': 1}");
    CHECK_FALSE(parse_cell(*counts, R"({"a": "x"})").has_value());
  }
}

}  // namespace
}  // namespace ringlet::cli
