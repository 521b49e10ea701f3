// Each a call of the gate.
#include "net/admin/session_requests.h"

namespace ringlet::http {
namespace {

Task<Response> now(Response response) { co_return response; }

}  // namespace

void add_session_requests(Routes& routes, Gate& gate) {
  constexpr const char* kPath = "/api/v1/session";
  routes.add("GET", kPath, Need::nothing, [&gate](const Request& request) { return now(gate.tell(request)); });
  routes.add("POST", kPath, Need::nothing, [&gate](const Request& request) { return gate.log_in(request); });
  routes.add("DELETE", kPath, Need::nothing, [&gate](const Request& request) { return now(gate.log_out(request)); });
  routes.add("POST", "/api/v1/claim", Need::nothing, [&gate](const Request& request) { return gate.claim(request); });
}

}  // namespace ringlet::http
