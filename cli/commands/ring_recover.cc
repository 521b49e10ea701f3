// The command reaches the other nodes with the stopped node's own key, but does not listen.
#include "cli/commands/ring_recover.h"

#include <csignal>
#include <cstdio>
#include <ranges>

#include "cli/client/log_lines.h"
#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/answer.h"
#include "cli/serve/data_directory.h"
#include "cli/serve/machine_peer_port.h"
#include "core/base/json.h"
#include "core/node/offline/recover_ring.h"
#include "core/os/run_and_wait.h"

namespace ringlet::cli {
namespace {

class NoOutsiders final : public PeerService {
  Task<Bytes> answer(PeerRequest) override { co_return Bytes(); }
};

Task<Result<RecoveryPlan>> recover_on(Machine& machine, const RecoverFlags& flags) {
  MachinePeerPort port(machine, "", 0);
  NoOutsiders nobody;
  RecoveryRequest request{.is_confirmed = flags.yes, .accepts_data_loss = flags.accept_data_loss};
  for (const auto name : std::views::split(flags.survivors, ','))
    request.survivors.emplace_back(name.begin(), name.end());
  request.connect = [&](NodeId self, const CatalogState& catalog) -> Task<Status> {
    const auto own = catalog.ring->find(self);
    CO_TRY_STATUS(co_await port.issue_certificate(self, own && holds_signing_key(catalog.ring->node(*own))));
    port.trust(KeyList::of(catalog.ring, *catalog.entries), nobody);
    co_return Status{};
  };
  auto plan = co_await recover_ring(machine.env(), std::move(request));
  co_await machine.peers().stop();
  co_return plan;
}

std::string address_list(const std::vector<RingNode>& nodes) {
  std::vector<std::string> addresses;
  addresses.reserve(nodes.size());
  for (const RingNode& node : nodes) addresses.push_back(node.address);
  return name_list(addresses);
}

void print_recovery_json(const RecoveryPlan& plan, bool is_done) {
  Json json = {{"recovered", is_done},
               {"catalog_version", plan.epoch.base.raw},
               {"survivors", Json::array()},
               {"lost", Json::array()},
               {"tables_losing_rows", plan.lost_rows.tables},
               {"keyspaces_without_quorum", plan.short_keyspaces},
               {"needs_accept_data_loss", !plan.current_copy.empty()}};
  for (const auto* nodes : {&plan.survivors, &plan.lost})
    for (const RingNode& node : *nodes)
      json[nodes == &plan.lost ? "lost" : "survivors"].push_back(
          {{"address", node.address}, {"host_id", to_string(node.id)}});
  if (is_done) json["epoch"] = to_string(plan.epoch.ids.back());
  std::printf("%s\n", json.dump(2, ' ', false, Json::error_handler_t::replace).c_str());
}

void print_recovery_text(const RecoveryPlan& plan, bool is_done) {
  const auto say = [](const std::string& line) { std::printf("%s\n", printable(line).c_str()); };
  std::vector<std::vector<std::string>> rows;
  for (const auto* nodes : {&plan.survivors, &plan.lost})
    for (const RingNode& node : *nodes)
      rows.push_back({printable(node.address),
                      nodes == &plan.lost ? "lost"
                      : rows.empty()      ? "this node"
                                          : "survivor",
                      to_string(node.id)});
  std::fputs(text_table({"address", "counts as", "host id"}, rows).c_str(), stdout);
  say("The schema and the roles are those of this node's catalog, version " + std::to_string(plan.epoch.base.raw) +
      ".");
  say("What may be lost:");
  if (plan.lost.empty())
    say("- Changes of the schema and the roles that this node's catalog lacks. No node is lost.");
  else
    say("- Writes, deletions, conditional writes and schema changes that reached only " + address_list(plan.lost) +
        ".");
  if (!plan.lost_rows.tables.empty())
    say("- Up to " + std::to_string(std::max(1L, std::lround(plan.lost_rows.share * 100))) +
        " % of the partitions of " + name_list(plan.lost_rows.tables) + ", which have no replica on a survivor.");
  if (!plan.current_copy.empty())
    say("- Writes that " + plan.current_copy +
        " acknowledged at QUORUM as the only current copy. This needs --accept-data-loss.");
  if (!plan.short_keyspaces.empty())
    say("QUORUM fails in " + name_list(plan.short_keyspaces) + " until you add nodes or lower the replication factor.");
  if (is_done)
    say("The ring is recovered, with epoch " + to_string(plan.epoch.ids.back()) +
        ". Start this node, and any other survivors follow it.");
  else if (plan.lost.empty())
    say("Nothing was changed. Start all nodes, and add --yes only if the ring does not recover by itself.");
  else
    say("Nothing was changed. Start any node that is not lost, and look again. Then add --yes to remove the lost nodes "
        "for good.");
}

}  // namespace

void add_recover_flags(Verb& verb, RecoverFlags& flags) {
  verb.add_option("--data", &flags.data, "the data directory of a stopped survivor")->type_name("DIR");
  verb.add_option("--survivors", &flags.survivors,
                  "nodes to keep although they do not respond now: addresses or host IDs, separated by commas")
      ->type_name("LIST");
  verb.add_flag("--yes", flags.yes, "do it, instead of showing what may be lost");
  verb.add_flag("--accept-data-loss", flags.accept_data_loss,
                "proceed although a lost node may have had the only current copy, in a ring with a witness");
}

int run_recover(const RecoverFlags& flags, bool as_json) {
  if (!holds_node(flags.data)) return fail_with({Errc::config, flags.data + " is not a node's data directory", {}});
  std::signal(SIGPIPE, SIG_IGN);
  const auto opened = Machine::open(flags.data, 1, {.format = text_line, .least = LogLevel::warning});
  if (!opened) return fail_with(opened.error());
  Machine& machine = **opened;
  const auto plan = run_and_wait(*machine.loops().front(), recover_on(machine, flags));
  if (!plan && plan.error().code == Errc::locked)
    return fail_with({Errc::locked, "a node is running on " + flags.data + ": stop it, and run the command again", {}});
  if (!plan) return fail_with(plan.error());
  if (flags.yes) {
    machine.log().keep_in(flags.data + "/system.log");
    machine.log().warning("audit", "ringlet ring recover started epoch " + to_string(plan->epoch.ids.back()) +
                                       " without " + address_list(plan->lost));
  }
  (as_json ? print_recovery_json : print_recovery_text)(*plan, flags.yes);
  return kDone;
}

}  // namespace ringlet::cli
