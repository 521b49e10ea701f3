// Defaults for the connection flags, from environment variables and from a profile file. Pure.
//
// Always holds
//   - a flag on the command line wins over a variable, and a variable over the profile
//   - a password is used only for the user that it was stored with, and a key only for its certificate
#pragma once

#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace ringlet::cli {

// The flags without their dashes, which are also the settings of a profile.
inline constexpr const char* kConnectionFlags[] = {"host",          "port", "http-port", "user",     "password",
                                                   "password-file", "tls",  "tls-ca",    "tls-cert", "tls-key"};

struct ConnectionSetting {
  std::string value;
  std::string origin;  // for errors: a variable's name, or a file and line
};
using ConnectionSettings = std::map<std::string, ConnectionSetting>;  // by flag

using Variables = std::function<const char*(const char* name)>;  // as getenv

// RINGLET_CLI_HOST and so on. Kubernetes sets RINGLET_PORT for a service named ringlet, hence the longer prefix.
ConnectionSettings settings_of(const Variables& variables);

// A name stands for NAME.toml in the user's configuration directory. Empty if there is no such directory.
std::string profile_path(const std::string& name_or_path, const Variables& variables);

// Relative file names are taken from the profile's directory. Errors are Errc::config.
Result<ConnectionSettings> read_profile(std::string_view text, const std::string& path);

// What `sources`, the most important first, add to the flags that were given.
Result<ConnectionSettings> defaults_for(const ConnectionSettings& given, std::span<const ConnectionSettings> sources);

}  // namespace ringlet::cli
