// The type of a request's or a response's member, as a route declares it. json_body.h checks requests against these types, and openapi.h
// describes them.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string_view>

namespace ringlet::http {

using JsonBody = nlohmann::ordered_json;

struct Shape;

inline constexpr const char* kSecretMask = "********";

// A property of a body that has not been checked yet, so `holds` may assume only that it is an object.
struct BodyCondition {
  std::string_view words;  // "with `auto_hours`"
  bool (*holds)(const JsonBody&);
};

struct FieldType {
  enum class Kind : uint8_t { string, boolean, integer, number, object, any };
  enum Trait : uint8_t {
    kRequired = 1,
    kList = 2,
    kMap = 4,
    kNullable = 8,
    kLenient = 16,
    kSingle = 32,
  };

  // What a value means to the code that stores, shows and logs it.
  enum Mark : uint16_t {
    kKey = 1,          // identifies a rule
    kAction = 2,       // is no setting, such as `replace`, so a setup file cannot have it
    kUnlogged = 4,     // the audit log leaves it out
    kUnlisted = 8,     // responses leave it out
    kReferenced = 16,  // a setup file may refer to a file for it, and an export does, unless it only names a server
    kOnlyInFile = 32,  // a setup file must refer to a file for it
    kSent = 64,        // goes to the rule's server, so a change keeps the stored value only for that server
    kAddress = 128,    // a setup file that changes it must have the rule's secrets again
    kUrl = 256,        // responses and the audit log show only its server
    kMasked = 512,     // responses show kSecretMask for it, which in a request stands for the stored value
  };
  constexpr FieldType marked(unsigned more) const {
    FieldType type = *this;
    type.marks |= more;
    return type;
  }
  constexpr FieldType key() const { return required().marked(kKey); }
  constexpr FieldType unlogged() const { return marked(kUnlogged); }
  constexpr FieldType secret() const { return marked(kUnlogged | kUnlisted | kOnlyInFile); }
  constexpr FieldType login() const { return secret().marked(kSent); }
  constexpr FieldType secret_url() const { return marked(kUrl | kReferenced | kAddress); }
  constexpr bool is(Mark mark) const { return (marks & mark) != 0; }

  constexpr FieldType required() const { return with(kRequired); }
  constexpr FieldType list() const { return with(kList); }
  constexpr FieldType map() const { return with(kMap); }  // an object with any names, and values of this type
  // In a request, null and empty values of other types count as absent. An optional string always takes null for "".
  constexpr FieldType or_null() const { return with(kNullable); }
  // These two keep requests working that released versions accept. New fields do not use them.
  constexpr FieldType lenient() const { return with(kLenient); }  // a wrong value is ignored, with a warning
  constexpr FieldType list_or_single() const { return with(kList).with(kSingle); }

  constexpr FieldType one_of(std::string_view names) const {  // "on|off"; an optional string may also be empty
    FieldType type = *this;
    type.choices = names;
    return type;
  }
  constexpr FieldType between(uint64_t least, uint64_t most) const {
    FieldType type = *this;
    type.min = least;
    type.max = most;
    return type;
  }
  constexpr FieldType used(const BodyCondition& when) const {  // the field is lenient in all other requests
    FieldType type = *this;
    type.condition = &when;
    return type;
  }
  constexpr FieldType with(Trait trait) const {
    FieldType type = *this;
    type.traits |= trait;
    return type;
  }
  constexpr bool is(Trait trait) const { return (traits & trait) != 0; }

  Kind kind = Kind::any;
  uint8_t traits = 0;
  uint16_t marks = 0;
  const Shape* shape = nullptr;  // of an object
  const BodyCondition* condition = nullptr;
  std::string_view choices;
  uint64_t min = 0, max = UINT64_MAX;
};

struct Field {
  std::string_view name;
  FieldType type;
  std::string_view help;
};

// The members of an object. The name is that of its schema in the OpenAPI document, and of its type in the console.
struct Shape {
  std::string_view name;
  std::span<const Field> fields;
};

namespace field {

inline constexpr FieldType string{FieldType::Kind::string}, boolean{FieldType::Kind::boolean},
    integer{FieldType::Kind::integer},  // never negative
    number{FieldType::Kind::number}, any{FieldType::Kind::any};
constexpr FieldType object(const Shape& shape) { return {.kind = FieldType::Kind::object, .shape = &shape}; }

}  // namespace field
}  // namespace ringlet::http
