// Each setting may appear once, so that a later `confirm = no` cannot be overlooked.
#include "cli/gateway/recovery_order.h"

#include <algorithm>
#include <set>

#include "core/base/ascii.h"

namespace ringlet::cli {
namespace {

// In lower case, without comments and without the blanks around separators.
std::string normalized(std::string_view line) {
  std::string text;
  bool after_blank = false;
  for (const char c : line.substr(0, line.find('#'))) {
    const bool is_blank = c == ' ' || c == '\t';
    const bool follows_word = !text.empty() && text.back() != '=' && text.back() != ',';
    if (after_blank && follows_word && !is_blank && c != '=' && c != ',') text += ' ';
    if (!is_blank) text += c == '_' ? '-' : to_lower(c);
    after_blank = is_blank;
  }
  return text;
}

Result<std::string> flag_of(const std::string& name, const std::string& value) {
  if (name == "survivors") {
    if (value.empty() || value.starts_with('-') ||
        value.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.:-[],") != std::string::npos)
      return fail(Errc::invalid, "survivors must be addresses separated by commas, such as 10.0.0.7,10.0.0.8");
    return " --survivors " + value;
  }
  if (name != "confirm" && name != "accept-data-loss")
    return fail(Errc::invalid, "'" + name + "' is not one of the settings survivors, accept_data_loss and confirm");
  if (value == "no") return "";
  if (value != "yes") return fail(Errc::invalid, name + " must be set to yes or no");
  return name == "confirm" ? " --yes" : " --accept-data-loss";
}

}  // namespace

Result<std::string> recovery_flags(std::string_view text) {
  std::string flags;
  std::set<std::string> seen;
  while (!text.empty()) {
    const size_t end = std::min(text.find_first_of("\r\n"), text.size());
    const std::string line = normalized(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.empty()) continue;
    const std::string name = line.substr(0, line.find('='));
    TRY(const std::string flag, flag_of(name, line.substr(std::min(name.size() + 1, line.size()))));
    if (!seen.insert(name).second) return fail(Errc::invalid, name + " is set twice; remove one of the lines");
    flags += flag;
  }
  return flags;
}

}  // namespace ringlet::cli
