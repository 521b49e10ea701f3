#include "core/features/ingest/schema/conversion.h"

#include <doctest/doctest.h>

#include "core/data/json_value.h"
#include "tests/unit/features/ingest/ingest_kit.h"

namespace ringlet::ingest {
namespace {

// The stored value as JSON, "null" or "rejected".
std::string stored_as(const std::string& type, const Value& value) {
  static const SchemaRef with_type = schema_of({"CREATE TYPE k.pair (name text, x double)"});
  const SchemaRef schema = with_statement(*with_type, "CREATE TABLE k.t (p int PRIMARY KEY, v " + type + ")");
  const Column& column = *schema->table("k", "t")->find("v");
  if (is_missing_value(value, *column.type)) return "null";
  const Result<Bytes> bytes = convert(value, column);
  return bytes ? to_json(*column.type, *bytes) : "rejected";
}

std::string member_as(const std::string& type, std::string_view member) {
  const Result<JsonValue> json = parse_json(member);
  return json ? stored_as(type, {.kind = Value::Kind::json, .text = json->text, .json = &*json}) : "rejected";
}

TEST_SUITE("ingest conversions") {
  TEST_CASE("an empty string is never stored in a column that is not text") {
    for (const char* type : {"tinyint", "smallint", "int", "bigint", "varint", "float", "double", "decimal", "boolean",
                             "uuid", "timeuuid", "timestamp", "date", "time", "inet", "duration"}) {
      CAPTURE(type);
      CHECK_EQ(member_as(type, R"("")"), "null");
      CHECK_EQ(member_as("frozen<list<" + std::string(type) + ">>", R"([""])"), "rejected");
      CHECK_EQ(stored_as(type, {.kind = Value::Kind::string}), "rejected");
      CHECK_EQ(stored_as(type, {.kind = Value::Kind::untyped}), "rejected");
    }
    CHECK_EQ(member_as("text", R"("")"), R"("")");
    CHECK_EQ(member_as("frozen<map<text, text>>", R"({"": ""})"), R"({"": ""})");
    CHECK_EQ(member_as("frozen<map<int, text>>", R"({"": "a"})"), "rejected");
    CHECK_EQ(member_as("tuple<text, int>", R"(["a", ""])"), "rejected");
    CHECK_EQ(member_as("frozen<pair>", R"({"x": ""})"), "rejected");
    CHECK_EQ(member_as("frozen<pair>", R"({"x": null, "name": ""})"), R"({"name": "", "x": null})");
  }
  TEST_CASE("a number that a column cannot hold is rejected, also in quotes and in a collection") {
    for (const std::string number : {R"("NaN")", R"("-Infinity")", "1e999", R"("1e999")", "1e-999", "9007199254740993",
                                     R"("-9007199254740993")", "18446744073709551615"}) {
      CAPTURE(number);
      CHECK_EQ(member_as("double", number), "rejected");
      CHECK_EQ(member_as("frozen<map<text, frozen<list<double>>>>", R"({"a": [1, )" + number + "]}"), "rejected");
    }
    CHECK_EQ(stored_as("double", {.kind = Value::Kind::integer, .text = "9007199254740993"}), "rejected");
    CHECK_EQ(member_as("float", "1e-60"), "rejected");
    CHECK_EQ(member_as("int", "15e-1"), "rejected");
    CHECK_EQ(member_as("date", "20260105"), "rejected");
  }
  TEST_CASE("a number that reads back as it was sent is stored") {
    CHECK_EQ(member_as("double", "18446744073709551616"), "1.8446744073709552E19");
    CHECK_EQ(member_as("double", "18446744073709552000"), "1.8446744073709552E19");  // as JavaScript prints it
    CHECK_EQ(member_as("double", "-9007199254740992"), "-9.007199254740992E15");
    CHECK_EQ(member_as("double", "0.0e5"), "0.0");
    CHECK_EQ(member_as("double", "0.10000000000000001"), "0.1");
    CHECK_EQ(member_as("int", "-1.5E+3"), "-1500");
    CHECK_EQ(member_as("int", "1500e-2"), "15");
    CHECK_EQ(member_as("date", R"("2026-01-05")"), R"("2026-01-05")");
  }
  TEST_CASE("the words for two states fit boolean and numeric columns, and stay words in text") {
    for (const auto& [on, off] :
         {std::pair{"ON", "OFF"}, {"open", "closed"}, {"Online", "Offline"}, {"true", "false"}, {"1", "0"}}) {
      CAPTURE(on);
      CHECK_EQ(stored_as("boolean", {.text = on}), "true");
      CHECK_EQ(stored_as("double", {.text = off}), "0.0");
      CHECK_EQ(member_as("boolean", json_quoted(off)), "false");
      CHECK_EQ(member_as("tinyint", json_quoted(on)), "1");
      CHECK_EQ(member_as("text", json_quoted(on)), json_quoted(on));
    }
    CHECK_EQ(member_as("decimal", "true"), "1");
    CHECK_EQ(member_as("boolean", "0"), "false");
    CHECK_EQ(member_as("boolean", "2"), "rejected");
    CHECK_EQ(member_as("double", R"("high")"), "rejected");
  }
  TEST_CASE("a new column holds its first integer exactly") {
    CHECK(natural_type({.text = "999999999999999"}) == TypeKind::double_);
    CHECK(natural_type({.text = "9223372036854775807"}) == TypeKind::bigint);
    CHECK(natural_type({.text = "18446744073709551615"}) == TypeKind::varint);
    CHECK(natural_type({.text = "1.8446744073709552e19"}) == TypeKind::double_);
  }
}

}  // namespace
}  // namespace ringlet::ingest
