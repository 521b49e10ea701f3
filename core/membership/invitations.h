// Invitations: the secrets that this node has given out, and its answers to strangers who bring one (core/peer/admission.h).
//
// Always holds
//   - a secret lets in as many nodes as it was made for, until its time is over. Who comes again with it is let in again: an answer that
//     got lost costs nothing
//   - nobody is let in whose clock is over an hour from this node's, unless neither clock was ever set. The secret is not used up then
//   - an invitation to replace a node ends when that node is back, because it may then get rows that no other node has
//   - an invitation ends when a node that used it is removed, and when a change of the CA is prepared or completed
//   - they are kept in metadata.db, and known to this node alone
//   - a proof of the ring's secret (ring_secret.h) takes the place of an invitation
// On shard 0's executor, but for answer().
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "core/env/env.h"
#include "core/env/event.h"
#include "core/peer/admission.h"
#include "core/replication/rules/node_info.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

class Fields;
class Membership;
class RingKeeper;
class RingKeys;
class VersionGate;

struct RingAuthority {
  std::string certificate, key;  // PEM
  std::string fingerprint;       // SHA-256 of the certificate, in hexadecimal digits
};

class Invitations final : public PeerService {
 public:
  Invitations(Env& env, LocalStore& local, Membership& membership, const VersionGate& versions, const NodeInfo& info,
              Bytes ring_secret);

  void speak_for(RingAuthority authority) { authority_ = std::move(authority); }  // before that nobody is invited
  // A time that came from a peer is not told on: two nodes would keep each other's clocks trusted for ever.
  void keep_time_while(std::function<bool()> is_second_hand) { is_second_hand_ = std::move(is_second_hand); }
  // A token. `replaced`: address or id of a node that has lost its data, whose place the guest takes; empty: a place of its own.
  Task<Result<std::string>> invite(uint32_t uses, uint32_t hours, std::string replaced = {});
  Task<Bytes> answer(PeerRequest question) override;  // from any executor

 private:
  struct Invitation {
    Bytes secret;
    Seconds until;
    uint64_t uses = 0;
    std::set<NodeId> used_by;
    std::optional<NodeId> replaced{};  // then it has one use
  };
  static void list_fields(Fields& f, std::vector<Invitation>& all);
  Task<Result<std::vector<Invitation>>> load();  // those that still count
  Task<void> revoke_replacements_of(NodeId node);
  Task<Status> store(const std::vector<Invitation>& invitations);
  bool has_ring_secret(const AskEntry& entry) const;
  Task<Result<RingRef>> add_by_secret(const AskEntry& entry, bool only_checks = false);
  Task<AdmissionAnswer> answer_readmission(AskEntry entry);
  Task<Result<RingRef>> add_by_token(const AskEntry& entry);
  Task<Result<Admission>> admit(const AskEntry& entry);
  Task<AdmissionAnswer> answer_here(AdmissionQuestion question);
  Task<Result<std::optional<NodeId>>> use(const AskEntry& entry);  // whom it replaces
  Task<Result<std::optional<NodeId>>> use_exclusively(const AskEntry& entry);

  Env& env_;
  LocalStore& local_;
  Membership& membership_;
  RingKeeper& keeper_;
  RingKeys& keys_;
  const VersionGate& versions_;
  const NodeInfo& info_;
  const Bytes ring_secret_;  // empty: only invitations admit
  Executor& home_;
  RingAuthority authority_;
  std::function<bool()> is_second_hand_;
  Semaphore turn_{1};  // one change at a time
};

}  // namespace ringlet
