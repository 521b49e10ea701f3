// The table that `import` proposes for a file.
#include "cli/transfer/table_proposal.h"

#include <doctest/doctest.h>

namespace ringlet::cli {
namespace {

// What stands between the parentheses of the statement, and the flags that it needs; or the error.
std::string proposed(BytesView text, const ProposalWishes& wishes = {}, const FileOptions& options = {}) {
  const auto proposal = propose_table({options, text}, wishes);
  if (!proposal) return proposal.error().detail;
  const std::string statement = proposal->statement("t");
  const size_t begin = statement.find('(') + 1, end = std::min(statement.find(" WITH"), statement.size()) - 1;
  return statement.substr(begin, end - begin) + proposal->needed_flags;
}

// A series that fills the sample, so that rows appended to it are seen only by the pass over the whole file.
std::string full_sample() {
  std::string text = "sensor_id,ts,value,field,remark\n";
  for (int i = 1000; i < 1070; ++i)
    text += "7,176760000" + std::to_string(i) + ",1,a," + std::string(size_t{64} << 10, 'x') + '\n';
  return text;
}

}  // namespace

TEST_SUITE("table_proposal") {
  TEST_CASE("the labels before the readings name the series, even where the first rows have only one series") {
    CHECK_EQ(proposed("site,sensor,ts,value,status\na,b,2026-01-05 08:00,1,ok\na,b,2026-01-05 08:01,2,low\n"),
             "site text, sensor text, ts timestamp, value double, status text, PRIMARY KEY ((site, sensor), ts)");
  }
  TEST_CASE("a label after the readings joins the key if rows would replace each other without it") {
    CHECK_EQ(proposed("ts,value,room\n2026-01-05,1,a\n2026-01-05,2,b\n"),
             "ts timestamp, value double, room text, PRIMARY KEY (room, ts)");
  }
  TEST_CASE("a number is a time only in a column that is named so, and seconds need their flag") {
    CHECK_EQ(proposed("device_id,time,serial\n7,1767600000,1767600000\n"),
             "device_id bigint, time timestamp, serial double, PRIMARY KEY (device_id, time)--date-format %s");
  }
  TEST_CASE("no type loses digits or leading zeros") {
    CHECK_EQ(proposed("zip,big,huge,ok,empty\n01234,9007199254740993,123456789012345678901234,TRUE,\n"),
             "zip text, big bigint, huge text, ok boolean, empty text, PRIMARY KEY (zip)");
  }
  TEST_CASE("without a time the key is the first columns that tell the rows apart, or the user must name it") {
    CHECK_EQ(proposed("a,b,c\nx,1,1\nx,2,1\n"), "a text, b bigint, c bigint, PRIMARY KEY (a, b)");
    CHECK(proposed("a,b\nx,1.5\nx,2.5\n").contains("--key"));
    CHECK_EQ(proposed("a,b\nx,1.5\nx,2.5\n", {.key = {"a", "B"}}), "a text, b double, PRIMARY KEY (a, b)");
  }
  TEST_CASE("a constant is part of a key that the user names only if the user names it, and in that position") {
    CHECK_EQ(proposed("a,b\nx,1\n", {.key = {"a", "b"}, .constants = {"site"}}),
             "site text, a text, b bigint, PRIMARY KEY (a, b)");
    CHECK_EQ(proposed("a,b\nx,1\n", {.key = {"a", "site", "b"}, .constants = {"site"}}),
             "site text, a text, b bigint, PRIMARY KEY ((a, site), b)");
  }
  TEST_CASE("dates and numbers in another notation do not become text unless the user insists") {
    CHECK(proposed("k,ts\na,13.01.2026\n").contains("add --date-format '%d.%m.%Y'"));
    CHECK(proposed("k;v\na;1,5\n").contains("add --decimal-comma"));
    CHECK(proposed("k,v\na,1\nb,2\nc,n/a\n").contains("add --null 'n/a'"));
    CHECK_EQ(proposed("k;v\na;1,5\n", {.key = {"k"}}), "k text, v text, PRIMARY KEY (k)");
  }
  TEST_CASE("one odd reading stops the proposal instead of making its column a label") {
    std::string text = "sensor,ts,temp\n";
    for (int day = 10; day < 30; ++day) text += "a,2026-01-" + std::to_string(day) + ",21.5\n";
    CHECK(proposed(text + "a,2026-01-30,ERR\n").contains("'ERR'"));
  }
  TEST_CASE("dates are recognized whatever their column is called, and versions and addresses stay text") {
    CHECK(proposed("k,day\na,05/01/2026\n").contains("add --date-format"));
    CHECK_EQ(proposed("k,version,ip\na,1.2.30,10.0.0.1\n"), "k text, version text, ip text, PRIMARY KEY (k)");
  }
  TEST_CASE("a title above the header makes no table") {
    CHECK(proposed("Report,,\n,,\nid,name,price\n1,a,2\n").contains("--skip-lines"));
    CHECK_EQ(proposed("k,v,,\na,1,,\n"), "k text, v bigint, PRIMARY KEY (k)");
  }
  TEST_CASE("a file without a header needs --columns, and a row that the sample cuts off is ignored") {
    CHECK(proposed("x,1.5\ny,2\n").contains("--columns"));
    CHECK_EQ(proposed("x,1.5\ny,2\n", {}, {.columns = "k,v"}), "k text, v double, PRIMARY KEY (k)");
    CHECK_EQ(propose_table({.text = "k,v\nx,1\ny,-", .is_all = false}, {}).value().rows, 1);
  }
  TEST_CASE("a later label joins the key only if it tells rows apart, and true repeats are counted") {
    const std::string text = full_sample();
    CHECK(proposed(text + "7,1767600009000,2,b,\n").ends_with("PRIMARY KEY (sensor_id, ts)"));
    const std::string repeating = text + "7,1767600001000,2,b,\n7,1767600001000,3,b,\n";
    CHECK(proposed(repeating).ends_with("PRIMARY KEY ((sensor_id, field), ts)"));
    CHECK_EQ(propose_table({.text = repeating}, {}).value().replaced_rows, 1);
    CHECK_EQ(propose_table({.text = repeating}, {.key = {"sensor_id", "ts"}}).value().replaced_rows, 2);
  }
  TEST_CASE("types fit the rows after the sample, unless --max-errors covers those rows") {
    const std::string text = full_sample(), odd = text + "7,1767600009000,ERR,a,\n";
    CHECK(proposed(text + "007,1767600001000,1,a,\n").starts_with("sensor_id text"));
    CHECK(proposed(text + "north,1767600001000,1,a,\n").starts_with("sensor_id text"));
    CHECK(proposed(text + "7,1767600009000,9007199254740993,a,\n").contains("value bigint"));
    CHECK(proposed(odd).contains("line 72: column value"));
    CHECK(propose_table({.text = odd, .errors_max = 1}, {}).value().statement("t").contains("value double"));
    CHECK_EQ(propose_table({.text = odd}, {.key = {"sensor_id", "ts"}}).value().notes,
             std::vector<std::string>{"column value is text, because line 72 has 'ERR'"});
    CHECK(proposed(text + ",1767600009000,1,a,\n").contains("line 72: column sensor_id: the key is empty"));
  }
  TEST_CASE("a first field without a name is skipped only if it numbers the rows, and with a note") {
    CHECK(proposed(",Year,temp\n2026-01-05 10:00:00-07:00,2026,20.5\n").contains("--columns 'NAME,year,temp'"));
    CHECK_EQ(propose_table({.text = ",k,ts,v\n0,a,2026-01-05,1\n"}, {}).value().notes.size(), 1);
  }
  TEST_CASE("a time of day in the partition key, or an odd reading, gets a note") {
    const auto note = [](const std::string& text) { return propose_table({.text = text}, {}).value().notes.at(0); };
    CHECK(note("day,clock,temp\n2026-01-05,10:00,20.5\n").contains("--key 'day,clock'"));
    for (const std::string odd : {"3.5-", "(3.5)", "off"})
      CHECK(note("ts,sensor,temp\n2026-01-05,a,1.5\n2026-01-06,a,2.5\n2026-01-07,a," + odd).contains("'" + odd));
  }
  TEST_CASE("readings and remarks stay outside the key, even as text") {
    CHECK(proposed("entity_id,state,last_changed,target\na,on,2026-01-05,\na,off,2026-01-05,21\n")
              .ends_with("KEY (entity_id, last_changed)"));
    CHECK(proposed("door,position,ts\na,open,2026-01-05\na,shut,2026-01-06\n").ends_with("KEY (door, ts)"));
    CHECK(proposed("ts,sensor,temp\n2026-01-05,a,1.5\n2026-01-06,a,2.5\n2026-01-07,a,(2.25)")
              .ends_with("KEY (sensor, ts)"));
    CHECK(proposed("note,count,value,time,sensor\nx,1,1.5,2026-01-05,a\ny,2,2.5,2026-01-05,b\n")
              .ends_with("KEY (sensor, time)"));
    CHECK(proposed("state,city,ts\nOR,a,2026-01-05\nOR,b,2026-01-05\n").ends_with("KEY ((state, city), ts)"));
  }
  TEST_CASE("the CSV of /query is told which flag makes its time a timestamp") {
    CHECK(proposed("name,tags,time,v\nm,,1767571200000000000,1\nm,,1767571201000000000,1\n")
              .contains("add --date-format %s%f"));
    CHECK(propose_table({.text = "name,tags,time,v\nm,a=1,1767571200000000000,1\n"}, {})
              .value()
              .notes.at(0)
              .contains("add --date-format %s%f"));
  }
  TEST_CASE("numbers with units or with no-break spaces do not become text in silence") {
    CHECK_EQ(propose_table({.text = "k,ts,v\na,2026-01-05,21.5 kWh\n"}, {}).value().notes.size(), 1);
    CHECK(proposed("k;v\na;1\u00A0201,5\n").contains("add --decimal-comma"));
  }
  TEST_CASE("a title is not taken for the only column, whatever separates the rows below it") {
    for (const std::string rows : {"ts\tv\n2026-01-05\t1.5\n", "ts;v\n2026-01-05;1,5\n", "ts|v\n2026-01-05|1\n"})
      CHECK(proposed("Mast 3\nHeight = high\n\n" + rows).contains("add --skip-lines 3"));
    CHECK(proposed("Title\nMast\nk;v\na;1\n", {}, {.lines_skipped = 1}).contains("add --skip-lines 2"));
    CHECK(proposed("day   temp\nmon   1.5\ntue   2.5\n").contains("separated by blanks"));
    CHECK_EQ(proposed("Full name\nAda Lovelace\nAlan Turing\n"), "full_name text, PRIMARY KEY (full_name)");
    CHECK_EQ(proposed("k\na;b\nc;d\n", {}, {.columns = "k", .passes_header = true}), "k text, PRIMARY KEY (k)");
  }
  TEST_CASE("a sep= line in quotes is followed, and HTML is refused") {
    CHECK_EQ(proposed("\"sep=;\"\nk;v\na;1\n"), "k text, v bigint, PRIMARY KEY (k)");
    CHECK(proposed("\n<TABLE>\n<tr><td>k</td></tr>\n</TABLE>\n").contains("HTML"));
  }
  TEST_CASE("a date and a time of day need the flag that joins them, unless the user names the key") {
    for (const std::string rows : {"Date,Time,v\n2026-01-05,8:00,1.5\n", "date,hour,v\n2026-01-05,8,1.5\n"})
      CHECK(proposed(rows).starts_with(
          "series text, time timestamp, v double, PRIMARY KEY (series, time)--join-time 'date,"));
    const std::string german = "Datum;Uhrzeit;v\n13.01.2026;08:00;1\n";
    CHECK(proposed(german).contains("add --join-time 'datum,uhrzeit'"));
    CHECK(proposed(german).contains("add --date-format '%d.%m.%Y %H:%M'"));
    CHECK_EQ(proposed("date,time\n2026-01-05,08:00\n", {.key = {"date", "time"}}),
             "date timestamp, time text, PRIMARY KEY (date, time)");
    CHECK(proposed("k,date,peak,at\na,2026-01-05,1.5,14:10\n").ends_with("PRIMARY KEY (k, date)"));
    CHECK(proposed("k,d,t\na,2026-01-05,\n", {}, {.joined_time = {"d", "t"}}).contains("no time of day"));
  }
  TEST_CASE("a time in parts is joined too, and what is joined must be a time") {
    CHECK(proposed("Year,Month,Day,Hour,v\n2026,1,5,0,1.5\n").starts_with("series text, time timestamp, v double"));
    CHECK(proposed("day,hour,v\n20260105,0,1.5\n").contains("add --date-format '%Y%m%d %H:%M'"));
    CHECK(proposed("k,d,t\na,46037,8:00\n", {}, {.joined_time = {"d", "t"}}).contains("line 2: column time"));
  }
  TEST_CASE("a file does not lose its only time to a title, a row of units, a total or day numbers") {
    const std::string rows = "2026-01-05 08:00,1.5\n2026-01-05 09:00,2.5\n";
    CHECK(proposed("Station,Hill\ntime,level\n" + rows).contains("--skip-lines"));
    CHECK(proposed("time,level\nUTC,m\n" + rows).contains("--skip-rows"));
    CHECK(proposed("Zeit,level\n" + rows + "Total,4\n").contains("line 4 has 'Total'"));
    CHECK(proposed("date,level\n46037,1.5\n").contains("day numbers"));
  }
  TEST_CASE("lines in quotes and documents are not taken for one column") {
    CHECK(proposed("\"k;v\"\n\"a;1\"\n").contains("one field in quotes"));
    CHECK(proposed("%PDF-1.4\nobj\n").contains("PDF"));
    CHECK(proposed(BytesView("k\1\1\0\nb\n", 7)).contains("binary"));
  }
  TEST_CASE("one JSON object with many rows inside is not taken for one row") {
    const std::string feed =
        R"({"channel":{"id":9,"created_at":"2020-01-01"},"feeds":[)"
        R"({"created_at":"2026-01-05","entry_id":1,"t":"1.5"},{"created_at":"2026-01-06","entry_id":2,"t":"2"}]})";
    CHECK(proposed(feed, {}, {.reads_json = true}).contains("add --points 'feeds'"));
    CHECK(
        proposed(feed, {}, {.reads_json = true, .points = "feeds"}).ends_with("PRIMARY KEY (channel_id, created_at)"));
    for (const std::string columns :
         {R"({"id":1,"hourly":{"time":["2026-01-05","2026-01-06"],"t":[1,2]}})", R"({"t":{"0":1,"1":2}})"})
      CHECK(proposed(columns, {}, {.reads_json = true}).contains("the values of many rows"));
    const std::string meter = R"({"id":1,"time":"2026-01-05","phases":[{"v":230},{"v":231}]})"
                              "\n";
    CHECK(proposed(meter + meter, {}, {.reads_json = true}).contains("phases_1_v double"));
  }
  TEST_CASE("a channel without values can take numbers and text, and one that starts after the sample gets its type") {
    CHECK_EQ(proposed("sensor,time,temp,note\nw1,2026-01-05,,\n"),
             R"(sensor text, time timestamp, temp double, "temp::text" text, note text, PRIMARY KEY (sensor, time))");
    std::string text = "sensor,ts,late,remark\n";
    for (int i = 1000; i < 1070; ++i)
      text += "a,176760000" + std::to_string(i) + ",," + std::string(size_t{64} << 10, 'x') + '\n';
    CHECK(proposed(text + "a,1767600009000,9.5,\n").contains("late double, remark text"));
    CHECK(proposed(text + "a,1767600009000,open,\n").contains("late text, remark text"));
  }
  TEST_CASE("nanoseconds stay a number where they already sort a series") {
    CHECK(proposed("sensor,time,x\na,1767571200000000000,1.5\na,1767571201000000000,1.5\n").contains("time bigint"));
  }
}

}  // namespace ringlet::cli
