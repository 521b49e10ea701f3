// Each run compares the files with the catalog and corrects them, so it does not matter where an earlier run was interrupted.
#include "core/membership/ring_keys.h"

#include <algorithm>

#include "core/membership/key_message.h"
#include "core/membership/membership.h"
#include "core/membership/ring_keeper.h"

namespace ringlet {
namespace {

constexpr const char* kAdmittedKeysSetting = "admitted-keys";  // Admission::keys
constexpr Duration kKeysRetryPause = seconds(1), kKeyFetchTimeout = seconds(3);
constexpr Duration kSpreadTimeout = seconds(10), kSpreadPollPause = millis(20);
constexpr uint64_t kFailuresBeforeWarning = 5;

std::unexpected<Error> changed_concurrently() {
  return fail(Errc::busy, "the ring or its CA was changed concurrently: run the command again");
}

}  // namespace

RingKeys::RingKeys(Env& env, LocalStore& local, Catalog& catalog, Membership& membership)
    : env_(env),
      local_(local),
      catalog_(catalog),
      membership_(membership),
      self_(membership.own_node().id),
      outsiders_(membership),
      task_(env.clock, PeriodicTask::kOnDemand, [this] { return run(); }) {}

Task<Status> RingKeys::store_admission(PeerPort& port, const Admission& admission) {
  RingAuthority authority{.certificate = admission.certificate};
  if (port.may_sign(membership_.own_node())) authority.key = admission.key;
  CO_TRY_STATUS(co_await port.store_authorities(std::move(authority), {}));
  if (admission.keys.empty()) co_return Status{};
  co_return co_await local_.set_setting(kAdmittedKeysSetting, admission.keys);
}

Task<Status> RingKeys::open(PeerPort& port) {
  if (port_ != nullptr) co_return Status{};
  if (membership_.entry().is_let_in()) {
    CO_TRY(admitted_.ring, Ring::decode(membership_.entry().ring));
    CO_TRY(const auto stored, co_await local_.setting(kAdmittedKeysSetting));
    if (stored) {
      ByteReader in(*stored);
      CO_TRY(const CatalogEntriesRef entries, decode_entries(in));
      admitted_ = KeyList::of(admitted_.ring, *entries);
    }
  }
  is_signer_ = port.may_sign(membership_.own_node());
  CO_TRY(held_, co_await port.issue_certificate(self_, is_signer_));
  if (std::exchange(port_, &port) == nullptr && !task_.is_stopping()) task_.start(PeriodicTask::FirstRun::after_pause);
  co_await follow_catalog();
  task_.wake();
  co_return Status{};
}

// Never suspends, because the catalog belongs to this executor.
Task<void> RingKeys::follow_catalog() {
  RingRef ring = co_await catalog_.ring();
  KeyList list = KeyList::of(std::move(ring), *catalog_.entries());
  follows_catalog_ = !admitted_.ring || (list.ring && (list.nodes.contains(self_) || admitted_.nodes.empty()));
  list_ = follows_catalog_ ? list : admitted_;
  if (port_ == nullptr || task_.is_stopping()) co_return;
  port_->trust(list_, outsiders_);
  if (catalog_.format() >= kCatalogEntriesFormat && (list_.ring || list_.authority) && failures_ == 0)
    task_.run_by(env_.clock.now() + kSpreadPollPause);
}

void RingKeys::close() { task_.stop(); }

Task<void> RingKeys::wait_until_closed() {
  co_await task_.join();
  co_await changing_.join();
}

void RingKeys::on_authority(std::function<void(const RingAuthority&)> listener) {
  on_authority_ = std::move(listener);
  on_authority_(held_.current);
}

bool RingKeys::is_up(const NodeId& node) const { return membership_.ring_keeper().sight_of(node).answers; }

ListedAuthority RingKeys::listed_authority() const {
  return list_.authority.value_or(ListedAuthority{.current = held_.current.certificate});
}

// The plan reads list_, which is that of the catalog version that the command is based on.
Task<Status> RingKeys::propose(Plan plan) {
  constexpr int kAttemptsMax = 256;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    CatalogCommand command{catalog_.schema()->version, {}};
    co_await follow_catalog();
    CO_TRY(std::vector<SetEntry> changes, plan());
    if (changes.empty()) co_return Status{};
    for (SetEntry& change : changes) command.changes.emplace_back(std::move(change));
    const auto done = co_await catalog_.propose(std::move(command));
    if (done) co_return Status{};
    if (done.error().code != Errc::schema_conflict) co_return fail(done.error());
  }
  co_return changed_concurrently();
}

// --- following the catalog -------------------------------------------------------------------------------------------

Task<void> RingKeys::run() {
  const Status done = co_await catch_up();
  const bool had_failed = failures_ > 0;  // then changes of the catalog did not schedule a run
  failures_ = done ? 0 : failures_ + 1;
  if (failures_ == kFailuresBeforeWarning)
    env_.log.warning("tls", "this node's keys do not match the ring's list: " + done.error().detail);
  if (!done || had_failed) task_.run_by(env_.clock.now() + kKeysRetryPause);
}

