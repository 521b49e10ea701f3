// Routes: which handler answers which method and path, and who may ask for it. What is the same for every request is judged here, so
// that no handler can forget it.
//
// Always holds
//   - a Host that is no name of this node is refused: no page can reach in by pointing its name here (DNS rebinding)
//   - nobody gets to a handler whom the gate has not let in (gate.h)
//   - every route but the web console's files has a RouteSpec, which states who may call it and documents it
//   - a request that does not fit its RouteSpec gets 400, and reaches no handler
//   - a device token, or a login that is limited to tag values, is accepted only where the RouteSpec says so
//   - a path that ends with a slash, but for "/" itself, stands for all below it
//   - GET answers HEAD, too; another method of a known path is 405 and names what is allowed, an unknown path 404
// Each group of requests has a file of its own, with a function that adds its routes; admin_api.cc calls them all.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/admin/gate.h"
#include "net/admin/route_spec.h"
#include "net/http/http.h"

namespace ringlet::http {

// A request, with the values that passed its route's declaration. json_body.h reads them.
struct Call {
  const Request& request;
  const RouteSpec& spec;
  const JsonBody &body, &query;

  operator const Request&() const { return request; }  // for handlers that read no values
};

class Routes {
 public:
  using CallHandler = std::function<Task<Response>(const Call&)>;
  using LetIn = std::function<Task<std::expected<Identity, Response>>(const Request&, Need)>;
  using CallersHandler = std::function<Task<Response>(const Call&, const Identity&)>;  // both outlive the task
  using IsLimited = std::function<bool(const Identity&)>;                              // null: no caller has a role
  explicit Routes(LetIn let_in, IsLimited is_limited = nullptr)
      : let_in_(std::move(let_in)), is_limited_(std::move(is_limited)) {}

  // Before the first request. The handler, and what it refers to, outlive every request.
  void add(RouteSpec spec, CallHandler handler);
  void add_for_caller(RouteSpec spec, CallersHandler handler);
  // A file of the web console or the manual: public, GET only, and not part of the API. The path is copied.
  void add_file(std::string_view path, Handler handler);
  // The heading under which the routes added from now on are documented.
  void begin_section(std::string_view heading) { section_ = heading; }
  std::vector<std::pair<std::string_view, const RouteSpec*>> documented() const;  // each with its section, in order
  // Names that this node may be asked for by, besides localhost and addresses.
  void know_hosts(std::vector<std::string> names) { hosts_ = std::move(names); }

  // From now on only GET requests and paths with one of these prefixes are served. The others get 409 with `reason`.
  void limit_changes(std::vector<std::string> prefixes, std::string reason) {
    changeable_ = std::move(prefixes);
    limit_reason_ = std::move(reason);
  }

  // From now on a GET of a path with one of these prefixes has `warning` in its response's header.
  void warn_of_reads(std::vector<std::string> prefixes, std::string warning) {
    warned_reads_ = std::move(prefixes);
    read_warning_ = std::move(warning);
  }

  // Told of every answered request that may have changed something and needed an administrator, whatever came of it.
  using ChangeListener = std::function<void(const RouteSpec&, const Request&, const Identity&, const Response&)>;
  void on_change(ChangeListener listener) { changed_ = std::move(listener); }

  Task<Response> handle(const Request& request, Exposure exposure = Exposure::everything) const;
  bool is_streamed(const Request& head) const;
  bool is_for_devices(const Request& request) const;

 private:
  struct Route {
    std::string path;
    RouteSpec spec;  // of a file: without a path and a description
    std::string_view section;
    CallersHandler handler;
  };
  void insert(std::string_view path, RouteSpec spec, CallersHandler handler);
  const Route* find(const Request& request, Response& refusal) const;
  Task<Response> call(const Route& route, const Request& request, Exposure exposure) const;

  const LetIn let_in_;
  const IsLimited is_limited_;
  std::vector<Route> routes_;
  std::vector<std::string> hosts_;
  std::vector<std::string> changeable_;  // empty: every path
  std::string limit_reason_;
  std::vector<std::string> warned_reads_;
  std::string read_warning_;
  ChangeListener changed_;
  std::string_view section_;
};

// An address, localhost or one of `names`, whatever its case, with or without a port.
bool is_own_host(std::string_view host_header, const std::vector<std::string>& names);

}  // namespace ringlet::http
