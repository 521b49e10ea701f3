#include "cli/shell/statement_splitter.h"

#include <doctest/doctest.h>

#include <vector>

namespace ringlet::cli {
namespace {

std::vector<std::string> split(const std::string& text) {
  StatementSplitter splitter;
  splitter.feed(text);
  std::vector<std::string> statements;
  while (auto statement = splitter.next()) statements.push_back(*statement);
  if (const std::string rest = splitter.rest(); !rest.empty()) statements.push_back("..." + rest);
  return statements;
}

TEST_SUITE("statement splitter") {
  TEST_CASE("a semicolon ends a statement unless it is quoted or commented away") {
    CHECK(split("a; b ;c") == std::vector<std::string>{"a", "b", "...c"});
    CHECK(split("x ';' 'it''s;' \";\" $$;$$;") == std::vector<std::string>{"x ';' 'it''s;' \";\" $$;$$"});
    CHECK(split("a -- ;\n b; // ;\n /* ; */ ;") == std::vector<std::string>{"a -- ;\n b"});
    CHECK(split(";;\n;").empty());
  }
  TEST_CASE("a batch is one statement") {
    CHECK_EQ(split("BEGIN UNLOGGED BATCH insert 1; update 2; apply batch; select;").size(), 2);
  }
  TEST_CASE("a statement may come line by line") {
    StatementSplitter splitter;
    splitter.feed("select 'a\n");
    CHECK_FALSE(splitter.next().has_value());
    CHECK(splitter.in_statement());
    splitter.feed(";';\n");
    CHECK_EQ(splitter.next().value_or(""), "select 'a\n;'");
    CHECK_FALSE(splitter.in_statement());
  }
  TEST_CASE("lines behind a statement are nothing but lines, and the next statement knows where it begins") {
    StatementSplitter splitter;
    splitter.feed("copy t from stdin;\n1,it's; a\n2,");
    CHECK_EQ(splitter.next().value_or(""), "copy t from stdin");
    CHECK_EQ(splitter.next_line().value_or(""), "\n");
    CHECK_EQ(splitter.next_line().value_or(""), "1,it's; a\n");
    CHECK_FALSE(splitter.next_line().has_value());
    splitter.feed("b\n\\.\nselect;");
    CHECK_EQ(splitter.next_line().value_or(""), "2,b\n");
    CHECK_EQ(splitter.next_line().value_or(""), "\\.\n");
    CHECK_EQ(splitter.next().value_or(""), "select");
    CHECK_EQ(splitter.line(), 5);
  }
}

}  // namespace
}  // namespace ringlet::cli
