// A response holds twice its size, because it is copied once into the output buffer.
#include "core/query/read_limits.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/utf8.h"
#include "core/data/keys.h"

namespace ringlet {
namespace {

constexpr Duration kAnswerWaitMax = seconds(3);

std::string quoted_query(std::string_view query) {
  constexpr size_t kQuotedBytesMax = 512;
  const std::string_view text = query.substr(0, kQuotedBytesMax);
  return std::string(text.substr(0, valid_utf8_prefix(text)));
}

std::string token_in_prefix(BytesView prefix) {
  const auto partition = read_partition_prefix(prefix);
  return partition ? std::to_string(partition->token.raw) : "null";
}

}  // namespace

size_t answer_bytes_max(const RequestContext& context) {
  return context.memory == nullptr ? kUnpagedResultBytesMax
                                   : std::min(kUnpagedResultBytesMax, context.memory->bytes() / 2);
}

size_t expected_row_bytes(size_t row_bytes, const RequestContext& context) {
  return std::min(row_bytes, answer_bytes_max(context) / 4 * 3);
}

size_t answer_memory(size_t answer_bytes) {
  return (2 * answer_bytes + kAnswerBytesFree - 1) / kAnswerBytesFree * kAnswerBytesFree;
}

Task<Status> wait_for_answer_memory(MemoryShare& share, size_t memory_bytes, const RequestContext& context) {
  const Instant patience = std::min(context.deadline, context.clock.now() + kAnswerWaitMax);
  while (!share.grow_past_requests(memory_bytes))
    if (!co_await context.memory->freed().wait_until(patience)) co_return no_answer_memory();
  co_return Status{};
}

std::unexpected<Error> no_answer_memory() {
  return fail(Errc::overloaded,
              "concurrent responses are using all the request memory: use paging, or try again later");
}

std::string tombstone_warning(uint64_t live_rows, uint64_t tombstones, std::string_view query, BytesView prefix) {
  return "Read " + std::to_string(live_rows) + " live rows and " + std::to_string(tombstones) +
         " tombstone cells for query " + quoted_query(query) + "; token " + token_in_prefix(prefix) +
         " (see tombstone_warn_threshold)";
}

std::unexpected<Error> read_failure(Error error, std::string_view query, BytesView prefix) {
  if (error.code == Errc::tombstones)
    error.detail.insert(
        std::min(error.detail.find(';'), error.detail.size()),
        " during query '" + quoted_query(query) + "' (last scanned row token was " + token_in_prefix(prefix) + ")");
  return fail(std::move(error));
}

}  // namespace ringlet
