// RouteSpec: what a route is, who may call it and what it accepts. A route cannot be registered without one. Requests are checked
// against it (json_body.h), and the OpenAPI document, the manual's HTTP page and the console's types are generated from it
// (toolchains/reference.py). Texts are Markdown sentences. Views refer to string literals.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "net/admin/field.h"
#include "net/admin/gate.h"

namespace ringlet::http {

// How much of the API a client can reach. --insecure-listen without --http-listen serves part of it to other machines, as release
// 49c4b78 did. Each level includes the ones before it.
enum class Exposure : uint8_t {
  monitoring,   // other machines: the web console's files and the routes that report on the node
  maintenance,  // other machines, for a data directory migrated from 49c4b78: also that release's other routes
  everything,
};

inline constexpr BodyCondition kAlways{"always", [](const JsonBody&) { return true; }};

struct RouteSpec {
  struct Success {
    int status = 200;
    std::string_view media_type = "application/json";  // empty without a body
  };

  // A path that ends with a slash, other than "/", matches everything below it.
  RouteSpec(std::string_view its_method, std::string_view its_path, Need its_need, std::string_view description)
      : method(its_method), path(its_path), need(its_need), help(description) {}

  RouteSpec& parameter(std::string_view name, const FieldType& type, std::string_view description);
  RouteSpec& field(std::string_view name, const FieldType& type, std::string_view description);
  // Rejects unknown members. For a route on which ignoring one could widen a removal or a replacement.
  RouteSpec& strict(const BodyCondition& when = kAlways) {
    strict_if = &when;
    return *this;
  }
  RouteSpec& raw_body(std::string_view media_type) {  // the handler reads the body's bytes
    body_type = media_type;
    return *this;
  }
  RouteSpec& ignores_invalid_body() {
    takes_any_body = true;
    return *this;
  }
  // For input that follows InfluxDB's rules, or whose numbers must keep all their digits. The handler gets no checked values.
  RouteSpec& parses_own_input() {
    has_own_parser = true;
    return *this;
  }
  RouteSpec& responds(const FieldType& type) {
    response_type = type;
    return *this;
  }
  RouteSpec& succeeds_with(std::vector<Success> all) {
    successes = std::move(all);
    return *this;
  }
  RouteSpec& returns(std::string_view description) {  // required
    response = description;
    return *this;
  }
  RouteSpec& example(std::string_view json) {  // required for a route with fields
    example_body = json;
    return *this;
  }
  RouteSpec& audited_as(std::string words) {
    audit_words = std::move(words);
    return *this;
  }
  // A rejected request may have a secret in any member, so the audit log has none of its values.
  RouteSpec& hides_rejected_input() {
    logs_rejected_input = false;
    return *this;
  }
  RouteSpec& exposed_for(Exposure level) {
    exposure = level;
    return *this;
  }

  // Opens the route to device tokens, and to the device subnet without TLS. A route that can do more than add points or answer a start-up
  // probe needs a filter, which runs before the login.
  RouteSpec& for_devices(bool (*filter)(const Request&) = any_request) {
    device_filter = filter;
    return *this;
  }
  bool admits_device(const Request& request) const { return device_filter != nullptr && device_filter(request); }
  static bool any_request(const Request&) { return true; }

  // Opens the route to logins that are limited to tag values. Its handler must show nothing of other series or of the node.
  RouteSpec& for_limited_logins() {
    admits_limited = true;
    return *this;
  }

  RouteSpec& streams_body() {  // the handler reads Request::streamed
    is_streamed = true;
    return *this;
  }
  // For a route of another product's API: rewrites every response, including those of the gate.
  RouteSpec& adapted_by(void (*rewrite)(Response&)) {
    adapt = rewrite;
    return *this;
  }

  std::string_view method, path;
  Need need;
  std::string help;
  std::string_view response, example_body;
  std::string audit_words;        // "add the uplink"; empty: audit.cc has them
  std::vector<Field> parameters;  // of the query string
  std::vector<Field> fields;      // of the JSON body
  Exposure exposure = Exposure::everything;
  std::vector<Success> successes{Success{}};
  FieldType response_type = field::any.map();
  std::string_view body_type;
  const BodyCondition* strict_if = nullptr;
  bool is_streamed = false, takes_any_body = false, has_own_parser = false, logs_rejected_input = true;
  bool admits_limited = false;
  void (*adapt)(Response&) = nullptr;
  bool (*device_filter)(const Request&) = nullptr;
};

}  // namespace ringlet::http
