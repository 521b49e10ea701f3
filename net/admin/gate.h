// Gate: who asks, and whether they may. The one place that turns a cookie or a password into an identity, for every route.
//
//   passwords are off   everybody is an anonymous superuser
//   Authorization       Basic, for scripts and scrapers; Token or Bearer, with an API token or NAME:PASSWORD. A token may also stand
//                       for the password, with any name
//   ?u=NAME&p=PASSWORD  only at /write and /query, for clients of InfluxDB 1
//   cookie              the console's session; what changes something carries its token in X-Ringlet-Token, too
//
// Always holds
//   - what may change something (any method but GET and HEAD) comes from this node's page or from no page at all
//   - a wrong password is answered as Logins says, and limited there
//   - a plain request from the device subnet logs in with a device token alone; its password or cookie is never checked
// On shard 0's executor.
#pragma once

#include "net/admin/sessions.h"
#include "net/http/http.h"

namespace ringlet {
struct LoginRequest;
class Node;
}  // namespace ringlet

namespace ringlet::http {

enum class Need : uint8_t {
  nothing,          // anybody may ask: the page's own files, the login
  login,            // whoever has logged in
  administrator,    // a superuser
  login_or_device,  // a device token will do, too; a route asks for it with RouteSpec::for_devices()
  listing_sites,    // an administrator, or a help desk with that grant (core/catalog/help_desk.h)
  muting_alerts,    // likewise
};
constexpr bool is_administrative(Need need) {
  return need == Need::administrator || need == Need::listing_sites || need == Need::muting_alerts;
}

bool may_create_tables(const Schema& schema, RoleId role);  // in some keyspace, or in a new one

class Gate {
 public:
  explicit Gate(Node& node);  // it outlives this
  // Whom a login of the node's own child stands for.
  using TicketHolder = std::function<std::optional<Identity>(const LoginRequest&)>;
  void accept_ticket(TicketHolder holder) { ticket_holder_ = std::move(holder); }

  // The refusal is an answer, ready to be sent.
  Task<std::expected<Identity, Response>> let_in(const Request& request, Need need);

  // POST, GET and DELETE /api/v1/session, POST /api/v1/claim; session_requests.h says what they tell.
  Task<Response> log_in(const Request& request);
  Task<Response> claim(const Request& request);
  Response tell(const Request& request);
  Response log_out(const Request& request);

 private:
  Task<std::expected<Identity, Response>> by_header(const Request& request, Need need, std::string_view credentials);
  Task<std::expected<Identity, Response>> by_password(const Request& request, Need need, std::string name,
                                                      std::string password);
  std::expected<Identity, Response> by_cookie(const Request& request);
  std::string_view cookie_of(const Request& request) const;
  std::string cookie_name(const Request& request) const;
  Response session_answer(const Request& request, const std::string& name);

  Node& node_;
  Sessions sessions_;
  TicketHolder ticket_holder_;
};

}  // namespace ringlet::http
