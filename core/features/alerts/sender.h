// Sender: makes the HTTP requests of alerts. net/client has the real one, and the simulator one that fails in every way.
#pragma once

#include "core/env/clock.h"
#include "core/env/task.h"
#include "core/features/alerts/destination.h"

namespace ringlet::alerts {

struct Request {
  Destination to;              // its URL is complete, including Alertmanager's path
  std::string content_type{};  // empty: a GET without a body. Otherwise a POST
  std::string body{};
  std::string key{};  // hexadecimal digits for the header Idempotency-Key, or empty
};

// Called on shard 0's executor, and resumes there.
class Sender {
 public:
  virtual ~Sender() = default;
  // Returns the response's status, whatever it is, by the deadline. Users see an error's text, so it must contain neither a secret nor
  // a part of the response. Up to kDestinationsMax + 1 calls run at once, and none may wait for another.
  virtual Task<Result<unsigned>> send(Request request, Instant deadline) = 0;
  virtual void stop() = 0;  // running and later calls fail at once
};

}  // namespace ringlet::alerts
