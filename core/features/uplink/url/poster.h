// UrlPoster: makes the HTTP requests of an uplink to a URL. net/client has the real one, and the simulator one that fails.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/result.h"
#include "core/env/clock.h"
#include "core/env/task.h"

namespace ringlet {

struct UrlResponse {
  int status = 0;
  std::string body = {};  // its beginning
  Duration retry_after = {};
  std::string content_type = {};
  std::string server = {};  // that header
  bool names_host = false;  // in the header X-Server-Hostname, as VictoriaMetrics does
};

// Called on one executor, one request at a time, and resumes there.
class UrlPoster {
 public:
  virtual ~UrlPoster() = default;
  // Compresses the body and posts it. Users see an error's text, so it contains neither a secret nor a part of the response.
  virtual Task<Result<UrlResponse>> post(std::string body, Instant deadline) = 0;
  virtual uint64_t wire_bytes() const = 0;
  virtual void stop() = 0;  // the current request and later ones fail
};

}  // namespace ringlet
