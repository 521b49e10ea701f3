// What every verb that speaks with a node takes to log in there.
#pragma once

#include <string>

#include "cli/words/command_line.h"
#include "core/base/result.h"

namespace ringlet::cli {

struct LoginFlags {
  std::string user, password, password_file;
};
void add_login_flags(Verb& command, LoginFlags& flags);

// From the flag or the file; a user without either is asked for it where there is a terminal. Errc::config where the file is no such.
Result<std::string> password_of(const LoginFlags& flags);

}  // namespace ringlet::cli
