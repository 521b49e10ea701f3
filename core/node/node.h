// Node: a running database node, and the way to its parts. cli/ builds one on the machine, and tests/sim on a simulated one.
//
// This header only declares the parts: include the header of each part that you use. A new feature needs no line here. It adds a service
// (core/features/features.cc), and its routes and tests reach that with service<T>().
// Everything here runs on shard 0's executor; each shard's parts belong to that shard.
#pragma once

#include <memory>

#include "core/base/types.h"
#include "core/env/env.h"
#include "core/peer/node_services.h"
#include "core/time/time_service.h"

namespace ringlet {

class AutoSnapshots;
class Backups;
class Calls;
class Catalog;
class ClientEvents;
class ClockMark;
class CommitLog;
class CompactionBudget;
class Coordinator;
class EarlyFeatures;
class FlashMeter;
class Invitations;
class KnownDamage;
class LocalStore;
class Logins;
class Membership;
class MissedNode;
class PreparedTexts;
class QueryProcessor;
class Repairs;
class RingKeeper;
class RingSnapshots;
class Shards;
class Snapshots;
class TroubleLog;
class VersionGate;
class WriteAdmission;
struct LoginRequest;
struct LogReplayReport;
struct MemoryPlan;
struct NodeInfo;
struct NodeOptions;
struct NodeParts;
struct RebuildReport;
struct StrayReport;

class Node {
 public:
  // On Env::shards[0]. The error says what is wrong and what to do; nothing runs then. Call it through start_node() (core/features).
  using MakeFeatures = void (*)(Node& node, EarlyFeatures& features);
  static Task<Result<std::unique_ptr<Node>>> start(Env& env, NodeOptions options, MakeFeatures make_features);
  ~Node();
  // Stops all services. What is not flushed by the deadline stays in the commit log. Await it before the node is destroyed.
  Task<Status> stop(Instant deadline);

  // A service that is added to a running node starts with the next services().start(), and stops before all older ones.
  NodeServices& services() const;
  template <class T>
  T& add_service(std::unique_ptr<T> service) {
    return services().add(std::move(service));
  }
  template <class T>
  T* find_service() const {  // null: this node does not have it
    return services().find<T>();
  }
  template <class T>
  T& service() const {
    T* const found = find_service<T>();
    MUST(found != nullptr);
    return *found;
  }

  Env& env() const;
  const NodeInfo& info() const;
  const MemoryPlan& memory_plan() const;

  // --- storage ---
  Shards& shards() const;
  LocalStore& local() const;
  CommitLog& log() const;
  CompactionBudget& compaction_budget() const;
  FlashMeter& flash() const;
  ClockMark& clock_mark() const;
  TimeService& time() const;
  KnownDamage& known_damage() const;
  const LogReplayReport& replay_report() const;
  const StrayReport& strays() const;
  const RebuildReport& rebuild_report() const;

  // --- requests ---
  Catalog& catalog() const;
  Coordinator& coordinator(ShardId shard) const;
  WriteAdmission& admission(ShardId shard) const;
  QueryProcessor& processor(ShardId shard) const;
  PreparedTexts& prepared_texts() const;
  Calls& calls() const { return *calls_; }
  ClientEvents& client_events() const;
  TroubleLog& troubles() const;
  Logins& logins() const;
  Task<Status> claim(std::string code, LoginRequest administrator);  // creates the first administrator

  // --- copies of the data ---
  Snapshots& snapshots() const;
  RingSnapshots& ring_snapshots() const;
  AutoSnapshots& auto_snapshots() const;
  Backups& backups() const;

  // --- the ring ---
  PeerRouter& peer_router() const;
  Membership& membership() const;
  bool is_alone() const;
  bool had_peers_before() const;  // in an earlier run
  Repairs* repairs() const;       // null: this node is alone
  RingKeeper& ring_keeper() const;
  Invitations& invitations() const;
  MissedNode& missed_node() const;
  VersionGate& version_gate() const;

 private:
  explicit Node(std::unique_ptr<NodeParts> parts);

  const std::unique_ptr<Calls> calls_;
  const std::unique_ptr<NodeParts> parts_;
};

}  // namespace ringlet
