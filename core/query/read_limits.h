// The limits that every SELECT observes, on the fast path too: memory for its response, and the number of tombstones that it may meet.
// A large row becomes part of a response only after its memory has been granted.
#pragma once

#include <string>

#include "core/base/bytes.h"
#include "core/env/request_context.h"

namespace ringlet {

size_t answer_bytes_max(const RequestContext& context);  // of an unpaged response, and of a single row
// The bytes to reserve for a row of at most `row_bytes`. Its real size is known only once it is built.
size_t expected_row_bytes(size_t row_bytes, const RequestContext& context);
size_t answer_memory(size_t answer_bytes);  // what a response of that size holds
// Grows `share` to `memory_bytes`, and fails with no_answer_memory() if that takes more than a few seconds.
Task<Status> wait_for_answer_memory(MemoryShare& share, size_t memory_bytes, const RequestContext& context);
std::unexpected<Error> no_answer_memory();

// Cassandra's sentences, with the partition's token in place of the row's key.
std::string tombstone_warning(uint64_t live_rows, uint64_t tombstones, std::string_view query, BytesView prefix);
std::unexpected<Error> read_failure(Error error, std::string_view query, BytesView prefix);

}  // namespace ringlet
