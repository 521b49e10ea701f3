// A process has one terminal, so what was found of it lies in a global, where a signal's handler can reach it.
#include "cli/shell/terminal/raw_terminal.h"

#include <signal.h>
#include <unistd.h>

#include <initializer_list>

namespace ringlet::cli {
namespace {

termios found;  // for the handler, which is given nothing

void end_by(int signal_number) {
  tcsetattr(STDIN_FILENO, TCSANOW, &found);
  signal(signal_number, SIG_DFL);
  raise(signal_number);
}

}  // namespace

RawTerminal::RawTerminal() {
  tcgetattr(STDIN_FILENO, &found);
  raw_ = found;
  raw_.c_iflag &= ~static_cast<tcflag_t>(ICRNL | INLCR | IXON);
  raw_.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO | IEXTEN);
  raw_.c_cc[VMIN] = 1;
  raw_.c_cc[VTIME] = 0;
  for (const int ending : {SIGTERM, SIGHUP, SIGQUIT}) signal(ending, end_by);
  signal(SIGINT, SIG_IGN);  // whoever runs a statement watches for it
}

RawTerminal::~RawTerminal() {
  give_back();
  for (const int ending : {SIGTERM, SIGHUP, SIGQUIT, SIGINT}) signal(ending, SIG_DFL);
}

void RawTerminal::set(bool signals) {
  termios mode = raw_;
  if (!signals) mode.c_lflag &= ~static_cast<tcflag_t>(ISIG);
  tcsetattr(STDIN_FILENO, TCSADRAIN, &mode);
}

void RawTerminal::take_every_key() { set(false); }
void RawTerminal::let_signals_through() { set(true); }
void RawTerminal::give_back() { tcsetattr(STDIN_FILENO, TCSADRAIN, &found); }

}  // namespace ringlet::cli
