// A signal that arrives between a look at the flag and the wait would be forgotten: each is sent again by a timer until it is seen.
#include "net/client/interrupt.h"

#include <signal.h>
#include <sys/time.h>

namespace ringlet::cli {
namespace {

volatile sig_atomic_t interrupted = 0, is_watching = 0;

void wake_every(long ms) {
  const timeval pause{0, ms * 1000};
  const itimerval timer{pause, pause};
  setitimer(ITIMER_REAL, &timer, nullptr);
}

void remember(int signal_number) {
  if (signal_number != SIGINT) return;
  interrupted = 1;
  wake_every(50);
}

struct sigaction before_interrupt, before_alarm;

void handle(int signal_number, struct sigaction& before) {
  struct sigaction action{};
  action.sa_handler = remember;  // without SA_RESTART: what waits returns
  sigaction(signal_number, &action, &before);
}

}  // namespace

InterruptWatch::InterruptWatch() {
  interrupted = 0;
  is_watching = 1;
  handle(SIGALRM, before_alarm);
  handle(SIGINT, before_interrupt);
}

InterruptWatch::~InterruptWatch() {
  is_watching = 0;
  wake_every(0);
  sigaction(SIGINT, &before_interrupt, nullptr);
  sigaction(SIGALRM, &before_alarm, nullptr);
}

bool was_interrupted() { return interrupted != 0; }
bool is_interrupting() { return is_watching != 0 && interrupted != 0; }

}  // namespace ringlet::cli
