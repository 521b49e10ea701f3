// Turns the failures of a request into advice about the node and the flags.
#include "cli/client/admin_response.h"

#include <atomic>
#include <cstdio>

#include "cli/client/login_advice.h"
#include "cli/client/node_connection.h"
#include "core/base/json.h"
#include "core/base/must.h"
#include "core/base/utf8.h"
#include "net/client/http_client.h"
#include "net/client/node_address.h"

namespace ringlet::cli {
namespace {

std::string error_of(const std::string& body) {
  const auto json = nlohmann::json::parse(body, nullptr, false);
  if (json.is_object() && json.contains("error") && json["error"].is_string()) return json["error"].get<std::string>();
  return body.substr(0, body.find('\n'));
}

// A command may send several requests that get the same warning.
void print_warning_once(std::string_view warning) {
  static std::atomic_flag is_printed;
  if (!warning.empty() && !is_printed.test_and_set()) std::fprintf(stderr, "warning: %s\n", printable(warning).c_str());
}

Result<client::Connection> connect(const AdminAddress& address, const std::string& host, uint16_t port) {
  if (!address.is_unverified) return connect_to_node(host, port, address.tls, address.timeout_s);
  MUST(address.user.empty());
  TRY(client::Connection socket, connect_to_node(host, port, {}, address.timeout_s));
  TRY(const auto context, TlsContext::make(TlsContext::Client{}));
  TRY_STATUS(socket.loop()->run(socket.secure(host, context, "check --host and --http-port", {address.timeout_s})));
  return socket;
}

}  // namespace

Result<Bytes> AdminResponse::explained(Result<Bytes> read) const {
  if (read || read.error().code != Errc::unavailable) return read;
  return fail(Errc::io, "the node at " + where_ +
                            " closed the connection without responding; it may have stopped, so check its log");
}

Result<AdminResponse> AdminResponse::open(const AdminAddress& address, const std::string& method,
                                          const std::string& path, const std::string& body) {
  TRY(const HostPort named, parse_host_port(address.host));
  const uint16_t port = named.port.value_or(address.port);
  TRY(client::Connection socket, connect(address, named.host, port));
  const std::string where = join_host_port(named.host, port);
  bool is_sent = false;
  client::HttpRequest request{
      .method = method, .url = {.host = named.host, .port = port, .path = path}, .body_bytes = body.size()};
  // The node then checks every member against the route's declaration, so a flag is never silently ignored.
  request.headers.emplace_back("Prefer", "handling=strict");
  request.body = [&]() -> Result<Bytes> { return std::exchange(is_sent, true) ? Bytes() : body; };
  if (!address.user.empty()) request.authorization = client::basic_authorization(address.user, address.password);
  const auto loop = socket.loop();
  auto response = loop->run(client::HttpResponse::exchange(std::move(socket), request, {address.timeout_s}));
  if (!response && response.error().code == Errc::protocol)
    return fail(Errc::protocol, "the server at " + where + " is not a node's HTTP port; check --host and --http-port");
  AdminResponse opened;
  opened.where_ = where;
  if (!response) return fail(opened.explained(fail(response.error())).error());
  opened.response_ = *std::move(response);
  const int status = opened.response_->head().status;
  if (method == "GET") print_warning_once(opened.response_->head().header("x-ringlet-warning"));
  if (status == 200) return opened;
  TRY(const std::string content, opened.read_all());
  if (status == 401 && address.user.empty() && path != "/api/v1/claim")
    return fail(Errc::io, "the node at " + where + " requires a login: use --user NAME --password-file FILE");
  const std::string error = error_of(content) + (status == 401 ? advice_on_password(address.password) : "");
  // Both releases report an unknown route with this text, and nothing else in their response identifies the case.
  if (status == 404 && error == "there is nothing at this path")
    return fail(Errc::not_found, "the node at " + where + " runs an older release that does not support " + method +
                                     " " + path + ": upgrade it to use this command");
  if (status == 404 && error == "no such path")  // from release 0.2.0 on
    return fail(Errc::not_found, "the node at " + where + " does not support " + method + " " + path +
                                     ": if it runs an older release, upgrade it");
  return fail(status == 404   ? Errc::not_found
              : status == 503 ? Errc::overloaded
                              : Errc::io,
              error.empty() ? "the node at " + where + " responded with HTTP status " + std::to_string(status) : error);
}

}  // namespace ringlet::cli
