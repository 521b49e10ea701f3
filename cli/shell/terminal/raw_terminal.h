// RawTerminal: while it lives, keys come one by one and are not echoed. What it found is put back when it goes, and when a signal ends
// the process.
//
// Editing takes every key; while a statement runs, ctrl-c and ctrl-z are signals again, and keys that come meanwhile wait.
#pragma once

#include <termios.h>

namespace ringlet::cli {

class RawTerminal {
 public:
  RawTerminal();
  ~RawTerminal();
  RawTerminal(const RawTerminal&) = delete;
  void take_every_key();
  void let_signals_through();
  void give_back();  // as it was found, until one of the above

 private:
  void set(bool signals);
  termios raw_{};
};

}  // namespace ringlet::cli
