// The settings of `ringlet serve`: one line of the table in serve_settings.cc makes the flag, the name in the TOML file, and what
// --help, the man page and shell completion say of it.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <variant>

#include "cli/serve/serve_config.h"
#include "cli/words/command_line.h"

namespace ringlet::cli {

struct Setting {
  using Member =
      std::variant<std::string ServeConfig::*, bool ServeConfig::*, uint16_t ServeConfig::*, uint32_t ServeConfig::*>;
  const char* group;  // the heading that help shows it under
  const char* name;   // the flag without its dashes
  Member member;
  const char*
      value;  // what help shows for the value: a word, or the choices as "on|off"; "" for a switch without a value
  const char* help;
};
std::span<const Setting> serve_settings();
std::string shown_settings(const ServeConfig& config);  // a line for each one that was given, without secrets

// A TOML file's text. Errc::config names the file, the line and the setting.
Status read_settings(std::string_view text, const std::string& path, ServeConfig& config);

// Flags write into `flags`; merge_settings() then joins what was given of them with the environment and the file, in that order of precedence.
void add_serve_flags(Verb& command, ServeConfig& flags);
Result<ServeConfig> merge_settings(const Verb& command, const ServeConfig& flags);

Status check_texts(
    const ServeConfig& config);  // sizes are sizes, and a setting with choices holds one of them, or nothing

}  // namespace ringlet::cli
