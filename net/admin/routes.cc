// Finds the route, has the gate judge who asks, then calls the handler. The few dozen routes are looked through one by one: people and
// scrapers ask here.
#include "net/admin/routes.h"

#include <algorithm>

#include "core/base/ascii.h"
#include "core/base/json.h"
#include "core/base/must.h"
#include "core/query/limited_access.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::http {

RouteSpec& RouteSpec::parameter(std::string_view name, const FieldType& type, std::string_view description) {
  parameters.push_back({name, type, description});
  return *this;
}

RouteSpec& RouteSpec::field(std::string_view name, const FieldType& type, std::string_view description) {
  fields.push_back({name, type, description});
  return *this;
}

bool is_own_host(std::string_view host, const std::vector<std::string>& names) {
  if (host.starts_with('[')) return host.find(']') != std::string_view::npos;
  host = host.substr(0, host.find(':'));
  const auto is_address_char = [](char c) { return (c >= '0' && c <= '9') || c == '.'; };
  if (host.ends_with('.')) host.remove_suffix(1);
  const auto is_host = [host](std::string_view name) { return equal_ignoring_case(host, name); };
  return is_host("localhost") || (!host.empty() && std::ranges::all_of(host, is_address_char)) ||
         std::ranges::any_of(names, is_host);
}

static Routes::CallersHandler for_any_caller(Routes::CallHandler handler) {
  return [answers = std::move(handler)](const Call& call, const Identity&) { return answers(call); };
}

void Routes::add(RouteSpec spec, CallHandler handler) {
  add_for_caller(std::move(spec), for_any_caller(std::move(handler)));
}

void Routes::add_for_caller(RouteSpec spec, CallersHandler handler) {
  MUST(!spec.help.empty() && !spec.response.empty());
  MUST(spec.need != Need::login_or_device && (!is_administrative(spec.need) || spec.device_filter == nullptr));
  MUST(spec.fields.empty() == spec.example_body.empty());
  const std::string_view path = spec.path;
  insert(path, std::move(spec), std::move(handler));
}

void Routes::add_file(std::string_view path, Handler handler) {
  MUST(!path.starts_with("/api/"));
  insert(path, RouteSpec("GET", {}, Need::nothing, {}).exposed_for(Exposure::monitoring),
         for_any_caller(std::move(handler)));
}

void Routes::insert(std::string_view path, RouteSpec spec, CallersHandler handler) {
  MUST(std::ranges::none_of(routes_, [&](const Route& r) { return r.spec.method == spec.method && r.path == path; }));
  routes_.push_back({std::string(path), std::move(spec), section_, std::move(handler)});
}

std::vector<std::pair<std::string_view, const RouteSpec*>> Routes::documented() const {
  std::vector<std::pair<std::string_view, const RouteSpec*>> specs;
  for (const Route& route : routes_)
    if (!route.spec.help.empty()) specs.emplace_back(route.section, &route.spec);
  return specs;
}

static bool leads_to(std::string_view route, std::string_view path) {
  if (route.size() == 1 || !route.ends_with('/')) return route == path;
  return path.size() > route.size() && path.starts_with(route);
}

const Routes::Route* Routes::find(const Request& request, Response& refusal) const {
  const std::string_view method = request.method == "HEAD" ? "GET" : std::string_view(request.method);
  std::string allowed;
  for (const Route& route : routes_) {
    if (!leads_to(route.path, request.path)) continue;
    if (route.spec.method == method) return &route;
    allowed +=
        (allowed.empty() ? "" : ", ") + std::string(route.spec.method == "GET" ? "GET, HEAD" : route.spec.method);
  }
  refusal =
      allowed.empty() ? refuse(404, "no such path") : refuse(405, "only " + allowed + " is allowed for this path");
  if (!allowed.empty()) refusal.headers.emplace_back("Allow", std::move(allowed));
  return nullptr;
}

bool Routes::is_streamed(const Request& head) const {
  return std::ranges::any_of(routes_, [&head](const Route& route) {
    return route.spec.is_streamed && route.path == head.path && route.spec.method == head.method;
  });
}

bool Routes::is_for_devices(const Request& request) const {
  Response refusal;
  const Route* route = find(request, refusal);
  return route != nullptr && route->spec.admits_device(request);
}

Task<Response> Routes::handle(const Request& request, Exposure exposure) const {
  Response refusal;
  const Route* route = find(request, refusal);
  if (route == nullptr) co_return refusal;
  Response response = co_await call(*route, request, exposure);
  if (route->spec.adapt != nullptr) route->spec.adapt(response);
  co_return response;
}

Task<Response> Routes::call(const Route& route, const Request& request, Exposure exposure) const {
  const RouteSpec& spec = route.spec;
  if (spec.exposure > exposure)
    co_return refuse(
        403,
        "this route is not served to other machines: use 127.0.0.1 on the node, or start the node with --http-listen");
  // Whoever knows a name that leads here learns no more by it than that something answers.
  const bool tells_nothing = spec.need == Need::nothing && spec.method == "GET";
  if (!tells_nothing && !is_own_host(request.header("host").value_or("localhost"), hosts_))
    co_return refuse(
        403, "the Host header is not a known name of this node: use its address, or add the name to --host-names");
  const Need need = spec.need == Need::login && spec.admits_device(request) ? Need::login_or_device : spec.need;
  const auto who = co_await let_in_(request, need);
  if (!who) co_return who.error();
  if (!spec.admits_limited && is_limited_ && is_limited_(*who)) co_return refuse(refuse_limited(*who).error());
  const auto is_prefix = [&route](const std::string& prefix) { return route.path.starts_with(prefix); };
  if (spec.method != "GET" && !changeable_.empty() && std::ranges::none_of(changeable_, is_prefix))
    co_return refuse(409, limit_reason_);
  JsonBody body, query;
  const auto warnings = check_input(spec, request, body, query);
  Response response;
  if (warnings) {
    const Call checked{request, spec, body, query};
    response = co_await route.handler(checked, *who);
    for (const std::string& warning : *warnings) response.headers.emplace_back(kWarningHeader, warning);
    if (spec.method == "GET" && std::ranges::any_of(warned_reads_, is_prefix))
      response.headers.emplace_back(kWarningHeader, read_warning_);
  } else {
    response = refuse(warnings.error());
  }
  if (changed_ && is_administrative(spec.need) && spec.method != "GET") changed_(spec, request, *who, response);
  co_return response;
}

}  // namespace ringlet::http
