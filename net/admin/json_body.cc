// One reader for each type of member. A wrong type is Errc::invalid, with the member's name.
#include "net/admin/json_body.h"

#include "core/base/json.h"
#include "net/admin/answers.h"

namespace ringlet::http {

Result<JsonBody> parse_body(const std::string& body) {
  JsonBody json = body.empty() ? JsonBody::object() : parse_json(body);
  if (json.is_object()) return json;
  return fail(Errc::invalid, "the body must be a JSON object: {\"name\": ..., \"keyspace\": ..., \"table\": ...}");
}

Result<std::string> string_of(const JsonBody& json, const char* name) {
  const auto found = json.find(name);
  if (found == json.end() || found->is_null()) return std::string();
  if (found->is_string()) return found->get<std::string>();
  return fail(Errc::invalid, std::string("\"") + name + "\" must be a string");
}

Result<std::optional<bool>> flag_of(const JsonBody& json, const char* name) {
  const auto found = json.find(name);
  if (found == json.end()) return std::nullopt;
  if (found->is_boolean()) return found->get<bool>();
  return fail(Errc::invalid, std::string("\"") + name + "\" must be true or false");
}

Result<std::optional<uint64_t>> count_of(const JsonBody& json, const char* name) {
  const auto found = json.find(name);
  if (found == json.end()) return std::nullopt;
  if (found->is_number_unsigned()) return found->get<uint64_t>();
  return fail(Errc::invalid, std::string("\"") + name + "\" must be a non-negative integer");
}

}  // namespace ringlet::http
