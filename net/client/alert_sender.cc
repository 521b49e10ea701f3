// The TLS context is made for each request, because the system's CAs take most of a MiB once parsed. Only the first heartbeats keep their clients.
#include "net/client/alert_sender.h"

#include <list>
#include <map>

#include "core/env/executor.h"
#include "core/features/alerts/confirmation.h"
#include "core/features/spec/response_body.h"
#include "core/os/os_host_probe.h"
#include "net/client/address_rule.h"
#include "net/client/http_client.h"
#include "net/client/node_address.h"
#include "net/client/smtp_client.h"

namespace ringlet::client {
namespace {

constexpr size_t kRunningRequestsMax = 2 * alerts::kDeliveriesMax;
constexpr size_t kKeptClientsMax = alerts::kDestinationsLeast;
constexpr std::chrono::seconds kReasonWait{2};  // for the body of a refusal
constexpr std::chrono::seconds kReachWait{8};

// It never fails, because the status has arrived, and a body without a length ends only with the connection.
Task<std::string> start_of_body(HttpResponse& response) {
  std::string body;
  while (body.size() < kResponseBodyBytesMax) {
    const Result<Bytes> piece = co_await response.read();
    if (!piece || piece->empty()) break;
    body += *piece;
  }
  co_return body;
}

class AlertSender final : public alerts::Sender {
 public:
  AlertSender(const Clock& clock, Proxy proxy) : clock_(clock), proxy_(std::move(proxy)) {}

  Task<Result<alerts::Reply>> send(alerts::Request request, Instant deadline) override {
    if (stopped_) co_return fail(Errc::cancelled, "the node is stopping");
    if (running_.size() == kRunningRequestsMax)
      co_return fail(Errc::overloaded, "too many messages are being sent: try again");
    if (!thread_) {
      CO_TRY(thread_, AsioThread::of_caller());
    }
    const auto running = running_.emplace(running_.end(), request.to.name);
    Executor& home = *Executor::current();
    const bool keeps = request.to.format == alerts::Format::heartbeat &&
                       (kept_.size() < kKeptClientsMax || kept_.contains(request.to.name));
    const uint64_t generation = generation_;
    std::unique_ptr<HttpClient> client = keeps ? std::move(kept_[request.to.name]) : nullptr;
    co_await thread_->hop();
    Result<alerts::Reply> reply =
        co_await send_now(request, deadline, keeps ? stopped_ : running->is_cancelled, client);
    if (!keeps) client.reset();
    co_await home.hop();
    if (keeps && generation == generation_) kept_[request.to.name] = std::move(client);
    running_.erase(running);
    co_return reply;
  }

  void stop() override {
    stopped_ = true;
    for (Running& running : running_) running.is_cancelled = true;
  }

  void abandon(const std::string& destination) override {
    for (Running& running : running_)
      if (running.destination == destination) running.is_cancelled = true;
  }

  void close_idle() override {
    kept_.clear();
    ++generation_;
  }

  std::string host_name() const override { return host_name_; }

 private:
  struct Running {
    std::string destination;
    std::atomic<bool> is_cancelled = false;
  };

  Task<Result<alerts::Reply>> send_now(const alerts::Request& message, Instant deadline,
                                       const std::atomic<bool>& is_cancelled,
                                       std::unique_ptr<HttpClient>& client) const {
    const auto until = std::chrono::steady_clock::now() + std::chrono::nanoseconds((deadline - clock_.now()).nanos);
    HttpClient::Options options{
        message.to.ca_pem, "--ca", {.cancelled = &is_cancelled, .deadline = until}, proxy_, check_destination_address};
    if (message.to.format == alerts::Format::email) co_return co_await send_mail(thread_->loop(), message, options);
    options.keeps_connection = message.to.format == alerts::Format::heartbeat;
    if (!client) client = std::make_unique<HttpClient>(thread_->loop(), options);
    client->set_deadline(until);
    HttpRequest request{.headers = {{"User-Agent", "ringlet"}}, .authorization = message.to.authorization};
    CO_TRY(request.url, parse_url(message.to.url));
    if (!message.key.empty()) request.headers.emplace_back("Idempotency-Key", message.key);
    if (!message.content_type.empty()) {
      request.method = "POST";
      request.headers.emplace_back("Content-Type", message.content_type);
      request.body_bytes = message.body.size();
      request.body = [&message]() -> Result<Bytes> { return message.body; };
    }
    CO_TRY(const auto response, co_await client->send(request));
    const HttpHead& head = response->head();
    const alerts::Reply reply{
        static_cast<uint32_t>(head.status),
        retry_after_seconds(head.header("retry-after"), head.header("date"), clock_.wall().raw / 1000),
        parse_http_date_ms(head.header("date")).value_or(0)};
    // A connection is kept only after the end of its response.
    const bool has_end =
        head.status == 204 || !head.header("content-length").empty() || !head.header("transfer-encoding").empty();
    const bool is_judged = head.status / 100 == 2 && !message.to.accepts_any_2xx;
    const bool is_refusal = head.status >= 400;
    if (is_refusal) response->end_by(std::chrono::steady_clock::now() + kReasonWait);
    std::string body;
    if (is_judged || is_refusal || (options.keeps_connection && has_end)) body = co_await start_of_body(*response);
    const std::string_view type = head.header("content-type");
    const Result<alerts::Reply> confirmed = alerts::confirm_delivery(message.to, reply, type, body);
    alerts::Reply outcome = confirmed ? *confirmed : alerts::Reply{.failure = confirmed.error().detail};
    if (outcome.status == 0 || outcome.status >= 400)
      outcome.reason = alerts::excerpt_for(message.to).of_body(type, body);
    co_return outcome;
  }

