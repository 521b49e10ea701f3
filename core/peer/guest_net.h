// GuestNet: requests to a node of a ring that this node does not belong to. net/peer implements it with TLS, and tests/sim simulates it.
#pragma once

#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/env/clock.h"
#include "core/env/task.h"

namespace ringlet {

class GuestNet {
 public:
  virtual ~GuestNet() = default;

  // Sends one question (admission.h) to HOST:PORT. The node there must have a certificate signed by `authority`, unless that is empty.
  // From a shard's executor.
  virtual Task<Result<Bytes>> ask_as_guest(std::string address, std::string authority, Bytes question,
                                           Instant deadline) = 0;
  // The same, but the question is sent only to a node that proves that it has `key` (NodeKey::key).
  virtual Task<Result<Bytes>> ask_key_holder(std::string address, std::string key, Bytes question,
                                             Instant deadline) = 0;
  // The first few addresses of a host, and at least one. It can take seconds.
  virtual Task<Result<std::vector<std::string>>> resolve(std::string host) = 0;
  virtual Result<std::string> fingerprint_of(
      const std::string& certificate) const = 0;  // SHA-256, in hexadecimal digits
};

}  // namespace ringlet
