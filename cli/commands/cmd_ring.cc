// ringlet ring: which nodes there are, whether they answer, and what each owns. ringlet invite lets another one in, ringlet decommission lets
// one go.
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/commands/ring_finalize.h"
#include "core/base/json.h"

namespace ringlet::cli {
namespace {

std::string percent(double part) {
  char text[16];
  std::snprintf(text, sizeof text, "%.1f %%", part * 100);
  return text;
}

void print_ring(const Json& ring) {
  std::vector<std::vector<std::string>> rows;
  for (const Json& node : ring.at("nodes")) {
    std::string state = node.at("state");
    if (node.contains("progress")) state += " " + percent(node.at("progress"));
    rows.push_back({node.at("address"), std::move(state), percent(node.at("owns")),
                    node.at("data_center").get<std::string>() + "/" + node.at("rack").get<std::string>(),
                    node.at("host_id"), node.value("version", "?")});
  }
  std::fputs(text_table({"address", "state", "owns", "dc/rack", "host id", "version"}, rows).c_str(), stdout);
  for (const Json& node : ring.at("nodes"))
    if (node.contains("trouble"))
      std::printf("%s: %s\n", printable(node.at("address").get<std::string>()).c_str(),
                  printable(node.at("trouble").get<std::string>()).c_str());
  print_format(ring);
}

struct Inviting {
  AdminOptions admin;
  uint32_t uses = 1, hours = 24;
  std::string replaced;
};

int invite(const Inviting& inviting) {
  const Json wanted = {{"uses", inviting.uses}, {"hours", inviting.hours}, {"replaces", inviting.replaced}};
  return print_answer(
      ask_admin(inviting.admin.address, "POST", "/api/v1/invitations", wanted.dump()), inviting.admin.json,
      [](const Json& answer) { std::printf("%s\n", printable(answer.at("token").get<std::string>()).c_str()); });
}

struct Leaving {
  AdminOptions admin;
  std::string node;
};

int decommission(const Leaving& leaving) {
  const Json wanted = {{"leaves", leaving.node}};
  return print_answer(ask_admin(leaving.admin.address, "POST", "/api/v1/ring", wanted.dump()), leaving.admin.json,
                      print_ring);
}

}  // namespace

void add_ring(CommandLine& line) {
  Verb* command = line.add_verb("ring", "list the ring's nodes with their state and share of the data");
  auto options = std::make_shared<AdminOptions>();
  auto action = std::make_shared<std::string>();
  command->add_option("action", action.get(), "finalize: raise the ring's format version once every node is upgraded")
      ->one_of({"finalize"});
  add_admin_options(*command, *options);
  command->runs([options, action] {
    if (*action == "finalize") return finalize_ring(*options);
    return print_answer(ask_admin(options->address, "GET", "/api/v1/ring"), options->json, print_ring);
  });
}

void add_invite(CommandLine& line) {
  Verb* command = line.add_verb("invite", "print a token that lets another node join this ring");
  auto inviting = std::make_shared<Inviting>();
  command->add_option("--uses", &inviting->uses, "number of nodes that can join with the token")
      ->type_name("N")
      ->between(1, 256);
  command->add_option("--hours", &inviting->hours, "hours until the token expires")->type_name("H")->between(1, 720);
  command
      ->add_option("--replace", &inviting->replaced,
                   "address or ID of a node that lost its data; the joining node replaces it and streams its data from "
                   "other replicas")
      ->type_name("NODE");
  add_admin_options(*command, inviting->admin);
  command->add_examples(
      {{"ringlet invite",
        "print a token; then, on the new machine, run ringlet serve --data DIR --join HOST:7000 --token TOKEN"},
       {"ringlet invite --replace 10.0.0.8",
        "print a token for a node with an empty --data directory that replaces the node at 10.0.0.8"}});
  command->runs([inviting] { return invite(*inviting); });
}

void add_decommission(CommandLine& line) {
  Verb* command = line.add_verb("decommission", "move a node's data to the other nodes and remove it from the ring");
  auto leaving = std::make_shared<Leaving>();
  command->add_option("node", &leaving->node,
                      "address or ID of a dead node to remove (default: decommission the node given by --host)");
  add_admin_options(*command, leaving->admin);
  command->add_examples(
      {{"ringlet decommission", "remove this node; stop it once `ringlet ring` on another node stops listing it"},
       {"ringlet decommission 10.0.0.8", "remove a node that is permanently down; run this on any other node"}});
  command->runs([leaving] { return decommission(*leaving); });
}

}  // namespace ringlet::cli
