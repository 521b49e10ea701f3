#include "cli/transfer/copy_request.h"

#include <doctest/doctest.h>

namespace ringlet::cli {
namespace {

Result<CopyRequest> read(const std::string& text) {
  const std::vector<CqlWord> words = cql_words(text);
  return read_copy(std::span(words).subspan(1), "shop");
}

CopyOptions options_of(const std::string& settings) {
  const auto request = read("COPY t TO 'x' WITH " + settings);
  REQUIRE(request.has_value());
  const auto options = copy_options(request->settings);
  REQUIRE(options.has_value());
  return *options;
}

std::string refusal_of(const std::string& settings) {
  const auto request = read("COPY t TO 'x' WITH " + settings);
  REQUIRE(request.has_value());
  const auto options = copy_options(request->settings);
  return options ? "" : options.error().detail;
}

TEST_SUITE("copy request") {
  TEST_CASE("a table, its columns and the file are named as in CQL") {
    const auto request = read("COPY Shop2.\"Orders\" (ID, \"Total\") FROM 'a, b'");
    REQUIRE(request.has_value());
    CHECK_EQ(request->keyspace + "." + request->table, "shop2.Orders");
    CHECK(request->columns == std::vector<std::string>{"id", "Total"});
    CHECK(request->from);
    CHECK_EQ(request->path, "a, b");
    CHECK_EQ(read("COPY t TO STDOUT")->path, "-");
    CHECK_EQ(read("COPY t TO STDOUT")->keyspace, "shop");
    CHECK_FALSE(read("COPY t INTO 'x'").has_value());
  }
  TEST_CASE("a setting's value may have a sign and a point, and stand in quotes") {
    const CopyOptions options = options_of(
        "HEADER = true AND begintoken = -9223372036854775808 AND ENDTOKEN = '17' AND REPORTFREQUENCY = 0.25");
    CHECK(options.header);
    CHECK_EQ(options.after_token.value_or(0), INT64_MIN);
    CHECK_EQ(options.last_token.value_or(0), 17);
  }
  TEST_CASE("-1 means no bound, as in cqlsh") {
    const CopyOptions options = options_of("MAXINSERTERRORS = -1 AND MAXROWS = -1 AND MAXOUTPUTSIZE = -1 AND TTL = -1");
    CHECK_EQ(options.errors_max, UINT64_MAX);
    CHECK_EQ(options.rows_max, UINT64_MAX);
    CHECK_EQ(options.file_rows_max, UINT64_MAX);
    CHECK_FALSE(options.ttl_seconds.has_value());
    CHECK_EQ(options_of("HEADER = true").errors_max, 1000);
    CHECK_EQ(options_of("INGESTRATE = 0").rows_per_second_max, UINT64_MAX);
  }
  TEST_CASE("what makes no sense is refused by its name") {
    CHECK(refusal_of("SKIPROW = 1").contains("SKIPROWS"));
    CHECK(refusal_of("MAXROWS = many").contains("MAXROWS"));
    CHECK(refusal_of("QUOTE = 'ab'").contains("QUOTE"));
    CHECK(refusal_of("BOOLSTYLE = 'yes, yes'").contains("BOOLSTYLE"));
    CHECK(refusal_of("BEGINTOKEN = 5 AND ENDTOKEN = 4").contains("BEGINTOKEN"));
  }
  TEST_CASE("a file of settings has sections for a direction and for a table, and the more special one wins") {
    const std::string text =
        "[copy-to]\nheader: false\n; note\n[copy]\nheader = true\nnull = none\n[copy-to:shop.t]\nnull = -\n"
        "[copy-from]\nskiprows = 3\n[ui]\ncolor = on\n";
    const auto settings = copy_settings_in(text, *read("COPY t TO 'x'"));
    REQUIRE(settings.has_value());
    const auto options = copy_options(*settings);
    REQUIRE(options.has_value());
    CHECK_FALSE(options->header);
    CHECK_EQ(options->null, "-");
    CHECK_EQ(options->rows_skipped, 0);
    const auto wrong = copy_settings_in("[copy]\r\nheader true\r\n", *read("COPY t TO 'x'"));
    REQUIRE_FALSE(wrong.has_value());
    CHECK(wrong.error().detail.starts_with("line 2: "));
  }
  TEST_CASE("problems speak of COPY's options, not of another command's flags") {
    CHECK_EQ(in_words_of_copy("not valid UTF-8; for a file from Windows, try --encoding windows-1252"),
             "not valid UTF-8; for a file from Windows, try ENCODING windows-1252");
    CHECK_EQ(in_words_of_copy("x.csv: line 3: no (use --max-errors N to tolerate N rejected rows)"),
             "x.csv: line 3: no");
  }
}

}  // namespace
}  // namespace ringlet::cli
