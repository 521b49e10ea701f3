// The thread also compresses, so that the shard's clients do not wait for that.
#include "net/client/url_poster.h"

#include <atomic>
#include <chrono>
#include <optional>
#include <utility>

#include "core/compression/deflate.h"
#include "core/env/executor.h"
#include "core/features/spec/remote_url.h"
#include "core/features/spec/response_body.h"
#include "net/client/address_rule.h"
#include "net/client/http_client.h"

namespace ringlet::client {
namespace {

class HttpUrlPoster final : public UrlPoster {
 public:
  HttpUrlPoster(const UplinkSettings& settings, const Clock& clock, const Proxy& proxy)
      : clock_(clock),
        url_(settings.url),
        authorization_(settings.user.empty() && settings.password.empty()
                           ? settings.authorization
                           : basic_authorization(settings.user, settings.password)),
        is_json_(settings.format == UplinkFormat::json),
        options_({.ca_pem = settings.authority,
                  .ca_flag = "--to-ca",
                  .waits = {.cancelled = &stopped_},
                  .proxy = proxy,
                  .address_rule = check_destination_address,
                  .keeps_connection = true,
                  .resets_connection = true,
                  .certificate_pem = settings.certificate,
                  .key_pem = settings.key}) {}

  Task<Result<UrlResponse>> post(std::string body, Instant deadline) override {
    if (stopped_) co_return fail(Errc::cancelled, "the uplink is stopping");
    if (!thread_) {
      CO_TRY(thread_, AsioThread::of_caller());
      client_.emplace(thread_->loop(), options_);
    }
    Executor& home = *Executor::current();
    co_await thread_->hop();
    Result<UrlResponse> response = co_await post_now(body, deadline);
    co_await home.hop();
    wire_bytes_ = std::max(wire_bytes_, client_->wire_bytes());
    co_return response;
  }

  uint64_t wire_bytes() const override { return wire_bytes_; }
  void stop() override { stopped_ = true; }

 private:
  Task<Result<UrlResponse>> post_now(const std::string& body, Instant deadline) {
    CO_TRY(SecretUrl parsed, parse_secret_url(url_));
    // Otherwise VictoriaMetrics guesses the unit, and misdates the readings of a clock that began in 1970.
    if (std::string& query = parsed.url.query; !is_json_ && !('&' + query).contains("&precision="))
      query += query.empty() ? "precision=ns" : "&precision=ns";
    const char* const content_type = is_json_ ? "application/x-ndjson" : "text/plain; charset=utf-8";
    Bytes packed = pack_gzip(body);
    const HttpRequest request{
        .method = "POST",
        .url = std::move(parsed.url),
        .headers = {{"User-Agent", "ringlet"}, {"Content-Type", content_type}, {"Content-Encoding", "gzip"}},
        .authorization = authorization_,
        .body_bytes = packed.size(),
        .body = [&packed]() -> Result<Bytes> { return std::exchange(packed, {}); }};
    client_->set_deadline(std::chrono::steady_clock::now() + std::chrono::nanoseconds((deadline - clock_.now()).nanos));
    CO_TRY(const auto response, co_await client_->send(request));
    const HttpHead& head = response->head();
    UrlResponse answer{.status = head.status,
                       .retry_after = seconds(retry_after_seconds(head.header("retry-after"), head.header("date"),
                                                                  clock_.wall().raw / 1000)),
                       .content_type = std::string(head.header("content-type")),
                       .server = std::string(head.header("server")),
                       .names_host = !head.header("x-server-hostname").empty()};
    while (answer.body.size() < kResponseBodyBytesMax) {
      CO_TRY(const Bytes piece, co_await response->read());
      if (piece.empty()) break;
      answer.body += piece;
    }
    co_return answer;
  }

  const Clock& clock_;
  const std::string url_, authorization_;
  const bool is_json_;
  std::atomic<bool> stopped_ = false;
  const HttpClient::Options options_;
  std::shared_ptr<AsioThread> thread_;  // from the first request on
  std::optional<HttpClient> client_;
  uint64_t wire_bytes_ = 0;
};

}  // namespace

std::unique_ptr<UrlPoster> make_url_poster(const UplinkSettings& settings, const Clock& clock, const Proxy& proxy) {
  return std::make_unique<HttpUrlPoster>(settings, clock, proxy);
}

}  // namespace ringlet::client
