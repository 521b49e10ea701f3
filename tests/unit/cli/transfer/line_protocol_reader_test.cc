// Files of line protocol and exports of InfluxDB: their points, the keyspaces that they go to, and the points that repeat.
#include <doctest/doctest.h>

#include "cli/transfer/influx_keyspaces.h"
#include "cli/transfer/line_protocol_file.h"
#include "cli/transfer/point_repeats.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/schema/names.h"

namespace ringlet::cli {
namespace {

using Next = LineProtocolReader::Next;

// LINE:KEYSPACE for each point, with a + if it may repeat one; LINE:bad; or the error.
std::string read(std::string_view text, std::string name = "k", std::string default_policy = "", int64_t unit_ns = 1) {
  LineProtocolReader reader(unit_ns);
  InfluxKeyspaces keyspaces(std::move(name), std::move(default_policy));
  PointRepeats repeats;
  std::string seen;
  while (true) {
    const auto next = reader.next();
    if (!next) return next.error().detail;
    if (*next == Next::end) return seen;
    if (*next == Next::more_bytes) {
      const std::string_view piece = text.substr(0, 5000);
      piece.empty() ? reader.finish() : reader.feed(piece);
      text.remove_prefix(piece.size());
      continue;
    }
    const auto keyspace = keyspaces.keyspace_of(reader.origin(), reader.origins());
    if (!keyspace) return keyspace.error().detail;
    seen += (seen.empty() ? "" : " ") + std::to_string(reader.line()) + ':' + (*next == Next::bad ? "bad" : *keyspace);
    if (*next == Next::point && repeats.may_repeat(*keyspace, reader.series(), reader.point())) seen += '+';
  }
}

// One line for each origin, an empty one, and then three lines for each, of which the last is a point.
std::string export_of(const std::vector<InfluxOrigin>& origins) {
  std::string text;
  for (const InfluxOrigin& origin : origins)
    text += "CREATE DATABASE \"" + origin.database + "\" WITH NAME " + origin.policy + "\r\n";
  text += '\n';
  for (const InfluxOrigin& origin : origins) text += origin.comments() + "m v=1 1\n";
  return text;
}

TEST_SUITE("line protocol files") {
  TEST_CASE("a comment inside a string changes no database, even if the line is too long") {
    const std::string other = "\n# CONTEXT-DATABASE:other\n";
    CHECK_EQ(read("m s=\"" + other + "\" 1\nm v=1 2"), "1:k 4:k");
    const std::string too_long = "m s=\"" + std::string(ingest::kLineBytesMax, 'x') + other + "\" 1\n";
    CHECK(read(export_of({{"a", "autogen"}}) + too_long + "m v=1 2").starts_with("line 6 has a string that runs on"));
    const std::string one_long_line = "m s=\"" + std::string(ingest::kLineBytesMax, 'x') + "\" 1\n";
    CHECK_EQ(read(export_of({{"a", "autogen"}}) + one_long_line + "m v=1 2\n# CONTEXT-DATABASE:b\nm v=1 2"),
             "5:k 6:bad 7:k 9:k_b");
  }

  TEST_CASE("a point needs a time, whose unit is not guessed") {
    CHECK_EQ(read("m v=1\nm,t v=1 1\nCREATE DATABASE=1 5\nDROP DATABASE a"), "1:bad 2:bad 3:k 4:bad");
    CHECK(read("m v=1 1767571200000", "k", "", 0).contains("--precision ms"));
    CHECK_EQ(read("m v=1 1767571200000000000\nm v=1 5\n", "k", "", 0), "1:k 2:k");
    CHECK_EQ(read(export_of({{"a", "autogen"}}), "k", "", 0), "5:k");
  }

  TEST_CASE("a file that is cut off within its last time does not store that point in the 1970s") {
    CHECK_EQ(read("m v=1 1767614400000000000\nm v=2 17676144600", "k", "", 0), "1:k 2:bad");
    CHECK_EQ(read("m v=1 1767614400\nm v=2 176761446", "k", "", 1'000'000'000), "1:k 2:bad");
    CHECK_EQ(read("m v=1 1767614400\nm v=2 967614460", "k", "", 1'000'000'000), "1:k 2:k");
  }

  TEST_CASE("each database and policy of an export gets its own keyspace") {
    const std::string yearly = ingest::keyspace_name("k/yearly");
    CHECK_EQ(read(export_of({{"a", "yearly"}})), "5:k");
    CHECK_EQ(read(export_of({{"a", "yearly"}}), "k", "autogen"), "5:" + yearly);
    CHECK_EQ(read(export_of({{"a", "yearly"}, {"a", "autogen"}})), "6:" + yearly + " 9:k");
    CHECK_EQ(read(export_of({{"a", "yearly"}, {"a", "autogen"}}), "k", "yearly"),
             "6:k 9:" + ingest::keyspace_name("k/autogen"));
    CHECK_EQ(read(export_of({{"a", "autogen"}, {"b", "autogen"}})), "6:k_a 9:k_b");
    CHECK_EQ(read(export_of({{"a", "autogen"}, {"b", "autogen"}}), "b"), "6:a 9:b");
    CHECK_EQ(read(export_of({{"_internal", "monitor"}, {"a", "autogen"}})), "6: 9:k");
    CHECK_EQ(read(export_of({{"_internal", "monitor"}})), "5:k");
    CHECK(read(export_of({{"a", "yearly"}}) + export_of({{"a", "autogen"}})).contains("would overwrite"));
    CHECK(read("m v=1 1\n" + export_of({{"a", "autogen"}})).contains("would overwrite"));
  }

  TEST_CASE("only a point within the earlier times of its series and field may repeat one") {
    CHECK_EQ(
        read("m,a=1,b=2 v=1 5\nm,a=1,b=2 v=1 6\nm,a=1,b=2 v=1 4\nm,a=1,b=2 w=1 5\nm,a=2 v=1 5\nm,b=2,a=1 x=1,v=2 6"),
        "1:k 2:k 3:k 4:k 5:k 6:k+");
  }

  TEST_CASE("CSV is not taken for line protocol, but a file with a bad first line is") {
    CHECK(!may_be_line_protocol("id,note\n1,set x=1\n"));
    CHECK(!may_be_line_protocol("#datatype,string\n#group,false\n"));
    CHECK(may_be_line_protocol("oops\nm v=1 1\n"));
    CHECK(may_be_line_protocol("m v=1\n"));
  }
}

}  // namespace
}  // namespace ringlet::cli
