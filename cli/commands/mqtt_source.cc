// A change waits a few seconds for the first attempt to connect, so that a wrong password shows at once.
#include "cli/commands/mqtt_source.h"

#include <chrono>
#include <cstdio>
#include <thread>
#include <utility>
#include <vector>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/answer.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/base/utf8.h"

namespace ringlet::cli {
namespace {

constexpr const char* kMqttSourcesPath = "/api/v1/mqtt/sources";

std::string filters_in_words(const Json& filters) {
  std::string text;
  for (const Json& filter : filters) text.append(text.empty() ? "" : ", ").append(printable(filter.get<std::string>()));
  return text;
}

void print_sources(const Json& json) {
  std::vector<std::vector<std::string>> rows;
  std::string notes;
  for (const Json& source : json.at("sources")) {
    const auto text = [&source](const char* name) { return printable(source.at(name).get<std::string>()); };
    const auto count = [&source](const char* name) { return source.at(name).get<uint64_t>(); };
    const auto note = [&](const std::string& line) {
      if (!line.empty()) notes.append(text("name")).append(": ").append(line).append("\n");
    };
    rows.push_back(
        {text("name"), text("url"), text("state"), text("node"), grouped(count("stored")), grouped(count("rejected"))});
    note(text("error"));
    note(text("warning"));
    if (const Json own = source.value("filters", json.at("filters")); own != json.at("filters"))
      note(own.empty() ? "no rule applies to it" : "its rules cover only " + filters_in_words(own));
    if (count("repeats") > 0) note("skipped " + counted(count("repeats"), "retained message") + " as already stored");
    if (count("ignored") > 0) note("ignored " + counted(count("ignored"), "message") + " that no rule matches");
  }
  const std::string filters = filters_in_words(json.at("filters"));
  notes += filters.empty() ? "there are no topics to subscribe to: add a rule with `ringlet mqtt add`\n"
                           : "topics: " + filters + "\n";
  const std::string table = text_table({"source", "broker", "state", "node", "stored", "rejected"}, rows) + notes;
  std::fputs(rows.empty() ? "there are no MQTT sources\n" : table.c_str(), stdout);
  std::fflush(stdout);
  for (const Json& warning : json.value("warnings", Json::array()))
    std::fprintf(stderr, "warning: %s\n", printable(warning.get<std::string>()).c_str());
  for (const Json& loss : json.value("losses", Json::array()))
    std::fprintf(stderr,
                 "warning: %s. Answers warn of the missing messages until you run `ringlet status --dismiss "
                 "mqtt_session_lost`\n",
                 printable(loss.get<std::string>()).c_str());
}

bool is_source_connecting(const std::string& answer, const std::string& name) {
  const Json json = Json::parse(answer, nullptr, false);
  if (!json.contains("sources")) return false;
  for (const Json& source : json.at("sources"))
    if (source.is_object() && source.value("name", Json()) == name)
      return source.value("state", Json()) == "connecting";
  return false;
}

}  // namespace

int run_source_action(const AdminOptions& admin, const std::string& action, const std::string& name,
                      const RuleFlags& flags) {
  constexpr int kPollsMax = 80;
  if (action == "source list")
    return print_answer(ask_admin(admin.address, "GET", kMqttSourcesPath), admin.json, print_sources);
  Result<Json> body = flags.body();
  if (!body) return fail_with(body.error());
  if (action == "source set" && body->empty()) return wrong_usage("specify what to change, such as --url");
  (*body)["name"] = name;
  if (action == "source pause" || action == "source resume") (*body)["paused"] = action == "source pause";
  const bool removes = action == "source remove";
  auto answer = ask_admin(admin.address, removes ? "DELETE" : "POST",
                          std::string(kMqttSourcesPath) + (removes || action == "source add" ? "" : "/change"),
                          body->dump(-1, ' ', false, Json::error_handler_t::replace));
  for (int poll = 0; poll < kPollsMax && answer && is_source_connecting(*answer, name); ++poll) {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    auto newer = ask_admin(admin.address, "GET", kMqttSourcesPath);
    if (!newer) break;
    answer = std::move(newer);
  }
  return print_answer(answer, admin.json, [&](const Json& json) {
    print_sources(action == "source add" ? only_entries(json, "sources", {{"name", name}}) : json);
  });
}

}  // namespace ringlet::cli
