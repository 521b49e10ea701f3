// One command is sent at a time, and each mail has its own connection.
#include "net/client/smtp_client.h"

#include <algorithm>
#include <array>

#include "core/base/must.h"
#include "core/catalog/logins/base64.h"
#include "core/features/alerts/confirmation.h"
#include "net/client/smtp_protocol.h"

namespace ringlet::client {
namespace {

using std::chrono::minutes;

// A client that gives up sooner after the final dot sends duplicates, because the server may have taken the message.
constexpr minutes kSmtpCommandWait{5}, kSmtpDataWait{2}, kSmtpFinalWait{10};
constexpr std::chrono::seconds kSmtpQuitWait{1};
constexpr int kSmtpBlockSecondsMax = 180;

const char* login_advice_for(const SmtpReply& reply) {
  const std::string_view code = reply.enhanced_code();
  if (code == "5.7.30" || code == "5.7.139")
    return "Microsoft 365 answers so if it has switched off logins with a password. Send without a login to the "
           "domain's MX host on port 25, as the manual's page on alerts describes";
  return "check --mail-user and the password, which may have to be an app password";
}

class SmtpSession {
 public:
  SmtpSession(std::shared_ptr<AsioLoop> loop, const alerts::Request& request, const HttpClient::Options& options)
      : request_(request), options_(options), dialer_(std::move(loop), options) {}

  Task<alerts::Reply> run() {
    if (const Status sent = co_await submit(); !sent) outcome_.failure = sent.error().detail;
    co_return outcome_;
  }

 private:
  Task<Status> submit() {
    CO_TRY_STATUS(co_await open());
    if (!request_.to.password.empty()) CO_TRY_STATUS(co_await log_in());
    CO_TRY_STATUS(expect(co_await ask("MAIL FROM:<" + request_.to.addressing.mail_from + '>'), 2, "the sender",
                         "check --mail-from, and whether it needs a login or TLS"));
    CO_TRY_STATUS(co_await name_recipients());
    CO_TRY_STATUS(expect(co_await ask("DATA", kSmtpDataWait), 3, "the start of the message", "check its log"));
    CO_TRY(const SmtpReply reply, co_await ask(smtp_data(request_.body), kSmtpFinalWait));
    outcome_.status = reply.code;
    if (reply.code / 100 != 2) note_reason(reply);
    options_.waits.deadline = deadline_after(kSmtpQuitWait);  // the outcome no longer depends on the server
    std::ignore = co_await ask("QUIT");
    co_return Status{};
  }

  Task<Status> open() {
    CO_TRY(const SecretUrl server, parse_mail_url(request_.to.url));
    dialer_.set_deadline(deadline_after(kSmtpCommandWait));
    auto connected = co_await dialer_.connect(server.url);
    if (!connected && server.url.tls && (server.url.port == 25 || server.url.port == 587))
      connected.error().detail += " (this port usually has STARTTLS, which needs smtp://)";
    CO_TRY(connection_, std::move(connected));
    auto greeting = co_await receive(kSmtpCommandWait);
    if (!greeting && !server.url.tls) greeting.error().detail += " (if this port begins with TLS, it needs smtps://)";
    CO_TRY_STATUS(expect(std::move(greeting), 2, "the connection", "check whether it accepts this machine's address"));
    CO_TRY_STATUS(co_await greet());
    if (server.url.tls || request_.to.addressing.is_without_tls) co_return Status{};
    co_return co_await start_tls(server.url.host);
  }

  SteadyTime deadline_after(std::chrono::seconds wait) const {
    return std::min<SteadyTime>(options_.waits.deadline, std::chrono::steady_clock::now() + wait);
  }

  std::unexpected<Error> failure(const std::string& what) const {
    return fail(Errc::unavailable, "the mail server " + connection_.peer() + ' ' + what);
  }

  void note_reason(const SmtpReply& reply) { outcome_.reason = alerts::excerpt_for(request_.to).of(reply.text); }

  Task<Result<SmtpReply>> receive(minutes wait) {
    const SocketWaits waits{.cancelled = options_.waits.cancelled, .deadline = deadline_after(wait)};
    for (std::string received;;) {
      std::array<char, 2048> piece{};
      CO_TRY(const size_t size, co_await connection_.receive(piece, waits));
      if (size == 0) co_return failure("closed the connection");
      const auto reply = parse_smtp_reply(received.append(piece.data(), size));
      if (!reply) co_return failure("does not speak SMTP: " + reply.error().detail);
      if (reply->has_value()) co_return **reply;
    }
  }

  Task<Result<SmtpReply>> ask(std::string line, minutes wait = kSmtpCommandWait) {
    const SocketWaits waits{kSmtpBlockSecondsMax, options_.waits.cancelled, options_.waits.deadline};
    CO_TRY_STATUS(co_await connection_.send_all(line.append("\r\n"), waits));
    co_return co_await receive(wait);
  }

