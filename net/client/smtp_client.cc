// One command is sent at a time, and each mail has its own connection.
#include "net/client/smtp_client.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>

#include "core/base/must.h"
#include "core/catalog/logins/base64.h"
#include "net/client/smtp_protocol.h"

namespace ringlet::client {
namespace {

// `query` is getsockname or getpeername.
std::string socket_address(const cli::ClientSocket& socket, int (*query)(int, sockaddr*, socklen_t*)) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  if (query(socket.fd(), reinterpret_cast<sockaddr*>(&address), &size) != 0) return {};
  const void* bytes = &reinterpret_cast<const sockaddr_in*>(&address)->sin_addr;
  if (address.ss_family == AF_INET6) bytes = &reinterpret_cast<const sockaddr_in6*>(&address)->sin6_addr;
  std::array<char, INET6_ADDRSTRLEN> text{};
  return inet_ntop(address.ss_family, bytes, text.data(), text.size()) != nullptr ? text.data() : "";
}

class SmtpSession {
 public:
  SmtpSession(const alerts::Request& request, const HttpClient::Options& options)
      : request_(request), options_(options), dialer_(options) {}

  Result<alerts::Reply> run() {
    TRY(const SecretUrl server, parse_mail_url(request_.to.url));
    auto connected = dialer_.connect(server.url);
    if (!connected && server.url.tls && (server.url.port == 25 || server.url.port == 587))
      connected.error().detail += " (this port usually has STARTTLS, which needs smtp://)";
    TRY(socket_, std::move(connected));
    auto greeting = receive();
    if (!greeting && !server.url.tls) greeting.error().detail += " (a port that begins with TLS needs smtps://)";
    TRY_STATUS(expect(std::move(greeting), 2, "the connection", "check its log"));
    TRY_STATUS(greet());
    if (!server.url.tls) TRY_STATUS(start_tls(server.url.host));
    if (!request_.to.password.empty()) TRY_STATUS(log_in());
    TRY_STATUS(expect(ask("MAIL FROM:<" + request_.to.addressing.mail_from + '>'), 2, "the sender",
                      "check --mail-from, and whether it needs a login or TLS"));
    TRY(alerts::Reply outcome, name_recipients());
    TRY_STATUS(expect(ask("DATA"), 3, "the start of the message", "check its log"));
    TRY(const SmtpReply reply, ask(smtp_data(request_.body)));
    outcome.status = reply.code;
    options_.waits.silent_seconds_max = 1;  // the outcome no longer depends on the server
    if (socket_.send_all("QUIT\r\n", options_.waits)) std::ignore = receive();
    return outcome;
  }

 private:
  std::unexpected<Error> failure(const std::string& what) const {
    return fail(Errc::unavailable, "the mail server " + socket_.peer() + ' ' + what);
  }

  Result<SmtpReply> receive() {
    for (std::string received;;) {
      std::array<char, 2048> piece{};
      TRY(const size_t size, socket_.receive(piece, options_.waits));
      if (size == 0) return failure("closed the connection");
      const auto reply = parse_smtp_reply(received.append(piece.data(), size));
      if (!reply) return failure("does not speak SMTP: " + reply.error().detail);
      if (reply->has_value()) return **reply;
    }
  }

  Result<SmtpReply> ask(const std::string& line) {
    TRY_STATUS(socket_.send_all(line + "\r\n", options_.waits));
    return receive();
  }

  Result<SmtpReply> expect(Result<SmtpReply> reply, uint32_t first_digit, const std::string& what,
                           const char* advice) const {
    if (!reply || reply->code / 100 == first_digit) return reply;
    return failure("rejected " + what + " with the code " + std::to_string(reply->code) + ": " +
                   (reply->code / 100 == 4 ? "it may accept a later attempt" : advice));
  }

