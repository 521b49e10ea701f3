// The TLS context is made for each request, because the system's CAs take most of a MiB once parsed.
#include "net/client/alert_sender.h"

#include "core/os/worker_executor.h"
#include "net/client/address_rule.h"
#include "net/client/http_client.h"

namespace ringlet::client {
namespace {

constexpr size_t kSenderThreadsMax = 2 * alerts::kDestinationsMax;  // a delivery and a test for each

class AlertSender final : public alerts::Sender {
 public:
  AlertSender(const Clock& clock, Proxy proxy) : clock_(clock), proxy_(std::move(proxy)) {}

  Task<Result<unsigned>> send(alerts::Request request, Instant deadline) override {
    if (stopped_) co_return fail(Errc::cancelled, "the node is stopping");
    if (running_ == kSenderThreadsMax) co_return fail(Errc::overloaded, "too many messages are being sent: try again");
    if (idle_.empty()) idle_.push_back(std::make_unique<WorkerExecutor>(clock_, "alerts"));
    std::unique_ptr<WorkerExecutor> worker = std::move(idle_.back());
    idle_.pop_back();
    ++running_;
    Executor& home = *Executor::current();
    co_await worker->hop();
    Result<unsigned> status = send_now(request, deadline);
    co_await home.hop();
    --running_;
    idle_.push_back(std::move(worker));
    co_return status;
  }

  void stop() override { stopped_ = true; }

 private:
  Result<unsigned> send_now(const alerts::Request& message, Instant deadline) const {
    HttpRequest request{.headers = {{"User-Agent", "ringlet"}}, .authorization = message.to.authorization};
    TRY(request.url, parse_url(message.to.url));
    if (!message.key.empty()) request.headers.emplace_back("Idempotency-Key", message.key);
    if (!message.content_type.empty()) {
      request.method = "POST";
      request.headers.emplace_back("Content-Type", message.content_type);
      request.body_bytes = message.body.size();
      request.body = [&message]() -> Result<Bytes> { return message.body; };
    }
    const auto until = std::chrono::steady_clock::now() + std::chrono::nanoseconds((deadline - clock_.now()).nanos);
    HttpClient client(
        {message.to.ca_pem, "--ca", {.cancelled = &stopped_, .deadline = until}, proxy_, check_destination_address});
    TRY(const auto response, client.send(request));
    return static_cast<unsigned>(response->head().status);
  }

  const Clock& clock_;
  const Proxy proxy_;
  std::atomic<bool> stopped_ = false;
  size_t running_ = 0;
  std::vector<std::unique_ptr<WorkerExecutor>> idle_;
};

}  // namespace

std::shared_ptr<alerts::Sender> make_alert_sender(const Clock& clock, Proxy proxy) {
  return std::make_shared<AlertSender>(clock, std::move(proxy));
}

Status prepare_destination(alerts::Destination& destination) {
  TRY(const SecretUrl parsed, parse_secret_url(destination.url));
  TRY_STATUS(check_destination_address(parsed.url.host));
  if (!parsed.user.empty() || !parsed.password.empty()) {
    if (!destination.authorization.empty())
      return fail(Errc::config, "specify either a login in the URL or an authorization, not both");
    destination.authorization = basic_authorization(parsed.user, parsed.password);
  }
  destination.url = parsed.url.shown() + (parsed.url.query.empty() ? "" : "?") + parsed.url.query;
  if (destination.ca_pem.empty()) return {};
  if (!parsed.url.tls) return fail(Errc::config, "a CA needs a URL that begins with https://");
  if (const auto context = TlsContext::make(TlsContext::Client{destination.ca_pem, {}}); !context)
    return fail(context.error());
  return {};
}

}  // namespace ringlet::client
