// What the shell knows of a statement without running it.
#include <doctest/doctest.h>

#include "cli/shell/cql_completion.h"
#include "cli/shell/error_spot.h"
#include "net/client/node_address.h"

namespace ringlet::cli {
namespace {

std::vector<std::string> completed(const std::string& text) {
  const SchemaNames names{{{"shop", {{"orders", {"customer", "total"}}, {"Odd", {"a"}}}}, {"system", {}}},
                          {{"shop", {"address"}}}};
  return complete_cql(text, text.size(), names, "shop").words;
}
using Words = std::vector<std::string>;

TEST_SUITE("shell words") {
  TEST_CASE("completion offers what can stand there") {
    CHECK_EQ(completed("SEL"), Words{"SELECT"});
    CHECK_EQ(completed("sel"), Words{"select"});
    CHECK_EQ(completed("SELECT * FROM "), Words{"\"Odd\"", "orders", "shop.", "system."});
    CHECK_EQ(completed("SELECT * FROM shop.o"), Words{"orders"});
    CHECK_EQ(completed("SELECT * FROM orders WHERE cus"), Words{"customer"});
    CHECK_EQ(completed("USE s"), Words{"shop", "system"});
    CHECK_EQ(completed("SELECT 1; DROP TAB"), Words{"TABLE"});
    CHECK(completed("SELECT * FROM orders WHERE customer = 'cus").empty());
  }
  TEST_CASE("completion goes by the place in a statement, and offers nothing twice") {
    CHECK_EQ(completed("DROP ROLE "), Words{"IF EXISTS"});
    CHECK(completed("DROP ROLE IF EXISTS ").empty());
    CHECK_EQ(completed("SELECT * FROM orders WHERE "), Words{"customer", "token(", "total"});
    CHECK_EQ(completed("UPDATE orders SET "), Words{"customer", "total"});
    CHECK_EQ(completed("SELECT * FROM orders WHERE total = 1 ALL"), Words{"ALLOW FILTERING"});
    CHECK_EQ(completed("GRANT SEL"), Words{"SELECT"});
    CHECK_EQ(completed("DESCRIBE sh"), Words{"shop"});
    CHECK_EQ(completed("CREATE KEYSPACE k WITH replication = {'class': 'Sim"), Words{"SimpleStrategy"});
    CHECK_EQ(completed("CREATE TABLE t (a int PRIMARY KEY) WITH compaction = {'class': 'Uni"),
             Words{"UnifiedCompactionStrategy"});
  }
  TEST_CASE("the name of a file is known by its place") {
    const auto file_at = [](const std::string& text) { return name_of_file_at(text, text.size()); };
    CHECK_EQ(file_at("SOURCE 'a/b"), 8);
    CHECK_EQ(file_at("COPY t FROM '"), 13);
    CHECK_FALSE(file_at("SELECT * FROM t WHERE a = 'b").has_value());
  }
  TEST_CASE("a name that there is not is told with the one that was meant") {
    const SchemaNames names{{{"shop", {{"orders", {"customer", "total"}}}}}, {}};
    CHECK_EQ(name_meant("Undefined column name totl in table shop.orders", names), ": did you mean total?");
    CHECK_EQ(name_meant("table ordrs does not exist", names), ": did you mean orders?");
    CHECK_EQ(name_meant("Undefined column name colour in table shop.orders", names), "");
    CHECK_EQ(name_meant("line 1:0 no viable alternative", names), "");
  }
  TEST_CASE("columns are offered before the table is named, when it stands behind the cursor") {
    const std::string text = "SELECT tota FROM shop.orders";
    const SchemaNames names{{{"shop", {{"orders", {"total"}}}}}, {}};
    const Completion completion = complete_cql(text, 11, names, "");
    CHECK_EQ(completion.begin, 7);
    CHECK_EQ(completion.words, Words{"total"});
  }
  TEST_CASE("an error points at its place in the statement") {
    const std::string statement = "SELECT *\nFORM t";
    const auto spot = error_spot("line 2:0 no viable alternative", statement);
    REQUIRE(spot.has_value());
    CHECK_EQ(spot->message, "no viable alternative");
    CHECK_EQ(point_at(*spot, statement, 80), "  FORM t\n  ^\n");
    const auto end = error_spot("line 0:-1 mismatched input '<EOF>'", "SELECT\n  a\n");
    CHECK((end->line == 2 && end->column == 4));
    const auto column = error_spot("Undefined column name nme in table shop.t", "SELECT id, nme FROM shop.t");
    REQUIRE(column.has_value());
    CHECK_EQ(point_at(*column, "SELECT id, nme FROM shop.t", 80), "  SELECT id, nme FROM shop.t\n             ^\n");
    CHECK_FALSE(error_spot("Undefined column name a in table t", "SELECT a, a FROM t").has_value());
  }
  TEST_CASE("an error points at the table, the keyspace or the constant that it complains of") {
    const std::pair<const char*, const char*> errors[] = {
        {"table nope does not exist (error 0x2200)", "SELECT * FROM >nope"},
        {"keyspace nope does not exist (error 0x2200)", "SELECT * FROM >nope.t"},
        {"Keyspace 'nope' does not exist", "USE >nope"},
        {"Table 'shop.nope' doesn't exist", "DROP TABLE shop.>nope"},
        {"Invalid STRING constant (abc) for \"id\" of type int", "SELECT * FROM t WHERE id = '>abc'"},
        {"Invalid INTEGER constant (12) for \"v\" of type text", "INSERT INTO t (id, v) VALUES (1, >12)"},
        {"Unable to make UUID from '1-2'", "SELECT * FROM t WHERE u = '>1-2'"}};
    for (const auto& [message, marked] : errors) {
      CAPTURE(message);
      std::string statement = marked;
      const size_t at = statement.find('>');
      statement.erase(at, 1);
      const auto spot = error_spot(message, statement);
      REQUIRE(spot.has_value());
      CHECK_EQ(spot->column, at + 1);
    }
    CHECK_FALSE(
        error_spot("Invalid INTEGER constant (1) for \"v\" of type text", "INSERT INTO t (id, v) VALUES (1, 1)"));
  }
  TEST_CASE("a mistyped keyword is told with the one that was meant, and an end by its name") {
    const auto at_input = [](const std::string& word) {
      return readable_error("line 1:0 no viable alternative at input '" + word + "' (...)");
    };
    CHECK(at_input("descirbe").ends_with(": did you mean DESCRIBE?"));
    CHECK(at_input("creat").ends_with(": did you mean CREATE?"));
    CHECK(at_input("pagng").ends_with(": did you mean PAGING?"));
    CHECK(at_input("FORM").ends_with(": did you mean FROM?"));
    for (const char* word : {"SELECT", "customers", "a", "<EOF>"}) CHECK(at_input(word).ends_with("(...)"));
    CHECK_EQ(readable_error("line 0:-1 mismatched input '<EOF>'"),
             "the statement is incomplete: mismatched input '<EOF>'");
  }
  TEST_CASE("a long line is cut around the place of its error") {
    const std::string statement(300, 'a');
    const std::string shown = point_at({1, 200, ""}, statement, 80);
    CHECK_LE(shown.find('\n'), 80);
    CHECK(shown.starts_with("  ...aaa"));
  }
  TEST_CASE("an address may name its port, in brackets where it has colons itself") {
    const auto read = [](const char* text) {
      const auto address = parse_host_port(text);
      return address ? address->host + "|" + std::to_string(address->port.value_or(0)) : address.error().detail;
    };
    CHECK_EQ(read("gateway.local"), "gateway.local|0");
    CHECK_EQ(read("127.0.0.1:9042"), "127.0.0.1|9042");
    CHECK_EQ(read("::1"), "::1|0");
    CHECK_EQ(read("[::1]:9043"), "::1|9043");
    CHECK_EQ(read("[::1]"), "::1|0");
    for (const char* wrong : {"", ":9042", "a:", "a:0", "a:99999", "[::1", "[::1]9042", "a/b", "a b"})
      CHECK_MESSAGE(!parse_host_port(wrong).has_value(), wrong);
    CHECK_EQ(join_host_port("::1", 1), "[::1]:1");
  }
}

}  // namespace
}  // namespace ringlet::cli
