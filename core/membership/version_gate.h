// VersionGate: tracks which release each node of the ring runs, and raises the ring's format version (core/catalog/format_version.h).
//
// Finalizing has three steps, and can be repeated after a failure at any of them:
//   1. every node reports that it supports the version, and no gateway's firmware is on trial
//   2. every node gives up the way back: a gateway disables its other slot, and the data directory's FORMAT rises
//   3. the catalog stores the version. The command applies only to the membership that step 1 saw
//
// Always holds
//   - the catalog never stores a version that this node's FORMAT does not have, so an older release never reads such a catalog
//   - a node of a ring of several gives up the way back only when an operator finalizes. A lone node does so by itself, after a running
//     time that the wall clock has no part in
// On shard 0's executor, except answer().
#pragma once

#include <map>
#include <memory>

#include "core/catalog/catalog.h"
#include "core/env/periodic_task.h"
#include "core/membership/firmware_slots.h"
#include "core/membership/version_options.h"
#include "core/membership/version_plan.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {

class VersionGate final : public PeerService, public PeriodicService {
 public:
  // `joins`: the node was started to join a ring, so it is not lone even before it knows that ring.
  VersionGate(Env& env, LocalStore& local, Catalog& catalog, const NodeInfo& info, VersionOptions options, bool joins);

  // Checks the data directory's version and keeps the copy from before an upgrade, before anything in it is opened. Blocks.
  static Status open_directory(Env& env, const NodeInfo& info, FormatVersion supported, bool joins);

  Task<Status> open();            // before the catalog takes a step
  Task<Status> start() override;  // once it can
  void ring_changed(RingRef ring);
  Task<Status> join() override;

  RingVersions versions() const;  // as of the last poll, a few seconds ago
  Task<Status> drop_copy();       // of the directory from before the upgrade, if there is one
  const NodeVersion& own_version() const { return own_; }
  // The periodic poll asks only those peers of which this returns nothing.
  using StatusSource = std::function<std::optional<NodeVersion>(const NodeId&)>;
  void take_versions_from(StatusSource source) { status_source_ = std::move(source); }
  Task<RingVersions> poll();               // asks every node now
  Task<Result<FormatVersion>> finalize();  // returns the active version. Errc::invalid names the nodes that block it
  std::optional<Duration> finalizes_in() const;  // running time until a lone node finalizes by itself

  FormatVersion supported() const { return options_.supported; }  // the newest that this node can run
  // A joining node must support this version: the active one, or the one that this node has been prepared for.
  FormatVersion required_to_join() const { return std::max(catalog_.format(), own_.stored); }

  Task<Bytes> answer(PeerRequest request) override;  // from any executor

 private:
  Task<void> run() override;
  Task<void> update_reports(bool asks_all);
  Task<void> poll_peer(NodeId node);
  Task<Result<VersionMessage>> ask(NodeId node, VersionMessage question, Duration timeout);
  Task<VersionMessage> answer_here(NodeId from, VersionMessage question);
  Task<Result<FirmwareSlots::State>> slot_state();
  Task<Status> disable_other_slot();
  Task<Status> prepare(FormatVersion version);
  Task<Status> prepare_member(MemberVersion member, FormatVersion version);
  Task<Status> raise_directory(FormatVersion version);
  Task<void> finalize_if_due();
  Task<void> store_running_time();
  Task<void> drop_copy_if_space_is_short();
  bool is_lone() const { return ring_ ? ring_->nodes().size() == 1 : !joins_; }
  Duration running_time() const;

  Env& env_;
  LocalStore& local_;
  Catalog& catalog_;
  const NodeInfo& info_;
  const VersionOptions options_;
  const bool joins_;
  Executor& home_;
  NodeVersion own_;
  StatusSource status_source_;
  RingRef ring_;
  struct Report {
    bool responds = false;
    std::optional<NodeVersion> version;
  };
  std::map<NodeId, Report> reports_;  // of the ring's other nodes
  Duration earlier_running_time_{};   // of this build, as a lone node that is not finalized
  Instant lone_since_{}, running_time_stored_at_{};
  std::string copy_;  // of the directory from before the upgrade; "" if there is none
  bool has_logged_failure_ = false;
  Semaphore directory_{1};
};

}  // namespace ringlet
