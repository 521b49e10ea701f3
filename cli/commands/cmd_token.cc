// ringlet token: API tokens, which sensors and scripts use instead of a role's password.
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "core/base/json.h"
#include "core/data/time_text.h"

namespace ringlet::cli {
namespace {

struct TokenWork {
  AdminOptions admin;
  std::string action = "list", name, role;
  bool is_device = false;
};

void print_tokens(const Json& json) {
  if (json.contains("token")) {  // alone on standard output, for scripts
    std::puts(printable(json.at("token").get<std::string>()).c_str());
    std::fflush(stdout);
    std::fputs("store this token now: it cannot be shown again\n", stderr);
    return;
  }
  std::vector<std::vector<std::string>> rows;
  for (const Json& token : json.at("tokens")) {
    const Json& role = token.at("role");
    rows.push_back({printable(token.at("name").get<std::string>()),
                    role.is_null() ? "(dropped)" : printable(role.get<std::string>()),
                    timestamp_text(token.at("created").get<int64_t>()),
                    token.contains("device") && token.at("device").get<bool>() ? "device" : "full"});
  }
  std::fputs(rows.empty() ? "there are no tokens\n" : text_table({"token", "role", "created", "kind"}, rows).c_str(),
             stdout);
}

int list(const TokenWork& work) {
  return print_answer(ask_admin(work.admin.address, "GET", "/api/v1/tokens"), work.admin.json, print_tokens);
}

int change(const TokenWork& work, const char* method) {
  Json body = {{"name", work.name}};
  if (method == std::string_view("POST")) body["role"] = work.role;
  return print_answer(ask_admin(work.admin.address, method, work.is_device ? "/api/v1/tokens/device" : "/api/v1/tokens",
                                body.dump(-1, ' ', false, Json::error_handler_t::replace)),
                      work.admin.json, print_tokens);
}

int add(const TokenWork& work) { return change(work, "POST"); }
int remove(const TokenWork& work) { return change(work, "DELETE"); }

}  // namespace

void add_token(CommandLine& line) {
  Verb* command = line.add_verb("token", "list, add and remove API tokens for HTTP and MQTT clients");
  auto work = std::make_shared<TokenWork>();
  command->add_option("name", &work->name, "the token's name")->type_name("NAME");
  command->add_option("--role", &work->role, "the role whose permissions the token has")->type_name("ROLE");
  command->add_flag("--device", work->is_device, "the token can only add points by MQTT and line protocol");
  add_admin_options(*command, work->admin);
  command->add_examples(
      {{"ringlet token add telegraf --role writer --user admin", "print a new token for the role writer"},
       {"ringlet token remove telegraf --user admin", "revoke it"}});
  command->add_actions(
      work, {{"list", "", "list the tokens", list},
             {"add", "NAME --role [--device]", "create a token for the whole ring and print its secret", add, "create"},
             {"remove", "NAME", "revoke a token and close its MQTT connections", remove, "revoke"}});
  command->tolerate("NAME --role");
}

}  // namespace ringlet::cli
