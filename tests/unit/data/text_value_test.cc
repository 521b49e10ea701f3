#include "core/data/text_value.h"

#include <doctest/doctest.h>

#include "core/data/decimal.h"

using namespace ringlet;

namespace {
std::string through(TypeKind kind, std::string_view text) {
  const auto bytes = parse_text(kind, text);
  return bytes ? show_text(kind, *bytes) : "refused";
}
std::string timestamp(std::string_view text) {
  const auto ms = parse_timestamp_ms(text);
  return ms ? timestamp_text(*ms) : "refused";
}
std::string decimal(std::string_view text) { return Decimal::parse(text)->to_string(); }
}  // namespace

TEST_SUITE("text_value") {
  TEST_CASE("timestamps are read in every form that applications write") {
    CHECK_EQ(timestamp("2024-01-02"), "2024-01-02 00:00:00.000Z");
    CHECK_EQ(timestamp("2024-1-2 3:4"), "2024-01-02 03:04:00.000Z");
    CHECK_EQ(timestamp("2024-01-02T03:04:05"), "2024-01-02 03:04:05.000Z");
    CHECK_EQ(timestamp("2024-01-02 03:04:05.6789+0100"), "2024-01-02 02:04:05.678Z");
    CHECK_EQ(timestamp("2024-01-02 03:04:05.1 +01:30"), "2024-01-02 01:34:05.100Z");
    CHECK_EQ(timestamp("2024-01-02 03:04:05Z"), "2024-01-02 03:04:05.000Z");
    CHECK_EQ(timestamp("2024-01-02 03:04-08"), "2024-01-02 11:04:00.000Z");
    CHECK_EQ(timestamp("2024-01-02 03:04 UTC"), "2024-01-02 03:04:00.000Z");
    CHECK_EQ(timestamp("2024-01-02+0000"), "2024-01-02 00:00:00.000Z");
    CHECK_EQ(timestamp("1969-12-31 23:59:59.999"), "1969-12-31 23:59:59.999Z");
    CHECK_EQ(timestamp("-1"), "1969-12-31 23:59:59.999Z");
    for (const char* bad :
         {"", "abc", "2024-13-01", "2023-02-29", "2024-01-02 25:00", "2024-01-02 03:04:05.", "2024-01-02x"}) {
      CAPTURE(bad);
      CHECK_EQ(timestamp(bad), "refused");
    }
  }
  TEST_CASE("a timestamp's zone may be a name, with its summer time") {
    CHECK_EQ(timestamp("2024-01-02 03:04:05 CET"), "2024-01-02 02:04:05.000Z");
    CHECK_EQ(timestamp("2024-07-02 03:04:05 CET"), "2024-07-02 01:04:05.000Z");
    CHECK_EQ(timestamp("2024-07-02 03:04:05 Europe/Rome"), "2024-07-02 01:04:05.000Z");
    CHECK_EQ(timestamp("2024-07-02 03:04:05 PST"), "2024-07-02 10:04:05.000Z");
    CHECK_EQ(timestamp("2024-01-02 Asia/Tokyo"), "2024-01-01 15:00:00.000Z");
    // Clocks went from 02:00 to 03:00, and from 03:00 to 02:00.
    CHECK_EQ(timestamp("2024-03-31 01:59 CET"), "2024-03-31 00:59:00.000Z");
    CHECK_EQ(timestamp("2024-03-31 02:30 CET"), "2024-03-31 01:30:00.000Z");
    CHECK_EQ(timestamp("2024-10-27 02:30 CET"), "2024-10-27 00:30:00.000Z");
    CHECK_EQ(timestamp("2024-10-27 03:00 CET"), "2024-10-27 02:00:00.000Z");
    CHECK_EQ(timestamp("2024-11-03 01:30 US/Eastern"), "2024-11-03 05:30:00.000Z");
    CHECK_EQ(timestamp("2024-01-02 03:04 Nope/Zone"), "refused");
  }
  TEST_CASE("a zone has the rules of its time, in the past and in the future") {
    CHECK_EQ(timestamp("1975-07-02 03:04 Europe/Rome"), "1975-07-02 01:04:00.000Z");
    CHECK_EQ(timestamp("1975-05-02 03:04 Europe/Rome"), "1975-05-02 02:04:00.000Z");
    CHECK_EQ(timestamp("1971-01-01 00:00 Africa/Monrovia"), "1971-01-01 00:44:30.000Z");
    CHECK_EQ(timestamp("2400-01-02 12:00 Australia/Sydney"), "2400-01-02 01:00:00.000Z");
    CHECK_EQ(timestamp("2024-07-02 12:00 Pacific/Auckland"), "2024-07-02 00:00:00.000Z");
    CHECK_EQ(timestamp("2024-07-02 12:00 EST"), "2024-07-02 16:00:00.000Z");
  }
  TEST_CASE("every day of eight centuries survives text") {
    for (int64_t day = -150000; day < 150000; ++day) {
      const Civil civil = civil_from_days(day);
      if (days_from_civil(civil.year, civil.month, civil.day) != day) FAIL("day " << day);
    }
  }
  TEST_CASE("dates and times have a text and a number form") {
    CHECK_EQ(through(TypeKind::date, "1970-01-01"), "1970-01-01");
    CHECK_EQ(through(TypeKind::date, "2147483648"), "1970-01-01");
    CHECK_EQ(through(TypeKind::date, "-0044-03-15"), "-0044-03-15");
    CHECK_EQ(through(TypeKind::date, "2024-02-30"), "refused");
    CHECK_EQ(through(TypeKind::time, "03:04:05.006"), "03:04:05.006000000");
    CHECK_EQ(through(TypeKind::time, "1"), "00:00:00.000000001");
    CHECK_EQ(through(TypeKind::time, "24:00:00"), "refused");
    CHECK_EQ(through(TypeKind::time, "86400000000000"), "refused");
  }
  TEST_CASE("durations are read in both notations") {
    CHECK_EQ(through(TypeKind::duration, "1y2mo3w4d5h6m7s8ms9us10ns"), "1y2mo25d5h6m7s8ms9us10ns");
    CHECK_EQ(through(TypeKind::duration, "-1h30m"), "-1h30m");
    CHECK_EQ(through(TypeKind::duration, "2\xC2\xB5s"), "2us");
    CHECK_EQ(through(TypeKind::duration, "P1Y2M3DT4H5M6S"), "1y2mo3d4h5m6s");
    CHECK_EQ(through(TypeKind::duration, "P2W"), "14d");
    CHECK_EQ(through(TypeKind::duration, "P0001-02-03T04:05:06"), "1y2mo3d4h5m6s");
    CHECK_EQ(through(TypeKind::duration, "1h2h"), "refused");
    CHECK_EQ(through(TypeKind::duration, "1m2h"), "refused");
    CHECK_EQ(through(TypeKind::duration, "99999999999y"), "refused");
    CHECK_EQ(through(TypeKind::duration, ""), "refused");
  }
  TEST_CASE("addresses of both families, and no names") {
    CHECK_EQ(through(TypeKind::inet, "127.0.0.1"), "127.0.0.1");
    CHECK_EQ(through(TypeKind::inet, "::1"), "0:0:0:0:0:0:0:1");
    CHECK_EQ(through(TypeKind::inet, "2001:db8::ff00:42:8329"), "2001:db8:0:0:0:ff00:42:8329");
    CHECK_EQ(through(TypeKind::inet, "::ffff:1.2.3.4"), "1.2.3.4");
    CHECK_EQ(through(TypeKind::inet, "::1.2.3.4"), "0:0:0:0:0:0:102:304");
    CHECK_EQ(through(TypeKind::inet, "10.1"), "10.0.0.1");
    CHECK_EQ(through(TypeKind::inet, "4294967295"), "255.255.255.255");
    CHECK_EQ(through(TypeKind::inet, "::"), "0:0:0:0:0:0:0:0");
    for (const char* bad : {"localhost", "1.2.3.4.5", "256.1.1.1", "1.2.65536", "4294967296", "1.2.", "1:2",
                            ":::", "1::2::3", "1:2:3:4:5:6:7:", "1:2:3:4:5:6:7:8:9"})
      CHECK_EQ(through(TypeKind::inet, bad), "refused");
  }
  TEST_CASE("numbers keep to their type's range") {
    CHECK_EQ(through(TypeKind::tinyint, "-128"), "-128");
    CHECK_EQ(through(TypeKind::tinyint, "128"), "refused");
    CHECK_EQ(through(TypeKind::int_, "2147483648"), "refused");
    CHECK_EQ(through(TypeKind::varint, "-123456789012345678901234567890"), "-123456789012345678901234567890");
    CHECK_EQ(through(TypeKind::double_, "1.5e10"), "1.5E10");
    CHECK_EQ(through(TypeKind::double_, "1e400"), "Infinity");
    CHECK_EQ(through(TypeKind::double_, "-1e-400"), "0.0");
    CHECK_EQ(through(TypeKind::double_, "NaN"), "NaN");
    CHECK_EQ(through(TypeKind::double_, "0x10"), "refused");
    CHECK_EQ(through(TypeKind::float_, "0.1"), "0.1");
    CHECK_EQ(through(TypeKind::double_, "1000000"), "1000000.0");
    CHECK_EQ(through(TypeKind::boolean, "TRUE"), "true");
    CHECK_EQ(through(TypeKind::blob, "0xCAfe"), "0xcafe");
    CHECK_EQ(through(TypeKind::blob, "cafe"), "refused");
  }
  TEST_CASE("decimals are shown as Java shows them and computed exactly") {
    CHECK_EQ(decimal("1.50"), "1.50");
    CHECK_EQ(decimal("-0.005"), "-0.005");
    CHECK_EQ(decimal("1e-10"), "1E-10");
    CHECK_EQ(decimal("12e3"), "1.2E+4");
    CHECK_EQ(add(*Decimal::parse("1.5"), *Decimal::parse("2.25"))->to_string(), "3.75");
    CHECK_EQ(multiply(*Decimal::parse("1.5"), *Decimal::parse("-2.25"))->to_string(), "-3.375");
    CHECK_EQ(divide(*Decimal::parse("1"), *Decimal::parse("8"))->to_string(), "0.125");
    CHECK_EQ(divide(*Decimal::parse("10"), *Decimal::parse("4"))->to_string(), "2.5");
    CHECK_EQ(divide(*Decimal::parse("1"), *Decimal::parse("0")).error().detail, "BigInteger divide by zero");
    CHECK_EQ(divide(*Decimal::parse("70000.0"), *Decimal::parse("12.50"))->to_string(), "5.6E+3");
    CHECK_EQ(divide(*Decimal::parse("-2"), *Decimal::parse("3"))->to_string(), "-0.66666666666666666666666666666667");
    CHECK_EQ(divide(*Decimal::parse("0.00001"), *Decimal::parse("7"))->to_string(),
             "0.0000014285714285714285714285714285714");
    CHECK_EQ(modulo(*Decimal::parse("7.5"), *Decimal::parse("2"))->to_string(), "1.5");
    CHECK_EQ(round(*Decimal::parse("2.5"), 0)->to_string(), "3");
    CHECK_EQ(Decimal::parse("-12.9")->to_integer()->to_string(), "-12");
    CHECK_EQ(Decimal::parse("12.5")->to_double(), 12.5);
  }
  TEST_CASE("decimals of absurd scales are refused, not expanded") {
    CHECK_EQ(add(*Decimal::parse("1e2000000000"), *Decimal::parse("1")).error().code, Errc::function_failed);
    CHECK_EQ(Decimal::parse("1e-2000000000")->to_integer()->to_string(), "0");
    CHECK_FALSE(Decimal::parse("1e2000000000")->to_integer().has_value());
  }
  TEST_CASE("a sign inside a decimal is no decimal, and a number too long to compute with is refused") {
    for (const char* bad : {".-5", "1.-5", "1e+-5", "-.", "", "1e", "--1"}) {
      CAPTURE(bad);
      CHECK_EQ(through(TypeKind::decimal, bad), "refused");
    }
    CHECK_EQ(through(TypeKind::decimal, "-.5"), "-0.5");
    CHECK_EQ(through(TypeKind::varint, std::string(1000, '9')), std::string(1000, '9'));
    CHECK_EQ(through(TypeKind::varint, std::string(100000, '9')), "refused");
  }
}
