// What to add to the message of a failed login. It never quotes the password. Pure.
#pragma once

#include <string_view>

#include "core/base/blanks.h"

namespace ringlet::cli {

inline const char* advice_on_password(std::string_view password) {
  if (without_blanks(password).size() == password.size()) return "";
  return "; the password or token begins or ends with a space, which counts as part of it: remove the space";
}

}  // namespace ringlet::cli
