// RingKeys: keeps this node's keys in step with the catalog's list (core/catalog/node_keys.h), and changes the ring's CA.
//
//   prepare   the catalog lists the next CA. Each signer fetches its key from a peer, and clients can be given both certificates
//   switch    the next CA becomes the only one. Each node issues its certificates again and deletes the old key
//
// Always holds
//   - a node's key is durable before it is listed, and a CA is listed before any node stores it
//   - the peer port has a new list before any shard has the ring that came with it
//   - members recognize each other by their listed keys, so one that missed any number of CA changes can catch up
//   - a CA's key goes only to listed signers that are not being removed
// Used on shard 0's executor. It does nothing until open().
#pragma once

#include <functional>

#include "core/catalog/catalog.h"
#include "core/env/periodic_task.h"
#include "core/membership/peer_port.h"
#include "core/peer/node_service.h"

namespace ringlet {

class Membership;

class RingKeys final : public NodeService {
 public:
  RingKeys(Env& env, LocalStore& local, Catalog& catalog, Membership& membership);

  Task<Status> store_admission(PeerPort& port, const Admission& admission);  // before the admission itself is stored
  Task<Status> open(PeerPort& port);                                         // later calls do nothing
  Task<void> follow_catalog();
  void close();
  Task<void> wait_until_closed();

  const KeyList& list() const { return list_; }
  const HeldKeys& held() const { return held_; }
  bool is_signer() const { return is_signer_; }
  void on_authority(std::function<void(const RingAuthority&)> listener);  // is called now, and after each change

  // Whether a node with a valid token may join with this ID and key.
  Status check_joining(const AskEntry& entry) const;
  // Lists the key of a node that was just put into the ring, and adds to the admission what the node may know.
  Task<Status> admit(const AskEntry& entry, Admission& admission);

  // Both return when the nodes that are up have stored the result, or after a few seconds; KeyList::is_up_to_date() tells which have.
  // A prepared CA is kept unless a node was removed since. After an error, call them again.
  Task<Status> prepare_authority() { return change_authority(false); }
  Task<Status> rotate_authority() { return change_authority(true); }
  // Switches to a CA from a backup, and prepares `next` unless it is empty.
  Task<Status> adopt_authorities(RingAuthority current, RingAuthority next);

  std::optional<PeerTag> message_tag() const override;
  Task<Bytes> answer(PeerRequest request) override;

 private:
  // Answers nodes that are not in the ring.
  class Outsiders final : public PeerService {
   public:
    explicit Outsiders(Membership& membership) : membership_(membership) {}
    Task<Bytes> answer(PeerRequest request) override;

   private:
    Membership& membership_;
  };
  using Plan = std::function<Result<std::vector<SetEntry>>()>;

  Task<void> run();
  Task<Status> catch_up();
  Task<Status> store_listed_authorities();
  Task<RingAuthority> obtain(std::string certificate);
  const RingAuthority* find_held(const std::string& certificate) const;
  NodeKey own_entry() const;
  ListedAuthority listed_authority() const;
  Task<Status> propose(Plan plan);
  Task<Status> change_authority(bool switches, RingAuthority given = {});
  Task<Status> prepare(bool must_keep_prepared, RingAuthority given);
  Task<Status> switch_to_prepared();
  Task<Status> spread();
  bool is_up(const NodeId& node) const;

  Env& env_;
  LocalStore& local_;
  Catalog& catalog_;
  Membership& membership_;
  const NodeId self_;
  Outsiders outsiders_;
  PeerPort* port_ = nullptr;
  bool is_signer_ = true;
  KeyList list_;
  KeyList admitted_;              // stands in until the catalog has arrived
  bool follows_catalog_ = false;  // list_ is the catalog's
  HeldKeys held_;
  RingAuthority created_;  // by this node, and perhaps not listed yet
  std::function<void(const RingAuthority&)> on_authority_;
  uint64_t failures_ = 0;  // consecutive ones of catch_up()
  Semaphore storing_{1};
  TaskGroup changing_;
  PeriodicTask task_;
};

}  // namespace ringlet
