// Which node of a ring holds a source's session, and the reports from which the nodes decide that. Pure.
//
// Every data node asks the others for their report once a second. The highest claim wins, and needs no majority: a broker serves one
// connection of a session at a time and resends what was not acknowledged, so two holders can repeat a message but not lose it.
//
// A request is an empty envelope. The response has the fields that holders.cc lists: version 1, or 2 from format version 5 on. Both
// exist only in a ring that has a source.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/env/net.h"
#include "core/features/ingest/sources/source_progress.h"

namespace ringlet::ingest {

struct SourceClaim {
  uint64_t turn = 0;  // 0: nobody has held it
  NodeId holder;

  friend auto operator<=>(const SourceClaim&, const SourceClaim&) = default;
};

// It passes from one holder to the next.
struct SourceStatus {
  bool is_subscribed = false;
  uint8_t version = 0;  // of the last connection
  std::string error;    // why no messages are stored; empty: they are, or nothing was tried yet
  std::string warning;  // why some may be missing although the source works
  uint64_t failing_ms = 0;
  uint64_t stored = 0, rejected = 0, repeats = 0, ignored = 0;  // messages
};

struct SourceView {
  SourceClaim claim;
  bool reaches_holder = false;
  SourceStatus status;
  SourceProgress progress = {};  // in version 2
};

struct SourcesReport {
  uint64_t catalog_version = 0;
  bool can_hold = false;
  std::map<std::string, SourceView> sources;
  bool has_progress = false;  // it is version 2
};

Bytes encode_sources_report(const SourcesReport& report);  // with its envelope
Result<SourcesReport> decode_sources_report(BytesView bytes);

struct HolderFacts {
  NodeId self;
  std::set<NodeId> candidates;  // the nodes that can hold a session and that this one reaches, which may include itself
  bool is_holder_reached = false;  // by any node that this one reaches
  bool has_failed = false;         // this node has tried for a while, so another may do better
};
SourceClaim next_claim(const SourceClaim& highest, const HolderFacts& facts);

}  // namespace ringlet::ingest
