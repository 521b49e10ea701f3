// Values stay text here. The flag that receives one checks it.
#include "cli/client/profile.h"

#include <algorithm>
#include <vector>

#include "cli/words/nearest.h"
#include "core/base/ascii.h"
#include "net/admin/setup/toml.h"
#include "net/client/node_address.h"

namespace ringlet::cli {
namespace {

std::string variable(const Variables& variables, const std::string& name) {
  const char* const value = variables(name.c_str());
  return value == nullptr ? "" : value;
}

std::optional<std::string> text_of(const toml::node& node) {
  if (const auto* text = node.as_string()) return text->get();
  if (const auto* number = node.as_integer()) return std::to_string(number->get());
  if (const auto* flag = node.as_boolean()) return flag->get() ? "true" : "false";
  return std::nullopt;
}

// Whether `source` names no `owner`, or the one that is in effect.
bool agrees_on(const char* owner, const ConnectionSettings& source, const ConnectionSettings& chosen) {
  const auto own = source.find(owner), in_effect = chosen.find(owner);
  return own == source.end() || in_effect == chosen.end() || own->second.value == in_effect->second.value;
}

bool applies(const std::string& flag, const ConnectionSettings& source, const ConnectionSettings& chosen) {
  if (chosen.contains(flag)) return false;
  if (flag == "tls-key") return agrees_on("tls-cert", source, chosen);
  if (!flag.starts_with("password")) return true;
  return !chosen.contains("password") && !chosen.contains("password-file") && agrees_on("user", source, chosen);
}

}  // namespace

ConnectionSettings settings_of(const Variables& variables) {
  ConnectionSettings settings;
  for (const char* flag : kConnectionFlags) {
    std::string name = "RINGLET_CLI_" + upper_case(flag);
    std::ranges::replace(name, '-', '_');
    if (std::string value = variable(variables, name); !value.empty()) settings[flag] = {std::move(value), name};
  }
  return settings;
}

std::string profile_path(const std::string& name_or_path, const Variables& variables) {
  if (name_or_path.contains('/') || name_or_path.ends_with(".toml")) return name_or_path;
  std::string directory = variable(variables, "XDG_CONFIG_HOME");
  if (const std::string home = variable(variables, "HOME"); directory.empty() && !home.empty())
    directory = home + "/.config";
  return directory.empty() ? "" : directory + "/ringlet/" + name_or_path + ".toml";
}

Result<ConnectionSettings> read_profile(std::string_view text, const std::string& path) {
  const auto place = [&path](const toml::source_region& at) {
    return path + ", line " + std::to_string(at.begin.line);
  };
  const toml::parse_result parsed = toml::parse(text, path);
  if (parsed.failed())
    return fail(Errc::config, place(parsed.error().source()) + ": " + std::string(parsed.error().description()) +
                                  "; write settings as in host = \"10.0.0.7\"");
  const std::vector<std::string> known(std::begin(kConnectionFlags), std::end(kConnectionFlags));
  ConnectionSettings settings;
  for (const auto& [key, node] : parsed.table()) {
    const std::string name(key.str());
    const auto wrong = [&](const std::string& what) { return fail(Errc::config, place(key.source()) + ": " + what); };
    if (std::ranges::find(known, name) == known.end())
      return wrong("unknown setting '" + name + "'" + did_you_mean(name, known));
    if (name == "password") return wrong("a profile holds no password: name a file in password-file");
    std::string value = text_of(node).value_or("");
    if (value.empty()) return wrong(name + " must be a text that is not empty, a number, true or false");
    const bool is_file = name == "password-file" || name.starts_with("tls-");
    if (is_file && !value.starts_with('/')) value.insert(0, path.substr(0, path.rfind('/') + 1));
    settings[name] = {std::move(value), place(key.source())};
  }
  return settings;
}

Result<ConnectionSettings> defaults_for(const ConnectionSettings& given, std::span<const ConnectionSettings> sources) {
  ConnectionSettings chosen = given, added;
  for (const ConnectionSettings& source : sources)
    for (const auto& [flag, setting] : source)
      if (applies(flag, source, chosen)) added[flag] = chosen[flag] = setting;
  if (const auto host = added.find("host"); host != added.end()) {
    const auto address = parse_host_port(host->second.value);
    if (!address) return fail(Errc::config, host->second.origin + ": " + address.error().detail);
    if (address->port)
      return fail(Errc::config, host->second.origin + ": the host must have no port, because commands use two: " +
                                    "set port (CQL) and http-port separately");
  }
  return added;
}

}  // namespace ringlet::cli
