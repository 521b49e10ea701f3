// Setting: one line of a declaration. A kind of rule, and each object in a request or a response, lists its members once, in a function
// `serialize` as cereal knows it. The archives of archives.h derive everything else from that list. Pure.
//
// Always holds
//   - an archive that only reads values works on a copy, so `serialize` may convert through a local variable and assign it back
//   - a declaration also runs on a default object, to describe it, and must then name the same members
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "net/admin/field.h"
#include "net/admin/rules/flag.h"

namespace ringlet::http {

// The forms of an object. `stored` has the secrets, and is what a setup file states. `listed` is what a response shows.
enum class View : uint8_t { request, stored, listed };

// Begins the part of a type that does not follow from the variable: `as.required().secret()`.
inline constexpr FieldType as;

struct SettingFacts {
  bool is_in(View view) const;

  Field field;
  bool in_request = true, in_stored = true, in_listed = true;
  bool is_stored_now = true, is_listed_now = true;  // for this object
  bool is_optional = false;                         // in a response
  bool ignores_empty = false;
  std::string_view request_shape, listed_shape;
  std::vector<Flag> flags;
};

// `Value` is a reference to the variable that a request sets, an adapter of one, or a computed value that requests do not set.
template <class Value>
struct Setting : SettingFacts {
  Setting&& flag(Flag one) && {
    flags.push_back(one);
    return std::move(*this);
  }
  // Objects for which this is false have no such member.
  Setting&& only_if(bool is_used) && {
    is_listed_now = is_used;
    is_optional = true;
    return std::move(*this).stored_if(is_used);
  }
  // The same without an effect on responses. A setting that is newer than a release must be left out while it has its default,
  // because a site of that release would reject an exported file. A login is not kept by a change after which this is false.
  Setting&& stored_if(bool is_used) && {
    is_stored_now = is_used;
    return std::move(*this);
  }
  Setting&& ignoring_empty() && {  // an empty text in a request changes nothing
    ignores_empty = true;
    return std::move(*this);
  }
  Setting&& shape(std::string_view in_requests, std::string_view in_responses) && {  // names the type of an object
    request_shape = in_requests;
    listed_shape = in_responses;
    return std::move(*this);
  }
  Setting&& shape(std::string_view name) && { return std::move(*this).shape(name, name); }

  Value value;
};

template <class Value>
Setting<Value> setting(std::string_view name, Value&& value, std::string_view help, const FieldType& type = as) {
  return {{.field = {name, type, help}}, std::forward<Value>(value)};
}

// A member that only responses have.
template <class Value>
Setting<Value> shown(std::string_view name, Value&& value) {
  return {{.field = {name}, .in_request = false, .in_stored = false}, std::forward<Value>(value)};
}

// A member that only requests have. The kind or its route reads it from the body.
template <class Value>
Setting<Value> requested(std::string_view name, std::string_view help, const FieldType& type = as) {
  return {{.field = {name, type, help}, .in_stored = false, .in_listed = false}, Value{}};
}
inline Setting<bool> action(std::string_view name, std::string_view help) {
  return requested<bool>(name, help, as.marked(FieldType::kAction));
}

// Distinguishes a rule from an earlier one with the same key.
template <class Value>
Setting<Value> identity(Value id) {
  return {{.field = {"id"}, .in_request = false, .in_listed = false}, std::move(id)};
}

// A variable in milliseconds, whose member has seconds.
struct InSeconds {
  int64_t& ms;
};

// A variable whose values have the names of FieldType::one_of(). Without `values`, those count from 0.
template <class Variable>
struct Choice {
  Variable& variable;
  std::vector<int64_t> values{};
};

inline bool SettingFacts::is_in(View view) const {
  if (view == View::request) return in_request;
  if (view == View::stored) return in_stored;
  return in_listed && (!field.type.is(FieldType::kUnlisted) || field.type.is(FieldType::kMasked));
}

}  // namespace ringlet::http
