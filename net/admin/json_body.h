// Checks a request against its route's declaration, and reads the checked values. Pure.
//
// Always holds
//   - a checked object has only declared members, each of its declared type, and all the required ones
//   - errors and warnings quote no value, and only the beginning of an unknown name, because either may be a secret
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "net/admin/route_spec.h"

namespace ringlet::http {

inline constexpr const char* kWarningHeader = "X-Ringlet-Warning";
inline constexpr size_t kWarningsMax = 5;

// Sets `body` and `query` to the checked objects, and returns the warnings, which are printable ASCII.
Result<std::vector<std::string>> check_input(const RouteSpec& spec, const Request& request, JsonBody& body,
                                             JsonBody& query);

// For a route that parses its own body: the warning about a member, or the error if the caller asked for strict handling.
Status note_unknown_member(const RouteSpec& spec, const Request& request, std::string_view name,
                           std::vector<std::string>& warnings);
// The value without its undeclared parts, or none if it does not have the field's type.
std::optional<JsonBody> checked_value(const Field& field, const JsonBody& value);
std::string shown_name(std::string_view unknown_name);  // its printable beginning
std::vector<std::string> choices_of(const FieldType& type);

// Members of a checked object. An absent one is empty. Reading one as another type than its declared one is a bug.
std::string string_of(const JsonBody& json, const char* name);
std::vector<std::string> strings_of(const JsonBody& json, const char* name);
std::optional<bool> flag_of(const JsonBody& json, const char* name);
std::optional<uint64_t> count_of(const JsonBody& json, const char* name);
// These also work on an object that has not been checked.
const JsonBody& member_of(const JsonBody& json, const char* name);  // null if it is absent
bool is_set(const JsonBody& json, const char* name);                // whether it is `true`

}  // namespace ringlet::http
