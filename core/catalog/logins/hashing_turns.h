// HashingTurns: one password is hashed at a time, and the addresses take turns. Whoever asks a lot waits for itself: a login from
// elsewhere waits for one hash of each other address at most.
// All on one executor.
#pragma once

#include <list>
#include <string>

#include "core/env/event.h"
#include "core/env/task.h"

namespace ringlet {

class HashingTurns {
 public:
  Task<void> take(std::string address);
  void pass_on();

 private:
  struct Waiter {
    Event called;
    bool has_turn = false;
  };
  struct Queue {
    std::string address;
    std::list<Waiter*> waiters;
  };
  std::list<Queue> queues_;  // in the order of their next turns; none is empty
  bool taken_ = false;
};

}  // namespace ringlet
