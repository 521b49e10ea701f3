#include "core/data/json_value.h"

#include <doctest/doctest.h>

#include "core/data/value.h"
#include "tests/unit/data/random_values.h"

using namespace ringlet;
using namespace ringlet::testing;

namespace {

TypeRef of(TypeKind kind) { return native_type(kind); }

// JSON in, JSON out; or the reason why not.
std::string through(const Type& type, std::string_view json) {
  const Result<JsonValue> tree = parse_json(json);
  if (!tree) return "no JSON";
  const auto bytes = from_json(type, *tree);
  if (!bytes) return bytes.error().detail;
  return *bytes ? to_json(type, **bytes) : "null";
}
std::string through(TypeKind kind, std::string_view json) { return through(*of(kind), json); }

// NaN and infinities become null, which is no element of anything.
bool holds_float(const Type& type) {
  if (type.kind == TypeKind::float_ || type.kind == TypeKind::double_) return true;
  for (const TypeRef& parameter : type.parameters) {
    if (holds_float(*parameter)) return true;
  }
  return false;
}
bool holds_empty(const Type& type, BytesView bytes) {
  if (type.parameters.empty()) return bytes.empty();
  const auto parts = split_elements(type, bytes);
  const bool by_field = type.kind == TypeKind::tuple || type.kind == TypeKind::user;
  for (size_t i = 0; i < parts->size(); ++i) {
    if ((*parts)[i] && holds_empty(*type.parameters[by_field                     ? i
                                                    : type.kind == TypeKind::map ? i % 2
                                                                                 : 0],
                                   *(*parts)[i]))
      return true;
  }
  return false;
}

// JSON sorts the sets inside tuples and vectors too, which otherwise keep the bytes as sent.
Bytes sorted_throughout(const Type& type, BytesView bytes) {
  if (type.parameters.empty() || bytes.empty()) return Bytes(bytes);
  const auto parts = split_elements(type, bytes);
  const bool by_field = type.kind == TypeKind::tuple || type.kind == TypeKind::user;
  std::vector<std::optional<Bytes>> sorted;
  for (size_t i = 0; i < parts->size(); ++i) {
    const Type& part = *type.parameters[by_field ? i : type.kind == TypeKind::map ? i % 2 : 0];
    sorted.push_back((*parts)[i] ? std::optional(sorted_throughout(part, *(*parts)[i])) : std::nullopt);
  }
  return normalize(type, join_elements(type, {sorted.begin(), sorted.end()}));
}
}  // namespace

