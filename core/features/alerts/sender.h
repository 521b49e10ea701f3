// Sender: makes the HTTP requests and sends the e-mail of alerts. net/client has the real one, and the simulator one that fails in every way.
#pragma once

#include "core/env/clock.h"
#include "core/env/task.h"
#include "core/features/alerts/destination.h"

namespace ringlet::alerts {

using Recipients = uint32_t;  // one bit for each address of `mail_to`

struct Request {
  Destination to;              // its URL is complete, including Alertmanager's path
  std::string content_type{};  // empty: a GET without a body. Otherwise a POST
  std::string body{};
  std::string key{};    // hexadecimal digits for the header Idempotency-Key, or empty
  Recipients only = 0;  // 0: all
};

struct Reply {
  uint32_t status = 0;  // of HTTP, or SMTP's reply to the message itself
  uint32_t retry_after_s = 0;
  int64_t date_ms = 0;                   // the receiver's clock; 0: unknown
  Recipients refused = 0, deferred = 0;  // permanently and temporarily, while others were accepted
  bool is_from_body = false;             // of a 2xx response, which named the status; not sent to peers

  // These are not sent to peers either.
  std::string failure{};  // with the status 0: what went wrong, in Ringlet's words
  std::string reason{};   // an Excerpt of the receiver's words, for administrators only
};

// A refused login is not tried again sooner, because servers lock an account after a few.
inline constexpr uint32_t kRefusedLoginWaitSeconds = 600;

inline constexpr size_t kDeliveriesMax = 32;  // at once, because each may need a MiB for TLS

// Called on shard 0's executor, and resumes there.
class Sender {
 public:
  virtual ~Sender() = default;
  // Returns the reply, whatever its status, by the deadline. Over HTTP it has passed confirm_delivery() (confirmation.h).
  // Users see an error's text, so it must contain neither a secret nor
  // a part of the response, which belongs in `reason`. Up to 2 * kDeliveriesMax calls run at once, with tests, and none may wait for another.
  virtual Task<Result<Reply>> send(Request request, Instant deadline) = 0;
  virtual void stop() = 0;                                     // running and later calls fail at once
  virtual void abandon(const std::string& /*destination*/) {}  // its running calls fail with Errc::cancelled
  virtual void close_idle() {}                                 // the destinations have changed
  virtual std::string host_name() const { return {}; }
};

}  // namespace ringlet::alerts
