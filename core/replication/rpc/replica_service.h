// ReplicaService: executes requests on this node's replica. Peers reach it through respond(); this node's coordinator calls the
// operations directly, without encoding anything.
//
// Always holds
//   - every request gets a reply: an error, or bytes that cannot be decoded, give a refusal
//   - only members of the ring are served, and only under the versions that ShardView accepts
//   - a write is acknowledged only if the ring is still the one that it was sent under
// Used only on the shard's executor.
#pragma once

#include "core/replication/replica.h"
#include "core/replication/rpc/horizon_exchange.h"
#include "core/replication/shard_view.h"

namespace ringlet {

class Replicas;

// One replica's reply to a read: its page, or the digest if that was requested.
using ReplicaAnswer = std::variant<ReplicaPage, PageDigest>;

class ReplicaService {
 public:
  // The service needs `replicas` for traces and for counter updates: the replica that applies one also replicates the result.
  ReplicaService(ShardContext& context, ShardView& view, HorizonExchange& horizons, Replicas& replicas)
      : context_(context), view_(view), horizons_(horizons), replicas_(replicas), replica_(context.replica) {}

  Task<Bytes> respond(PeerRequest request);

  Replica& replica() { return replica_; }
  Task<Result<ReplicaAnswer>> read(const PageCommand& command, const RequestContext& request);
  Task<Result<paxos::Answer>> run_paxos(const paxos::Request& step, const RequestContext& request);
  // Applies the increments and returns the mutation that all replicas need. Errc::timeout for a duplicate, whose outcome is not known yet.
  Task<Result<Mutation>> increment(CountCommand command, const RequestContext& request);

 private:
  // One overload for each kind of request. It may move from the message, and returns the encoded reply.
  Task<Result<Bytes>> handle(Mutation& mutation, const RequestContext& request);
  Task<Result<Bytes>> handle(Writes& writes, const RequestContext& request);
  Task<Result<Bytes>> handle(BlockWrite& write, const RequestContext& request);
  Task<Result<Bytes>> handle(RowsAsked& asked, const RequestContext& request);
  Task<Result<Bytes>> handle(PageCommand& command, const RequestContext& request);
  Task<Result<Bytes>> handle(FoldRequest& fold, const RequestContext& request);
  Task<Result<Bytes>> handle(paxos::Request& step, const RequestContext& request);
  Task<Result<Bytes>> handle(PaxosSteps& batch, const RequestContext& request);
  Task<Result<Bytes>> handle(CountCommand& command, const RequestContext& request);
  Task<Result<Bytes>> handle(BatchBegun& batch, const RequestContext& request);
  Task<Result<Bytes>> handle(BatchDone& batch, const RequestContext& request);
  Task<Result<Bytes>> handle(Owing& owing, const RequestContext& request);

  Task<Result<Bytes>> dispatch(PeerMessage& message, const RequestContext& request);
  Task<Result<ReplicaAnswer>> digest_range(const PageCommand& command, Instant deadline);
  Bytes refuse(const Error& error) const { return encode_refusal(view_.known(), error); }

  ShardContext& context_;
  ShardView& view_;
  HorizonExchange& horizons_;
  Replicas& replicas_;
  Replica& replica_;
  size_t block_bytes_ = 0;  // of the decoded blocks that are being written
  Event block_written_;
};

}  // namespace ringlet
