// A point as a parser hands it on: views into the input, with nothing known yet about tables.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace ringlet {
struct JsonValue;
}

namespace ringlet::ingest {

struct Value {
  enum class Kind : uint8_t {
    real,
    integer,
    unsigned_integer,
    boolean,
    string,
    untyped,  // a tag or a bare payload: the column's type decides what the text means
    json,
  };
  Kind kind = Kind::untyped;
  uint64_t bits = 0;      // of a double, an integer or a boolean
  std::string_view text;  // a number without its suffix, or a string without its quotes and escapes
  const JsonValue* json = nullptr;
};

struct Field {
  std::string_view name;
  Value value;
};

struct Tag {
  std::string_view name, value;
};

struct Point {
  std::string_view series;  // measurement and tags as a line has them; empty if the point is not from a line
  std::span<const Field> fields;
  std::optional<int64_t> time_ns;  // since 1970; nullopt: the time of arrival
};

}  // namespace ringlet::ingest
