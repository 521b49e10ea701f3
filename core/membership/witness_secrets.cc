// Each run compares the catalog with what this node has stored and takes one step, so it does not matter where a run was interrupted.
#include "core/membership/witness_secrets.h"

#include <algorithm>

#include "core/membership/sealed_secrets.h"
#include "core/membership/version_gate.h"

namespace ringlet {
namespace {

constexpr const char *kSecretsKeySetting = "secrets-key", *kSecretsErasedSetting = "secrets-erased";
constexpr Duration kSecretsStepPause = millis(20), kSecretsRetryPause = seconds(2), kSecretsCallTimeout = seconds(4);

}  // namespace

WitnessSecrets::WitnessSecrets(Env& env, LocalStore& local, Catalog& catalog, Logins& logins, VersionGate& versions,
                               const NodeInfo& info)
    : env_(env),
      local_(local),
      catalog_(catalog),
      logins_(logins),
      versions_(versions),
      info_(info),
      task_(env.clock, PeriodicTask::kOnDemand, [this] { return run(); }) {}

Task<Status> WitnessSecrets::start() {
  if (info_.is_export_only) co_return Status{};
  const RingRef ring = co_await catalog_.ring();
  if (ring) {
    CO_TRY(const auto stored, co_await local_.setting(info_.is_witness ? kSecretsErasedSetting : kSecretsKeySetting));
    has_erased_ = info_.is_witness && stored == "yes";
    if (!info_.is_witness && stored && stored->size() == kSecretsKeyBytes) key_ = *stored;
  }
  if (info_.is_witness)
    logins_.check_sealed_with([this](LoginRequest request) { return check_password(std::move(request)); });
  else
    catalog_.filter_with(*this);
  task_.start(PeriodicTask::FirstRun::after_pause);
  if (next_step(ring) != SecretsStep::none) task_.run_by(env_.clock.now() + kSecretsRetryPause);
  co_return Status{};
}

Task<void> WitnessSecrets::stop() {
  task_.stop();
  co_return;
}

Task<Status> WitnessSecrets::join() {
  co_await task_.join();
  co_return Status{};
}

Task<void> WitnessSecrets::on_catalog_change(const CatalogState& /*before*/, const CatalogState& after) {
  if (next_step(after.ring) != SecretsStep::none) task_.run_by(env_.clock.now() + kSecretsStepPause);
  co_return;
}

// --- messages of Raft, on a data node --------------------------------------------------------------------------------

// A witness that does not vote yet waits for the key, because the data nodes need no third vote to agree on one.
bool WitnessSecrets::before_send(const NodeId& to, const CatalogState& state, raft::Message& message) {
  if (!state.ring || state.format < kSealedSecretsFormat || is_data_member(*state.ring, to)) return true;
  const auto listed = secrets_key_in(*state.entries);
  const bool is_active = listed && listed->is_active;
  const auto index = state.ring->find(to);
  const bool is_new_witness = index && state.ring->node(*index).is_witness() && !catalog_.members().voters.contains(to);
  if (!is_active && !is_new_witness) return true;
  const bool has_key = is_active && listed->fingerprint == secrets_key_fingerprint(key_);
  return seal_secrets(has_key ? key_ : BytesView(), message);
}

bool WitnessSecrets::after_receive(raft::Message& message) { return open_secrets(key_, message); }

// --- sharing the key -------------------------------------------------------------------------------------------------

SecretsStep WitnessSecrets::next_step(const RingRef& ring) const {
  if (!ring || !ring->witness() || !ring->find(info_.host_id) || catalog_.format() < kSealedSecretsFormat)
    return SecretsStep::none;
  const CatalogEntriesRef entries = catalog_.entries();
  const auto listed = secrets_key_in(*entries);
  const bool has_plain = info_.is_witness && !secrets_in(*catalog_.schema(), *entries, true).empty();
  return next_secrets_step({*ring, info_.host_id, listed, secrets_key_fingerprint(key_), has_plain, has_erased_});
}

Task<void> WitnessSecrets::run() {
  const RingRef ring = co_await catalog_.ring();
  const SecretsStep step = next_step(ring);
  if (step == SecretsStep::none) co_return;
  const Status done = co_await take_step(step, ring);
  const bool is_prompt = done || done.error().code == Errc::schema_conflict;
  task_.run_by(env_.clock.now() + (is_prompt ? kSecretsStepPause : kSecretsRetryPause));
}

// The command is based on the catalog that the step was planned from.
Task<Status> WitnessSecrets::take_step(SecretsStep step, RingRef ring) {
  CatalogCommand command{catalog_.schema()->version, {}};
  const auto before = secrets_key_in(*catalog_.entries());
  ListedSecretsKey listed = before.value_or(ListedSecretsKey{});
  switch (step) {
    case SecretsStep::none:
      co_return Status{};
    case SecretsStep::fetch:
      co_return co_await fetch_key(std::move(ring), listed.fingerprint);
    case SecretsStep::erase:
      CO_TRY_STATUS(co_await catalog_.erase_history());
      CO_TRY_STATUS(co_await versions_.drop_copy());
      co_return co_await note_erased(true);
    case SecretsStep::create:
      if (key_.empty()) CO_TRY_STATUS(co_await store_key(env_.rng.secret(kSecretsKeyBytes)));
      listed = {.fingerprint = secrets_key_fingerprint(key_),
                .holders = {info_.host_id},
                .wants_rewrite = before.has_value()};
      break;
    case SecretsStep::enlist:
      std::erase_if(listed.holders, [&ring](const NodeId& node) { return !ring->find(node); });
      listed.holders.insert(info_.host_id);
      break;
    case SecretsStep::activate:
      listed.is_active = true;
      break;
    case SecretsStep::ask_for_rewrite:
      CO_TRY_STATUS(co_await note_erased(false));
      listed.wants_rewrite = true;
      break;
    case SecretsStep::rewrite:
      command.changes = secrets_in(*catalog_.schema(), *catalog_.entries(), false);
      listed.wants_rewrite = false;
      break;
  }
  command.changes.emplace_back(SetEntry{std::string(kSecretsKeyEntry), encode_listed_secrets_key(listed)});
  CO_TRY_STATUS(co_await catalog_.propose(std::move(command)));
  co_return Status{};
}

Task<Status> WitnessSecrets::store_key(Bytes key) {
  MUST(!info_.is_witness && key.size() == kSecretsKeyBytes);
  CO_TRY_STATUS(co_await local_.set_setting(kSecretsKeySetting, key));
  key_ = std::move(key);
  co_return Status{};
}

Task<Status> WitnessSecrets::fetch_key(RingRef ring, Bytes fingerprint) {
  const SecretsMessage request{SecretsMessage::Kind::ask_key, fingerprint};
  SecretsMessage response = co_await ask_data_nodes(std::move(ring), request);
  if (response.secret.size() != kSecretsKeyBytes || secrets_key_fingerprint(response.secret) != fingerprint)
    co_return fail(Errc::unavailable, "no reachable data node has the key for the ring's secrets");
  co_return co_await store_key(std::move(response.secret));
}

Task<Status> WitnessSecrets::note_erased(bool has_erased) {
  if (has_erased == has_erased_) co_return Status{};
  CO_TRY_STATUS(co_await local_.set_setting(kSecretsErasedSetting, has_erased ? "yes" : "no"));
  has_erased_ = has_erased;
  co_return Status{};
}

// --- requests between nodes ------------------------------------------------------------------------------------------

Task<SecretsMessage> WitnessSecrets::ask_data_nodes(RingRef ring, SecretsMessage request) {
  std::vector<NodeId> nodes;
  for (const RingNode& node : ring->nodes())
    if (node.id != info_.host_id && is_data_member(*ring, node.id))
      nodes.insert(node.id == responsive_ ? nodes.begin() : nodes.end(), node.id);
  for (const NodeId& node : nodes) {
    const auto bytes = co_await env_.net.call(node, Traffic::data, encode_secrets_message(request),
                                              env_.clock.now() + kSecretsCallTimeout);
    auto response = decode_secrets_message(bytes.value_or(Bytes()));
    if (!response || (response->kind != SecretsMessage::Kind::yes && response->kind != SecretsMessage::Kind::no))
      continue;
    responsive_ = node;
    co_return *std::move(response);
  }
  co_return SecretsMessage{};
}

Task<Result<bool>> WitnessSecrets::check_password(LoginRequest request) {
  const RingRef ring = co_await catalog_.ring();
  SecretsMessage message{SecretsMessage::Kind::ask_password, std::move(request.name), std::move(request.password)};
  message = ring ? co_await ask_data_nodes(ring, std::move(message)) : SecretsMessage{};
  if (message.kind != SecretsMessage::Kind::cannot_tell) co_return message.kind == SecretsMessage::Kind::yes;
  co_return fail(Errc::unavailable,
                 "the witness cannot check the password, because it keeps no password hashes and no data node "
                 "responds: use an API token, or try again when a data node is up");
}

Task<Bytes> WitnessSecrets::answer(PeerRequest request) {
  using Kind = SecretsMessage::Kind;
  const RingRef ring = co_await catalog_.ring();
  const auto sender = ring ? ring->find(request.from) : std::nullopt;
  auto asked = decode_secrets_message(request.bytes);
  SecretsMessage response;
  if (!asked || !sender || info_.is_witness) co_return encode_secrets_message(response);
  if (asked->kind == Kind::ask_key && is_data_member(*ring, request.from) && !key_.empty() &&
      asked->name == secrets_key_fingerprint(key_)) {
    response = {.kind = Kind::yes, .secret = key_};
  } else if (asked->kind == Kind::ask_password && ring->node(*sender).is_witness()) {
    const LoginRequest login{std::move(asked->name), std::move(asked->secret), ring->node(*sender).address};
    if (const auto is_right = co_await logins_.check_for_witness(login))
      response.kind = *is_right ? Kind::yes : Kind::no;
  }
  co_return encode_secrets_message(response);
}

}  // namespace ringlet
