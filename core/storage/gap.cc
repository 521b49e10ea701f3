// The extent of a gap, and the error with which a replica refuses to read in one. Pure.
#include "core/storage/gap.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/data/keys.h"
#include "core/storage/sstable/sstable_salvage.h"

namespace ringlet {

void Gap::include(const Gap& other) {
  files.insert(other.files.begin(), other.files.end());
  if (other.is_empty()) return;
  tokens = {std::min(tokens.first, other.tokens.first), std::max(tokens.last, other.tokens.last)};
  newest = std::max(newest, other.newest);
  may_lack_tombstones |= other.may_lack_tombstones;
  is_in_log |= other.is_in_log;
  replicas = std::max(replicas, other.replicas);
}

Gap gap_of(FileId file, const SalvageReport& salvage, const SstableStatistics* statistics) {
  Gap gap{.files = {file}};
  if (salvage.gaps.empty()) {
    std::swap(gap.tokens.first, gap.tokens.last);
    return gap;
  }
  if (const Bytes& key = salvage.gaps.front().after; !key.empty()) gap.tokens.first = token_of_prefix(key);
  if (const Bytes& key = salvage.gaps.back().before; !key.empty()) gap.tokens.last = token_of_prefix(key);
  // The reader of a file that could not be opened counts nothing.
  if (statistics != nullptr && statistics->cells + statistics->tombstones > 0) {
    gap.newest = statistics->max_timestamp;
    gap.may_lack_tombstones = statistics->tombstones + statistics->expiring_cells > 0;
  }
  return gap;
}

// A bound that is shorter than a token counts as the end of the ring.
bool touches(const ReadRange& range, TokenSpan tokens) {
  if (tokens.first > tokens.last) return false;
  const Token first =
      range.first_prefix.size() < sizeof(Token) ? Token{INT64_MIN} : token_of_prefix(range.first_prefix);
  if (first > tokens.last) return false;
  if (range.one_partition) return first >= tokens.first;
  Bytes begin;
  append_token_prefix(tokens.first, begin);
  return range.last_prefix.empty() || begin < range.last_prefix;
}

Error gap_refusal(const std::string& table) {
  return {Errc::unavailable,
          "a replica is recovering from corruption, and may lack rows of " + table +
              " until it has fetched them from its peers",
          CannotVouch{}};
}

bool is_gap_refusal(const Error& error) {
  const auto* refusal = error.payload.get<CannotVouch>();
  return refusal != nullptr && !refusal->is_older_copy;
}

}  // namespace ringlet
