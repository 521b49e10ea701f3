// MissedNode: a standalone node at the address or name of a ring's member, whose disk is lost or not mounted. No client may take it for
// that member, so it closes to clients and says what to do.
//
// Always holds
//   - anyone who reaches the peer port can claim this (core/peer/admission.h). So the node closes only while it has little to lose: in its
//     first hour, or while it has no users' tables. Later it only logs the claim
//   - neither a restart nor the ring's silence reopens it. It reopens when the ring confirms that it expects no member here, when it starts
//     with another address and name, or when an operator dismisses the finding
// Used on shard 0's executor.
#pragma once

#include <functional>
#include <optional>

#include "core/catalog/catalog.h"
#include "core/env/periodic_task.h"
#include "core/peer/admission.h"
#include "core/peer/guest_net.h"
#include "core/replication/rules/node_info.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

class MissedNode {
 public:
  // `is_new`: the node began in this run.
  MissedNode(Env& env, LocalStore& local, const Catalog& catalog, const NodeInfo& info, bool is_new);
  Task<Status> load();
  Task<Status> forget();    // what is stored
  void use(GuestNet& net);  // to ask the ring
  void stop() { task_.stop(); }
  Task<void> join() { return task_.join(); }

  Task<void> hear(TellMissed told);  // REQUIRES: this node is alone
  // Reopens, and ignores further claims about this member. REQUIRES: is_closed()
  Task<Status> dismiss();
  bool is_looked_for() const { return told_.has_value(); }
  bool is_closed() const { return closed_; }
  // REQUIRES: is_looked_for()
  std::string what_it_means() const;  // sentences
  std::string what_to_do() const;
  void tell() const;                                                                    // the log
  void on_change(std::function<void()> listener) { on_change_ = std::move(listener); }  // of is_closed()

 private:
  bool has_little_to_lose() const;
  Task<void> ask_ring();
  Task<Status> reopen(std::string why);

  Env& env_;
  LocalStore& local_;
  const Catalog& catalog_;
  const NodeInfo& info_;
  const bool is_new_;
  const Instant began_;
  GuestNet* net_ = nullptr;
  std::optional<TellMissed> told_;
  std::optional<std::string> dismissed_;  // TellMissed::address
  bool closed_ = false;
  bool has_moved_ = false;  // to another address since the ring found it
  std::function<void()> on_change_;
  PeriodicTask task_;
};

}  // namespace ringlet
