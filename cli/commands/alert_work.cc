// The name of a flag's value, such as DURATION or FILE, decides how it is read.
#include "cli/commands/alert_work.h"

#include <cmath>
#include <cstdio>
#include <cstdlib>

#include "cli/client/text_input.h"
#include "cli/sizes.h"
#include "core/base/json.h"
#include "core/base/utf8.h"

namespace ringlet::cli {
namespace {

std::string without_outer(std::string text, const char* characters) {
  text.erase(text.find_last_not_of(characters) + 1);
  text.erase(0, text.find_first_not_of(characters));
  return text;
}

Status take_alert_flag(AlertWork& work, const AlertFlag& flag, const std::string& text) {
  Json& member = work.body[work.action == "mute" ? "seconds" : flag.member];
  if (flag.value == "DURATION") {
    TRY(member, parse_seconds(text == "0" ? "0s" : text));
  } else if (flag.value == "NUMBER") {
    char* end = nullptr;
    const double number = std::strtod(text.c_str(), &end);
    if (text.empty() || *end != '\0' || !std::isfinite(number))
      return fail(Errc::config, "'" + printable(text) + "' is not a number such as 90 or -17.5");
    member = number;
  } else if (flag.value == "FILE") {
    TRY(std::string content, read_text_file(text));
    content = without_outer(content, std::string_view(flag.member) == "password" ? "\r\n" : " \t\r\n");
    if (content.empty()) return fail(Errc::config, text + " is empty");
    member = content;
  } else {
    member = text;
  }
  return {};
}

}  // namespace

AlertWork::AlertWork() : storage(std::make_shared<Json>(Json::object())) {}

void AlertWork::add_flags(Verb& to_verb, std::span<const AlertFlag> more) {
  for (const AlertFlag& flag : more) {
    flags.push_back(flag);
    to_verb.add_option(flag.name, &values[flag.name], flag.help)->type_name(std::string(flag.value));
  }
}

Status take_alert_flags(AlertWork& work) {
  for (const AlertFlag& flag : work.flags) {
    if (!work.has(flag.name)) continue;
    if (const Status taken = take_alert_flag(work, flag, work.values[flag.name]); !taken)
      return fail(Errc::config, flag.name + (": " + taken.error().detail));
  }
  if (work.accepts_any_2xx || work.needs_confirmation) work.body["accept_any_2xx"] = work.accepts_any_2xx;
  if (work.has("--to")) work.body["to"] = Json::array();
  for (const std::string& names : work.to)
    for (const std::string& name : split_list(names)) work.body["to"].push_back(name);
  for (const std::string& addresses : work.mail_to)
    for (const std::string& address : split_list(addresses))
      work.body["mail_to"].push_back(without_outer(address, " "));
  return {};
}

Result<std::string> get(const AlertWork& work, const std::string& path) {
  return ask_admin(work.admin.address, "GET", "/api/v1/alerts" + path);
}

Result<std::string> send(const AlertWork& work, const char* method, const std::string& path, Json body) {
  body.update(work.body);
  return ask_admin(work.admin.address, method, "/api/v1/alerts" + path,
                   body.dump(-1, ' ', false, Json::error_handler_t::replace));
}

Result<std::string> send(const AlertWork& work, const char* method, const std::string& path) {
  return send(work, method, path, Json::object());
}

int show(const AlertWork& work, const Result<std::string>& response, std::string (*text)(const Json&)) {
  return print_answer(response, work.admin.json, [text](const Json& json) { std::fputs(text(json).c_str(), stdout); });
}

}  // namespace ringlet::cli
