// Peers are read one after the other, so that a read holds two pages whatever the size of the ring.
#include "core/replication/replica_trace.h"

#include "core/base/numbers.h"
#include "core/replication/page_merge.h"
#include "core/replication/rpc/earlier_releases.h"

namespace ringlet {
namespace {

constexpr Duration kTracePatience = seconds(1);  // for storing events, and for one peer's page

const char* request_name(const PeerMessage& message) {
  constexpr const char* kSteps[] = {"Paxos prepare", "Paxos proposal", "Paxos commit"};
  if (const auto* batch = std::get_if<PaxosSteps>(&message.body); batch != nullptr && !batch->steps.empty())
    if (const auto kind = static_cast<size_t>(batch->steps.front().kind); kind < std::size(kSteps)) return kSteps[kind];
  if (std::holds_alternative<PageCommand>(message.body) || std::holds_alternative<FoldRequest>(message.body))
    return "Read";
  if (std::holds_alternative<CountCommand>(message.body)) return "Counter update";
  return std::holds_alternative<Writes>(message.body) ? "Write" : "Request";
}

}  // namespace

std::optional<Uuid> traced_session(const Replicas& replicas, const TraceSink& trace) {
  const auto* session = dynamic_cast<const TraceSession*>(&trace);
  if (session == nullptr || speaks_version4(replicas.context())) return std::nullopt;
  return session->session();
}

std::unique_ptr<TraceSession> begin_replica_trace(Replicas& replicas, const PeerMessage& message, const NodeId& from) {
  auto trace = replicas.member().join_trace(message.trace.value_or(Uuid{}));
  const auto sender = replicas.ring()->find(from);
  trace->event(request_name(message) +
               (" received from " + (sender ? replicas.ring()->node(*sender).address : to_string(from))));
  return trace;
}

Task<void> store_replica_trace(Replicas& replicas, TraceSession& trace) {
  const ShardContext& context = replicas.context();
  Mutation events = trace.events_write(context.member.info, context.shard().stamps.next(), replicas.new_id());
  const RequestContext request = context.request_until(context.now() + kTracePatience);
  (void)co_await context.replica.write(events, request, false);
}

Task<Result<ReplicaAnswer>> read_traced(Replicas& replicas, PageCommand command, const RequestContext& request) {
  const Uuid session = std::exchange(command.trace, std::nullopt).value_or(Uuid{});
  const auto own = request.trace == nullptr ? replicas.member().join_trace(session) : nullptr;
  ReadCounts counts;
  command.range.counts = &counts;
  auto answer = co_await replicas.service().read(command, request);
  if (!answer) co_return answer;
  std::string activity = command.digest ? "Computed a digest from " : "Read a page from ";
  activity += counted(counts.memtables, "memtable") + " and " + counted(counts.sstables - counts.filtered, "sstable");
  activity += "; " + counted(counts.filtered, "sstable") + " skipped by Bloom filters";
  (own ? own.get() : request.trace)->event(std::move(activity));
  if (own) co_await store_replica_trace(replicas, *own);
  co_return answer;
}

bool is_trace_table(const TableId& table) {
  static const TableId kSessions = name_uuid("system_traces.sessions"), kEvents = name_uuid("system_traces.events");
  return table == kSessions || table == kEvents;
}

Task<Result<ReplicaPage>> read_trace_page(Replicas& replicas, const PageCommand& command,
                                          const RequestContext& request) {
  const RingRef ring = replicas.ring();
  CO_TRY(ReplicaAnswer own, co_await replicas.service().read(command, request));
  auto merged = std::get<ReplicaPage>(std::move(own));
  for (const RingNode& node : ring->nodes()) {
    if (replicas.is_self(node) || node.tokens.empty() || replicas.health().is_silent(node.id)) continue;
    CO_TRY_STATUS(request.check());
    auto theirs = co_await replicas.read(node, command, replicas.now() + kTracePatience);
    if (!theirs && theirs.error().code == Errc::would_block) co_return fail(theirs.error());  // needs a larger permit
    if (!theirs) continue;
    std::vector<ReplicaPage> pages(2);
    pages.front() = std::move(merged);
    pages.back() = std::get<ReplicaPage>(*std::move(theirs));
    merged = merge_pages(std::move(pages), command.table, command.range.reversed).page;
  }
  co_return merged;
}

}  // namespace ringlet
