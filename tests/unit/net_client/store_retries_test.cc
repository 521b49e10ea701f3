// When a request to a store is repeated, and what S3 requests contain.
#include "net/client/store_retries.h"

#include <doctest/doctest.h>

#include "net/client/s3_protocol.h"

namespace ringlet::client {

TEST_SUITE("store_retries") {
  TEST_CASE("pauses double, and end with the patience or after ten retries") {
    using namespace std::chrono_literals;
    CHECK((retry_pause(1, 0ms, 2s) == 100ms));
    CHECK((retry_pause(4, 700ms, 2s) == 800ms));
    CHECK((retry_pause(5, 1500ms, 2s) == 500ms));
    CHECK_FALSE(retry_pause(2, 2000ms, 2s).has_value());
    CHECK_FALSE(retry_pause(11, 0ms, 3600s).has_value());
  }

  TEST_CASE("a lasting error is not retried, and cancelling ends the pause after a transient one") {
    const std::atomic<bool> cancelled{true};
    for (const auto& [code, ends_as] : {std::pair{Errc::io, Errc::io}, {Errc::unavailable, Errc::cancelled}}) {
      int attempts = 0;
      const Status done = StoreRetries({.cancelled = &cancelled, .retry_seconds = 3600}).run([&]() -> Status {
        ++attempts;
        return fail(code, "no");
      });
      CHECK_EQ(done.error().code, ends_as);
      CHECK_EQ(attempts, 1);
    }
  }

  TEST_CASE("an endpoint with {bucket} has the bucket in its host name and not in the path") {
    const Url url = s3_bucket_of({.url = "s3://b/p", .endpoint = "https://{bucket}.s3.example.com"}).value().url;
    CHECK_EQ(url.host, "b.s3.example.com");
    CHECK_EQ(url.path, "/");
  }
}

}  // namespace ringlet::client