  Result<SmtpReply> expect(Result<SmtpReply> reply, uint32_t first_digit, const std::string& what,
                           const std::string& advice) {
    if (!reply || reply->code / 100 == first_digit) return reply;
    note_reason(*reply);
    std::string codes = std::to_string(reply->code);
    if (!reply->enhanced_code().empty()) codes.append(" ").append(reply->enhanced_code());
    return failure("rejected " + what + " with the code " + codes + ": " +
                   (reply->code / 100 == 4 ? "it may accept a later attempt" : advice));
  }

  // A box rarely has a name in the DNS, so it gives its address.
  Task<Status> greet() {
    const std::string own = connection_.own_address();
    const std::string line = (own.contains(':') ? "EHLO [IPv6:" : "EHLO [") + own + ']';
    CO_TRY(extensions_, expect(co_await ask(line), 2, "the greeting", "check its log"));
    co_return Status{};
  }

  // A server on this machine usually has a certificate that nobody signed, so TLS is used there only with a CA or a login.
  Task<Status> start_tls(const std::string& host) {
    const bool is_local = !options_.proxy.is_used_for(host) && connection_.leads_to_loopback();
    const bool is_required = !options_.ca_pem.empty() || !is_local;
    const bool is_offered = extensions_.offers("STARTTLS");
    if (!is_required && (!is_offered || request_.to.password.empty())) co_return Status{};
    if (!is_offered)
      co_return failure(
          "does not offer STARTTLS, so nothing was sent: enable TLS there, use smtps://, or allow a relay without a "
          "login with --mail-tls off");
    CO_TRY_STATUS(expect(co_await ask("STARTTLS"), 2, "STARTTLS", "check its log"));
    dialer_.set_deadline(deadline_after(kSmtpCommandWait));
    CO_TRY_STATUS(co_await dialer_.secure(connection_, host));
    co_return co_await greet();
  }

  Task<Status> log_in() {
    MUST(!request_.to.addressing.is_without_tls);
    const std::string& user = request_.to.addressing.mail_user;
    if (extensions_.offers("AUTH", "PLAIN")) {
      CO_TRY_STATUS(co_await ask_for_login("AUTH PLAIN", 3));
      co_return co_await ask_for_login(to_base64('\0' + user + '\0' + request_.to.password), 2);
    }
    if (!extensions_.offers("AUTH", "LOGIN"))
      co_return failure("offers neither AUTH PLAIN nor AUTH LOGIN: enable one of them, or omit the login");
    CO_TRY_STATUS(co_await ask_for_login("AUTH LOGIN", 3));
    CO_TRY_STATUS(co_await ask_for_login(to_base64(user), 3));
    co_return co_await ask_for_login(to_base64(request_.to.password), 2);
  }

  Task<Status> ask_for_login(std::string line, uint32_t first_digit) {
    CO_TRY(const SmtpReply reply, co_await ask(std::move(line)));
    if (reply.code / 100 == 5) outcome_.retry_after_s = alerts::kRefusedLoginWaitSeconds;
    CO_TRY_STATUS(expect(reply, first_digit, "the login", login_advice_for(reply)));
    co_return Status{};
  }

  Task<Status> name_recipients() {
    alerts::Recipients refused = 0, deferred = 0;
    SmtpReply best{.code = 600};
    const std::vector<std::string>& addresses = request_.to.addressing.mail_to;
    MUST(addresses.size() <= alerts::kRecipientsMax);
    for (size_t i = 0; i < addresses.size(); ++i) {
      const alerts::Recipients bit = 1U << i;
      if (request_.only != 0 && (request_.only & bit) == 0) continue;
      CO_TRY(const SmtpReply reply, co_await ask("RCPT TO:<" + addresses[i] + '>'));
      if (reply.code < best.code) best = reply;
      if (reply.code / 100 == 2) continue;
      (reply.code / 100 == 4 ? deferred : refused) |= bit;
      note_reason(reply);
    }
    CO_TRY_STATUS(expect(best, 2, "every recipient", "check --mail-to, and whether it needs a login"));
    outcome_.refused = refused;
    outcome_.deferred = deferred;
    co_return Status{};
  }

  const alerts::Request& request_;
  HttpClient::Options options_;
  HttpClient dialer_;
  Connection connection_;
  SmtpReply extensions_;
  alerts::Reply outcome_;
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

Task<alerts::Reply> send_mail(std::shared_ptr<AsioLoop> loop, const alerts::Request& request,
                              const HttpClient::Options& options) {
  SmtpSession session(std::move(loop), request, options);
  co_return co_await session.run();
}

}  // namespace ringlet::client
