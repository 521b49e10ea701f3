// Each a call of the gate.
#include "net/admin/session_requests.h"

namespace ringlet::http {
namespace {

Task<Response> now(Response response) { co_return response; }

}  // namespace

void add_session_requests(Routes& routes, Gate& gate) {
  constexpr const char* kPath = "/api/v1/session";
  routes.add(RouteSpec("GET", kPath, Need::nothing, "Reports the caller's login state.")
                 .exposed_for(Exposure::monitoring)
                 .returns("`state`: `open` (passwords are off), `claim` (there is no administrator yet), `login` (not "
                          "logged in) or `in`. With `in`: `role`, `administrator`, `may_create` and `token`."),
             [&gate](const Request& request) { return now(gate.tell(request)); });
  routes.add(RouteSpec("POST", kPath, Need::nothing,
                       "Logs in and sets a session cookie. Requests other than GET that use the cookie must send the "
                       "session's `token` in the header `X-Ringlet-Token`.")
                 .field("name", field::string.required(), "The role.")
                 .field("password", field::string.required(), "Its password.")
                 .example(R"({"name": "admin", "password": "PASSWORD"})")
                 .returns("The same as GET."),
             [&gate](const Request& request) { return gate.log_in(request); });
  routes.add(RouteSpec("DELETE", kPath, Need::nothing, "Logs out.").returns("`state`."),
             [&gate](const Request& request) { return now(gate.log_out(request)); });
  routes.add(RouteSpec("POST", "/api/v1/claim", Need::nothing, "Creates the first administrator and logs in.")
                 .field("code", field::string.lenient(), "The code that the node printed at startup.")
                 .field("name", field::string.required(), "The role.")
                 .field("password", field::string.required(), "Its password.")
                 .example(R"({"code": "ABCD-EFGH-JKLM-NPQR", "name": "admin", "password": "PASSWORD"})")
                 .returns("The same as `GET /api/v1/session`."),
             [&gate](const Request& request) { return gate.claim(request); });
}

}  // namespace ringlet::http
