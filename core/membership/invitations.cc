// The setting: vint n, n times: sized secret, vint seconds since 1970, vint uses, vint m, m nodes of 16 bytes. For 0 uses stands one, in the
// place of the node whose 16 bytes follow. Once the CA has begun to change, the secret ends with the vint ListedAuthority::step.
#include "core/membership/invitations.h"

#include <algorithm>

#include "core/base/fields.h"
#include "core/catalog/logins/password_hash.h"
#include "core/data/time_text.h"
#include "core/env/run_on.h"
#include "core/membership/membership.h"
#include "core/membership/missed_node.h"
#include "core/membership/repairs.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/ring_keys.h"
#include "core/membership/ring_secret.h"
#include "core/membership/version_gate.h"
#include "core/time/client_clock.h"

namespace ringlet {
namespace {

constexpr const char* kSetting = "invitations";
constexpr size_t kInvitationsMax = 64;  // open at a time

// Over more than kClocksApartMicros the later write does not win any more. A clock from before this release was made has never been set:
// two of those differ by how long their machines have run, and neither is better.
Status check_clock(Timestamp guest, Timestamp own, const NodeInfo& info, const char* next_step) {
  const bool is_near = guest.raw >= own.raw - kClocksApartMicros && guest.raw <= own.raw + kClocksApartMicros;
  if (is_near || std::max(guest, own) < info.built) return {};
  const auto text = [](Timestamp at) { return timestamp_text(at.raw / 1000).substr(0, 16) + " UTC"; };
  return fail(Errc::unauthorized, "this machine's clock reads " + text(guest) + " and the clock of node " +
                                      info.address + " " + text(own) +
                                      ", but they must be within an hour of each other: correct the wrong clock, "
                                      "preferably with NTP" +
                                      next_step);
}

// A secret as it is stored. It matches no token after the next change of the CA.
Bytes bound_to_authority(Bytes secret, const KeyList& keys) {
  if (keys.authority && keys.authority->step > 1) ByteWriter(secret).unsigned_vint(keys.authority->step);
  return secret;
}

}  // namespace

Invitations::Invitations(Env& env, LocalStore& local, Membership& membership, const VersionGate& versions,
                         const NodeInfo& info, Bytes ring_secret)
    : env_(env),
      local_(local),
      membership_(membership),
      keeper_(membership.ring_keeper()),
      keys_(membership.keys()),
      versions_(versions),
      info_(info),
      ring_secret_(std::move(ring_secret)),
      home_(*Executor::current()) {
  keeper_.on_return([this](NodeId node) { return revoke_replacements_of(node); });
}

Task<void> Invitations::revoke_replacements_of(NodeId node) {
  co_await turn_.acquire();
  auto all = co_await load();
  if (all && std::erase_if(*all, [&node](const Invitation& one) { return one.replaced == node; }) > 0 &&
      co_await store(*all))
    env_.log.info("ring", "node " + to_string(node) + " is back, so the token to replace it has expired");
  turn_.release();
}

// An invitation that replaces a node has one use, and stores 0 for it.
void Invitations::list_fields(Fields& f, std::vector<Invitation>& all) {
  f.list(all, [&f](Invitation& invitation) {
    uint64_t uses = invitation.replaced ? 0 : invitation.uses;
    f(invitation.secret);
    f.as_unsigned(invitation.until.raw);
    f(uses);
    f.optional(invitation.replaced, uses == 0);
    f(invitation.used_by);
    if (f.is_reading()) invitation.uses = std::max<uint64_t>(uses, 1);
  });
}

Task<Result<std::vector<Invitations::Invitation>>> Invitations::load() {
  CO_TRY(const auto stored, co_await local_.setting(kSetting));
  if (!stored) co_return std::vector<Invitation>{};
  CO_TRY(auto all,
         decode_record<std::vector<Invitation>>(*stored, list_fields, "metadata.db: the list of open invitations"));
  std::erase_if(all, [this](const Invitation& one) { return one.until <= to_seconds(env_.clock.wall()); });
  co_return all;
}

Task<Status> Invitations::store(const std::vector<Invitation>& invitations) {
  co_return co_await local_.set_setting(kSetting, encode_record(invitations, list_fields));
}

Task<Result<std::string>> Invitations::invite(uint32_t uses, uint32_t hours, std::string replaced) {
  if (!keys_.is_signer())
    co_return fail(Errc::invalid, "this node holds no signing key: run `ringlet invite` on another node");
  if (authority_.fingerprint.empty())
    co_return fail(Errc::unavailable,
                   "other nodes cannot reach this node because its peer port is not open: see its log for the reason");
  const auto dice = env_.rng.stream("invitation");
  Invitation invitation{{}, Seconds{to_seconds(env_.clock.wall()).raw + int64_t{hours} * 3600}, uses, {}, {}};
  if (!replaced.empty()) {
    CO_TRY(invitation.replaced, co_await keeper_.find_lost(std::move(replaced)));
  }
  ByteWriter secret(invitation.secret);
  secret.big(dice->next());
  secret.big(dice->next());
  static_assert(kInvitationSecretBytes == 2 * sizeof(uint64_t));
  std::string token = join_token_text(authority_.fingerprint, invitation.secret);
  invitation.secret = bound_to_authority(std::move(invitation.secret), keys_.list());
  co_await turn_.acquire();
  auto all = co_await load();
  Status stored = all ? Status{} : fail(all.error());
  if (all && all->size() >= kInvitationsMax) all->erase(all->begin());
  if (all) {
    all->push_back(std::move(invitation));
    stored = co_await store(*all);
  }
  turn_.release();
  if (!stored) co_return fail(stored.error());
  co_return token;
}

Task<Result<std::optional<NodeId>>> Invitations::use(const AskEntry& entry) {
  const NodeId& node = entry.node.id;
  CO_TRY(std::vector<Invitation> all, co_await load());
  const Bytes secret = bound_to_authority(entry.secret, keys_.list());
  const auto found = std::ranges::find_if(all, [&](const Invitation& one) { return same_bytes(one.secret, secret); });
  const auto is_removed = [this](const NodeId& user) { return keys_.list().is_removed(user); };
  if (found == all.end() || std::ranges::any_of(found->used_by, is_removed))
    co_return fail(Errc::unauthorized,
                   "unknown or expired token: run `ringlet invite` on the node given to --join, and pass the token "
                   "that it prints with --token");
  const std::optional<NodeId> replaced = found->replaced;
  const bool is_repeated = found->used_by.contains(node);
  if (!is_repeated && found->used_by.size() >= found->uses)
    co_return fail(Errc::unauthorized, "this token has already been used by another node");
  if (!is_repeated) CO_TRY_STATUS(check_joining_format(entry.format, versions_.required_to_join()));
  CO_TRY_STATUS(keys_.check_joining(entry));
  if (is_repeated) co_return replaced;
  CO_TRY_STATUS(check_clock(entry.wall, env_.clock.wall(), info_, ", and start again with the same token"));
  found->used_by.insert(node);
  CO_TRY_STATUS(co_await store(all));
  co_return replaced;
}

Task<Result<std::optional<NodeId>>> Invitations::use_exclusively(const AskEntry& entry) {
  co_await turn_.acquire();
  auto replaced = co_await use(entry);
  turn_.release();
  co_return replaced;
}

Task<Bytes> Invitations::answer(PeerRequest question) {
  if (auto entry = decode_readmission_request(question.bytes)) {
    const auto check = [&] { return answer_readmission(*std::move(entry)); };
    const AdmissionAnswer answer = co_await run_on(home_, check);
    co_return encode_answer(answer);
  }
  auto asked = decode_question(question.bytes);
  if (!asked) co_return encode_answer(asked.error());
  const auto decide = [&] { return answer_here(*std::move(asked)); };
  const AdmissionAnswer answer = co_await run_on(home_, decide);
  co_return encode_answer(answer);
}

Task<AdmissionAnswer> Invitations::answer_here(AdmissionQuestion question) {
  if (auto* missed = std::get_if<TellMissed>(&question);
      missed != nullptr && membership_.is_alone() && !membership_.is_forming())
    co_await membership_.missed_node().hear(std::move(*missed));
  if (const auto* asked = std::get_if<AskMissed>(&question)) co_return StillMissed{keeper_.may_miss(*asked)};
  if (std::holds_alternative<AskTime>(question)) {
    if (env_.clock.system_trusted() && !(is_second_hand_ && is_second_hand_())) co_return env_.clock.wall();
    co_return Error{Errc::unavailable, "this node's clock is not trusted"};
  }
  if (std::holds_alternative<AskFormat>(question)) co_return versions_.required_to_join();
  const auto* entry = std::get_if<AskEntry>(&question);
  if (entry == nullptr) co_return AuthorityCertificate{authority_.certificate};
  auto admission = co_await admit(*entry);
  if (!admission) {
    if (!has_ring_secret(*entry)) admission.error().detail += keeper_.note_refused(entry->node);
    co_return admission.error();
  }
  env_.log.info("ring",
                "node " + to_string(entry->node.id) + " at " + entry->node.address + " was admitted to the ring");
  co_return *std::move(admission);
}

bool Invitations::has_ring_secret(const AskEntry& entry) const {
  const std::string& own_key = keys_.held().node_key;  // empty until this node has a ring
  return !ring_secret_.empty() && !own_key.empty() && !entry.key.empty() && !entry.name.empty() &&
         same_bytes(entry.secret, join_proof(ring_secret_, own_key, entry));
}

// An open invitation to replace a member is the operator's approval, so a node whose settings cannot change needs no token.
Task<Result<RingRef>> Invitations::add_by_secret(const AskEntry& entry, bool only_checks) {
  if (!keys_.is_signer()) co_return fail(Errc::unauthorized, "it holds no signing key");
  CO_TRY_STATUS(check_joining_format(entry.format, versions_.required_to_join()));
  CO_TRY_STATUS(keys_.check_joining(entry));
  CO_TRY_STATUS(check_clock(entry.wall, env_.clock.wall(), info_, ""));
  CO_TRY(const std::vector<Invitation> all, co_await load());
  RingKeeper::Permit permit{.has_secret = true, .only_checks = only_checks};
  for (const Invitation& invitation : all)
    if (invitation.replaced) permit.approved.insert(*invitation.replaced);
  if (const Repairs* const repairs = membership_.repairs())
    permit.unrepaired = [repairs] { return repairs->unrepaired_replications(); };
  co_return co_await keeper_.let_in(entry, std::move(permit));
}

Task<AdmissionAnswer> Invitations::answer_readmission(AskEntry entry) {
  if (!has_ring_secret(entry)) co_return Error{Errc::unauthorized, "it has a different ring secret"};
  if (!keeper_.has_member_named(entry.name, entry.node.peer_port)) co_return StillMissed{false};
  const auto checked = co_await add_by_secret(entry, true);
  if (!checked) co_return checked.error();
  co_return StillMissed{true};
}

// The token is checked twice, because this node may learn of a removal or a new CA only while it changes the ring.
Task<Result<RingRef>> Invitations::add_by_token(const AskEntry& entry) {
  CO_TRY(const std::optional<NodeId> replaced, co_await use_exclusively(entry));
  CO_TRY(const RingRef ring, co_await keeper_.let_in(entry, {.replaced = replaced}));
  CO_TRY_STATUS(co_await use_exclusively(entry));
  co_return ring;
}

Task<Result<Admission>> Invitations::admit(const AskEntry& entry) {
  CO_TRY(const RingRef ring, co_await (has_ring_secret(entry) ? add_by_secret(entry) : add_by_token(entry)));
  Admission admission{authority_.certificate, authority_.key, info_.cluster_name, {}};
  CO_TRY_STATUS(co_await keys_.admit(entry, admission));
  ByteWriter out(admission.ring);
  ring->encode(out);
  co_return admission;
}

}  // namespace ringlet
