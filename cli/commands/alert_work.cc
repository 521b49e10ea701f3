// Every request has the members of the flags that were given.
#include "cli/commands/alert_work.h"

#include <cstdio>

#include "core/base/json.h"

namespace ringlet::cli {

AlertWork::AlertWork() : storage(std::make_shared<Json>(Json::object())) {}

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