  // A box rarely has a name in the DNS, so it gives its address.
  Status greet() {
    const std::string own = socket_address(socket_, getsockname);
    TRY(extensions_,
        expect(ask((own.contains(':') ? "EHLO [IPv6:" : "EHLO [") + own + ']'), 2, "the greeting", "check its log"));
    return {};
  }

  // A server on this machine usually has a certificate that nobody signed, so TLS is used there only with a CA or a login.
  Status start_tls(const std::string& host) {
    const std::string peer = socket_address(socket_, getpeername);
    const bool is_local = !options_.proxy.is_used_for(host) && (peer.starts_with("127.") || peer == "::1");
    const bool is_required = !options_.ca_pem.empty() || !is_local;
    const bool is_offered = extensions_.offers("STARTTLS");
    if (!is_required && (!is_offered || request_.to.password.empty())) return {};
    if (!is_offered) return failure("does not offer STARTTLS, so nothing was sent: enable TLS there, or use smtps://");
    TRY_STATUS(expect(ask("STARTTLS"), 2, "STARTTLS", "check its log"));
    TRY_STATUS(dialer_.secure(socket_, host));
    return greet();
  }

  Status log_in() {
    constexpr const char* kAdvice = "check --mail-user and the password, which may have to be an app password";
    const std::string& user = request_.to.addressing.mail_user;
    std::string last = request_.to.password;
    if (extensions_.offers("AUTH", "PLAIN")) {
      TRY_STATUS(expect(ask("AUTH PLAIN"), 3, "the login", kAdvice));
      last = '\0' + user + '\0' + last;
    } else if (extensions_.offers("AUTH", "LOGIN")) {
      TRY_STATUS(expect(ask("AUTH LOGIN"), 3, "the login", kAdvice));
      TRY_STATUS(expect(ask(to_base64(user)), 3, "the login", kAdvice));
    } else {
      return failure("offers neither AUTH PLAIN nor AUTH LOGIN: enable one of them, or omit the login");
    }
    TRY_STATUS(expect(ask(to_base64(last)), 2, "the login", kAdvice));
    return {};
  }

  Result<alerts::Reply> name_recipients() {
    alerts::Reply outcome;
    SmtpReply best{.code = 599};
    const std::vector<std::string>& addresses = request_.to.addressing.mail_to;
    MUST(addresses.size() <= alerts::kRecipientsMax);
    for (size_t i = 0; i < addresses.size(); ++i) {
      const alerts::Recipients bit = 1U << i;
      if (request_.only != 0 && (request_.only & bit) == 0) continue;
      TRY(const SmtpReply reply, ask("RCPT TO:<" + addresses[i] + '>'));
      if (reply.code / 100 != 2) (reply.code / 100 == 4 ? outcome.deferred : outcome.refused) |= bit;
      best.code = std::min(best.code, reply.code);
    }
    TRY_STATUS(expect(best, 2, "every recipient", "check --mail-to, and whether it needs a login"));
    return outcome;
  }

  const alerts::Request& request_;
  HttpClient::Options options_;
  HttpClient dialer_;
  cli::ClientSocket socket_;
  SmtpReply extensions_;
};

}  // namespace

Result<SecretUrl> parse_mail_url(std::string_view text) {
  MUST(alerts::is_mail_url(text));
  TRY(SecretUrl parsed, parse_secret_url("http" + std::string(text.substr(4))));
  if (parsed.url.path != "/" || text.find_first_of("?#") != std::string_view::npos)
    return fail(Errc::config,
                "a mail server's URL must end after its port: use --mail-to and --mail-user for the rest");
  if (text.ends_with('/')) text.remove_suffix(1);
  if (text[text.find_last_not_of("0123456789")] != ':') parsed.url.port = parsed.url.tls ? 465 : 587;
  return parsed;
}

Result<alerts::Reply> send_mail(const alerts::Request& request, const HttpClient::Options& options) {
  return SmtpSession(request, options).run();
}

}  // namespace ringlet::client
