// The part of HubClient that changes the hub's addresses. Both lists are stored before either is tried, so a power cut strands no site.
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/catalog/catalog.h"
#include "core/features/fleet/sites/hub_client.h"
#include "core/features/uplink/uplinks.h"

namespace ringlet::fleet {
namespace {

constexpr Duration kRetryMovePause = seconds(21600);  // because each try costs two handshakes

}  // namespace

HubMove HubClient::move() const {
  HubMove stored = entry_or_empty<HubMove>(*node_.catalog().entries(), kHubMoveEntry);
  if (stored.to.empty() || !is_joined()) return {};
  const std::vector<UplinkHost> present = uplink()->to;
  if (present != stored.from && present != stored.to) return {};
  return stored;
}

std::string HubClient::move_trouble() const {
  const HubMove known = move();
  return known.to.empty() || known.to == uplink()->to ? "" : move_error_;
}

Task<Status> HubClient::move_to(std::vector<UplinkHost> hosts) { return in_turn(begin_move(std::move(hosts))); }

Task<Status> HubClient::begin_move(std::vector<UplinkHost> hosts) {
  if (!is_joined()) co_return Status{};
  const HubMove wanted{uplink()->to, std::move(hosts)};
  const bool is_there = wanted.from == wanted.to;
  if (is_there && move().to == wanted.to) co_return Status{};
  const SetEntry entry{kHubMoveEntry, is_there ? std::nullopt : std::optional(to_bytes(wanted))};
  CO_TRY_STATUS(co_await set_entries({entry}));
  std::ignore = co_await try_other_addresses();
  co_return Status{};
}

// For a site that has joined, an enrolment only confirms its login.
Task<bool> HubClient::try_other_addresses() {
  const HubMove known = move();
  if (known.to.empty()) co_return false;
  UplinkSettings other = *uplink();
  const bool goes_back = other.to == known.to;
  other.to = goes_back ? known.from : known.to;
  retry_move_after_ = node_.env().clock.now() + (goes_back ? Duration{} : kRetryMovePause);
  Bytes message;
  Status done = co_await exchange(other, CallKind::enrol, message);
  Uplinks::Edit edit = [&other](UplinkSettings& settings) {
    settings.to = other.to;
    return Status{};
  };
  if (done) done = co_await node_.service<Uplinks>().change(kHubUplink, std::move(edit));
  move_error_ = goes_back ? reports_.trouble : done ? "" : done.error().detail;
  if (done)
    node_.env().log.info("fleet",
                         goes_back ? "went back to the hub's previous addresses" : "moved to the hub's new addresses");
  co_return done.has_value();
}

}  // namespace ringlet::fleet