Task<Status> RingKeys::catch_up() {
  if (!follows_catalog_ || catalog_.format() < kCatalogEntriesFormat) co_return Status{};
  if (membership_.ring_keeper().was_let_go() || (list_.ring && list_.ring->has_left(self_))) co_return Status{};
  if (const NodeKey* own = list_.find(self_);
      own != nullptr && own->key != held_.node_key && list_.members().size() > 1)
    co_return fail(Errc::config,
                   "certs/peer.key was lost, so the other nodes reject this one. Restore the file and restart, or "
                   "replace the node with `ringlet invite --replace`");
  co_await storing_.acquire();
  const Status stored = co_await store_listed_authorities();
  storing_.release();
  if (!list_.ring) co_return stored;
  const auto plan = [this] {
    if (!list_.ring->find(self_)) return std::vector<SetEntry>();
    return list_.plan_listing({{self_, own_entry()}}, held_.current.certificate);
  };
  if (plan().empty()) co_return stored;
  CO_TRY_STATUS(co_await port_->store_node_key());
  CO_TRY_STATUS(co_await propose(plan));
  co_return stored;
}

NodeKey RingKeys::own_entry() const {
  const NodeKey* listed = list_.find(self_);
  NodeKey own{held_.node_key, {}, is_signer_, listed != nullptr ? listed->step : 0};
  if (const auto index = list_.ring->find(self_)) own.address = list_.ring->node(*index).address;
  if (const auto& authority = list_.authority;
      authority && authority->next == held_.next.certificate &&
      (!authority->next.empty() || authority->current == held_.current.certificate))
    own.step = authority->step;
  return own;
}

// The node keeps its present CA until it has the listed one. Only the newest CA is required, so a change can replace one that is lost.
Task<Status> RingKeys::store_listed_authorities() {
  const ListedAuthority listed = listed_authority();
  RingAuthority current = co_await obtain(listed.current);
  RingAuthority next = co_await obtain(listed.next);
  const bool has_newest = !(listed.next.empty() ? current : next).certificate.empty();
  if (current.certificate.empty()) current = held_.current;
  const bool switches = current.certificate != held_.current.certificate;
  if (switches || next.certificate != held_.next.certificate) {
    CO_TRY_STATUS(co_await port_->store_authorities(std::move(current), std::move(next)));
    CO_TRY(held_, co_await port_->issue_certificate(self_, is_signer_));
    if (on_authority_) on_authority_(held_.current);
    if (switches) env_.log.info("tls", "this node now uses the CA with SHA-256 " + held_.current.fingerprint);
  }
  if (has_newest) co_return Status{};
  co_return fail(Errc::unavailable,
                 "no reachable node has the key of the ring's newest CA. Start the nodes that are down, or create "
                 "another CA with `ringlet cert prepare-ca` and `ringlet cert rotate-ca`");
}

const RingAuthority* RingKeys::find_held(const std::string& certificate) const {
  for (const RingAuthority* authority : {&held_.current, &held_.next, &created_})
    if (authority->certificate == certificate) return authority;
  return nullptr;
}

// The result is empty if no peer has the key.
Task<RingAuthority> RingKeys::obtain(std::string certificate) {
  if (certificate.empty() || !is_signer_) co_return RingAuthority{.certificate = std::move(certificate)};
  if (const RingAuthority* held = find_held(certificate)) co_return *held;
  const RingRef ring = list_.ring;  // keeps the members alive
  for (const RingNode& node : list_.members()) {
    if (node.id == self_ || !is_up(node.id) || task_.is_stopping()) continue;
    const auto response = co_await env_.net.call(node.id, Traffic::data, encode_key_message(certificate),
                                                 env_.clock.now() + kKeyFetchTimeout);
    std::string key = decode_key_message(response.value_or("")).value_or("");
    if (!key.empty()) co_return RingAuthority{.certificate = std::move(certificate), .key = std::move(key)};
  }
  co_return RingAuthority{};
}

std::optional<PeerTag> RingKeys::message_tag() const { return PeerTag::keys; }

Task<Bytes> RingKeys::answer(PeerRequest request) {
  const auto certificate = decode_key_message(request.bytes);
  const RingAuthority* held =
      certificate && list_.may_receive_signing_key(request.from) ? find_held(*certificate) : nullptr;
  co_return encode_key_message(held != nullptr ? held->key : "");
}

Task<Bytes> RingKeys::Outsiders::answer(PeerRequest request) { return membership_.reject_outsider(std::move(request)); }

// --- admission -------------------------------------------------------------------------------------------------------

Status RingKeys::check_joining(const AskEntry& entry) const {
  if (list_.is_removed(entry.node.id))
    return fail(Errc::unauthorized,
                "this node was removed from the ring: to join again, start it with an empty --data");
  if (const NodeKey* listed = list_.find(entry.node.id); listed != nullptr && listed->key != entry.key)
    return fail(Errc::unauthorized, "the ring lists another key for this node: start it with an empty --data");
  if (list_.authority && entry.key.empty())
    return fail(Errc::unauthorized, "this node did not send a key of its own: upgrade it to the ring's release");
  if (port_ == nullptr || port_->may_sign(entry.node)) return {};
  return require_format(catalog_.format(), kCatalogEntriesFormat, "a node without the CA's key");
}

