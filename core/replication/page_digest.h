// One number for what a replica answered, so that only one of them sends its rows.
//
// Replicas that hold the same have the same digest, whatever each has merged, expired or forgotten by itself: hidden data does not count,
// nor do deletions that every replica may forget by now. Younger deletions do: a reader who saw that something is gone must not see
// it again from replicas of which one never heard of the deletion.
#pragma once

#include "core/data/schema.h"
#include "core/replication/replica_page.h"

namespace ringlet {

uint64_t digest_of(const ReplicaPage& page, const Table& table, Seconds now, bool reversed);

// The same of all that a stream yields, forwards, however many pages that would be.
Task<Result<uint64_t>> digest_of_all(FragmentStream& stream, const Table& table, Seconds now,
                                     const RequestContext& context);

}  // namespace ringlet
