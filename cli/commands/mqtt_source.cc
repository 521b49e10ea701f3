// A change waits a few seconds for the first attempt to connect, so that a wrong password shows at once.
#include "cli/commands/mqtt_source.h"

#include <chrono>
#include <cstdio>
#include <thread>
#include <utility>
#include <vector>

#include "cli/client/text_table.h"
#include "cli/commands/answer.h"
#include "cli/commands/password_file.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/base/utf8.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

constexpr const char* kMqttSourcesPath = "/api/v1/mqtt/sources";

// An empty path removes the setting, but an empty file is a mistake.
Result<std::string> read_source_file(std::string_view member, const std::string& path) {
  if (path.empty()) return "";
  TRY(std::string text, member == "password" ? read_password_file(path) : read_whole_file(path));
  if (text.empty() || !is_valid_utf8(text))
    return fail(Errc::config,
                path + " is empty or is not text: certificates and keys must be PEM, and a password UTF-8");
  return text;
}

Result<Json> source_body(const SourceFlags& flags) {
  using Member = std::pair<const char*, const std::optional<std::string>*>;
  Json body = Json::object();
  for (const auto& [name, value] :
       {Member{"url", &flags.url}, Member{"user", &flags.user}, Member{"client_id", &flags.client_id},
        Member{"protocol", &flags.protocol}, Member{"alpn", &flags.alpn}, Member{"session", &flags.session}})
    if (value->has_value()) body[name] = **value;
  for (const auto& [name, path] : {Member{"password", &flags.password_file}, Member{"ca", &flags.ca_file},
                                   Member{"cert", &flags.cert_file}, Member{"cert_key", &flags.key_file}}) {
    if (!path->has_value()) continue;
    TRY(body[name], read_source_file(name, **path));
  }
  return body;
}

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
      note(own.empty() ? "no rule applies to it" : "subscribes only to " + filters_in_words(own));
    if (count("repeats") > 0) note("skipped " + counted(count("repeats"), "retained message") + " as already stored");
    if (count("ignored") > 0) note("ignored " + counted(count("ignored"), "message") + " that no rule matches");
  }
  const std::string filters = filters_in_words(json.at("filters"));
  notes += filters.empty() ? "there are no topics to subscribe to: add a rule with `ringlet mqtt add`\n"
                           : "topics: " + filters + "\n";
  const std::string table = text_table({"source", "broker", "state", "node", "stored", "rejected"}, rows) + notes;
  std::fputs(rows.empty() ? "there are no MQTT sources\n" : table.c_str(), stdout);
  std::fflush(stdout);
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

void add_source_flags(Verb& command, SourceFlags& flags) {
  command.add_option("--url", &flags.url, "the broker: mqtts://HOST[:PORT], or mqtt:// without TLS")->type_name("URL");
  command.add_option("--broker-user", &flags.user, "the login at the broker")->type_name("NAME");
  command.add_option("--broker-password-file", &flags.password_file, "a file with that user's password")
      ->type_name("FILE");
  command.add_option("--ca", &flags.ca_file, "the CA that signed the broker's certificate (default: the system's)")
      ->type_name("FILE");
  command.add_option("--cert", &flags.cert_file, "a client certificate for the broker")->type_name("FILE");
  command.add_option("--cert-key", &flags.key_file, "its private key")->type_name("FILE");
  command
      .add_option("--client-id", &flags.client_id,
                  "names the session; no other client may use it (default: a random one)")
      ->type_name("ID");
  command.add_option("--protocol", &flags.protocol, "the version of MQTT (default: auto)")
      ->type_name("VERSION")
      ->one_of({"auto", "5", "3.1.1"});
  command.add_option("--alpn", &flags.alpn, "the protocol name that TLS announces, if the broker needs one")
      ->type_name("NAME");
  command
      .add_option("--session", &flags.session,
                  "optional accepts a broker that keeps no messages during an outage (default: required)")
      ->type_name("MODE")
      ->one_of({"required", "optional"});
}

int run_source_action(const AdminOptions& admin, const std::string& action, const std::string& name,
                      const SourceFlags& flags) {
  constexpr int kPollsMax = 80;
  if (action == "source list")
    return print_answer(ask_admin(admin.address, "GET", kMqttSourcesPath), admin.json, print_sources);
  Result<Json> body = source_body(flags);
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
  return print_answer(answer, admin.json, print_sources);
}

}  // namespace ringlet::cli
