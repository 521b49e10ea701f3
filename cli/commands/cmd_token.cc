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

Result<std::string> ask(const TokenWork& work) {
  constexpr const char* kPath = "/api/v1/tokens";
  if (work.action == "list") return ask_admin(work.admin.address, "GET", kPath);
  Json body = Json::object();
  body["name"] = work.name;
  body["role"] = work.role;
  return ask_admin(work.admin.address, work.action == "create" ? "POST" : "DELETE",
                   work.is_device ? "/api/v1/tokens/device" : kPath,
                   body.dump(-1, ' ', false, Json::error_handler_t::replace));
}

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

Status check(const TokenWork& work) {
  if (work.action != "list" && work.name.empty()) return fail(Errc::config, "a name for the token is required");
  if (work.action == "create" && work.role.empty())
    return fail(Errc::config, "--role is required: a token has the permissions of one role");
  if (work.is_device && work.action != "create") return fail(Errc::config, "--device applies only to create");
  return {};
}

}  // namespace

void add_token(CommandLine& line) {
  Verb* command = line.add_verb("token", "create, list and revoke API tokens for HTTP and MQTT clients");
  auto work = std::make_shared<TokenWork>();
  command
      ->add_option("action", &work->action,
                   "list: list the tokens; create: create one for the whole ring and print its secret; revoke: make "
                   "one invalid and close its MQTT connections")
      ->preset("list")
      ->one_of({"list", "create", "revoke"});
  command->add_option("name", &work->name, "for create and revoke: the token's name")->type_name("NAME");
  command->add_option("--role", &work->role, "for create: the role whose permissions the token has")->type_name("ROLE");
  command->add_flag("--device", work->is_device, "for create: the token can only add points by MQTT and line protocol");
  add_admin_options(*command, work->admin);
  command->add_examples(
      {{"ringlet token create telegraf --role writer --user admin", "print a new token for the role writer"},
       {"ringlet token revoke telegraf --user admin", "revoke it"}});
  command->checks([work] { return check(*work); });
  command->runs([work] { return print_answer(ask(*work), work->admin.json, print_tokens); });
}

}  // namespace ringlet::cli
