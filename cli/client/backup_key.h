// The key of encrypted backups. Every command and setup file derives it from the key file's bytes here, so one file serves them all.
#pragma once

#include <string>

#include "core/base/result.h"
#include "core/catalog/logins/sha256.h"

namespace ringlet::cli {

// In hexadecimal, as the API takes it. An error begins with `name`.
inline Result<std::string> backup_key_of(BytesView file, const std::string& name, Errc if_short) {
  constexpr size_t kFileBytesMin = 32;
  file = file.substr(0, file.find_last_not_of(" \t\r\n") + 1);
  if (file.size() < kFileBytesMin)
    return fail(
        if_short,
        name + " must contain at least 32 random characters; create one with `head -c 32 /dev/urandom | base64`");
  Sha256 hash;
  hash.add(file);
  return hash.finish_as_hex();
}

}  // namespace ringlet::cli
