// ResponsePipe: sends the pieces of a response while the query continues. Pieces for which the client is not ready can wait on disk.
//
// Always holds
//   - the client gets the pieces in order, or the transfer is broken off
//   - one piece is in memory
#pragma once

#include <optional>

#include "core/env/event.h"
#include "core/env/scratch_file.h"
#include "core/env/task_group.h"
#include "net/http/responder.h"

namespace ringlet::http {

class ResponsePipe {
 public:
  ResponsePipe(Env& env, Responder& responder) : env_(env), responder_(responder) {}

  const Status& status() const { return status_; }
  bool is_busy() const { return is_busy_; }
  Event& became_idle() { return became_idle_; }
  bool is_spooling() const { return spool_ && can_spool_; }

  void send(const Response& piece);  // REQUIRES: it is not busy
  Task<bool> spool(BytesView body);  // false: the disk does not take it. REQUIRES: it is busy
  Task<void> drain();                // must be awaited in the end

 private:
  void start();
  Task<void> run();
  Task<Status> send_all();

  Env& env_;
  Responder& responder_;
  Response piece_;
  std::optional<ScratchFile> spool_;
  uint64_t sent_ = 0;  // of the spool
  Instant deadline_ = kNever;
  Status status_;
  bool is_busy_ = false, can_spool_ = true;
  Event became_idle_;
  TaskGroup sending_;
};

}  // namespace ringlet::http
