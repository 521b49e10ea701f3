// WaitingLine: first come, first served, for a resource that its owner counts. Only the first in line looks whether there is room, so
// that small demands do not pass a large one for ever. A waiter whose deadline passes leaves the line. On one executor.
#pragma once

#include <list>

#include "core/env/event.h"
#include "core/env/task.h"

namespace ringlet {

class WaitingLine {
 public:
  // True: the caller is first and `has_room()`, and takes its part before it suspends again. False: the deadline passed.
  template <class HasRoom>
  Task<bool> wait(HasRoom has_room, Instant deadline) {
    const auto place = line_.emplace(line_.end());
    bool in_time = true;
    while (in_time && (place != line_.begin() || !has_room())) in_time = co_await place->wait_until(deadline);
    line_.erase(place);
    call_next();
    co_return in_time;
  }
  void call_next() {  // whenever there may be more room
    if (!line_.empty()) line_.front().notify_all();
  }

 private:
  std::list<Event> line_;
};

}  // namespace ringlet
