// A file that holds a password and nothing else; a byte order mark before it and a line's end behind it are not part of it.
#pragma once

#include <string>

#include "core/base/result.h"

namespace ringlet::cli {

// Errc::config where the file cannot be read, or others may read it and the user could change that, or it holds no password.
Result<std::string> read_password_file(const std::string& path);
Result<std::string> password_in(std::string text, const std::string& path);  // of such a file

}  // namespace ringlet::cli
