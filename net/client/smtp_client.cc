// One command is sent at a time, and each mail has its own connection.
#include "net/client/smtp_client.h"

#include <algorithm>
#include <array>

#include "core/base/must.h"
#include "core/catalog/logins/base64.h"
#include "net/client/smtp_protocol.h"

namespace ringlet::client {
namespace {

class SmtpSession {
 public:
  SmtpSession(std::shared_ptr<AsioLoop> loop, const alerts::Request& request, const HttpClient::Options& options)
      : request_(request), options_(options), dialer_(std::move(loop), options) {}

  Task<Result<alerts::Reply>> run() {
    CO_TRY(const SecretUrl server, parse_mail_url(request_.to.url));
    auto connected = co_await dialer_.connect(server.url);
    if (!connected && server.url.tls && (server.url.port == 25 || server.url.port == 587))
      connected.error().detail += " (this port usually has STARTTLS, which needs smtp://)";
    CO_TRY(connection_, std::move(connected));
    auto greeting = co_await receive();
    if (!greeting && !server.url.tls) greeting.error().detail += " (a port that begins with TLS needs smtps://)";
    CO_TRY_STATUS(expect(std::move(greeting), 2, "the connection", "check its log"));
    CO_TRY_STATUS(co_await greet());
    if (!server.url.tls) CO_TRY_STATUS(co_await start_tls(server.url.host));
    if (!request_.to.password.empty()) CO_TRY_STATUS(co_await log_in());
    CO_TRY_STATUS(expect(co_await ask("MAIL FROM:<" + request_.to.addressing.mail_from + '>'), 2, "the sender",
                         "check --mail-from, and whether it needs a login or TLS"));
    CO_TRY(alerts::Reply outcome, co_await name_recipients());
    CO_TRY_STATUS(expect(co_await ask("DATA"), 3, "the start of the message", "check its log"));
    CO_TRY(const SmtpReply reply, co_await ask(smtp_data(request_.body)));
    outcome.status = reply.code;
    options_.waits.silent_seconds_max = 1;  // the outcome no longer depends on the server
    if (co_await connection_.send_all("QUIT\r\n", options_.waits)) std::ignore = co_await receive();
    co_return outcome;
  }

 private:
  std::unexpected<Error> failure(const std::string& what) const {
    return fail(Errc::unavailable, "the mail server " + connection_.peer() + ' ' + what);
  }

  Task<Result<SmtpReply>> receive() {
    for (std::string received;;) {
      std::array<char, 2048> piece{};
      CO_TRY(const size_t size, co_await connection_.receive(piece, options_.waits));
      if (size == 0) co_return failure("closed the connection");
      const auto reply = parse_smtp_reply(received.append(piece.data(), size));
      if (!reply) co_return failure("does not speak SMTP: " + reply.error().detail);
      if (reply->has_value()) co_return **reply;
    }
  }

  Task<Result<SmtpReply>> ask(const std::string& line) {
    CO_TRY_STATUS(co_await connection_.send_all(line + "\r\n", options_.waits));
    co_return co_await receive();
  }

  Result<SmtpReply> expect(Result<SmtpReply> reply, uint32_t first_digit, const std::string& what,
                           const char* advice) const {
    if (!reply || reply->code / 100 == first_digit) return reply;
    return failure("rejected " + what + " with the code " + std::to_string(reply->code) + ": " +
                   (reply->code / 100 == 4 ? "it may accept a later attempt" : advice));
  }

  // A box rarely has a name in the DNS, so it gives its address.
  Task<Status> greet() {
    const std::string own = connection_.own_address();
    CO_TRY(extensions_, expect(co_await ask((own.contains(':') ? "EHLO [IPv6:" : "EHLO [") + own + ']'), 2,
                               "the greeting", "check its log"));
    co_return Status{};
  }

  // A server on this machine usually has a certificate that nobody signed, so TLS is used there only with a CA or a login.
  Task<Status> start_tls(const std::string& host) {
    const bool is_local = !options_.proxy.is_used_for(host) && connection_.leads_to_loopback();
    const bool is_required = !options_.ca_pem.empty() || !is_local;
    const bool is_offered = extensions_.offers("STARTTLS");
    if (!is_required && (!is_offered || request_.to.password.empty())) co_return Status{};
    if (!is_offered)
      co_return failure("does not offer STARTTLS, so nothing was sent: enable TLS there, or use smtps://");
    CO_TRY_STATUS(expect(co_await ask("STARTTLS"), 2, "STARTTLS", "check its log"));
    CO_TRY_STATUS(co_await dialer_.secure(connection_, host));
    co_return co_await greet();
  }

  Task<Status> log_in() {
    constexpr const char* kAdvice = "check --mail-user and the password, which may have to be an app password";
    const std::string& user = request_.to.addressing.mail_user;
    std::string last = request_.to.password;
    if (extensions_.offers("AUTH", "PLAIN")) {
      CO_TRY_STATUS(expect(co_await ask("AUTH PLAIN"), 3, "the login", kAdvice));
      last = '\0' + user + '\0' + last;
    } else if (extensions_.offers("AUTH", "LOGIN")) {
      CO_TRY_STATUS(expect(co_await ask("AUTH LOGIN"), 3, "the login", kAdvice));
      CO_TRY_STATUS(expect(co_await ask(to_base64(user)), 3, "the login", kAdvice));
    } else {
      co_return failure("offers neither AUTH PLAIN nor AUTH LOGIN: enable one of them, or omit the login");
    }
    CO_TRY_STATUS(expect(co_await ask(to_base64(last)), 2, "the login", kAdvice));
    co_return Status{};
  }

  Task<Result<alerts::Reply>> name_recipients() {
    alerts::Reply outcome;
    SmtpReply best{.code = 599};
    const std::vector<std::string>& addresses = request_.to.addressing.mail_to;
    MUST(addresses.size() <= alerts::kRecipientsMax);
    for (size_t i = 0; i < addresses.size(); ++i) {
      const alerts::Recipients bit = 1U << i;
      if (request_.only != 0 && (request_.only & bit) == 0) continue;
      CO_TRY(const SmtpReply reply, co_await ask("RCPT TO:<" + addresses[i] + '>'));
      if (reply.code / 100 != 2) (reply.code / 100 == 4 ? outcome.deferred : outcome.refused) |= bit;
      best.code = std::min(best.code, reply.code);
    }
    CO_TRY_STATUS(expect(best, 2, "every recipient", "check --mail-to, and whether it needs a login"));
    co_return outcome;
  }

  const alerts::Request& request_;
  HttpClient::Options options_;
  HttpClient dialer_;
  Connection connection_;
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

Task<Result<alerts::Reply>> send_mail(std::shared_ptr<AsioLoop> loop, const alerts::Request& request,
                                      const HttpClient::Options& options) {
  SmtpSession session(std::move(loop), request, options);
  co_return co_await session.run();
}

}  // namespace ringlet::client
