// ringlet ring: which nodes there are, whether they answer, and what each owns. ringlet invite lets another one in, ringlet decommission lets
// one go.
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/commands/ring_finalize.h"
#include "cli/commands/ring_health.h"
#include "cli/commands/ring_rebalance.h"
#include "cli/commands/ring_recover.h"
#include "cli/rolling/rolling_command.h"
#include "core/base/json.h"

namespace ringlet::cli {
namespace {

std::string percent(double part) {
  char text[16];
  std::snprintf(text, sizeof text, "%.1f %%", part * 100);
  return text;
}

void print_ring(const Json& ring) {
  std::vector<std::string> head{"address", "state", "owns", "rows", "votes", "dc/rack", "host id", "version"};
  bool has_names = false;
  for (const Json& node : ring.at("nodes")) has_names |= node.contains("advertised_name");
  if (has_names) head.emplace_back("name");
  bool has_findings = false;
  for (const Json& node : ring.at("nodes")) has_findings |= !finding_cell(ring, node.at("host_id")).empty();
  if (has_findings) head.emplace_back("worst finding");
  std::vector<std::vector<std::string>> rows;
  for (const Json& node : ring.at("nodes")) {
    std::string state = node.at("state");
    if (state == "up" && node.contains("moves_tokens")) state = "moving";
    const char* votes = !node.contains("votes") ? "?" : node.at("votes") == true ? "yes" : "no";
    if (node.contains("progress")) state += " " + percent(node.at("progress"));
    if (node.value("witness", false)) state += ", witness";
    if (const std::string copy = node.value("copy", "current"); copy != "current")
      state += copy == "stale" ? ", stale" : ", catching up";
    rows.push_back({node.at("address"), std::move(state), percent(node.at("owns")),
                    node.contains("rows") ? percent(node.at("rows")) : "?", votes,
                    node.at("data_center").get<std::string>() + "/" + node.at("rack").get<std::string>(),
                    node.at("host_id"), node.value("version", "?")});
    if (has_names) rows.back().push_back(printable(node.value("advertised_name", "")));
    if (has_findings) rows.back().push_back(finding_cell(ring, node.at("host_id")));
  }
  std::fputs(text_table(head, rows).c_str(), stdout);
  for (const Json& node : ring.at("nodes"))
    if (node.contains("trouble"))
      std::printf("%s: %s\n", printable(node.at("address").get<std::string>()).c_str(),
                  printable(node.at("trouble").get<std::string>()).c_str());
  print_node_faults(ring);
  for (const Json& entry : ring.value("waits_for", Json::array())) {
    const std::string address = printable(entry.get<std::string>());
    const std::string remedy =
        ring.value("stalled_replacement", false)
            ? "give up its data with `ringlet invite --replace " + address + " --accept-data-loss`"
            : "remove it with `ringlet decommission ADDRESS`";
    std::printf("The topology change waits for %s, which is down. Start it, or %s.\n", address.c_str(), remedy.c_str());
  }
  if (ring.value("rebalancing", false)) std::puts("A rebalance is running. It pauses while a node is down or full.");
  print_format(ring);
}

struct RingWork {
  AdminOptions admin;
  std::string action = "list", file;
  RollingFlags rolling;
  bool cancel = false;
  RecoverFlags recover;
};

int restart(const RingWork& work) { return run_rolling_restart(work.admin, work.rolling); }
int update(const RingWork& work) { return run_rolling_update(work.admin, work.rolling, work.file); }
int finalize(const RingWork& work) { return finalize_ring(work.admin); }
int recover(const RingWork& work) { return run_recover(work.recover, work.admin.json); }
int rebalance(const RingWork& work) {
  return work.cancel ? cancel_ring_rebalance(work.admin) : rebalance_ring(work.admin);
}

int list(const RingWork& work) {
  const AdminAddress& address = work.admin.address;
  return print_answer(with_ring_health(ask_admin(address, "GET", "/api/v1/ring"), address), work.admin.json,
                      print_ring);
}

struct Inviting {
  AdminOptions admin;
  uint32_t uses = 1, hours = 24;
  std::string replaced;
  bool accept_data_loss = false, adds_copies = false;
};

void warn_of_single_copies(const Json& answer) {
  std::string names;
  for (const Json& name : answer.value("single_copy_keyspaces", Json::array()))
    names += (names.empty() ? "" : ", ") + name.get<std::string>();
  if (names.empty()) return;
  std::fprintf(stderr,
               "warning: these keyspaces keep one replica, so a new node takes over some of their rows and holds no "
               "copy: %s. %s\n",
               printable(names).c_str(),
               answer.value("can_add_copies", false)
                   ? "`ringlet invite --add-copies` gives them a replica on each node, up to three"
                   : "Raise their replication factors with ALTER KEYSPACE");
}

int invite(const Inviting& inviting) {
  if (inviting.accept_data_loss && inviting.replaced.empty()) return wrong_usage("--accept-data-loss needs --replace");
  Json wanted = {{"uses", inviting.uses}, {"hours", inviting.hours}, {"replaces", inviting.replaced}};
  if (inviting.accept_data_loss) wanted["accept_data_loss"] = true;
  if (inviting.adds_copies) wanted["add_copies"] = true;
  const auto print = [&inviting](const Json& answer) {
    if (inviting.replaced.empty()) warn_of_single_copies(answer);
    std::printf("%s\n", printable(answer.at("token").get<std::string>()).c_str());
  };
  return print_answer(ask_admin(inviting.admin.address, "POST", "/api/v1/invitations", wanted.dump()),
                      inviting.admin.json, print);
}

struct Leaving {
  AdminOptions admin;
  std::string node;
  bool accept_data_loss = false, strands_sites = false;
};

int decommission(const Leaving& leaving) {
  Json wanted = {{"leaves", leaving.node}};
  if (leaving.accept_data_loss) wanted["accept_data_loss"] = true;
  if (leaving.strands_sites) wanted["strand_sites"] = true;
  const auto print = [&leaving](const Json& ring) {
    if (ring.contains("warning"))
      std::fprintf(stderr, "warning: %s\n", printable(ring.at("warning").get<std::string>()).c_str());
    print_ring(ring);
    std::printf(
        "The removal of %s has started. It is complete when `ringlet ring list` on the remaining nodes does not list "
        "it.\n",
        leaving.node.empty() ? "this node" : printable(leaving.node).c_str());
  };
  return print_answer(ask_admin(leaving.admin.address, "POST", "/api/v1/ring", wanted.dump()), leaving.admin.json,
                      print);
}

}  // namespace

void add_ring(CommandLine& line) {
  Verb* command = line.add_verb("ring", "list the ring's nodes, or rebalance, restart, update or finalize the ring");
  auto work = std::make_shared<RingWork>();
  command->add_option("file", &work->file, "the firmware update");
  command->add_flag("--cancel", work->cancel, "stop the rebalance; completed moves are not undone");
  add_rolling_flags(*command, work->rolling);
  add_recover_flags(*command, work->recover);
  add_admin_options(*command, work->admin);
  command->add_examples(
      {{"ringlet ring list", "show each node's state, share of the data and version"},
       {"ringlet ring restart --dry-run", "check every node and show the plan of a rolling restart"},
       {"ringlet ring recover --data mydata", "on a stopped survivor, show what a recovery would lose"},
       {"ringlet ring update ringlet-BOARD.update --host gateway.local --tls-ca ca.pem --user admin",
        "update a ring of gateways while it keeps serving"}});
  command->add_actions(work, {{"list", "", "show each node's state, share of the data and version", list},
                              {"rebalance", "[--cancel]", "even out the nodes' shares of the rows", rebalance},
                              {"restart", "[--dry-run --nodes --allow-unavailable --command --pause --timeout]",
                               "restart the nodes one at a time, into the binary now at their path", restart},
                              {"update", "FILE [--dry-run --nodes --allow-unavailable --pause --timeout]",
                               "install a firmware update on one gateway at a time", update},
                              {"finalize", "", "raise the ring's format version once every node is upgraded", finalize},
                              {"recover", "--data [--survivors --yes --accept-data-loss]",
                               "on a stopped node: continue without a permanently lost majority", recover}});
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
  command->add_flag("--accept-data-loss", inviting->accept_data_loss,
                    "replace the node even if it stores the last copy of some rows");
  command->add_flag("--add-copies", inviting->adds_copies,
                    "give the keyspaces that have one replica a replica on each node, up to three");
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
  command->add_flag("--accept-data-loss", leaving->accept_data_loss,
                    "remove a dead node even if it stores the last copy of some rows");
  command->add_flag("--strand-sites", leaving->strands_sites,
                    "remove this node although some sites know no other node of their hub");
  add_admin_options(*command, leaving->admin);
  command->add_examples(
      {{"ringlet decommission", "remove this node; stop it once `ringlet ring list` on another node stops listing it"},
       {"ringlet decommission 10.0.0.8", "remove a node that is permanently down; run this on any other node"}});
  command->runs([leaving] { return decommission(*leaving); });
}

}  // namespace ringlet::cli
