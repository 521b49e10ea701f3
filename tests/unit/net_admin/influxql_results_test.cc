// The text of /query's responses, and the pauses of its queries. The expected numbers, times and escapes are those of Go.
#include <doctest/doctest.h>

#include <charconv>

#include "net/admin/influxql/read_pace.h"
#include "net/admin/influxql/result_encoder.h"
#include "net/admin/influxql/value_text.h"

using namespace ringlet;
using namespace ringlet::http;
using influxql::Value;

namespace {

std::string real_text(double value, bool allows_exponent = true) {
  char text[kValueTextBytesMax];
  return {text, put_real(text, value, allows_exponent)};
}

std::string time_text(int64_t time, int64_t offset_seconds = 0) {
  char text[kValueTextBytesMax];
  return {text, put_rfc3339(text, time, seconds(offset_seconds).nanos)};
}

std::string failure_after_a_row(ResultStyle style, bool was_sent) {
  const influxql::SeriesHead head{.name = "m", .columns = {"v"}};
  const Value row[] = {Value::of_integer(7)};
  ResultEncoder encoder(style);
  std::string first, last;
  encoder.begin_series(head);
  encoder.add_rows(head, row);
  if (was_sent) encoder.take(first);
  encoder.end_statement("limit");
  encoder.end_response();
  encoder.take(last);
  return first + last;
}

// Each query takes 10 ms.
int queries_in_a_minute(Duration between_writes) {
  ReadPace pace;
  int queries = 0;
  for (Instant now{}; now < Instant{} + seconds(60);) {
    const Instant until = pace.pause_until(now, static_cast<uint64_t>(now.nanos / between_writes.nanos));
    if (until <= now) {
      pace.charge(now, now + millis(10));
      ++queries;
    }
    now = until <= now ? now + millis(10) : until;
  }
  return queries;
}

}  // namespace

TEST_SUITE("influxql_results") {
  TEST_CASE("floats have their shortest digits, and an exponent only at the extremes") {
    for (const std::string text :
         {"0", "-0", "21.05", "0.30000000000000004", "0.000001", "1e-7", "-1.5e-10", "5e-324", "4000000",
          "9007199254740992", "123456789012345680000", "1e+21", "1.7976931348623157e+308"})
      CHECK_EQ(real_text(std::strtod(text.c_str(), nullptr)), text);
    CHECK_EQ(real_text(-1e308, false), "-1" + std::string(308, '0'));
    CHECK_EQ(real_text(5e-324, false), "0." + std::string(323, '0') + "5");
    for (int64_t n = 1; n < 50'000'000'000; n += n / 500 + 1) {
      const double value = static_cast<double>(n) / 10'000;
      char text[32];
      REQUIRE_EQ(real_text(value),
                 std::string(text, std::to_chars(text, std::end(text), value, std::chars_format::fixed).ptr));
    }
  }

  TEST_CASE("times are in RFC 3339 over the whole range") {
    CHECK_EQ(time_text(-1'500'000'000), "1969-12-31T23:59:58.5Z");
    CHECK_EQ(time_text(INT64_MIN), "1677-09-21T00:12:43.145224192Z");
    CHECK_EQ(time_text(INT64_MAX, 20700), "2262-04-12T05:32:16.854775807+05:45");
  }

  TEST_CASE("any bytes become a valid JSON string") {
    std::string text;
    append_json_text(text, "<é\"\\\n\x1b\xff\u2028\xe2\x82");
    CHECK_EQ(text, R"("\u003cé\"\\\n\u001b\ufffd\u2028\ufffd\ufffd")");
  }

  TEST_CASE("an error replaces the rows of its statement, or follows those that were sent") {
    CHECK_EQ(failure_after_a_row({}, false), R"({"results":[{"statement_id":0,"error":"limit"}]})"
                                             "\n");
    for (const size_t chunk_rows : {0U, 1U})
      CHECK_EQ(
          failure_after_a_row({.chunk_rows = chunk_rows}, true),
          R"({"results":[{"statement_id":0,"series":[{"name":"m","columns":["v"],"values":[[7]],"partial":true}],"error":"limit"}]})"
          "\n");
    CHECK_EQ(failure_after_a_row({.is_csv = true}, true), "name,tags,v\nm,,7\n\nerror\nlimit\n");
  }

  TEST_CASE("a writer that a long query held up gets its turn afterwards") {
    ReadPace pace;
    const Instant begin = Instant{} + seconds(10), end = begin + seconds(1);
    CHECK(pace.pause_until(begin, 1) <= begin);
    pace.charge(begin, end);
    CHECK(pace.pause_until(end, 1) == end + ReadPace::kQuiet);
    pace.begin_write();
    CHECK(pace.pause_until(end + millis(200), 1) > end + millis(200));
    pace.end_write();
    CHECK(pace.pause_until(end + millis(400), 1) <= end + millis(400));
  }

  TEST_CASE("queries leave a busy writer two thirds of the time, and hardly wait for an occasional one") {
    CHECK_EQ(queries_in_a_minute(millis(5)), doctest::Approx(2000).epsilon(0.01));
    CHECK_GT(queries_in_a_minute(seconds(1)), 5600);
    CHECK_EQ(queries_in_a_minute(seconds(3600)), 6000);
  }
}
