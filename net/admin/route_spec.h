// RouteSpec: what a route is, who may call it and what it accepts. A route cannot be registered without one, and the HTTP page of the
// manual is generated from them (toolchains/reference.py). Texts are Markdown sentences in string literals, which outlive the spec.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "net/admin/gate.h"

namespace ringlet::http {

// How much of the API a client can reach. --insecure-listen without --http-listen serves part of it to other machines, as release
// 49c4b78 did. Each level includes the ones before it.
enum class Exposure : uint8_t {
  monitoring,   // other machines: the web console's files and the routes that report on the node
  maintenance,  // other machines, for a data directory migrated from 49c4b78: also that release's other routes
  everything,
};

struct RouteSpec {
  struct Input {
    std::string_view name, type, help;
  };

  // A path that ends with a slash, other than "/", matches everything below it.
  RouteSpec(std::string_view its_method, std::string_view its_path, Need its_need, std::string_view description)
      : method(its_method), path(its_path), need(its_need), help(description) {}

  RouteSpec& parameter(std::string_view name, std::string_view type, std::string_view description) {
    parameters.push_back({name, type, description});
    return *this;
  }
  RouteSpec& field(std::string_view name, std::string_view type, std::string_view description) {
    fields.push_back({name, type, description});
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
  std::string_view help, response, example_body;
  std::vector<Input> parameters;  // of the query string
  std::vector<Input> fields;      // of the JSON body
  Exposure exposure = Exposure::everything;
  bool is_streamed = false;
  void (*adapt)(Response&) = nullptr;
  bool (*device_filter)(const Request&) = nullptr;
};

}  // namespace ringlet::http