  const Clock& clock_;
  const Proxy proxy_;
  std::atomic<bool> stopped_ = false;
  std::list<Running> running_;
  std::shared_ptr<AsioThread> thread_;
  const std::string host_name_ = OsHostProbe().host_name();
  std::map<std::string, std::unique_ptr<HttpClient>> kept_;  // by destination; null while it is in use
  uint64_t generation_ = 0;                                  // of the heartbeats' settings
};

Task<Status> connect_to(std::shared_ptr<AsioLoop> loop, const alerts::Destination& destination, const Proxy& proxy) {
  CO_TRY(const SecretUrl parsed,
         alerts::is_mail_url(destination.url) ? parse_mail_url(destination.url) : parse_secret_url(destination.url));
  const SocketWaits waits{.deadline = std::chrono::steady_clock::now() + kReachWait};
  HttpClient client(std::move(loop), {destination.ca_pem, "--ca", waits, proxy, check_destination_address});
  CO_TRY_STATUS(co_await client.connect(parsed.url));
  co_return Status{};
}

Status prepare_mail_url(alerts::Destination& destination) {
  TRY(const SecretUrl parsed, parse_mail_url(destination.url));
  TRY_STATUS(check_destination_address(parsed.url.host));
  if (!parsed.password.empty() && !destination.password.empty())
    return fail(Errc::config, "specify the password either in the URL or in a file, not both");
  if (!parsed.user.empty()) destination.addressing.mail_user = parsed.user;
  if (!parsed.password.empty()) destination.password = parsed.password;
  destination.url = (parsed.url.tls ? "smtps://" : "smtp://") + cli::join_host_port(parsed.url.host, parsed.url.port);
  return {};
}

Status prepare_web_url(alerts::Destination& destination) {
  TRY(const SecretUrl parsed, parse_secret_url(destination.url));
  TRY_STATUS(check_destination_address(parsed.url.host));
  if (!parsed.user.empty() || !parsed.password.empty()) {
    if (!destination.authorization.empty())
      return fail(Errc::config, "specify either a login in the URL or an authorization, not both");
    destination.authorization = basic_authorization(parsed.user, parsed.password);
  }
  destination.url = parsed.url.shown() + (parsed.url.query.empty() ? "" : "?") + parsed.url.query;
  if (!destination.ca_pem.empty() && !parsed.url.tls)
    return fail(Errc::config, "a CA needs a URL that begins with https://");
  return {};
}

}  // namespace

std::shared_ptr<alerts::Sender> make_alert_sender(const Clock& clock, Proxy proxy) {
  return std::make_shared<AlertSender>(clock, std::move(proxy));
}

Task<Status> reach_destination(alerts::Destination destination, Proxy proxy) {
  CO_TRY(const std::shared_ptr<AsioThread> thread, AsioThread::of_caller());
  Executor& home = *Executor::current();
  co_await thread->hop();
  Status connected = co_await connect_to(thread->loop(), destination, proxy);
  co_await home.hop();
  co_return connected;
}

Status prepare_destination(alerts::Destination& destination) {
  TRY_STATUS(alerts::is_mail_url(destination.url) ? prepare_mail_url(destination) : prepare_web_url(destination));
  if (destination.ca_pem.empty()) return {};
  if (const auto context = TlsContext::make(TlsContext::Client{destination.ca_pem, {}}); !context)
    return fail(context.error());
  return {};
}

}  // namespace ringlet::client
