// A profile that is named must exist. The one called "default" is used if it does.
#include "cli/commands/profile_options.h"

#include <unistd.h>

#include <cstdlib>
#include <memory>

#include "cli/client/profile.h"
#include "cli/client/text_input.h"

namespace ringlet::cli {
namespace {

const char* from_environment(const char* name) { return std::getenv(name); }

Result<ConnectionSettings> load_profile(const std::string& flag_value) {
  const char* const named = flag_value.empty() ? from_environment("RINGLET_PROFILE") : flag_value.c_str();
  if (named != nullptr && *named == '\0') return ConnectionSettings{};
  const std::string path = profile_path(named != nullptr ? named : "default", from_environment);
  if (named == nullptr && ::access(path.c_str(), F_OK) != 0) return ConnectionSettings{};
  if (path.empty()) return fail(Errc::config, "HOME is not set: give the profile as the path of its file");
  const auto text = read_text_file(path);
  if (!text) return fail(Errc::config, "cannot load the profile: " + text.error().detail);
  return read_profile(*text, path);
}

Status apply_defaults(Verb& command, const std::string& profile) {
  ConnectionSettings given;
  for (const char* flag : kConnectionFlags)
    if (const Argument* argument = command.find(std::string("--") + flag); argument != nullptr && argument->is_given())
      given[flag].value = argument->text();
  // Variables that were meant for another node must not mix with a profile that this very command names.
  ConnectionSettings sources[2];
  if (profile.empty()) sources[0] = settings_of(from_environment);
  TRY(sources[1], load_profile(profile));
  TRY(const ConnectionSettings defaults, defaults_for(given, sources));
  for (const auto& [flag, setting] : defaults) {
    Argument* const argument = command.find("--" + flag);
    if (const Status taken = argument != nullptr ? argument->take_default(setting.value) : Status{}; !taken)
      return fail(Errc::config, setting.origin + ": " + taken.error().detail);
  }
  return {};
}

}  // namespace

void add_profile_flag(Verb& command) {
  const auto profile = std::make_shared<std::string>();
  command
      .add_option("--profile", profile.get(),
                  "take the connection flags from ~/.config/ringlet/NAME.toml, or from the file at this path")
      ->type_name("NAME");
  command.checks([&command, profile] { return apply_defaults(command, *profile); });
}

}  // namespace ringlet::cli
