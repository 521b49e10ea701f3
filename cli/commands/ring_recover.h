// `ringlet ring recover`: its flags, and its plan as text or JSON. core/node/offline/recover_ring.h does the work.
#pragma once

#include <string>
#include <vector>

#include "cli/words/command_line.h"

namespace ringlet::cli {

struct RecoverFlags {
  std::string data, survivors;
  bool yes = false, accept_data_loss = false;
};
void add_recover_flags(Verb& verb, RecoverFlags& flags);

int run_recover(const RecoverFlags& flags, bool as_json);  // the exit code

}  // namespace ringlet::cli