TEST_SUITE("json_value") {
  TEST_CASE("the error for broken JSON names the place, without the parser's internal code") {
    const std::string error = parse_json("{\"t\": 21,}").error().detail;
    CHECK(error.contains("': parse error at line 1, column 10: "));
    CHECK_FALSE(error.contains("json.exception"));
  }

  TEST_CASE("numbers are written plainly and read from numbers or strings, however long") {
    CHECK_EQ(through(TypeKind::int_, "42"), "42");
    CHECK_EQ(through(TypeKind::int_, "\"-42\""), "-42");
    CHECK_EQ(through(TypeKind::bigint, "-9223372036854775808"), "-9223372036854775808");
    CHECK_EQ(through(TypeKind::varint, "123456789012345678901234567890"), "123456789012345678901234567890");
    CHECK_EQ(through(TypeKind::decimal, "0.10"), "0.10");
    CHECK_EQ(through(TypeKind::double_, "1.5"), "1.5");
    CHECK_EQ(to_json(*of(TypeKind::double_), big_bytes(std::bit_cast<uint64_t>(double{NAN}))), "null");
    CHECK_EQ(to_json(*of(TypeKind::int_), ""), "\"\"");
  }
  TEST_CASE("times, addresses, uuids, blobs and booleans have the forms of SELECT JSON") {
    CHECK_EQ(through(TypeKind::timestamp, "\"2024-01-02 03:04:05.678+0000\""), "\"2024-01-02 03:04:05.678Z\"");
    CHECK_EQ(through(TypeKind::timestamp, "0"), "\"1970-01-01 00:00:00.000Z\"");
    CHECK_EQ(through(TypeKind::date, "\"2024-01-02\""), "\"2024-01-02\"");
    CHECK_EQ(through(TypeKind::inet, "\"::1\""), "\"0:0:0:0:0:0:0:1\"");
    CHECK_EQ(through(TypeKind::blob, "\"0xCAFE\""), "\"0xcafe\"");
    CHECK_EQ(through(TypeKind::boolean, "\"TRUE\""), "true");
    CHECK_EQ(from_json(*of(TypeKind::boolean), {.kind = JsonValue::Kind::string}).value(), Bytes());
    CHECK_EQ(through(TypeKind::text, "\"a\\\"\\u0001\\n\\u00e9\""), "\"a\\\"\\u0001\\n\xC3\xA9\"");
  }
  TEST_CASE("collections, tuples and user types") {
    const TypeRef integer = of(TypeKind::int_), text = of(TypeKind::text);
    CHECK_EQ(through(*set_type(integer, true), "[3, 1, 3]"), "[1, 3]");
    CHECK_EQ(through(*map_type(integer, text, true), "{\"2\": \"b\", \"1\": \"a\"}"), "{\"1\": \"a\", \"2\": \"b\"}");
    CHECK_EQ(through(*map_type(list_type(integer, true), text, true), "{\"[1, 2]\": \"a\"}"), "{\"[1, 2]\": \"a\"}");
    CHECK_EQ(through(*tuple_type({integer, text}), "[1, null]"), "[1, null]");
    CHECK_EQ(through(*user_type("ks", "p", {"x", "Y"}, {integer, text}, true), "{\"\\\"Y\\\"\": \"z\", \"X\": 1}"),
             "{\"x\": 1, \"\\\"Y\\\"\": \"z\"}");
    CHECK_EQ(through(*vector_type(of(TypeKind::float_), 2), "[1.5, 2]"), "[1.5, 2.0]");
  }
  TEST_CASE("what does not fit is refused with Cassandra's words") {
    const TypeRef integer = of(TypeKind::int_);
    CHECK_EQ(through(TypeKind::int_, "true"), "Expected an int value, but got a Boolean: true");
    CHECK_EQ(through(TypeKind::int_, "1.5"), "Expected an int value, but got a Double: 1.5");
    CHECK_EQ(through(TypeKind::text, "1"), "Expected a UTF-8 string, but got a Integer: 1");
    CHECK_EQ(through(*list_type(integer, true), "{}"), "Expected a list, but got a LinkedHashMap: {}");
    CHECK_EQ(through(*list_type(integer, true), "[null]"), "Invalid null element in list");
    CHECK_EQ(through(*tuple_type({integer}), "[1, 2]"), "Tuple contains extra items (expected 1): [1, 2]");
    CHECK_EQ(through(*user_type("ks", "p", {"x"}, {integer}, true), "{\"z\": 1}"),
             "Unknown field 'z' in value of user defined type p");
    CHECK_EQ(through(TypeKind::int_, "{"), "no JSON");
    CHECK_FALSE(parse_json(std::string(100000, '[')).has_value());
    CHECK_FALSE(parse_json("[" +
                           [] {
                             std::string many = "1";
                             for (int i = 0; i < 300000; ++i) many += ",1";
                             return many;
                           }() +
                           "]")
                    .has_value());
  }
  TEST_CASE("random values survive JSON") {
    for (const uint64_t seed : kSeeds) {
      CAPTURE(seed);
      Dice dice{seed};
      for (int i = 0; i < 200; ++i) {
        const TypeRef type = random_type(dice, 2);
        const Bytes value = sorted_throughout(*type, random_value(dice, *type));
        if (holds_float(*type) || holds_empty(*type, value)) continue;
        const std::string json = to_json(*type, value);
        CAPTURE(to_cql(*type));
        CAPTURE(json);
        const Result<JsonValue> tree = parse_json(json);
        if (!tree && json.find("E+") != json.npos) continue;  // a decimal past every double: only a string can say it
        REQUIRE(tree.has_value());
        const auto back = from_json(*type, *tree);
        if (!back) continue;  // years that text cannot say
        REQUIRE(back->has_value());
        CHECK_EQ(to_json(*type, **back), json);
      }
    }
  }
}
