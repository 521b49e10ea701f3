// Dates and numbers as spreadsheets of other countries write them.
#include "cli/transfer/foreign_forms.h"

#include <doctest/doctest.h>

#include "cli/transfer/value_advice.h"

namespace ringlet::cli {
namespace {

std::string read(const ForeignForms& forms, TypeKind kind, const std::string& text) {
  const auto cql = as_cql_writes(forms, Type{kind}, text);
  return cql ? *cql : "refused: " + cql.error().detail;
}

}  // namespace

TEST_SUITE("foreign forms") {
  TEST_CASE("dates are read as their format says, in UTC unless they name a zone") {
    CHECK_EQ(read({"%d.%m.%Y %H:%M"}, TypeKind::timestamp, "02.01.2026 10:30"), "2026-01-02T10:30:00.000Z");
    CHECK_EQ(read({"%d/%m/%Y"}, TypeKind::date, "31/12/2026"), "2026-12-31");
    CHECK_EQ(read({"%Y%m%d"}, TypeKind::timestamp, "20260102"), "2026-01-02T00:00:00.000Z");
    CHECK_EQ(read({"%s"}, TypeKind::timestamp, "1767348600"), "2026-01-02T10:10:00.000Z");
    CHECK_EQ(read({"%Y-%m-%d %H:%M:%S%z"}, TypeKind::timestamp, "2026-01-02 10:30:00+0200"),
             "2026-01-02T08:30:00.000Z");
    CHECK(read({"%d.%m.%Y"}, TypeKind::date, "2026-01-02").starts_with("refused"));
    CHECK_EQ(read({"%d.%m.%Y"}, TypeKind::text, "2026-01-02"), "2026-01-02");
  }

  TEST_CASE("of several formats the first that fits counts: a file may have days and moments") {
    const ForeignForms forms{"%d.%m.%Y %H:%M|%d.%m.%Y"};
    CHECK_EQ(read(forms, TypeKind::timestamp, "02.01.2026 10:30"), "2026-01-02T10:30:00.000Z");
    CHECK_EQ(read(forms, TypeKind::date, "02.01.2026"), "2026-01-02");
    CHECK(read(forms, TypeKind::date, "2026-01-02").contains("--date-format"));
  }

  TEST_CASE("a day that no month has is refused, and not taken for one of the next") {
    for (const char* day : {"31.02.2026", "29.02.2025", "31.04.2026"})
      for (const TypeKind kind : {TypeKind::date, TypeKind::timestamp})
        CHECK(read({"%d.%m.%Y"}, kind, day).contains("the day does not exist"));
    CHECK_EQ(read({"%d.%m.%Y"}, TypeKind::date, "29.02.2024"), "2024-02-29");
    CHECK(read({"%d.%m.%Y"}, TypeKind::date, "01.03.25").contains("the year is implausible"));
    CHECK(read({"%s"}, TypeKind::timestamp, "1767312000000").contains("the year is implausible"));  // milliseconds
    CHECK_EQ(read({"%m/%Y"}, TypeKind::date, "02/2026"), "2026-02-01");
  }

  TEST_CASE("a zone that a value names is applied, or the value is rejected") {
    const ForeignForms named{"%d.%m.%Y %H:%M %Z"};
    CHECK_EQ(read(named, TypeKind::timestamp, "26.10.2025 02:30 CEST"), "2025-10-26T00:30:00.000Z");
    CHECK_EQ(read(named, TypeKind::timestamp, "26.10.2025 02:30 CET"), "2025-10-26T01:30:00.000Z");
    CHECK_EQ(read(named, TypeKind::timestamp, "26.10.2025 02:30 GMT-7"), "2025-10-26T09:30:00.000Z");
    CHECK_EQ(read(named, TypeKind::timestamp, "26.10.2025 06:30 Asia/Kolkata"), "2025-10-26T01:00:00.000Z");
    for (const char* time : {"26.10.2025 02:30 IST", "26.10.2025 02:30 Europe/Berlin"})
      CHECK(read(named, TypeKind::timestamp, time).contains("--time-zone"));
    CHECK_EQ(read({}, TypeKind::timestamp, "2025-10-26 02:30 CET"), "2025-10-26 01:30:00.000Z");
    CHECK_EQ(read({}, TypeKind::timestamp, "2025-10-26 02:30 GMT+02:00"), "2025-10-26 00:30:00.000Z");
  }

  TEST_CASE("a date needs its year, and the advice offers each order that a short year allows") {
    CHECK(read({"%m/%d %H:%M"}, TypeKind::timestamp, "01/05 12:00").contains("has no year"));
    CHECK_EQ(advice_for({}, Type{TypeKind::date}, "21.04.08"),
             "; add --date-format '%d.%m.%y' if the day comes first, or --date-format '%y.%m.%d' if the year does");
    for (const char* order : {"'%d/%m/%y'", "'%m/%d/%y'", "'%y/%m/%d'"})
      CHECK(advice_for({}, Type{TypeKind::date}, "01/02/03").contains(order));
  }

  TEST_CASE("a date format that would drop a field is rejected") {
    CHECK(read({"%m/%d/%Y %H:%M %p"}, TypeKind::timestamp, "3/4/2026 1:05 PM").contains("write %I"));
    CHECK(read({"%d.%m.%Y %H:%m"}, TypeKind::timestamp, "04.03.2026 10:05").contains("%m twice"));
    CHECK(advice_for({}, Type{TypeKind::date}, "26-03-04").contains("%y-%m-%d"));
  }

  TEST_CASE("a value that may be read otherwise than it was meant gets a note") {
    const auto note = [](const Type& type, const std::string& text, const ForeignForms& forms = {}) {
      return ValueNotes().note_for(forms, TableColumn{}, type, text);
    };
    const Type time{TypeKind::timestamp};
    CHECK(note(time, "1774346400000000").contains("microseconds"));
    CHECK(note(time, "2026-10-25 02:30:00 Europe/Berlin").contains("2026-10-25 00:30:00"));
    CHECK(note(time, "2026-03-04 10:00:00 CST").contains("2026-03-04 16:00:00"));
    for (const char* clear : {"1774346400000", "2026-10-25 01:59:00 Europe/Berlin", "2026-10-25 03:00:00 Europe/Berlin",
                              "2026-03-04 10:00:00 UTC"})
      CHECK_EQ(note(time, clear), "");
    CHECK(note(Type{TypeKind::float_}, "1e50").contains("infinity"));
    CHECK_EQ(note(Type{TypeKind::double_}, "1e50"), "");
    Type list{TypeKind::list};
    list.parameters = {native_type(TypeKind::double_)};
    CHECK(note(list, "[1,5, 2,5]", {.decimal_comma = true}).contains("separates two elements"));
  }

  TEST_CASE("a decimal comma becomes a point, and marks between thousands go") {
    const ForeignForms forms{"", true};
    CHECK_EQ(read(forms, TypeKind::decimal, "1.234,50"), "1234.50");
    CHECK_EQ(read(forms, TypeKind::double_, "-0,5"), "-0.5");
    CHECK_EQ(read(forms, TypeKind::text, "1,5"), "1,5");
    CHECK_EQ(read(forms, TypeKind::bigint, " 1 234 567 "), "1234567");
    CHECK_EQ(read(forms, TypeKind::decimal, "12'345,6E+2"), "12345.6E+2");
    CHECK_EQ(read(forms, TypeKind::double_, "NaN"), "NaN");
    CHECK_EQ(read(forms, TypeKind::int_, ""), "");
  }

  TEST_CASE("a number that has no decimal comma where one belongs is refused, and not taken for another one") {
    for (const char* number :
         {"1.5", "2.75", "12.34,50", "1,234.50", "1.2345", "1234.567", "1.234 567", "1,2,3", ".5", "1.234.5"})
      CHECK(read({"", true}, TypeKind::decimal, number).contains("1.234,5"));
  }

  TEST_CASE("a fraction below one is not taken for thousands") {
    for (const char* number : {"0.125", "-0.125"})
      CHECK(read({"", true}, TypeKind::double_, number).contains("1.234,5"));
    CHECK(read({.thousands = ','}, TypeKind::double_, "0,125").contains("1,234.5"));
    CHECK_EQ(read({"", true}, TypeKind::double_, "10.125"), "10125");
  }

  TEST_CASE("twelve o'clock without AM or PM is rejected") {
    CHECK(read({"%d.%m.%Y %I:%M"}, TypeKind::timestamp, "02.01.2026 12:30").contains("noon or midnight"));
    CHECK_EQ(read({"%d.%m.%Y %I:%M %p"}, TypeKind::timestamp, "02.01.2026 12:30 AM"), "2026-01-02T00:30:00.000Z");
  }

  TEST_CASE("a spreadsheet's day number is recognized with or without a time of day") {
    for (const char* day : {"46027", "46027.5"})
      CHECK(advice_for({}, Type{TypeKind::date}, day).contains("spreadsheet"));
  }

  TEST_CASE("where the mark between thousands is named, that one goes, and no other is taken for one") {
    const ForeignForms forms{.thousands = ','};
    CHECK_EQ(read(forms, TypeKind::decimal, "1,234.50"), "1234.50");
    CHECK_EQ(read(forms, TypeKind::int_, "1234"), "1234");
    CHECK(read(forms, TypeKind::decimal, "12,34.50").contains("1,234.5"));
    CHECK(read(forms, TypeKind::decimal, "1.234,50").contains("1,234.5"));
  }

  TEST_CASE("values are written as the file's readers expect them") {
    const auto written = [](const ForeignForms& forms, TypeKind kind, BytesView bytes, const char* text) {
      return as_file_writes(forms, Type{kind}, bytes, text);
    };
    CHECK_EQ(written({.decimal_comma = true, .thousands = '.'}, TypeKind::decimal, "", "-1234567.25"), "-1.234.567,25");
    CHECK_EQ(written({.thousands = ','}, TypeKind::int_, "", "999"), "999");
    CHECK_EQ(written({.yes = "ja", .no = "nein"}, TypeKind::boolean, "", "false"), "nein");
    CHECK_EQ(written({.dates = "%d.%m.%Y"}, TypeKind::timestamp, BytesView("\0\0\0\0\0\0\0\0", 8), "x"), "01.01.1970");
    CHECK_EQ(
        written({.dates = "%Y-%m-%d %H:%M:%S.%f%z"}, TypeKind::timestamp, BytesView("\0\0\0\0\0\0\x04\x05", 8), "x"),
        "1970-01-01 00:00:01.029+0000");
    CHECK_EQ(written({.double_digits = 2}, TypeKind::double_, BytesView("\x3f\xf4\0\0\0\0\0\0", 8), "1.25"), "1.2");
    CHECK_EQ(written({.thousands = ','}, TypeKind::text, "", "1234"), "1234");
  }

  TEST_CASE("truth may have words of its own") {
    const ForeignForms forms{.yes = "ja", .no = "nein"};
    CHECK_EQ(read(forms, TypeKind::boolean, "Ja"), "true");
    CHECK_EQ(read(forms, TypeKind::boolean, "nein"), "false");
    CHECK_EQ(read(forms, TypeKind::text, "ja"), "ja");
    CHECK(read(forms, TypeKind::boolean, "true").contains("neither ja nor nein"));
  }
}

}  // namespace ringlet::cli
