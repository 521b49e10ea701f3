// The table that `import` proposes for a file.
#include "cli/transfer/table_proposal.h"

#include <doctest/doctest.h>

namespace ringlet::cli {
namespace {

// What stands between the parentheses of the statement, and the flags that it needs; or the error.
std::string proposed(BytesView text, const ProposalWishes& wishes = {}, const FileOptions& options = {}) {
  const auto proposal = propose_table(text, true, options, wishes);
  if (!proposal) return proposal.error().detail;
  const std::string statement = proposal->statement("t");
  const size_t begin = statement.find('(') + 1, end = std::min(statement.find(" WITH"), statement.size()) - 1;
  return statement.substr(begin, end - begin) + proposal->needed_flags;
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
    CHECK_EQ(propose_table("k,v\nx,1\ny,-", false, {}, {}).value().sampled_rows, 1);
  }
}

}  // namespace ringlet::cli
