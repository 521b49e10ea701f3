// A node is its parts (node_parts.h) and their service list. A start that fails stops whatever it had started.
#include "core/node/node.h"

#include "core/node/calls.h"
#include "core/node/node_parts.h"

namespace ringlet {

Node::Node(std::unique_ptr<NodeParts> parts) : calls_(std::make_unique<Calls>(*this)), parts_(std::move(parts)) {}

Node::~Node() = default;

Task<Result<std::unique_ptr<Node>>> Node::start(Env& env, NodeOptions options, MakeFeatures make_features) {
  MUST(env.shards.front()->is_current());
  std::unique_ptr<Node> node(new Node(std::make_unique<NodeParts>(env, std::move(options))));
  const auto make = [&node, make_features] { make_features(*node, node->parts_->features); };
  auto storage = co_await open_storage(*node->parts_, make);
  Status started = storage ? Status{} : fail(storage.error());
  if (storage) started = co_await start_parts(*node->parts_, *std::move(storage));
  if (!started) {
    (void)co_await node->stop(env.clock.now());
    co_return fail(started.error());
  }
  node->parts_->has_started = true;
  co_return node;
}

Task<Status> Node::stop(Instant deadline) {
  parts_->stop_deadline = deadline;
  co_return co_await parts_->services.stop();
}

Task<Status> Node::claim(std::string code, LoginRequest administrator) {
  CO_TRY_STATUS(co_await logins().claim(std::move(code), std::move(administrator)));
  client_events().announce_access_change();
  co_return Status{};
}

NodeServices& Node::services() const { return parts_->services; }
Env& Node::env() const { return parts_->env; }
const NodeInfo& Node::info() const { return parts_->info; }
const MemoryPlan& Node::memory_plan() const { return parts_->memory; }

Shards& Node::shards() const { return *parts_->shards; }
LocalStore& Node::local() const { return *parts_->local; }
CommitLog& Node::log() const { return *parts_->log; }
CompactionBudget& Node::compaction_budget() const { return *parts_->compaction_budget; }
FlashMeter& Node::flash() const { return *parts_->flash; }
ClockMark& Node::clock_mark() const { return *parts_->clock_mark; }
TimeService& Node::time() const { return parts_->clock_mark->time(); }
KnownDamage& Node::known_damage() const { return *parts_->known_damage; }
const LogReplayReport& Node::replay_report() const { return parts_->replay_report; }
const StrayReport& Node::strays() const { return parts_->strays; }
const RebuildReport& Node::rebuild_report() const { return parts_->rebuild_report; }

Catalog& Node::catalog() const { return *parts_->catalog; }
Coordinator& Node::coordinator(ShardId shard) const { return *parts_->coordinators[shard.raw]; }
WriteAdmission& Node::admission(ShardId shard) const { return *parts_->admissions[shard.raw]; }
QueryProcessor& Node::processor(ShardId shard) const { return *parts_->processors[shard.raw]; }
ClientEvents& Node::client_events() const { return parts_->client_events; }
TroubleLog& Node::troubles() const { return *parts_->troubles; }
PreparedTexts& Node::prepared_texts() const { return *parts_->prepared; }
Logins& Node::logins() const { return *parts_->logins; }

Snapshots& Node::snapshots() const { return *parts_->snapshots; }
RingSnapshots& Node::ring_snapshots() const { return *parts_->ring_snapshots; }
AutoSnapshots& Node::auto_snapshots() const { return *parts_->auto_snapshots; }
Backups& Node::backups() const { return *parts_->backups; }

PeerRouter& Node::peer_router() const { return parts_->router; }
Membership& Node::membership() const { return *parts_->membership; }
bool Node::is_alone() const { return membership().is_alone(); }
bool Node::had_peers_before() const { return parts_->had_peers_before; }
Repairs* Node::repairs() const { return membership().repairs(); }
RingKeeper& Node::ring_keeper() const { return membership().ring_keeper(); }
Invitations& Node::invitations() const { return membership().invitations(); }
MissedNode& Node::missed_node() const { return membership().missed_node(); }
VersionGate& Node::version_gate() const { return *parts_->version_gate; }

}  // namespace ringlet
