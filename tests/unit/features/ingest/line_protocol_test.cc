#include "core/features/ingest/line_protocol.h"

#include <doctest/doctest.h>

#include <charconv>

#include "core/env/seeded_rng.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/point_source.h"
#include "core/features/ingest/scanning.h"
#include "core/features/ingest/schema/names.h"

namespace ringlet::ingest {
namespace {

// Each line as "NUMBER:TEXT".
std::vector<std::string> split_lines(std::string_view input, size_t piece) {
  std::vector<std::string> lines;
  LineSplitter splitter;
  for (std::string pending; !input.empty();) {
    pending += input.substr(0, piece);
    input.remove_prefix(std::min(piece, input.size()));
    std::string_view rest = pending, line;
    for (LineSplitter::Next next; (next = splitter.next(rest, input.empty(), line)) != LineSplitter::Next::end_of_text;)
      lines.push_back(std::to_string(splitter.line_number()) + ":" +
                      std::string(next == LineSplitter::Next::line ? line : "too long"));
    pending.erase(0, pending.size() - rest.size());
  }
  return lines;
}

std::string line_error(std::string_view line) {
  LineParser parser;
  SeriesParser series;
  Point point;
  Status parsed = parser.parse(line, 1, point);
  if (parsed) parsed = series.parse(point.series);
  if (parsed) parsed = series.finish({});
  return parsed ? "" : parsed.error().detail;
}

std::string series_key_of(std::string_view text) {
  SeriesParser series;
  REQUIRE(series.parse(text));
  REQUIRE(series.finish({}));
  Bytes key;
  append_series_key(series.tags(), key);
  return key;
}

TEST_SUITE("line protocol") {
  TEST_CASE("the vector search and the scalar one find the first match, and none beyond the text") {
    for (size_t size = 0; size < 40; ++size)
      for (size_t place = 0; place <= size + 1; ++place) {
        const std::string buffer = std::string(place, '\xAC') + (size % 2 == 0 ? ',' : '=') + std::string(size, ',');
        const std::string_view text(buffer.data(), size);
        CHECK_EQ((find_any<',', '='>(text, place / 4)), std::min(place, size));
        CHECK_EQ((find_any_scalar<',', '='>(text, place / 4)), std::min(place, size));
      }
  }
  TEST_CASE("values and times have exactly the bits that the standard library reads") {
    SeededRng rng(1);
    LineParser parser;
    for (int round = 0; round < 10'000; ++round) {
      std::string text = rng.below(4) == 0 ? "-" : "";
      for (uint64_t digits = 1 + rng.below(22); digits > 0; --digits) text += "00123456789"[rng.below(11)];
      if (const size_t place = rng.below(2 * text.size()); place < text.size())
        text[place] = "....e/:\xCF"[rng.below(8)];
      const std::from_chars_result whole{text.data() + text.size(), {}};
      double value = 0;
      int64_t time = 0;
      const bool is_value = std::from_chars(text.data(), whole.ptr, value) == whole;
      const bool is_time = std::from_chars(text.data(), whole.ptr, time) == whole;
      Point point;
      REQUIRE_EQ(parser.parse("m v=" + text, 1, point).has_value(), is_value);
      if (is_value) REQUIRE_EQ(point.fields[0].value.bits, std::bit_cast<uint64_t>(value));
      REQUIRE_EQ(parser.parse("m v=1 " + text, 1, point).has_value(), is_time);
      if (is_time) REQUIRE(point.time_ns == time);
    }
  }
  TEST_CASE("lines are the same however the input is cut, and only a string can hold a newline") {
    const std::string input =
        "\xEF\xBB\xBFm v=1\r\n\n  # it's=\"open\n\tm,t=\"x s=\"a\\\"\nb\\\\\" 1\nm\\ =\"y v=2\nm v=3";
    const std::vector<std::string> expected = {"1:m v=1\r", "4:m,t=\"x s=\"a\\\"\nb\\\\\" 1", "6:m\\ =\"y v=2",
                                               "7:m v=3"};
    for (size_t piece = 1; piece <= input.size(); ++piece) CHECK_EQ(split_lines(input, piece), expected);
  }
  TEST_CASE("a line that is too long is skipped with all of its string") {
    const std::string longest = "m s=\"" + std::string(kLineBytesMax - 6, 'x') + "\"";
    const std::string input = longest + "\nm s=\"" + std::string(kLineBytesMax, 'x') + "\nm v=666\n\"\nm v=1\n";
    const std::vector<std::string> expected = {"1:" + longest, "2:too long", "5:m v=1"};
    for (const size_t piece : {size_t{40'000}, input.size()}) CHECK(split_lines(input, piece) == expected);
  }
  TEST_CASE("each kind of value is read, and the time is scaled") {
    LineParser parser;
    Point point;
    REQUIRE(parser.parse(R"(m a=-1.5e1,b\ \=\x=-9223372036854775808i,c=18446744073709551615u,d=F,e="\"\\\n, =" -7)",
                         1000, point));
    REQUIRE_EQ(point.fields.size(), 5);
    CHECK_EQ(std::bit_cast<double>(point.fields[0].value.bits), -15.0);
    CHECK_EQ(point.fields[1].name, "b =\\x");
    CHECK_EQ(static_cast<int64_t>(point.fields[1].value.bits), INT64_MIN);
    CHECK_EQ(point.fields[2].value.bits, UINT64_MAX);
    CHECK(point.fields[3].value.kind == Value::Kind::boolean);
    CHECK_EQ(point.fields[4].value.text, R"("\\n, =)");
    CHECK_EQ(point.time_ns, -7000);
  }
  TEST_CASE("a malformed line is an error that names its problem") {
    const std::pair<const char*, const char*> cases[] = {{"m", "no fields"},
                                                         {"m v", "no value"},
                                                         {"m =1", "no name"},
                                                         {"m v=1,", "no name"},
                                                         {"m v=", "''"},
                                                         {"m v=inf", "'inf'"},
                                                         {"m v=-nan", "'-nan'"},
                                                         {"m v=1e999", "'1e999'"},
                                                         {"m v=-1u", "'-1u'"},
                                                         {"m v=0x1", "'0x1'"},
                                                         {"m v=9223372036854775808i", "64-bit"},
                                                         {"m v=\"a", "closing quote"},
                                                         {"m v=\"a\"b", "after a string"},
                                                         {"m v=\"\xFF\"", "UTF-8"},
                                                         {"m v=1 1 1", "the time"},
                                                         {",t=1 v=1", "no measurement"},
                                                         {"m,t v=1", "no value"},
                                                         {"m,=1 v=1", "no name"},
                                                         {"m,t=a=b v=1", "unescaped"},
                                                         {"m,t=1,a=1,t=2 v=1", "twice"}};
    for (const auto& [line, words] : cases) {
      const std::string error = line_error(line);
      CHECK_MESSAGE(error.contains(words), std::string(line), ": ", error);
    }
  }
  TEST_CASE("series keys and the names of tables are frozen") {
    CHECK_EQ(series_key_of("m"), "-");
    CHECK_EQ(series_key_of(R"(m,z=1,a\ b=c\,d\=e)"), R"(a\ b=c\,d\=e,z=1)");
    CHECK_EQ(series_key_of("m,series=pump\\ 7"), "pump 7");
    CHECK_EQ(series_key_of("m,series=z\\=1"), "series=z\\=1");
    CHECK_EQ(series_key_of("m,series=-"), "series=-");
    CHECK_EQ(table_name("Cpu_1"), "Cpu_1");
    CHECK_EQ(table_name("cpu.load"), "cpu_load_edeb7cd0");
    CHECK_EQ(keyspace_name(std::string(49, 'k')), std::string(39, 'k') + "_b3cb37d8");
  }
  TEST_CASE("a time's magnitude tells its unit") {
    CHECK_EQ(unit_by_magnitude(1'700'000'000), 1'000'000'000);
    CHECK_EQ(unit_by_magnitude(1'700'000'000'000), 1'000'000);
    CHECK_EQ(unit_by_magnitude(-1'700'000'000'000'000), 1000);
    CHECK_EQ(unit_by_magnitude(INT64_MAX), 1);
  }
}

}  // namespace
}  // namespace ringlet::ingest
