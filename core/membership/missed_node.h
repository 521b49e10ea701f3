// MissedNode: what a ring's nodes say to one that has begun anew at the address of one of theirs, whose disk is lost or not mounted. No client may
// take this node for that one: the port for CQL closes, and the operator is told what to do.
//
// Always holds
//   - whoever reaches the port for peers can say so (core/peer/admission.h). So the port closes only while this node has little to lose: in the
//     first hour after it began, or while it has no tables of clients. Later the operator is told, and nothing else happens
//   - what is closed stays closed over restarts: the way back is an empty --data
// On shard 0's executor.
#pragma once

#include <functional>
#include <optional>

#include "core/catalog/catalog.h"
#include "core/peer/admission.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

class MissedNode {
 public:
  // `is_new`: the node began in this run.
  MissedNode(Env& env, LocalStore& local, const Catalog& catalog, bool is_new)
      : env_(env), local_(local), catalog_(catalog), is_new_(is_new), began_(env.clock.now()) {}
  Task<Status> load();

  Task<void> hear(TellMissed told);  // REQUIRES: this node is alone
  bool is_looked_for() const { return told_.has_value(); }
  bool is_closed() const { return closed_; }
  // REQUIRES: is_looked_for()
  std::string what_it_means() const;  // sentences
  std::string what_to_do() const;
  void tell() const;  // the log
  void on_close(std::function<void()> close) { close_ = std::move(close); }

 private:
  bool has_little_to_lose() const;

  Env& env_;
  LocalStore& local_;
  const Catalog& catalog_;
  const bool is_new_;
  const Instant began_;
  std::optional<TellMissed> told_;
  bool closed_ = false;
  std::function<void()> close_;
};

}  // namespace ringlet
