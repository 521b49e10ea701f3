// The request asks the node to close behind its answer: everything that comes until then is the answer.
#include "cli/client/admin_client.h"

#include "core/base/json.h"
#include "net/client/node_address.h"
#include "net/client/socket.h"

namespace ringlet::cli {
namespace {

constexpr size_t kAnswerBytesMax = 64u << 20;

std::string to_base64(std::string_view bytes) {
  static constexpr std::string_view kDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string out;
  for (size_t at = 0; at < bytes.size(); at += 3) {
    uint32_t bits = 0;
    for (size_t i = 0; i < 3; ++i) bits = bits << 8 | (at + i < bytes.size() ? static_cast<uint8_t>(bytes[at + i]) : 0);
    for (size_t i = 0; i < 4; ++i) out += at + i <= bytes.size() ? kDigits[bits >> (18 - 6 * i) & 63] : '=';
  }
  return out;
}

// Everything until the node closes: the request asked it to.
Result<std::string> read_all(ClientSocket& socket) {
  std::string answer, part(64u << 10, '\0');
  while (true) {
    TRY(const size_t got, socket.receive(part));
    if (got == 0) return answer;
    answer.append(part, 0, got);
    if (answer.size() > kAnswerBytesMax) return fail(Errc::protocol, "the node's response is larger than 64 MiB");
  }
}

std::string error_of(const std::string& body) {
  const auto json = nlohmann::json::parse(body, nullptr, false);
  if (json.is_object() && json.contains("error") && json["error"].is_string()) return json["error"].get<std::string>();
  return body.substr(0, body.find('\n'));
}

}  // namespace

Result<std::string> ask_admin(const AdminAddress& address, const std::string& method, const std::string& path,
                              const std::string& body) {
  TRY(const HostPort named, parse_host_port(address.host));
  const uint16_t port = named.port.value_or(address.port);
  TRY(ClientSocket socket, ClientSocket::connect(named.host, port, address.tls, address.timeout_s));
  const std::string where = join_host_port(named.host, port);
  const std::string login =
      address.user.empty() ? "" : "\r\nAuthorization: Basic " + to_base64(address.user + ":" + address.password);
  TRY_STATUS(socket.send_all(method + " " + path + " HTTP/1.1\r\nHost: " + where + login +
                             "\r\nConnection: close\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
                             body));
  TRY(const std::string answer, read_all(socket));
  if (answer.empty())
    return fail(Errc::io, "the node at " + where +
                              " closed the connection without responding; it may have stopped, so check its log");
  const size_t head = answer.find("\r\n\r\n");
  if (head == std::string::npos || !answer.starts_with("HTTP/1.1 "))
    return fail(Errc::protocol, "the server at " + where + " is not a node's HTTP port; check --host and --http-port");
  const std::string content = answer.substr(head + 4);
  if (answer.compare(9, 3, "200") == 0) return content;
  if (answer.compare(9, 3, "401") == 0 && address.user.empty())
    return fail(Errc::io, "the node at " + where + " requires a login: use --user NAME --password-file FILE");
  const std::string error = error_of(content);
  // Both releases report an unknown route with this text, and nothing else in their response identifies the case.
  if (answer.compare(9, 3, "404") == 0 && error == "there is nothing at this path")
    return fail(Errc::not_found, "the node at " + where + " runs an older release that does not support " + method +
                                     " " + path + ": upgrade it to use this command");
  return fail(answer.compare(9, 3, "404") == 0 ? Errc::not_found : Errc::io,
              error.empty() ? "the node at " + where + " responded with HTTP status " + answer.substr(9, 3) : error);
}

}  // namespace ringlet::cli