Task<Status> RingKeys::admit(const AskEntry& entry, Admission& admission) {
  if (port_ == nullptr) co_return Status{};
  const NodeKey* known = list_.find(entry.node.id);
  const bool is_signer = known != nullptr ? known->is_signer : port_->may_sign(entry.node);
  if (!is_signer) admission.key.clear();
  if (entry.key.empty() || catalog_.format() < kCatalogEntriesFormat) co_return Status{};
  const uint64_t step = listed_authority().step;  // under which the token was checked
  const auto plan = [&]() -> Result<std::vector<SetEntry>> {
    TRY_STATUS(check_joining(entry));
    if (step != listed_authority().step || !list_.ring->find(entry.node.id)) return changed_concurrently();
    if (list_.nodes.contains(entry.node.id)) return {};
    return list_.plan_listing({{self_, own_entry()}, {entry.node.id, {entry.key, entry.node.address, is_signer}}},
                              held_.current.certificate);
  };
  CO_TRY_STATUS(co_await port_->store_node_key());
  CO_TRY_STATUS(co_await propose(plan));
  ByteWriter out(admission.keys);
  encode_entries(key_entries_in(*catalog_.entries()), out);
  co_return Status{};
}

// --- changing the CA -------------------------------------------------------------------------------------------------

Task<Status> RingKeys::adopt_authorities(RingAuthority current, RingAuthority next) {
  if (listed_authority().current != current.certificate)
    CO_TRY_STATUS(co_await change_authority(true, std::move(current)));
  if (next.certificate.empty()) co_return Status{};
  co_return co_await change_authority(false, std::move(next));
}

// Without a given CA it creates one.
Task<Status> RingKeys::change_authority(bool switches, RingAuthority given) {
  CO_TRY_STATUS(require_format(catalog_.format(), kCatalogEntriesFormat, "changing the CA"));
  if (!is_signer_) co_return fail(Errc::invalid, "this node holds no signing key: run the command on another node");
  if (port_ == nullptr || !follows_catalog_ || task_.is_stopping())
    co_return fail(Errc::unavailable, "this node has not loaded the ring's keys: check its log and try again");
  if (changing_.running() > 0) co_return changed_concurrently();
  changing_.enter();
  Status done = co_await prepare(switches, std::move(given));
  if (done && switches) done = co_await switch_to_prepared();
  changing_.leave();
  co_return done;
}

// Clients may already trust a prepared CA that some node has stored, so a rotation fails rather than replace it unasked.
Task<Status> RingKeys::prepare(bool must_keep_prepared, RingAuthority given) {
  CO_TRY_STATUS(list_.check_authority_can_change());
  const ListedAuthority before = listed_authority();
  if (given.key.empty() && !before.next.empty() && before.excluded == list_.removed()) {
    const Status stored = co_await spread();
    const auto has_it = [this](const RingNode& node) {
      return list_.is_up_to_date(node.id) && list_.may_receive_signing_key(node.id);
    };
    if (find_held(before.next) != nullptr || (must_keep_prepared && std::ranges::any_of(list_.members(), has_it)))
      co_return stored;
  }
  if (given.key.empty()) {
    CO_TRY(given, co_await port_->create_authority(before.step + 1));
  }
  created_ = std::move(given);
  const auto plan = [&]() -> Result<std::vector<SetEntry>> {
    TRY_STATUS(list_.check_authority_can_change());
    if (listed_authority().next == created_.certificate) return {};
    if (listed_authority().step != before.step) return changed_concurrently();
    return std::vector{authority_entry({before.step + 1, before.current, created_.certificate, list_.removed()})};
  };
  CO_TRY_STATUS(co_await propose(plan));
  co_return co_await spread();
}

Task<Status> RingKeys::switch_to_prepared() {
  const std::string next = held_.next.certificate;
  const auto plan = [&]() -> Result<std::vector<SetEntry>> {
    TRY_STATUS(list_.check_authority_can_change());
    const ListedAuthority listed = listed_authority();
    if (listed.current == next) return {};
    if (next.empty() || listed.next != next || listed.excluded != list_.removed()) return changed_concurrently();
    return list_.plan_switch();
  };
  CO_TRY_STATUS(co_await propose(plan));
  co_return co_await spread();
}

// Stores the listed CAs here, and gives the nodes that are up some time to do the same.
Task<Status> RingKeys::spread() {
  CO_TRY_STATUS(co_await catch_up());
  const Instant deadline = env_.clock.now() + kSpreadTimeout;
  const auto is_awaited = [this](const RingNode& node) { return is_up(node.id) && !list_.is_up_to_date(node.id); };
  while (std::ranges::any_of(list_.members(), is_awaited) && env_.clock.now() < deadline)
    if (!co_await task_.sleep_until(env_.clock.now() + kSpreadPollPause))
      co_return fail(Errc::cancelled, "the node is shutting down");
  co_return Status{};
}

}  // namespace ringlet
