// Responder: lets a handler send a response in pieces, and notice that its client has left.
//
// After the first send(), the body that the handler returns is the last piece. If it returns a status other than 200, the connection ends
// without the final chunk, so that the client knows that the response is incomplete.
#pragma once

#include <atomic>

#include "core/base/result.h"
#include "net/http/http.h"

namespace ringlet::http {

class Responder {
 public:
  // Sends the body of `piece`, and the first time its head too. Waits for a slow client, and fails if it has stalled or left.
  virtual Task<Status> send(const Response& piece) = 0;
  // For long work. The flag is set within a second if the client leaves or the server stops. The connection no longer counts against
  // the server's limit, so the handler must limit how many of its requests call this.
  virtual const std::atomic<bool>& watch_client() = 0;
  virtual void check_client() = 0;  // updates that flag now
  virtual void cancel() = 0;        // sets that flag, and breaks off a response that has begun

 protected:
  ~Responder() = default;
};

}  // namespace ringlet::http
