// WitnessSecrets: keeps the catalog's secrets from the witness (sealed_secrets.h), by the steps of secrets_plan.h.
//
// Always holds
//   - a data node stores only plain secrets, and the key; it drops a message of Raft that it cannot open
//   - a key is durable on a node before the catalog lists that node as its holder
//   - once sealing is active, a data node sends the witness no plain secret. Before that, only a witness that already votes gets them
//   - the key goes only to data nodes of the ring
// A witness has a data node check each password that it is given. Used on shard 0's executor.
#pragma once

#include "core/catalog/catalog.h"
#include "core/catalog/logins/logins.h"
#include "core/env/periodic_task.h"
#include "core/membership/secrets_plan.h"
#include "core/peer/node_service.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {

class VersionGate;

class WitnessSecrets final : public NodeService, private RaftFilter {
 public:
  WitnessSecrets(Env& env, LocalStore& local, Catalog& catalog, Logins& logins, VersionGate& versions,
                 const NodeInfo& info);

  Task<Status> start() override;  // before the node takes part in Raft
  Task<void> stop() override;
  Task<Status> join() override;
  Task<void> on_catalog_change(const CatalogState& before, const CatalogState& after) override;
  std::optional<PeerTag> message_tag() const override { return PeerTag::secrets; }
  Task<Bytes> answer(PeerRequest request) override;

 private:
  bool before_send(const NodeId& to, const CatalogState& state, raft::Message& message) override;
  bool after_receive(raft::Message& message) override;

  SecretsStep next_step(const RingRef& ring) const;
  Task<void> run();
  Task<Status> take_step(SecretsStep step, RingRef ring);
  Task<Status> store_key(Bytes key);
  Task<Status> fetch_key(RingRef ring, Bytes fingerprint);
  Task<Status> note_erased(bool has_erased);
  // The first yes or no of a data node, or else cannot_tell.
  Task<SecretsMessage> ask_data_nodes(RingRef ring, SecretsMessage request);
  Task<Result<bool>> check_password(LoginRequest request);

  Env& env_;
  LocalStore& local_;
  Catalog& catalog_;
  Logins& logins_;
  VersionGate& versions_;
  const NodeInfo& info_;
  Bytes key_;  // empty: this node has none
  bool has_erased_ = false;
  NodeId responsive_{};  // the data node that responded last is asked first
  PeriodicTask task_;
};

}  // namespace ringlet
