// Finds the route, has the gate judge who asks, then calls the handler. The few dozen routes are looked through one by one: people and
// scrapers ask here.
#include "net/admin/routes.h"

#include <algorithm>

#include "core/base/ascii.h"
#include "core/base/must.h"
#include "net/admin/answers.h"

namespace ringlet::http {

bool is_own_host(std::string_view host, const std::vector<std::string>& names) {
  if (host.starts_with('[')) return host.find(']') != std::string_view::npos;
  host = host.substr(0, host.find(':'));
  const auto is_address_char = [](char c) { return (c >= '0' && c <= '9') || c == '.'; };
  if (host.ends_with('.')) host.remove_suffix(1);
  const auto is_host = [host](std::string_view name) { return equal_ignoring_case(host, name); };
  return is_host("localhost") || (!host.empty() && std::ranges::all_of(host, is_address_char)) ||
         std::ranges::any_of(names, is_host);
}

void Routes::add(std::string_view method, std::string_view path, Handler handler) {
  add(method, path, method == "GET" ? Need::login : Need::administrator, std::move(handler));
}

void Routes::add(std::string_view method, std::string_view path, Need need, Handler handler) {
  add_for_caller(method, path, need,
                 [answers = std::move(handler)](const Request& request, const Identity&) { return answers(request); });
}

void Routes::add_for_caller(std::string_view method, std::string_view path, Need need, CallersHandler handler) {
  MUST(std::ranges::none_of(routes_, [&](const Route& r) { return r.method == method && r.path == path; }));
  routes_.push_back({std::string(method), std::string(path), need, std::move(handler)});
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
    if (route.method == method) return &route;
    allowed += (allowed.empty() ? "" : ", ") + (route.method == "GET" ? "GET, HEAD" : route.method);
  }
  refusal =
      allowed.empty() ? refuse(404, "no such path") : refuse(405, "only " + allowed + " is allowed for this path");
  if (!allowed.empty()) refusal.headers.emplace_back("Allow", std::move(allowed));
  return nullptr;
}

Task<Response> Routes::handle(const Request& request) const {
  Response refusal;
  const Route* route = find(request, refusal);
  if (route == nullptr) co_return refusal;
  // Whoever knows a name that leads here learns no more by it than that something answers.
  const bool tells_nothing = route->need == Need::nothing && route->method == "GET";
  if (!tells_nothing && !is_own_host(request.header("host").value_or("localhost"), hosts_))
    co_return refuse(
        403, "the Host header is not a known name of this node: use its address, or add the name to --host-names");
  const auto who = co_await let_in_(request, route->need);
  if (!who) co_return who.error();
  Response response = co_await route->handler(request, *who);
  if (changed_ && route->need == Need::administrator && route->method != "GET") changed_(request, *who, response);
  co_return response;
}

}  // namespace ringlet::http
