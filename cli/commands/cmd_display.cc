// ringlet display: the links that show the Overview without a login.
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/commands/only_flag.h"
#include "core/base/json.h"
#include "core/base/utf8.h"
#include "core/data/time_text.h"

namespace ringlet::cli {
namespace {

struct DisplayWork {
  AdminOptions admin;
  std::string action = "list", name;
  std::vector<std::string> only;
};

Result<std::string> ask_links(const DisplayWork& work, const char* method, const Json& body) {
  return ask_admin(work.admin.address, method, "/api/v1/overview/links",
                   body.is_null() ? "" : body.dump(-1, ' ', false, Json::error_handler_t::replace));
}

int list_links(const DisplayWork& work) {
  return print_answer(ask_links(work, "GET", Json()), work.admin.json, [](const Json& json) {
    std::vector<std::vector<std::string>> rows;
    for (const Json& link : json.at("links")) {
      const auto only = limit_of_pairs(link.value("only", std::vector<std::string>()));
      rows.push_back({printable(link.at("name").get<std::string>()),
                      timestamp_text(link.at("created_ms").get<int64_t>()),
                      !only            ? "(invalid)"
                      : only->is_set() ? only->text()
                                       : "all"});
    }
    std::fputs(
        rows.empty() ? "there are no display links\n" : text_table({"display", "created", "series"}, rows).c_str(),
        stdout);
  });
}

int add_link(const DisplayWork& work) {
  const Result<TagLimit> only = limit_of_flags(work.only);
  if (!only) return wrong_usage(only.error().detail);
  Json body = {{"name", work.name}};
  if (only->is_set()) body["only"] = only->pairs();
  return print_answer(ask_links(work, "POST", body), work.admin.json, [](const Json& json) {
    // Only the screen knows the address under which it reaches the node.
    std::printf("/#/display/%s\n", printable(json.at("token").get<std::string>()).c_str());
    std::fflush(stdout);
    std::fputs("append this to the console's address now: it cannot be shown again\n", stderr);
    for (const std::string& warning : json.value("warnings", std::vector<std::string>()))
      std::fprintf(stderr, "warning: %s\n", printable(warning).c_str());
  });
}

int remove_link(const DisplayWork& work) {
  return print_answer(ask_links(work, "DELETE", {{"name", work.name}}), work.admin.json, [&work](const Json&) {
    std::printf("removed the display link %s\n", printable(work.name).c_str());
  });
}

}  // namespace

void add_display(CommandLine& line) {
  Verb* command = line.add_verb("display", "manage the links that show the Overview without a login");
  auto work = std::make_shared<DisplayWork>();
  command->add_option("name", &work->name, "the link's name");
  command->add_option("--only", &work->only, std::string("show only series with this tag; ") + kOnlyFlagHelp)
      ->type_name("TAG=VALUE");
  add_admin_options(*command, work->admin);
  command->add_examples({{"ringlet display add hall", "print a link for a screen on the wall"},
                         {"ringlet display add miller --only customer=miller", "print one for a customer's screen"}});
  command->add_actions(work, {{"list", "", "list the display links", list_links},
                              {"add", "NAME [--only]", "create a link and print it", add_link},
                              {"remove", "NAME", "revoke a link", remove_link}});
}

}  // namespace ringlet::cli
