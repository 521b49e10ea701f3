// What is asked of one copy of the data, and what it answers: a page of fragments at a time, deletions included, so that nothing is
// pinned on another node between two pages.
#pragma once

#include <optional>

#include "core/base/ring_limits.h"
#include "core/env/net.h"
#include "core/replication/fragment_page.h"

namespace ringlet {

// A page ends after the row that reaches kPeerPageBytes, so only a large row makes it larger than this.
inline constexpr size_t kOrdinaryPageBytesMax = 2 * kPeerPageBytes;

struct PageCommand {
  TableId table;
  ReadRange range;
  uint32_t rows_max = 1;            // about; the page ends after one row at least, or where the range does
  bool digest = false;              // of the page, instead of it
  Traffic traffic = Traffic::data;  // how the command travels, and what mends replicas for it
  size_t bytes_max = SIZE_MAX;      // that the coordinator has memory for (replication_load.h); it is not sent
  std::optional<Uuid> trace{};      // the session of a traced read (replica_trace.h)
};

struct ReplicaPage {
  FragmentPage fragments;
  std::optional<ReadPosition> end;  // everything up to there is in the page; none: all of the range is
  Timestamp newest_stamp{0};        // of a peer's page: that a clock has made, of all that the peer holds
};

// What a copy says of one of several writes, where there is more to say than that the write is durable.
struct WriteRemark {
  uint8_t number = 0;
  bool is_left_out = false;        // the write would have to wait, or has failed: sent alone, it waits or is told why
  Timestamp above = kNoTimestamp;  // as Replica::write_copy() answers
};

}  // namespace ringlet
