// LargeTurns: a large write, or a large page of a read, is in memory several times on its way between nodes: as messages, in sockets'
// buffers, and at each replica. Its request was not charged for those copies, so such work takes turns within an eighth of the memory for
// requests. In the order of coming; one alone always may. Who holds a turn must not wait for another. One shard's executor only.
#pragma once

#include <list>

#include "core/base/limits.h"
#include "core/cluster/quorum.h"
#include "core/env/request_context.h"
#include "core/env/task.h"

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
      const auto place = all_.line_.emplace(all_.line_.end());
      bool in_time = true;
      while (in_time &&
             (place != all_.line_.begin() || (all_.bytes_ > 0 && all_.bytes_ + bytes > context.memory->bytes() / 8)))
        in_time = co_await place->wait_until(context.deadline);
      all_.line_.erase(place);
      all_.call_next();
      if (!in_time) co_return timed_out(0, 1, "other large requests came before this one");
      all_.bytes_ += bytes_ = bytes;
      co_return Status{};
    }
    void end() {
      if (bytes_ == 0) return;
      all_.bytes_ -= std::exchange(bytes_, 0);
      all_.call_next();
    }

   private:
    LargeTurns& all_;
    size_t bytes_ = 0;
  };

 private:
  void call_next() {
    if (!line_.empty()) line_.front().notify_all();
  }
  size_t bytes_ = 0;
  std::list<Event> line_;
};

}  // namespace ringlet
