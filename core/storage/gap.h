// Gap: the part of a table in which this node may have lost writes that it had acknowledged, through a hole in its commit log or a scrub.
//
// Only tables with other replicas have gaps. core/node/startup/known_gaps.h stores them, and core/node/upkeep/healer.h fills them.
//
// Always holds
//   - a gap is durable, and known to every shard, before the loss can be read
//   - an engine refuses every read that touches a gap, unless the read has ReadRange::despite_gaps
#pragma once

#include <set>
#include <string>

#include "core/base/result.h"
#include "core/data/read_range.h"
#include "core/storage/compaction/storage_task.h"

namespace ringlet {

struct Gap {
  TokenSpan tokens{Token{INT64_MIN}, Token{INT64_MAX}};  // reversed if no entry was lost
  Timestamp newest{INT64_MAX};                           // no lost write has a higher timestamp
  bool may_lack_tombstones = true;                       // so that rows which were deleted may be visible
  bool is_in_log = false;
  uint32_t replicas = 0;        // of a partition when the gap was found; some may have been removed since
  std::set<FileId> files = {};  // the corrupt ones, which are in quarantine

  bool is_empty() const { return tokens.first > tokens.last; }
  void include(const Gap& other);
};

struct SalvageReport;
struct SstableStatistics;

// What a scrub gave up. `statistics` are those of the corrupt file, or null if they are unknown.
Gap gap_of(FileId file, const SalvageReport& salvage, const SstableStatistics* statistics);

bool touches(const ReadRange& range, TokenSpan tokens);

// A coordinator that gets this error asks another replica.
Error gap_refusal(const std::string& table);
bool is_gap_refusal(const Error& error);

// For an answer that RequestContext::read_despite_gaps has marked.
inline constexpr const char* kGapWarning =
    "No intact replica was reachable, so this was read from one that is recovering from corruption. Rows may be "
    "missing or "
    "outdated, and deleted rows may appear: repeat the query when the other nodes are back";

}  // namespace ringlet
