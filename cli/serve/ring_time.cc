// One peer at a time, by turns: each question costs both sides a TLS handshake.
#include "cli/serve/ring_time.h"

#include <cstdlib>

#include "cli/serve/service_manager.h"
#include "core/env/run_on.h"
#include "core/membership/ring_keeper.h"
#include "core/peer/admission_client.h"
#include "core/replication/rpc/peer_places.h"
#include "net/transport/certificate_files.h"

namespace ringlet::cli {
namespace {

constexpr Duration kAskEvery = seconds(20), kAnswerWithin = seconds(4), kSetWithin = seconds(2),
                   kLookEvery = millis(20);

bool wants_time(const Clock& clock) { return RingTime::is_possible() && !clock.system_trusted(); }

Task<void> take_time(Machine& machine, std::string address, std::string authority) {
  const Clock& clock = machine.env().clock;
  const auto told = co_await ask_for_time(machine.peers(), address, std::move(authority), clock.now() + kAnswerWithin);
  if (!told) co_return;
  ServiceManager(std::getenv("NOTIFY_SOCKET"), nullptr).tell("TIME_US=" + std::to_string(told->raw));
  const Instant end = clock.now() + kSetWithin;
  while (!clock.system_trusted() && clock.now() < end)
    co_await Executor::current()->sleep_until(clock.now() + kLookEvery);
  if (clock.system_trusted()) machine.env().log.info("clock", "set the clock from the node at " + address);
}

}  // namespace

Task<void> take_time_of_host(Machine& machine, std::string address, JoinToken token) {
  if (!wants_time(machine.env().clock)) co_return;
  const Instant deadline = machine.env().clock.now() + kAnswerWithin;
  auto authority = co_await ask_for_authority(machine.peers(), address, std::move(token), deadline);
  if (authority) co_await take_time(machine, std::move(address), *std::move(authority));
}

bool RingTime::is_possible() { return std::getenv("RINGLET_MANAGER_SETS_CLOCK") != nullptr; }

RingTime::RingTime(Machine& machine, Node& node)
    : PeriodicService(machine.env().clock, kAskEvery, PeriodicTask::FirstRun::now), machine_(machine), node_(node) {}

Task<void> RingTime::run() {
  const Clock& clock = machine_.env().clock;
  const auto read_authority = [this] { return read_small_file(machine_.disk(), kAuthorityFile); };
  const size_t turn = turn_++;
  const RingRef ring = co_await node_.catalog().ring();
  std::vector<std::string> peers;
  if (ring && wants_time(clock))
    for (const RingNode& node : ring->nodes())
      if (node.id != node_.info().host_id && node_.ring_keeper().sight_of(node.id).answers)
        peers.push_back(peer_address(node.address, node.peer_port));
  if (!peers.empty())
    if (auto authority = co_await run_on(machine_.handshakes(), read_authority))
      co_await take_time(machine_, peers[turn % peers.size()], *std::move(authority));
}

}  // namespace ringlet::cli
