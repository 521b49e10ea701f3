// What is logged and traced of a statement that holds a password.
#include "core/cql/syntax/hide_passwords.h"

#include <doctest/doctest.h>

namespace ringlet::cql {

TEST_SUITE("hide passwords") {
  TEST_CASE("a password is shown as stars, and what stands around it as it is") {
    CHECK_EQ(hide_passwords("ALTER ROLE a WITH PASSWORD = 'it''s' AND LOGIN = true"),
             "ALTER ROLE a WITH PASSWORD = '*******' AND LOGIN = true");
    CHECK_EQ(hide_passwords("SELECT 'x' FROM t"), "SELECT 'x' FROM t");
  }
  TEST_CASE("where a quote may belong to a comment or to another string, nothing behind it is shown") {
    for (const char* text :
         {"CREATE ROLE a WITH PASSWORD = /* bob's */ 'secret'", "CREATE ROLE a WITH PASSWORD = -- bob's\n 'secret'",
          "CREATE ROLE a WITH OPTIONS = {'password': 'secret'}"})
      CHECK_FALSE(hide_passwords(text).contains("secret"));
  }
  TEST_CASE("of a mistyped statement only its first words are shown: the secret may stand anywhere") {
    for (const char* text : {"CREATE ROLE a WITH PASSWROD = 'secret'", "CREATE ROLE a WITH PASSWORD = secret",
                             "ALTER ROLE a WITH PASSWORD = \"secret\"", "secret", "CREATE USR secret PASSWORD 'x'"}) {
      CAPTURE(text);
      CHECK_FALSE(hide_secrets(text).contains("secret"));
    }
    CHECK_EQ(hide_secrets("CREATE ROLE a WITH PASSWROD = 'secret'"), "CREATE ROLE *******");
    CHECK_EQ(hide_secrets("CREATE ROLE a WITH PASSWORD = 'x'"), "CREATE ROLE a WITH PASSWORD = '*******'");
  }
}

}  // namespace ringlet::cql
