// LargeTurns: a large write, or a large page of a read, is in memory several times on its way between nodes: as messages, in sockets'
// buffers, and at each replica. Its request was not charged for those copies, so such work takes turns within an eighth of the memory for
// requests. In the order of coming; one alone always may. Who holds a turn must not wait for another. One shard's executor only.
#pragma once

#include "core/base/limits.h"
#include "core/env/request_context.h"
#include "core/env/waiting_line.h"
#include "core/ring/quorum.h"

namespace ringlet {

class LargeTurns {
 public:
  static bool is_large(size_t bytes, const RequestContext& context) {
    return bytes > kRequestBytesCharged && context.memory != nullptr;
  }

  class Turn {
   public:
    explicit Turn(LargeTurns& all) : all_(all) {}
    Turn(const Turn&) = delete;
    ~Turn() { end(); }

    // REQUIRES: is_large(). Errc::timeout at the request's deadline.
    Task<Status> begin(size_t bytes, const RequestContext& context) {
      const auto has_room = [&] { return all_.bytes_ == 0 || all_.bytes_ + bytes <= context.memory->bytes() / 8; };
      const bool in_time = co_await all_.line_.wait(has_room, context.deadline);
      if (!in_time) co_return timed_out(0, 1, "timed out waiting for earlier large requests");
      all_.bytes_ += bytes_ = bytes;
      co_return Status{};
    }
    void end() {
      if (bytes_ == 0) return;
      all_.bytes_ -= std::exchange(bytes_, 0);
      all_.line_.call_next();
    }

   private:
    LargeTurns& all_;
    size_t bytes_ = 0;
  };

 private:
  size_t bytes_ = 0;
  WaitingLine line_;
};

}  // namespace ringlet
